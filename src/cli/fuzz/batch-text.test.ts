import { expect, test } from 'vitest';
import type { RunOutcome } from '../../runner/run/results/results.ts';
import { formatBatchVerdict } from './batch-text.ts';

const PASS = { valid: true } as RunOutcome;

test('a batch ends with its verdict', () => {
  const results = [PASS, { ...PASS, valid: false }];
  expect(formatBatchVerdict({ valid: false, toothless: [], results })).toEqual([
    '✘ 1 of 2 runs valid',
  ]);
  expect(formatBatchVerdict({ valid: true, toothless: [], results: [PASS] })).toEqual([]);
});

test('only a batch that has not passed suggests --allow-missing-faults', () => {
  const batch = { toothless: ['kill'], results: [PASS, PASS] };
  expect(formatBatchVerdict({ ...batch, valid: true })).toEqual([
    '✔ 2 of 2 runs valid (weak)',
    '  weak         in 2 runs kill never took effect',
  ]);
  expect(formatBatchVerdict({ ...batch, valid: 'unknown' }).join()).toContain('--allow-missing');
});

test('a known failure does not hide why its batch is unknown or weak', () => {
  const results = [PASS, { ...PASS, valid: false, known: ['crash'] }];
  for (const valid of [true, 'unknown'] as const)
    expect(formatBatchVerdict({ valid, toothless: ['kill'], results }).join()).toContain(
      'kill never took effect',
    );
});
