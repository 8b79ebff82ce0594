import { expect, test } from 'vitest';
import { random } from '../../base/random.ts';
import { zipf } from './zipf.ts';

test.each([
  [10, 0.99],
  [10, 1],
  [100, 0.5],
  [1, 0.99],
])('draws %i ranks with exponent %f at the expected frequencies', (n, exponent) => {
  const draw = zipf(n, exponent);
  const source = random(1);
  const draws = 100_000;
  const counts = Array.from({ length: n }, () => 0);
  for (let i = 0; i < draws; i++) counts[draw(source)]! += 1;
  const weights = counts.map((_, rank) => (rank + 1) ** -exponent);
  const total = weights.reduce((a, b) => a + b, 0);
  // The reduced chi-squared statistic is about 1 if the distribution is correct.
  const chi = counts.reduce((sum, count, rank) => {
    const expected = (draws * (weights[rank] as number)) / total;
    return sum + (count - expected) ** 2 / expected;
  }, 0);
  expect(counts.reduce((a, b) => a + b, 0)).toBe(draws);
  expect(chi / Math.max(1, n - 1)).toBeLessThan(1.6);
});
