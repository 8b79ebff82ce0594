import { expect, test } from 'vitest';
import { type Timestamp, compareTimestamps, addTime, parseTimestamp } from './timestamps.ts';

test.each([
  ['0.006', 0.001, '0.007'],
  ['5.999', 0.001, '6'],
  ['1700000000.1', 0.2, '1700000000.3'],
])('%s plus %d is %s', (start, duration, end) => {
  const ends = addTime(parseTimestamp(start) as Timestamp, duration);
  expect(compareTimestamps(ends, parseTimestamp(end) as Timestamp)).toBe(0);
});
