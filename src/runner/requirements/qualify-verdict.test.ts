import { expect, test } from 'vitest';
import type { Valid, Verdict } from '../../checkers/verdict.ts';
import { type Requirement, findUnmet } from './requirement.ts';
import { qualifyVerdict } from './qualify-verdict.case.ts';

const COMMON = { checker: 'zones', operations: 10, keys: 2, checkMs: 3 };
const VALID: Verdict = { ...COMMON, valid: true };
const INVALID: Verdict = {
  ...COMMON,
  valid: false,
  anomalies: [{ type: 'lost', why: 'Lost.', operations: [1] }],
};
const UNKNOWN: Verdict = { ...COMMON, valid: 'unknown', reason: 'budget', why: 'Too long.' };

function owe(
  name: string,
  level: Requirement['level'],
  more: Partial<Requirement> = {},
): Requirement {
  return {
    name,
    level,
    reason: 'fault-not-applied',
    problem: `no ${name}`,
    remedy: 'retry',
    ...more,
  };
}

test('one piece of evidence meets a requirement, and other evidence describes it', () => {
  const requirements = ['a', 'b', 'c'].map((name) => owe(name, 'default'));
  const evidence = [
    { name: 'a', isMet: false },
    { name: 'a', isMet: true },
    { name: 'b', isMet: false, problem: 'b timed out' },
  ];
  expect(findUnmet(requirements, evidence)).toEqual([
    { ...requirements[1], problem: 'b timed out' },
    requirements[2],
  ]);
});

test.each([
  [[], 'valid', 'invalid'],
  [['default'], 'weak', 'invalid'],
  [['default', 'requested'], 'unknown', 'invalid'],
  [['default', 'premise'], 'unknown', 'unknown'],
] as const)('the unmet levels %j make a pass %s and a violation %s', (levels, pass, violation) => {
  const unmet = levels.map((level) => owe(level, level));
  const grade = (verdict: Verdict): string => {
    if (verdict.valid === 'unknown') return 'unknown';
    return 'weak' in verdict && verdict.weak ? 'weak' : verdict.valid ? 'valid' : 'invalid';
  };
  expect(grade(qualifyVerdict(VALID, unmet))).toBe(pass);
  expect(grade(qualifyVerdict(INVALID, unmet))).toBe(violation);
  expect(qualifyVerdict(UNKNOWN, unmet)).toEqual(UNKNOWN);
});

test('an unknown verdict explains the requirements that share the first reason, and keeps the results of a pass', () => {
  const consistency = { asked: ['serializable'] } as unknown as Valid['consistency'];
  const unmet = [
    owe('kill', 'requested', { detail: { missing: ['kill'] } }),
    owe('pause', 'requested'),
    owe('clock', 'requested', { remedy: 'install faketime' }),
    owe('recovery', 'premise', { reason: 'not-applicable' }),
  ];
  expect(qualifyVerdict({ ...VALID, consistency } as Verdict, unmet)).toEqual({
    ...COMMON,
    consistency,
    valid: 'unknown',
    reason: 'fault-not-applied',
    why: 'no kill, and no pause. Retry. no clock. Install faketime.',
    detail: { missing: ['kill'] },
  });
  expect(qualifyVerdict({ ...INVALID, consistency } as Verdict, unmet)).not.toHaveProperty(
    'consistency',
  );
});

test('a weak pass lists all of its reasons', () => {
  const unmet = [owe('kill', 'default')];
  expect(qualifyVerdict(VALID, unmet)).toMatchObject({ weakReason: 'no kill (retry)' });
  expect(qualifyVerdict({ ...VALID, weak: true, weakReason: 'few reads' }, unmet)).toMatchObject({
    weakReason: 'few reads; no kill (retry)',
  });
});
