import { expect, test } from 'vitest';
import { type Moment, compareMoments, later, momentOf } from './moments.ts';

test.each([
  ['0.006', 0.001, '0.007'],
  ['5.999', 0.001, '6'],
  ['1700000000.1', 0.2, '1700000000.3'],
])('%s plus %d is %s', (start, duration, end) => {
  const ends = later(momentOf(start) as Moment, duration);
  expect(compareMoments(ends, momentOf(end) as Moment)).toBe(0);
});
