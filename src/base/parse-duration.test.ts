import { expect, test } from 'vitest';
import { parseDuration } from './parse-duration.ts';

test.each([
  ['0s', 0],
  ['250us', 0.25],
  ['1500ms', 1500],
  ['1m5ms', 60_005],
  ['2 minutes', 120_000],
  ['1.5H', 5_400_000],
  ['1h 30m', 5_400_000],
  ['7 days', 604_800_000],
  ['1w', 604_800_000],
])('%s is %d ms', (text, ms) => expect(parseDuration(text)).toBe(ms));

test.each(['', ' ', '10', 's', '-1s', '1h30', '1 month', '5 millis', '1e3s', 'in 1s'])(
  '"%s" is malformed',
  (text) => expect(parseDuration(text)).toBeUndefined(),
);
