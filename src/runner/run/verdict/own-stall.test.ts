import { expect, test } from 'vitest';
import type { Verdict } from '../../../checkers/verdict.ts';
import { nameOwnStall } from './own-stall.ts';

const BASE = { checker: 'zones', operations: 0, keys: 0 };
const SILENT: Verdict = { ...BASE, valid: 'unknown', reason: 'no-response', why: 'It timed out' };

test('a long stall is named in a reason that depends on a deadline', () => {
  expect(nameOwnStall(SILENT, 3700)).toMatchObject({
    why: expect.stringMatching(/^It timed out\. hermes itself stalled for up to 3\.70 s/),
  });
  expect(nameOwnStall(SILENT, 100)).toEqual(SILENT);
  expect(nameOwnStall({ ...SILENT, reason: 'budget' }, 3700)).toMatchObject({ why: SILENT.why });
});

test('a stall casts doubt on an outage, but not on a wrong result', () => {
  const anomalies = ['outage', 'nonlinearizable'].map((type) => ({
    type,
    why: 'Bad.',
    operations: [],
  }));
  expect(nameOwnStall({ ...BASE, valid: false, anomalies }, 3700)).toMatchObject({
    anomalies: [{ why: expect.stringContaining('Bad. hermes itself stalled') }, { why: 'Bad.' }],
  });
});
