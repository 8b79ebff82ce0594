import { expect, test } from 'vitest';
import { random } from '../base/random.ts';
import { twoTailedProbability, welchPValue } from './welch.ts';

test.each([
  // These are two-tailed critical values from tables of Student's t-distribution.
  [12.706, 1, 0.05],
  [4.303, 2, 0.05],
  [2.306, 8, 0.05],
  [3.355, 8, 0.01],
  [1.9623, 1000, 0.05],
])(
  't = %f with %i degrees of freedom has a two-tailed probability of %f',
  (t, freedom, expected) => {
    expect(twoTailedProbability(t, freedom)).toBeCloseTo(expected, 4);
  },
);

test('agrees with a permutation test', () => {
  const draw = random(1);
  const sample = (shift: number): number[] =>
    Array.from({ length: 12 }, () => shift + draw.next() / 2 ** 32);
  const distance = (a: readonly number[], b: readonly number[]): number =>
    Math.abs(a.reduce((sum, x) => sum + x, 0) - b.reduce((sum, x) => sum + x, 0));
  for (const shift of [0, 0.1, 0.2]) {
    const a = sample(0);
    const b = sample(shift);
    let further = 0;
    for (let i = 0; i < 20_000; i++) {
      const shuffled = draw.shuffle([...a, ...b]);
      if (distance(shuffled.slice(0, 12), shuffled.slice(12)) >= distance(a, b)) further++;
    }
    expect(Math.abs((welchPValue(a, b) as number) - further / 20_000)).toBeLessThan(0.03);
  }
});

test('handles a single value and samples with zero variance', () => {
  expect(welchPValue([1], [1, 2])).toBeUndefined();
  expect(welchPValue([1, 1], [1, 1])).toBe(1);
  expect(welchPValue([1, 1], [2, 2])).toBe(0);
});
