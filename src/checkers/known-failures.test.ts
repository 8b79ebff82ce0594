import { expect, test } from 'vitest';
import { checkHistory, joinVerdicts } from './check.ts';
import { parseTestHistory } from './history.case.ts';
import { findKnownFailures, isKnown, listSignatures, revealUnknown } from './known-failures.ts';
import { unknownVerdict } from './undecided.ts';
import type { Verdict } from './verdict.ts';

function transactional(...types: string[]): Verdict {
  return {
    valid: false,
    consistency: { found: { 'G-single-item': 1, 'G2-item-process': 2 } },
    anomalies: types.map((type) => ({ type })),
  } as unknown as Verdict;
}

test('the most severe transactional anomaly stands for the other ones', () => {
  const verdict = transactional('G-single-item', 'G2-item-realtime');
  expect(findKnownFailures(verdict, ['G-single-item'])).toEqual(['G-single-item']);
  expect(findKnownFailures(verdict, ['G2-item-realtime'])).toBeUndefined();
});

test('a known anomaly of a transactional run does not hide that of another checker', () => {
  for (const other of ['divergent', 'log-pattern', 'outage'])
    expect(
      findKnownFailures(transactional('G-single-item', other), ['G-single-item']),
    ).toBeUndefined();
  expect(findKnownFailures(transactional('crash', 'G-single-item'), ['crash'])).toBeUndefined();
});

test('a run that may have tested nothing is never known', () => {
  for (const reason of ['no-response', 'nothing-to-check'])
    expect(findKnownFailures({ valid: 'unknown', reason } as Verdict, [reason])).toBeUndefined();
});

const PHANTOM = [
  '0 invoke write key=1 4',
  '0 ok write key=1 4',
  '1 invoke read key=1',
  '1 ok read key=1 5',
];

test('a known anomaly of one key does not hide that another key was never decided', () => {
  const writes = Array.from({ length: 5 }, (_, i) => `${i + 2} invoke write key=2 ${i}`);
  const reads = [1, 2, 1].flatMap((value) => ['1 invoke read key=2', `1 ok read key=2 ${value}`]);
  const history = parseTestHistory([...PHANTOM, ...writes, ...reads].join('\n'));
  const reveal = (steps: number): Verdict =>
    revealUnknown(checkHistory(history, { algorithm: 'wgl', limits: { steps } }), [
      'nonlinearizable',
    ]);
  expect(reveal(20)).toMatchObject({ valid: 'unknown', reason: 'budget' });
  expect(reveal(1e7)).toMatchObject({ valid: false });
});

test('a known anomaly does not hide that another checker has crashed', () => {
  const invalid = checkHistory(parseTestHistory(PHANTOM.join('\n')));
  const joined = joinVerdicts([invalid, unknownVerdict('crashed-check', 'It threw.')]);
  expect(joined.valid).toBe(false);
  expect(revealUnknown(joinVerdicts([joined]), ['nonlinearizable'])).toMatchObject({
    valid: 'unknown',
    reason: 'crashed-check',
  });
});

test('the signature of an anomaly without a form does not accept a lost write', () => {
  const known = listSignatures(checkHistory(parseTestHistory(PHANTOM.join('\n'))));
  const anomalies = [{ type: 'nonlinearizable', form: 'lost write', why: '', operations: [] }];
  expect(known).toHaveLength(1);
  expect(findKnownFailures({ valid: false, anomalies }, known)).toBeUndefined();
});

test('a divergence of values also accepts one of versions, but not the reverse', () => {
  const versions = 'divergent: the same value with different versions';
  expect(isKnown(versions, ['divergent'])).toBe(true);
  expect(isKnown('divergent', [versions])).toBe(false);
});
