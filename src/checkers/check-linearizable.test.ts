import { expect, test } from 'vitest';
import { checkLinearizable } from './user-checks.ts';
import { explain } from './explain.ts';
import { parseTestHistory } from './history.case.ts';

const STALE = `
  0 invoke write 1
  0 ok write 1
  1 invoke read
  1 ok read 0`;

test('explains a failure with its key, reason and events', () => {
  const verdict = checkLinearizable(parseTestHistory(STALE), 'register', { init: 0 });
  expect(explain(verdict)).toBe(
    [
      'invalid: nonlinearizable on key 1',
      '  read by process 1 returned 0. However, write 1 by process 0 completed 0.001 ms before it began, and the value read was the initial one, so the older value should no longer have been visible.',
      '  events: 0, 2',
    ].join('\n'),
  );
});

test('summarizes a valid or unknown verdict in one line', () => {
  const good = parseTestHistory(STALE.replace('read 0', 'read 1'));
  expect(explain(checkLinearizable(good, 'register'))).toBe(
    'valid: 2 operations on 1 key, zones 1 key',
  );
  const one = parseTestHistory('0 invoke cas [null,1]\n0 ok cas [null,1]');
  expect(explain(checkLinearizable(one, 'cas-register'))).toMatch(/weak/);
  expect(explain(checkLinearizable(parseTestHistory(''), 'register'))).toBe(
    'unknown (nothing-to-check): The history contains no operations.',
  );
});

test('applies the limits to the search', () => {
  const busy = Array.from({ length: 9 }, (_, p) => `${p} invoke write ${p % 3}`);
  const done = busy.map((line) => line.replace('invoke', 'ok'));
  const repeated = parseTestHistory([...busy, '9 invoke read', '9 ok read 2', ...done].join('\n'));
  expect(checkLinearizable(repeated, 'register', { init: 0, steps: 1 })).toMatchObject({
    valid: 'unknown',
    reason: 'budget',
  });
});
