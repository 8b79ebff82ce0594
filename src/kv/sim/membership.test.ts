/**
 * Under crashes, restarts, stalls near lease and suspicion timeouts, partitions, clock drift and membership changes,
 * nodes must agree on views, respect leases, lose no acknowledged write, and all serve again after healing (invariants
 * I1 to I15 and M1 to M7).
 *
 * A failure prints its shrunk steps.
 */
import type { MembershipTiming } from '../protocols/membership/timing.ts';
import { describe, expect, test } from 'vitest';
import { cases, TEST_SEED } from '../../base/cases.case.ts';
import type { Config } from '../protocols/machine.ts';
import type { Protocol } from '../protocols/protocol.ts';
import { expectValidRun, RANDOMIZED_OPTIONS } from './hermes.case.ts';
import {
  drawMembership,
  finalView,
  isLost,
  type MembershipLimits,
  RELIABLE,
  RELIABLE_OPTIONS,
} from './membership.case.ts';
import { simulate } from './simulate.case.ts';
import { NO_DEADLINE } from './step.ts';
import type { World } from './world.ts';

const COUNTED = ['replays', 'chunks', 'dropped', 'retransmissions', 'commits', 'rmws'] as const;

/** Counts the situations that the runs covered, to show that passing them is meaningful. */
class Coverage {
  runs = 0;
  views = 0;
  crashes = 0;
  lost = 0;
  ok = 0;
  unknown = 0;
  readonly counters = new Map<string, number>(COUNTED.map((name) => [name, 0]));

  text(): string {
    const { runs, views, crashes, lost, ok, unknown } = this;
    const counters = Object.fromEntries(this.counters);
    return JSON.stringify({ runs, views, crashes, lost, ok, unknown, ...counters });
  }

  add(world: World): void {
    this.runs++;
    this.views += finalView(world).epoch;
    this.crashes += world.crashed.length;
    if (isLost(world)) this.lost++;
    for (const { type } of world.ledger.events)
      if (type === 'ok') this.ok++;
      else if (type === 'info') this.unknown++;
    for (const { state, id } of world.hosts) {
      const { counters } = world.protocol.machine.status(state, world.nowUs(id));
      for (const name of COUNTED)
        this.counters.set(name, (this.counters.get(name) as number) + (counters[name] ?? 0));
    }
  }
}

function runSeed(seed: number, limits: MembershipLimits): World {
  return expectValidRun(RELIABLE, drawMembership(seed, limits), RELIABLE_OPTIONS).world;
}

describe('fixed seeds', () => {
  test.each([
    { nodes: 3, seeds: 260 },
    { nodes: 4, seeds: 80 },
    { nodes: 5, seeds: 140 },
  ])('$nodes nodes', { timeout: 180_000 }, ({ nodes, seeds: all }) => {
    const seeds = cases(all, all / 2);
    const seen = new Coverage();
    for (let seed = 1; seed <= seeds; seed++) seen.add(runSeed(seed, { nodes: [nodes] }));
    console.log(`${nodes} nodes: ${seen.text()}`);
    expect(seen.views).toBeGreaterThan(seeds * 3);
    expect(seen.crashes).toBeGreaterThan(seeds / 2);
    expect(seen.ok).toBeGreaterThan(seeds * 10);
    expect(seen.unknown).toBeGreaterThan(seeds / 10);
    // LOST is correct if faults destroyed the memory of every full member, but it must stay rare.
    expect(seen.lost).toBeLessThan(seeds / 6);
    for (const [name, count] of seen.counters) expect(count, name).toBeGreaterThan(seeds / 2);
  });
});

test(
  'a run is unchanged when the state is saved and loaded after every step',
  { timeout: 120_000 },
  () => {
    const { machine } = RELIABLE;
    interface Box {
      inner: ReturnType<typeof machine.init>;
      readonly config: Config;
    }
    const boxed: Protocol = {
      ...RELIABLE,
      machine: {
        ...machine,
        init: (config, boot, nowUs, out): Box => ({
          inner: machine.init(config, boot as never, nowUs, out),
          config,
        }),
        step(box: Box, input, nowUs, out) {
          machine.step(box.inner, input, nowUs, out);
          const bytes = machine.save(box.inner);
          box.inner = machine.load(bytes, box.config);
          // An `expect` in every step would dominate the test's time.
          if (Buffer.compare(machine.save(box.inner), bytes) !== 0)
            throw new Error('the loaded state is saved differently');
        },
        save: (box: Box) => machine.save(box.inner),
        load: (bytes, config): Box => ({ inner: machine.load(bytes, config), config }),
        status: (box: Box, nowUs) => machine.status(box.inner, nowUs),
      },
    };
    for (let seed = 1; seed <= cases(25); seed++) {
      const scenario = drawMembership(seed, { nodes: [3, 4], sweeps: seed % 2 === 0 });
      const options = { rejoins: true, checkEvery: 0, maxSettleSteps: 200_000 };
      const plain = simulate(RELIABLE, scenario, options).world;
      const world = simulate(boxed, scenario, options).world;
      expect(world.failure).toEqual(plain.failure);
      expect(world.stepId).toBe(plain.stepId);
      expect(world.ledger.events).toEqual(plain.ledger.events);
    }
  },
);

test(`passes the seeds from ${TEST_SEED} on`, { timeout: cases(180_000) }, () => {
  for (let seed = TEST_SEED; seed < TEST_SEED + cases(20); seed++)
    runSeed(seed, { nodes: [3, 3, 4, 5], keys: [1, 4], clients: [2, 10] });
});

test(
  'a durable store survives the same faults, including slow and destroyed disks',
  { timeout: 600_000 },
  () => {
    for (let seed = 1; seed <= cases(200, 30); seed++)
      runSeed(seed, { nodes: [3, 3, 4, 5], options: { durable: true, checkpointBytes: 500 } });
  },
);

test('frequent sweeps keep every key linearizable', { timeout: 600_000 }, () => {
  const seeds = cases(300, 30);
  const limits = { sweeps: true, kinds: ['register'], drawnOptions: RANDOMIZED_OPTIONS } as const;
  let sweeps = 0;
  for (let seed = 1; seed <= seeds; seed++) {
    const world = runSeed(seed, { ...limits, nodes: [2, 3, 3, 4, 5], keys: [2, 6] });
    const statuses = world.hosts.map(({ state }) => world.protocol.machine.status(state, 0));
    sweeps += Math.max(...statuses.map(({ counters }) => counters['sweeps'] ?? 0));
  }
  expect(sweeps).toBeGreaterThan(seeds / 3);
});

test('keeps the first view and serves on all nodes when there are no faults', () => {
  for (let seed = 1; seed <= 20; seed++) {
    const scenario = drawMembership(seed, { nodes: [3, 5], troubles: [] });
    const links = scenario.links.map((model) => ({
      ...model,
      loss: [0, 1] as const,
      slow: [0, 1] as const,
    }));
    const faultFree = { ...scenario, links, deadlineUs: NO_DEADLINE };
    const { world } = expectValidRun(RELIABLE, faultFree, RELIABLE_OPTIONS);
    expect(finalView(world).epoch).toBe(1);
    expect(world.ledger.events.filter((event) => event.type === 'info')).toEqual([]);
  }
});

test('reports LOST on all nodes and serves nothing when every full member loses its memory', () => {
  const faultFree = drawMembership(1, { nodes: [3], troubles: [] });
  const { heartbeatUs } = faultFree.world.timing as MembershipTiming;
  const atUs = 10 * heartbeatUs;
  const crash = (node: number) => ({ kind: 'crash', node, atUs, forUs: heartbeatUs }) as const;
  const scenario = { ...faultFree, disturbances: [crash(0), crash(1), crash(2)] };
  const { world } = expectValidRun(RELIABLE, scenario, RELIABLE_OPTIONS);
  const { machine } = world.protocol;
  const states = world.hosts.map((h) => machine.status(h.state, world.nowUs(h.id)).state);
  expect(states).toEqual(['lost', 'lost', 'lost']);
  const last = world.ledger.events.at(-1);
  expect(last).toMatchObject({ type: 'fail', error: expect.stringContaining('LOST') });
});
