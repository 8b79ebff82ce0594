import { expect, test } from 'vitest';
import { LargeMap } from './large-map.ts';

test('finds entries in any of the underlying maps', () => {
  const map = new LargeMap<string>(3);
  const numbers = Array.from({ length: 10 }, (_, i) => map.add(`key ${i}`, i));
  expect(numbers.map((i) => map.get(`key ${i}`))).toEqual([0, 1, 2, 3, 4, 5, 6, 7, 8, 9]);
  expect(map.get('key 10')).toBeUndefined();
});
