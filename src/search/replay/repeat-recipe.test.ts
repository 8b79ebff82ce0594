import { expect, test } from 'vitest';
import type { FuzzResult } from '../../runner/fuzz-types.ts';
import { decideRepetition } from './repeat-recipe.ts';

test.each([
  ['an inconclusive run', { valid: 'unknown', reason: 'time' }, true, true],
  ['too few passes', { valid: 'unknown', reason: 'time' }, false, 'unknown'],
  ['an excused crash', { valid: 'unknown', detail: { crashes: 1 } }, true, 'unknown'],
  ['an invalid run', { valid: false }, true, false],
  ['a known failure', { valid: false, known: ['crash'] }, true, true],
])('the verdict of a repetition with %s', (_, verdict, hasEnoughPasses, valid) => {
  const runs = [{ verdict, results: verdict }, { verdict: { valid: true } }] as FuzzResult[];
  expect(decideRepetition(runs, hasEnoughPasses)).toBe(valid);
});
