import { expect, test } from 'vitest';
import { estimateMissProbability, failsMoreOften } from './statistics.ts';

function countBits(bits: number): number {
  return bits === 0 ? 0 : (bits & 1) + countBits(bits >> 1);
}

test("Fisher's test agrees with an enumeration of all ways to distribute the failures", () => {
  const outcomes = Map.groupBy(Array(2 ** 15).keys(), countBits);
  for (let recipe = 0; recipe <= 9; recipe++)
    for (let control = 0; control <= 6; control++) {
      const all = outcomes.get(recipe + control) ?? [];
      const extreme = all.filter((bits) => countBits(bits % 2 ** 9) >= recipe);
      expect(failsMoreOften({ failures: recipe, tries: 9 }, { failures: control, tries: 6 })).toBe(
        extreme.length / all.length < 0.05,
      );
    }
  expect(failsMoreOften({ failures: 9, tries: 9 }, { failures: 0, tries: 0 })).toBe(false);
});

test('the probability of a miss agrees with a numerical integration over the failure rate', () => {
  const rates = Array.from({ length: 10_000 }, (_, i) => (i + 0.5) / 10_000);
  const integrate = (passes: number): number =>
    rates.reduce((sum, p) => sum + p ** 4 * (1 - p) ** passes, 0);
  expect(estimateMissProbability({ failures: 4, tries: 9 }, 3)).toBeCloseTo(
    integrate(8) / integrate(5),
    6,
  );
});
