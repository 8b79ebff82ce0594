import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { Histogram } from './histogram.ts';

test('reports percentiles within 0.8% and never below the true value', async () => {
  const values = fc.array(fc.integer({ min: 0, max: 60_000_000_000 }), { minLength: 1 });
  await fc.assert(
    fc.property(values, fc.integer({ min: 1, max: 100 }), (xs, percent) => {
      const histogram = new Histogram();
      for (const x of xs) histogram.add(x);
      const sorted = xs.toSorted((a, b) => a - b);
      const exact = sorted[Math.ceil((xs.length * percent) / 100) - 1] as number;
      const got = histogram.percentile(percent);
      expect(got).toBeGreaterThanOrEqual(exact);
      expect(got).toBeLessThanOrEqual(exact * 1.008 + 1);
      expect(histogram.max).toBe(sorted.at(-1));
    }),
  );
});

test('reports 0 when empty', () => {
  expect(new Histogram().percentile(99)).toBe(0);
});

test('gives the same result after a merge as one histogram of all values', async () => {
  const values = fc.array(fc.integer({ min: 0, max: 1e9 }), { maxLength: 50 });
  await fc.assert(
    fc.property(values, values, (left, right) => {
      const of = (xs: readonly number[]): Histogram => {
        const histogram = new Histogram();
        for (const x of xs) histogram.add(x);
        return histogram;
      };
      const merged = of(left);
      merged.merge(of(right));
      expect(merged).toEqual(of([...left, ...right]));
    }),
  );
});
