/**
 * With random requests, faults and options, Hermes must preserve its invariants after every step, be linearizable, and
 * quiesce once all faults are healed.
 *
 * A failure prints its shrunk steps, which belong in `found/`.
 */
import { describe, expect, test } from 'vitest';
import { cases, TEST_SEED } from '../../base/cases.case.ts';
import {
  FIXED,
  expectValidRun,
  OPTIONS,
  SCRIPTED,
  SCRIPTED_OPTIONS,
  hermesScenario,
  undecided,
} from './hermes.case.ts';
import type { ScenarioLimits } from './scenario.case.ts';
import type { World } from './world.ts';

const COUNTED = [
  'replays',
  'doomed',
  'helps',
  'retransmissions',
  'coalesced',
  'aborted',
  'supersededReads',
] as const;

/** Counts the situations that the runs covered, to show that passing them is meaningful. */
class Coverage {
  ok = 0;
  readonly counters = new Map<string, number>(COUNTED.map((name) => [name, 0]));

  add(world: World): void {
    this.ok += world.ledger.events.filter((event) => event.type === 'ok').length;
    for (const { state, id } of world.hosts) {
      const { counters } = world.protocol.machine.status(state, world.nowUs(id));
      for (const name of COUNTED)
        this.counters.set(name, (this.counters.get(name) as number) + (counters[name] ?? 0));
    }
  }
}

function runs(seed: number, limits: ScenarioLimits): World {
  return limits.views
    ? expectValidRun(SCRIPTED, hermesScenario(seed, limits), SCRIPTED_OPTIONS).world
    : expectValidRun(FIXED, hermesScenario(seed, limits), OPTIONS).world;
}

describe('fixed seeds', () => {
  test.each([
    { nodes: 3, views: false, seeds: 500 },
    { nodes: 5, views: false, seeds: 600 },
    { nodes: 2, views: false, seeds: 400 },
    { nodes: 3, views: true, seeds: 300 },
    { nodes: 5, views: true, seeds: 150 },
  ])('$nodes nodes, views $views', { timeout: 300_000 }, ({ nodes, views, seeds: all }) => {
    const seeds = cases(all, all / 2);
    const seen = new Coverage();
    undecided.histories = 0;
    for (let seed = 1; seed <= seeds; seed++) seen.add(runs(seed, { nodes: [nodes], views }));
    expect(undecided.histories).toBeLessThan(seeds / 100);
    expect(seen.ok).toBeGreaterThan(seeds * 10);
    for (const [name, count] of seen.counters) expect(count, name).toBeGreaterThan(seeds / 20);
  });
});

test('batches of read-modify-writes are linearizable, also when they abort', () => {
  const seen = new Coverage();
  for (let seed = 1; seed <= cases(150); seed++) {
    const options = { batchRmws: true, batchWrites: false, coalesce: false };
    seen.add(
      runs(seed, { nodes: [2, 3], views: seed % 3 === 0, keys: [1, 2], clients: [6, 12], options }),
    );
  }
  // Writes are not coalesced here, so this counter counts only batched requests.
  expect(seen.counters.get('coalesced')).toBeGreaterThan(cases(150));
  expect(seen.counters.get('aborted')).toBeGreaterThan(seen.counters.get('doomed') as number);
});

test('nodes that compete for one key take turns, so no read-modify-write runs out of attempts', () => {
  const countAborted = (turns: boolean): number => {
    let aborted = 0;
    for (let seed = 1; seed <= cases(40); seed++) {
      // Each of the two other nodes can overtake a request twice.
      const options = { turns, retry: true, maxAttempts: 5, x2: false, o3: false, x3: false };
      const { ledger } = runs(seed, {
        nodes: [3],
        keys: [1, 1],
        clients: [6, 9],
        requests: [80, 120],
        deadlines: false,
        options,
      });
      aborted += ledger.events.filter(({ error }) => String(error).includes('ABORTED')).length;
    }
    return aborted;
  };
  expect(countAborted(true)).toBe(0);
  expect(countAborted(false)).toBeGreaterThan(0);
});

test(`passes the seeds from ${TEST_SEED} on`, { timeout: cases(180_000) }, () => {
  for (let seed = TEST_SEED; seed < TEST_SEED + cases(100); seed++)
    runs(seed, { nodes: [2, 3, 3, 4, 5], views: seed % 3 === 0, keys: [1, 4], clients: [2, 12] });
});

test('reports the seed and the steps of a failure', () => {
  const limits = { nodes: [3], bugs: ['read-while-invalid'] };
  const runSeeds = (): void => {
    for (let seed = 1; seed <= 100; seed++) runs(seed, limits);
  };
  expect(runSeeds).toThrow(/^seed \d+: .*\nworld \{.*\n1 @1 request n\d c0 .*# sends INV/);
});
