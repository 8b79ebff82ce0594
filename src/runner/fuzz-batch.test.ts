import { expect, test } from 'vitest';
import { parseSeeds } from './fuzz-batch.ts';

test('accepts a range, or a count from the first seed', () => {
  expect(parseSeeds('3..5', 9, 1)).toEqual([3, 4, 5]);
  expect(parseSeeds('7..7', 9, 1)).toEqual([7]);
  expect(parseSeeds(undefined, 9, 3)).toEqual([9, 10, 11]);
});

test.each(['5..3', '1', 'a..b', '1..9999999999', '-1..2'])('rejects the range %s', (range) => {
  expect(() => parseSeeds(range, 1, 1)).toThrow(/expected a range such as/);
});
