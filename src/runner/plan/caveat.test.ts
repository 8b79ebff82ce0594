import { expect, test } from 'vitest';
import { findCaveat } from './caveat.ts';

test('a caveat does not excuse the violation of an unconditional promise', () => {
  const mode = { name: 'standby', promises: [], unconditional: ['linearizable-updates'] };
  const plan = { mode, caveat: 'A standby may lag.' };
  const stale = { type: 'monotonic-reads' };
  const lost = { type: 'nonlinearizable-updates' };
  expect(findCaveat(plan, [])).toBe(plan.caveat);
  expect(findCaveat(plan, [stale])).toBe(plan.caveat);
  expect(findCaveat(plan, [stale, lost])).toBeUndefined();
});
