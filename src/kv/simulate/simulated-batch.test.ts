/** Tests batches of simulated seeds: parallel execution, stopping at the lowest invalid seed, and interruption. */
import { expect, test } from 'vitest';
import { cases } from '../../base/cases.case.ts';
import type { PlanRequest } from '../../runner/plan/plan-request.ts';
import { runSimulatedBatch, type SimulatedBatchOptions } from './simulated-batch.ts';

const REQUEST: PlanRequest = {
  runtime: 'sim',
  nodes: 3,
  ops: 150,
  keys: 3,
  nemesis: ['swarm'],
  timeLimitS: 3,
};

/** Each thread loads the sources, which is slow on a busy machine. */
const SLOW = { timeout: 120_000 };

function seeds(from: number, to: number): number[] {
  return Array.from({ length: to - from + 1 }, (_, i) => from + i);
}

function options(more: Partial<SimulatedBatchOptions> = {}): SimulatedBatchOptions {
  return {
    request: REQUEST,
    allowMissingFaults: true,
    interrupt: new AbortController().signal,
    abort: new AbortController().signal,
    ...more,
  };
}

test('the correct protocol tolerates every fault type', { timeout: 240_000 }, async () => {
  const every = ['swarm', 'all'].map((nemesis) => ({ ...REQUEST, nemesis: [nemesis] }));
  for (const [i, request] of [...every, { ...REQUEST, nodes: 5, workload: 'append' }].entries()) {
    const count = cases(40, 16);
    const batch = await runSimulatedBatch(
      seeds(1 + 100 * i, count + 100 * i),
      options({ request }),
    );
    const bad = batch.seeds.filter(({ valid }) => valid === false);
    expect(bad.map(({ again, anomalies }) => [again, anomalies])).toEqual([]);
    expect(batch.seeds).toHaveLength(count);
    expect(batch.totals).toMatchObject({ seeds: count, of: count });
    const kinds = new Set(batch.seeds.flatMap(({ bitten }) => Object.keys(bitten)));
    expect([...kinds].toSorted()).toEqual(EVERY_KIND);
    // Unknown is correct if faults destroyed the memory of every full member, but it must stay rare.
    expect(batch.totals.unknown).toBeLessThan(count / 8);
  }
});

const EVERY_KIND = [
  'clock',
  'disconnect',
  'disk',
  'kill',
  'link',
  'loss',
  'member',
  'messages',
  'partition',
  'pause',
];

test('stops at the lowest invalid seed, whichever thread finishes first', SLOW, async () => {
  const request = { ...REQUEST, bugs: ['commit-before-all-acks'] };
  const alone = await runSimulatedBatch(seeds(1, 20), options({ request, workers: 1 }));
  const together = await runSimulatedBatch(seeds(1, 20), options({ request, workers: 3 }));
  expect(alone.valid).toBe(false);
  expect(alone.seeds.at(-1)).toMatchObject({ valid: false, bugs: ['commit-before-all-acks'] });
  expect(alone.seeds.slice(0, -1).every(({ valid }) => valid === true)).toBe(true);
  expect(together.seeds).toEqual(alone.seeds);
  expect(together.seeds.at(-1)?.again).toMatch(/^hermes fuzz .*--runtime sim .*--seed \d+$/);
});

test('starts no further seed after an interrupt, and keeps the results so far', SLOW, async () => {
  const interrupt = new AbortController();
  const batch = await runSimulatedBatch(
    seeds(1, 1000),
    options({
      interrupt: interrupt.signal,
      onSeed: ({ seeds: done }) => done === 3 && interrupt.abort(),
    }),
  );
  expect(batch.interrupted).toBe(true);
  expect(batch.seeds.length).toBeGreaterThanOrEqual(3);
  // Seeds that other workers completed while the first one was slow also count.
  expect(batch.seeds.length).toBeLessThan(500);
  expect(batch.seeds[0]).toMatchObject({ seed: 1, valid: true });
});

test('an interrupt abandons seeds that are still running', SLOW, async () => {
  const interrupt = new AbortController();
  const request = { ...REQUEST, ops: 1e9, rate: '1', nemesis: ['none'], timeLimitS: 1e7 };
  const batch = runSimulatedBatch([1], options({ request, interrupt: interrupt.signal }));
  interrupt.abort();
  expect(await batch).toMatchObject({ valid: 'unknown', interrupted: true, seeds: [] });
});

test('reports user errors from the workers', SLOW, async () => {
  const request = { ...REQUEST, bugs: ['no-such-bug'] };
  await expect(runSimulatedBatch([1, 2], options({ request }))).rejects.toThrow(/has no bug/);
});

test(
  'stops at a forbidden log line, and includes the pattern in the command to reproduce it',
  SLOW,
  async () => {
    const batch = await runSimulatedBatch(
      seeds(1, 4),
      options({ logPatterns: ['lease acquired'] }),
    );
    expect(batch.valid).toBe(false);
    expect(batch.seeds.map(({ seed }) => seed)).toEqual([1]);
    expect(batch.seeds[0]?.again).toContain("--log-pattern 'lease acquired'");
  },
);
