import { expect, test } from 'vitest';
import type { SimulatedSeed } from './simulated-seed.ts';
import { KEPT_SEEDS, SimulatedSums } from './simulated-sums.ts';

function makeSeed(seed: number, valid: SimulatedSeed['valid'] = true): SimulatedSeed {
  return {
    seed,
    valid,
    anomalies: [],
    system: 'hermes',
    workload: 'register',
    bugs: [],
    durationMs: 1,
    outcomes: { ok: 1, mismatch: 0, fail: 0, info: 0 },
    again: '',
    traceHash: '',
    figures: { messages: 10, steps: 20, operations: 3, updates: 2, simulatedNs: 4 },
    bitten: { kill: seed % 2, clock: 0 },
  };
}

test('keeps the totals, the first seeds and the non-valid seeds of a very large batch', () => {
  const sums = new SimulatedSums();
  expect(sums.valid).toBe('unknown');
  const count = 5 * KEPT_SEEDS;
  const unknownSeeds = count - 7;
  for (let seed = 1; seed <= count; seed++)
    sums.take(makeSeed(seed, seed === unknownSeeds ? 'unknown' : true));
  expect(sums.valid).toBe('unknown');
  sums.take(makeSeed(count + 1, false));
  expect(sums.valid).toBe(false);
  expect(sums.totals).toEqual({
    seeds: count + 1,
    unknown: 1,
    updates: 2 * (count + 1),
    operations: 3 * (count + 1),
    messages: 10 * (count + 1),
    steps: 20 * (count + 1),
    simulatedNs: 4 * (count + 1),
  });
  expect(sums.effective).toEqual({ kill: count / 2 + 1, clock: 0 });
  expect(sums.overallVerdict(true).toothless).toEqual(['clock']);
  expect(sums.kept).toHaveLength(KEPT_SEEDS + 2);
  expect(sums.kept.slice(-2).map(({ seed }) => seed)).toEqual([unknownSeeds, count + 1]);
});

test('a batch needs 20 updates in all its seeds together', () => {
  const sums = new SimulatedSums();
  for (let i = 1; i < 10; i++) sums.take(makeSeed(i, true));
  expect(sums.overallVerdict(false)).toMatchObject({
    valid: 'unknown',
    shortfall: expect.stringContaining('only 18 updates succeeded'),
  });
  sums.take(makeSeed(10, true));
  expect(sums.overallVerdict(false).valid).toBe(true);
});
