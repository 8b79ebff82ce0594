import { describe, expect, test } from 'vitest';
import { cases, selectVariants } from '../../base/cases.case.ts';
import { random } from '../../base/random.ts';
import type { Protocol } from '../protocols/protocol.ts';
import { loadProtocol, PROTOCOL_NAMES } from '../protocols/protocols.ts';
import { FaultTrial } from './fault-trial.case.ts';
import { findViolation } from './liveness-seeds.case.ts';
import { SIMPLE_FAULTS, crashLoop, flap } from './minority-faults.case.ts';
import { measureOutage } from './outages.case.ts';

const load = (name: string) => loadProtocol(name) as Protocol;
const REPLICATED = PROTOCOL_NAMES.filter((name) => name !== 'solo');
const { isolated, dead, deaf, slow } = SIMPLE_FAULTS;

/** A durable store would recover from the loss of its last running copy, which hides the bugs of eviction. */
const IN_MEMORY = { durable: false };
const SEEDS = cases(100, 2);
const TIMEOUT = { timeout: 60_000 + 20_000 * SEEDS };

test.each([
  ['evict-last-copies', 151, /could not be read/],
  ['ignore-slow-member', 33, /^stall/],
  ['majority-of-acceptors', 101, /could not be read/],
])('the liveness test detects the bug %s', async (bug, seed, violation) => {
  expect(await findViolation('hermes', seed, [bug], IN_MEMORY)).toMatch(violation);
  expect(await findViolation('hermes', seed, [], IN_MEMORY)).toBeUndefined();
});

test('a link at the limit of the round trip evicts a healthy node only with a bug', async () => {
  const listEvicted = async (bugs: string[]): Promise<string[]> => {
    const evicted = new Set<string>();
    for (let seed = 1; seed <= 4; seed++) {
      const setup = { protocol: load('hermes'), size: 3, seed, bugs, options: IN_MEMORY };
      const trial = new FaultTrial(setup);
      const params = { delayMs: 170, jitterMs: 60 };
      await trial.run([{ ...slow('n1', ['n2', 'n3'], random(1)), params, fromMs: 0 }], 20_000);
      for (const node of trial.evicted) evicted.add(node);
    }
    return [...evicted];
  };
  expect(await listEvicted([])).toEqual(['n1']);
  expect(await listEvicted(['trust-unsteady-member'])).not.toEqual(['n1']);
});

test('hermes sweeps although a member has almost the longest round trip', async () => {
  const options = { sweepBytes: 16 };
  const trial = new FaultTrial({
    protocol: load('hermes'),
    size: 3,
    seed: 1,
    churns: true,
    options,
  });
  const params = { delayMs: 180, jitterMs: 0 };
  await trial.run([{ ...slow('n3', ['n1', 'n2'], random(1)), params, fromMs: 0 }], 20_000);
  expect([...trial.evicted]).toEqual([]);
  expect(trial.countSweeps(0)).toBeGreaterThan(1);
  expect(trial.log).not.toMatch(/purge of deleted keys failed|cannot be freed/);
});

/** The RMWs of a key take turns, and each turn takes a round trip to the slow member, so many in a row miss their deadlines. */
test('a member with almost the longest round trip starves single nodes, but not the cluster', async () => {
  for (let seed = 1; seed <= cases(4, 1); seed++) {
    const trial = new FaultTrial({ protocol: load('hermes'), size: 3, seed });
    const params = { delayMs: 180, jitterMs: 0 };
    await trial.run([{ ...slow('n3', ['n1', 'n2'], random(1)), params, fromMs: 0 }], 30_000);
    expect([...trial.evicted]).toEqual([]);
    expect(trial.measureOutageMs(0, 30_000), `seed ${seed}`).toBeLessThan(8000);
    expect(trial.measureStallMs(0, 30_000), `seed ${seed}`).toBeLessThan(3000);
  }
});

describe.each(['hermes', 'craq'])('%s', (name) => {
  const protocol = load(name);
  const rng = random(1);

  // n3 loses the tie of a broken link, and the other end of that link then fails. With CRAQ, n2 is the tail.
  test.each(
    selectVariants([
      ['n2', 'n1', 'deaf'],
      ['n1', 'n2', 'deaf'],
      ['n2', 'n1', 'slow'],
      ['n1', 'n2', 'slow'],
    ]),
  )('replaces %s in a view with %s if it is %s', async (node, other, kind) => {
    const trial = new FaultTrial({ protocol, size: 3, seed: 1, invariants: 1 });
    const fault =
      kind === 'deaf'
        ? deaf(node, [other, 'n3'])
        : { ...slow(node, [other, 'n3'], rng), params: { delayMs: 230, jitterMs: 0 } };
    await trial.run(
      [
        { ...isolated(node, ['n3']), fromMs: 1000 },
        { ...fault, fromMs: 3000 },
      ],
      8000,
    );
    expect(trial.log).toMatch(/view 3 \{n1 n2 \| shadow n3/);
    expect(trial.measureOutageMs(3000, 8000)).toBeLessThan(3000);
    expect(trial.failure ?? trial.findAnomaly()).toBeUndefined();
  });

  test('keeps the data if the links of one node fail in turn and it then restarts', async () => {
    const run = async (seed: number, bugs: string[] = []) => {
      const trial = new FaultTrial({ protocol, size: 3, seed, bugs, options: IN_MEMORY });
      const faults = [
        { ...isolated('n1', ['n3']), fromMs: 1000, untilMs: 2200 },
        { ...deaf('n1', ['n2']), fromMs: 2200, untilMs: 3400 },
        { ...dead('n1'), fromMs: 3400, untilMs: 3500 },
      ];
      await trial.run(faults, 6000);
      return trial.findAnomaly();
    };
    for (const seed of [1, 2, 3]) expect(await run(seed)).toBeUndefined();
    const broken = await Promise.all([1, 2, 3].map((seed) => run(seed, ['evict-last-copies'])));
    expect(broken.join()).toMatch(/could not be read/);
  });

  test.each(selectVariants(['n1', 'n3']))(
    'keeps serving while %s is in a crash loop',
    async (node) => {
      const trial = new FaultTrial({ protocol, size: 3, seed: 1 });
      const probe = { nodes: ['n2'], fromMs: 0 };
      await trial.run([{ ...crashLoop(node, 80), fromMs: 0 }], 15_000, probe);
      expect(trial.log.match(/ started, incarnation/g)?.length).toBeGreaterThan(3);
      expect(trial.availability.measure(0, 15_000, 100)).toBeGreaterThan(0.8);
    },
  );

  const changes = [{ shape: 'join' }, { shape: 'join' }] as const;

  test('stops counting evicted replicas that have been shut down (V-6)', async () => {
    const trial = new FaultTrial({ protocol, size: 3, seed: 1, changes });
    const faults = ['n4', 'n5'].flatMap((node) => [
      { ...deaf(node, ['n1', 'n2', 'n3']), fromMs: 0 },
      { ...dead(node), fromMs: 3000 },
    ]);
    await trial.run([...faults, { ...dead('n3'), fromMs: 6500 }], 9000);
    expect(trial.measureStallMs(6500, 9000)).toBeLessThan(1500);
  });

  test('counts replicas again that have returned but cannot be admitted (V-6)', async () => {
    const trial = new FaultTrial({ protocol, size: 3, seed: 1, changes });
    const faults = [
      ...['n4', 'n5'].flatMap((node) => [
        { ...dead(node), fromMs: 0, untilMs: 2000 },
        { ...isolated(node, ['n1', 'n2']), fromMs: 0, untilMs: 8000 },
      ]),
      { ...isolated('n3', ['n1', 'n2']), fromMs: 6000, untilMs: 8000 },
      ...['n1', 'n2'].map((node) => ({ ...dead(node), fromMs: 8000, untilMs: 8500 })),
    ];
    await trial.run(faults, 11_000);
    expect(trial.failure ?? trial.findAnomaly()).toBeUndefined();
  });

  test('admits a replacement although a replica is known only through a faulty member', async () => {
    const healthy = ['n1', 'n2', 'n3', 'n4'];
    const trial = new FaultTrial({ protocol, size: 6, seed: 3 });
    const faults = [
      { ...isolated('n6', healthy), fromMs: 0 },
      { ...isolated('n6', ['n5']), fromMs: 0, untilMs: 5000 },
      { ...dead('n4'), fromMs: 3500, untilMs: 5500 },
      { ...deaf('n5', healthy), fromMs: 5000 },
    ];
    await trial.run(faults, 11_000);
    expect(trial.measureStallMs(5500, 11_000)).toBeLessThan(3000);
  });

  test('logs and counts an eviction that would leave too few copies', async () => {
    const leave = { shape: 'leave', node: 'n3', stops: false } as const;
    const trial = new FaultTrial({ protocol, size: 3, seed: 1, changes: [leave] });
    await trial.run([{ ...deaf('n2', ['n1', 'n3']), fromMs: 0 }], 3000);
    expect(trial.log.match(/\S+ writes wait for \w+/g)).toEqual(['n1 writes wait for n2']);
    expect(trial.readStatus('n1')?.counters).toMatchObject({ withheldEvictions: 1 });
  });

  test('readmits a flapping node ever less often', async () => {
    const trial = new FaultTrial({ protocol, size: 3, seed: 1 });
    const periods = { on: [800, 800], off: [2400, 2400] } as const;
    await trial.run(flap(isolated('n1', ['n2', 'n3']), [0, 30_000], periods, rng), 30_000);
    // The node outlasts probations of 1 s and 2 s, but not the next one of 4 s.
    expect(trial.log.match(/ n2 view \d+ \{n2 n3 \| shadow n1/g)).toHaveLength(2);
    expect([...trial.evicted]).toEqual(['n1']);
  });

  test('resumes writes within 0.9 s of a crash, and evicts no other node', TIMEOUT, async () => {
    for (let seed = 1; seed <= SEEDS; seed++) {
      const { outageMs, violation, trial } = await measureOutage(protocol, 'dead', seed);
      expect([violation, ...trial.evicted], `seed ${seed}`).toEqual([undefined]);
      expect(outageMs, `seed ${seed}`).toBeLessThan(900);
    }
  });
});

test.each(selectVariants(['zab', ...REPLICATED.filter((name) => name !== 'zab')]))(
  '%s resumes within 3 s of a partition that leaves a connected majority',
  TIMEOUT,
  async (name) => {
    for (const fault of ['deaf', 'one-peer', 'links'] as const)
      for (let seed = 1; seed <= Math.min(SEEDS, 24); seed++) {
        const { stallMs, violation } = await measureOutage(load(name), fault, seed);
        expect(violation, `${fault}, seed ${seed}`).toBeUndefined();
        expect(stallMs, `${fault}, seed ${seed}`).toBeLessThan(3000);
      }
  },
);
