import { expect, test } from 'vitest';
import { unknownVerdict } from '../undecided.ts';
import type { Verdict } from '../verdict.ts';
import type { CheckResult } from './check-types.ts';
import { checkReadings } from './reading.ts';

const SUMMARY = { checker: '', operations: 1, keys: 1 };
const VERDICTS = {
  valid: { ...SUMMARY, valid: true },
  invalid: { ...SUMMARY, valid: false, anomalies: [] },
  budget: unknownVerdict('budget', ''),
  vacuous: unknownVerdict('nothing-to-check', ''),
} satisfies Record<string, Verdict>;

test.each([
  ['budget', 'invalid', true, false],
  ['budget', 'invalid', false, 'unknown'],
  ['budget', 'valid', true, 'unknown'],
  ['invalid', 'budget', true, 'unknown'],
  ['vacuous', 'invalid', true, 'unknown'],
] as const)(
  'the verdicts %s and %s, ordered by strictness: %s, give %s',
  async (first, second, isStrictFirst, expected) => {
    const { verdict } = await checkReadings(undefined, (reading) => {
      const answer = reading.choose({ id: 'question', answers: [first, second], isStrictFirst });
      return Promise.resolve({ verdict: VERDICTS[answer] } as CheckResult);
    });
    expect(verdict.valid).toBe(expected);
  },
);
