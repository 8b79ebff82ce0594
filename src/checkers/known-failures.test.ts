import { expect, test } from 'vitest';
import { findKnownFailures } from './known-failures.ts';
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
