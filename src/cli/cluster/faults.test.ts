import { expect, test } from 'vitest';
import { formatHealing } from './faults.ts';

test('a node that has not rejoined gets the command that retries its join', () => {
  const counters = { left: 1, returned: 0 };
  const report = { id: 7, links: [], nodes: ['n3'], counters, bitten: true, error: 'n3 is absent' };
  expect(formatHealing('default', report)).toBe(
    '#7 could not be healed: n3 is absent (to retry: hermes cluster join --node n3)',
  );
});
