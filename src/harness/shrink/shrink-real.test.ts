import { expect, test } from 'vitest';
import type { Verdict } from '../../checkers/verdict.ts';
import { failsAlike, requiredTries } from './shrink-real.ts';

test('derives the number of tries from the failure rate so far, up to a limit', () => {
  const usual = 3;
  expect(requiredTries(1, 1, usual)).toBe(3);
  expect(requiredTries(8, 8, usual)).toBe(1);
  expect(requiredTries(2, 6, usual)).toBe(5);
  expect(requiredTries(1, 40, usual)).toBe(9);
});

test('treats all client-visible anomalies as alike, but not internal failures', () => {
  const invalid = (type: string): Verdict => ({
    valid: false,
    checker: 'linearizable',
    operations: 1,
    keys: 1,
    anomalies: [{ type, why: '', operations: [] }],
  });
  expect(failsAlike(invalid('divergent'), 'nonlinearizable')).toBe(true);
  expect(failsAlike(invalid('nonlinearizable'), 'divergent')).toBe(true);
  expect(failsAlike(invalid('crash'), 'nonlinearizable')).toBe(false);
  expect(failsAlike(invalid('stuck'), 'crash')).toBe(false);
  expect(failsAlike(invalid('crash'), 'crash')).toBe(true);
  expect(failsAlike({ valid: true, checker: '', operations: 1, keys: 1 }, 'crash')).toBe(false);
});
