import { describe, expect, test } from 'vitest';
import { random } from '../base/random.ts';
import { parseDistribution, sampleDelayMs, DISTRIBUTIONS } from './distribution.ts';

const DELAY = 100;
const JITTER = 20;
const draws = (distribution: (typeof DISTRIBUTIONS)[number]): number[] => {
  const rng = random(`draws of ${distribution}`);
  return Array.from({ length: 20_000 }, () =>
    sampleDelayMs(rng, { delayMs: DELAY, jitterMs: JITTER, distribution }),
  );
};
const mean = (xs: readonly number[]): number => xs.reduce((a, b) => a + b, 0) / xs.length;
const deviation = (xs: readonly number[]): number => {
  const middle = mean(xs);
  return Math.sqrt(mean(xs.map((x) => (x - middle) ** 2)));
};

describe('delays', () => {
  test('uniform: lie between the delay and the delay plus the jitter', () => {
    const generated = draws('uniform');
    expect([Math.min(...generated), Math.max(...generated)]).toEqual([DELAY, DELAY + JITTER]);
    expect(mean(generated)).toBeCloseTo(DELAY + JITTER / 2, 0);
  });

  test('normal: are symmetric around the delay, with the jitter as standard deviation', () => {
    const generated = draws('normal');
    expect(Math.abs(mean(generated) - DELAY)).toBeLessThan(1);
    expect(Math.abs(deviation(generated) - JITTER)).toBeLessThan(1);
    const below = generated.filter((ms) => ms < DELAY).length / generated.length;
    expect(Math.abs(below - 0.5)).toBeLessThan(0.02);
  });

  test('pareto: are mostly slightly below the delay, with a long tail', () => {
    const generated = draws('pareto');
    expect(Math.abs(mean(generated) - DELAY)).toBeLessThan(2);
    expect(Math.min(...generated)).toBeGreaterThanOrEqual(DELAY - (2 / 3) * JITTER - 0.1);
    expect(Math.max(...generated)).toBe(DELAY + 4 * JITTER);
    expect(generated.filter((ms) => ms < DELAY).length / generated.length).toBeGreaterThan(0.65);
    expect(generated.some((ms) => ms > DELAY + 2 * JITTER)).toBe(true);
  });

  test('are never negative and are deterministic for a seed', () => {
    for (const distribution of DISTRIBUTIONS) {
      const rng = random(1);
      const again = random(1);
      const delay = { delayMs: 1, jitterMs: 30, distribution };
      for (let i = 0; i < 1_000; i++) {
        const ms = sampleDelayMs(rng, delay);
        expect(ms).toBeGreaterThanOrEqual(0);
        expect(sampleDelayMs(again, delay)).toBe(ms);
      }
    }
  });

  test('selects a distribution by number and defaults to uniform', () => {
    expect([0, 1, 2, 3, undefined].map(parseDistribution)).toEqual([
      'uniform',
      'normal',
      'pareto',
      'uniform',
      'uniform',
    ]);
  });
});
