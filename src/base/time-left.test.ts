import { expect, test } from 'vitest';
import { formatTimeLeft, msLeft } from './time-left.ts';

test('extrapolates the remaining time from the progress so far', () => {
  expect(msLeft(250, 1000, 10_000)).toBe(30_000);
  expect(msLeft(1000, 1000, 10_000)).toBe(0);
  expect(msLeft(1200, 1000, 10_000)).toBe(0);
  expect(msLeft(0, 1000, 10_000)).toBeUndefined();
  expect(msLeft(900, 1000, 300)).toBeUndefined();
});

test.each([
  [400, undefined],
  [7400, 'about 7 s left'],
  [43_000, 'about 45 s left'],
  [119_000, 'about 2 min left'],
  [3_650_000, 'about 61 min left'],
])('%i ms: %s', (ms, text) => {
  expect(formatTimeLeft(ms)).toBe(text);
});
