import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { roundDown, roundUp, formatCompact, ticks } from './axis.ts';

test('starts an axis at 0 with round, even steps that do not exceed its end', async () => {
  expect(ticks(2000, 4)).toEqual([0, 500, 1000, 1500, 2000]);
  expect(ticks(16.6, 10)).toEqual([0, 2, 4, 6, 8, 10, 12, 14, 16]);
  expect(ticks(0, 4)).toEqual([0]);
  await fc.assert(
    fc.property(fc.double({ min: 1e-3, max: 1e9, noNaN: true }), (max) => {
      const all = ticks(max, 5);
      expect(all.length).toBeGreaterThan(2);
      expect(all.length).toBeLessThanOrEqual(6);
      expect(all.at(-1)).toBeLessThanOrEqual(max * (1 + 1e-9));
    }),
  );
});

test('rounds the top of an axis up to a nearby round number', async () => {
  expect([0, 1, 7, 12, 1801, 0.4].map(roundUp)).toEqual([1, 1, 8, 15, 2000, 0.4]);
  await fc.assert(
    fc.property(fc.double({ min: 1e-3, max: 1e9, noNaN: true }), (max) => {
      expect(roundUp(max)).toBeGreaterThanOrEqual(max * (1 - 1e-9));
      expect(roundUp(max)).toBeLessThanOrEqual(max * 1.51);
    }),
  );
});

test('rounds a step down to a round number', () => {
  expect([1, 2.5, 7, 0.04, 4999, 1000].map(roundDown)).toEqual([1, 2, 5, 0.02, 2000, 1000]);
});

test('abbreviates large numbers', () => {
  expect([0, 0.5, 800, 2500, 12_500, 3_000_000].map(formatCompact)).toEqual([
    '0',
    '0.5',
    '800',
    '2500',
    '12.5 k',
    '3 M',
  ]);
});
