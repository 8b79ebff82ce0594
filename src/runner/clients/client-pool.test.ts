import { describe, expect, test } from 'vitest';
import { random } from '../../base/random.ts';
import type { Fault } from '../../nemesis/fault.ts';
import { ON_SCHEDULE } from '../../nemesis/timing.ts';
import type { HistoryEvent } from '../../history/event.ts';
import { openRecorder, type Recorder } from '../../history/recorder.ts';
import { ClientPool, type ClientPoolOptions } from './client-pool.ts';
import crud from '../../../workloads/crud.ts';
import { countRaces } from './count-races.ts';
import { runFinalReads, type FailedRead } from './final-reads.ts';
import { KeyPool } from './key-pool.ts';
import { MapSystem } from './map-system.case.ts';
import type { Workload } from './workload.ts';

/** A workload of reads, unique writes and compare-and-set operations. */
const mixed: Workload<{ written: number }> = {
  name: 'mixed',
  needs: ['read', 'write', 'cas'],
  checks: ['linearizable'],
  mix: { read: 2, write: 1, cas: 1 },
  init: () => ({ written: 0 }),
  next(s, { key, random, seen }) {
    const f = random.pick(['read', 'read', 'write', 'cas'] as const);
    if (f === 'read') return { f, key, value: null };
    s.written += 1;
    return { f, key, value: f === 'write' ? s.written : [seen ?? null, s.written] };
  },
};

type Overrides = Partial<ClientPoolOptions> & {
  before?: (system: MapSystem, pool: ClientPool) => void;
};

async function runPool(system: MapSystem, overrides: Overrides = {}) {
  const recorder = await openRecorder({ nowNs: () => system.nowNs() });
  const workload = (overrides.workload ?? mixed) as Workload;
  const ops = overrides.ops ?? 300;
  const keys = new KeyPool({ keys: 4, opsPerKey: 0, distribution: 'uniform' });
  const state = workload.init({ keys: 4, ops, mix: workload.mix, valueBytes: 0 });
  const pool: ClientPool = new ClientPool({
    system,
    recorder,
    workload,
    state,
    keys,
    slots: 4,
    clients: 5,
    ops,
    pacing: 'max',
    faults: [],
    endNs: 0,
    random: random(1),
    onDone: () => system.finish(),
    ...overrides,
  });
  overrides.before?.(system, pool);
  pool.start();
  await system.run();
  return { recorder, keys, events: recorder.history.events };
}

const invokes = (events: readonly HistoryEvent[]): HistoryEvent[] =>
  events.filter(({ type }) => type === 'invoke');

/** Asserts Jepsen's rules for a history: a process has one operation in flight at a time, and none after an `info`. */
function assertWellFormed(events: readonly HistoryEvent[]): void {
  const open = new Map<unknown, HistoryEvent>();
  const retired = new Set<unknown>();
  let time = 0;
  for (const event of events) {
    expect(event.time).toBeGreaterThanOrEqual(time);
    time = event.time;
    if (event.type === 'invoke') {
      expect(open.has(event.process)).toBe(false);
      expect(retired.has(event.process)).toBe(false);
      open.set(event.process, event);
      continue;
    }
    expect(open.get(event.process)).toMatchObject({ f: event.f, key: event.key });
    open.delete(event.process);
    if (event.type === 'info') retired.add(event.process);
  }
}

test('runs planned operations unchanged, on their clients and at their times', async () => {
  const first = await runPool(new MapSystem({ seed: 5, nodes: 3 }), { ops: 60 });
  const operations = invokes(first.events).map(({ process, time, f, key, value }) => ({
    client: (process as number) % 5,
    atNs: time,
    f,
    key: key as number,
    value,
  }));
  const replay = await runPool(new MapSystem({ seed: 6, nodes: 3 }), {
    ops: operations.length,
    operations,
    workload: { ...mixed, next: () => expect.fail('no generator is asked') } as Workload,
  });
  const reported = (events: readonly HistoryEvent[]): string[] =>
    invokes(events)
      .map(({ process, f, key, value }) => JSON.stringify([(process as number) % 5, f, key, value]))
      .toSorted();
  expect(reported(replay.events)).toEqual(reported(first.events));
  const planned = new Map(operations.map((op) => [JSON.stringify([op.f, op.key, op.value]), op]));
  for (const { f, key, value, time } of invokes(replay.events))
    expect(time).toBeGreaterThanOrEqual(
      f === 'read' ? 0 : (planned.get(JSON.stringify([f, key, value]))?.atNs as number),
    );
  assertWellFormed(replay.events);
});

describe('closed-loop client pool', () => {
  test('runs exactly the requested number of operations, each worker on its own node', async () => {
    const { events } = await runPool(new MapSystem({ seed: 1, nodes: 3 }));
    expect(invokes(events)).toHaveLength(300);
    expect(events).toHaveLength(600);
    assertWellFormed(events);
    for (const event of events) expect(event.node).toBe(`n${((event.process as number) % 3) + 1}`);
  });

  test('is deterministic for a given seed', async () => {
    const once = await runPool(new MapSystem({ seed: 4, nodes: 3 }));
    const replay = await runPool(new MapSystem({ seed: 4, nodes: 3 }));
    expect(replay.events).toEqual(once.events);
  });

  test('gives a worker a new process id after an indeterminate result, and records reads as failed', async () => {
    const { events } = await runPool(new MapSystem({ seed: 2, nodes: 3 }), {
      before: (system) => {
        system.at(20e6, () => system.mood('n2', 'silent'));
        system.at(2000e6, () => system.mood('n2', 'serving'));
      },
      ops: 3000,
    });
    assertWellFormed(events);
    const infos = events.filter(({ type }) => type === 'info');
    expect(infos.length).toBeGreaterThan(0);
    for (const info of infos) {
      expect(info).toMatchObject({ node: 'n2', error: 'timeout' });
      const after = invokes(events).find((e) => e.process === (info.process as number) + 5);
      expect(after?.index).toBeGreaterThan(info.index);
    }
    const timeouts = events.filter((e) => e.type === 'fail' && e.error === 'timeout');
    expect(timeouts.every(({ f }) => f === 'read')).toBe(true);
  });

  test('backs off after a rejection, from 50 ms doubling to 500 ms', async () => {
    const { events } = await runPool(new MapSystem({ seed: 2, nodes: 1 }), {
      clients: 1,
      before: (system) => {
        system.mood('n1', 'refusing');
        system.at(3e9, () => system.mood('n1', 'serving'));
      },
    });
    const rejected = events.filter(({ error }) => error === 'NOTSERVING');
    const waits = rejected.map((event) => {
      const next = invokes(events).find(({ index }) => index > event.index) as HistoryEvent;
      return Math.round((next.time - event.time) / 1e6);
    });
    expect(waits.slice(0, 6)).toEqual([50, 100, 200, 400, 500, 500]);
    expect(rejected.length).toBeLessThan(10);
  });

  test('waits for in-flight operations on stop and invokes no more', async () => {
    const { events } = await runPool(new MapSystem({ seed: 1, nodes: 3 }), {
      ops: 1e6,
      before: (system, pool) => void system.at(50e6, () => pool.stop()),
    });
    const last = invokes(events).at(-1)?.time as number;
    expect(last).toBeLessThanOrEqual(50e6);
    expect(events.at(-1)?.time).toBeGreaterThan(50e6);
    expect(events.length).toBe(2 * invokes(events).length);
  });

  test('ends the run when the workload returns done', async () => {
    const five: Workload<{ n: number }> = {
      name: 'five',
      needs: ['read'],
      checks: ['linearizable'],
      mix: {},
      init: () => ({ n: 0 }),
      next: (s, { key }) => (s.n++ < 5 ? { f: 'read', key, value: null } : 'done'),
    };
    const { events } = await runPool(new MapSystem({ seed: 1, nodes: 3 }), {
      workload: five as Workload,
    });
    expect(invokes(events)).toHaveLength(5);
  });
});

describe('bursts', () => {
  const faults: Fault[] = [1e9, 3e9, 5e9].map((atNs, i) => ({
    ...ON_SCHEDULE,
    id: i + 1,
    kind: 'pause',
    shape: 'one',
    atNs,
    forNs: 0.5e9,
    nodes: ['n2'],
    links: [],
    params: {},
  }));

  test('span the whole schedule and use up the operations at its end', async () => {
    const options = { pacing: 'bursts', faults, endNs: 6e9, ops: 1000 } as const;
    const { events } = await runPool(new MapSystem({ seed: 1, nodes: 3 }), options);
    expect(invokes(events)).toHaveLength(1000);
    const last = invokes(events).at(-1)?.time as number;
    expect(last).toBeGreaterThan(4.5e9);
    expect(last).toBeLessThan(6.5e9);
    const idle = events.slice(1).map((event, i) => event.time - (events[i]?.time as number));
    expect(Math.max(...idle)).toBeGreaterThan(50e6);
  });

  test("leave a stuck client's operations to the other clients after the schedule", async () => {
    const { events } = await runPool(new MapSystem({ seed: 1, nodes: 3, timeoutMs: 60_000 }), {
      pacing: 'bursts',
      faults,
      endNs: 6e9,
      ops: 600,
      before: (system) => system.mood('n2', 'silent'),
    });
    expect(invokes(events)).toHaveLength(600);
  });
});

test('keeps a fixed rate constant', async () => {
  const { events } = await runPool(new MapSystem({ seed: 1, nodes: 3 }), {
    pacing: { opsPerSecond: 200 },
    ops: 400,
  });
  const times = invokes(events).map(({ time }) => time);
  expect(times).toHaveLength(400);
  for (let second = 0; second < 2; second++) {
    const count = times.filter((t) => t >= second * 1e9 && t < (second + 1) * 1e9).length;
    expect(count).toBeGreaterThan(190);
    expect(count).toBeLessThan(210);
  }
});

test('finally reads every key on every node from a new process, and reports failed reads', async () => {
  const system = new MapSystem({ seed: 1, nodes: 3 });
  const recorder: Recorder = await openRecorder({ nowNs: () => system.nowNs() });
  system.mood('n3', 'refusing');
  const ops = [0, 1].map((key) => ({ f: 'read', key, value: null }) as const);
  const result = await new Promise<readonly FailedRead[]>((resolve) => {
    const options = {
      system,
      recorder,
      nodes: system.nodes,
      ops,
      firstProcess: 40,
      timeoutNs: 2e9,
    };
    runFinalReads(options, (notServed) => {
      system.finish();
      resolve(notServed);
    });
    void system.run();
  });
  expect(result).toEqual([
    { node: 'n3', key: 0, error: 'NOTSERVING' },
    { node: 'n3', key: 1, error: 'NOTSERVING' },
  ]);
  const { events } = recorder.history;
  assertWellFormed(events);
  expect(new Set(events.map(({ process }) => process))).toEqual(new Set([40, 41, 42]));
  const served = events.filter(({ type }) => type === 'ok');
  expect(served).toHaveLength(4);
});

describe('races', () => {
  const run = async (overrides: Overrides) => {
    const keys = new KeyPool({ keys: 1, opsPerKey: 5000, distribution: 'uniform' });
    const options = { workload: crud, keys, slots: 1, clients: 9, ops: 2000, races: true };
    return (await runPool(new MapSystem({ seed: 1, nodes: 3 }), { ...options, ...overrides }))
      .events;
  };
  /** Returns the groups of simultaneous invocations that all expect the same value. */
  const listRounds = (events: readonly HistoryEvent[]) =>
    [...Map.groupBy(invokes(events), ({ time }) => time).values()].filter(
      (group) =>
        group.length > 1 &&
        group.every((event) => event.f === 'cas' && expected(event) === expected(group[0])),
    );
  const expected = (event?: HistoryEvent) => (event?.value as unknown[] | undefined)?.[0];

  test('contend from different nodes for present, new and deleted keys', async () => {
    const events = await run({});
    assertWellFormed(events);
    expect(invokes(events)).toHaveLength(2000);
    expect(countRaces(events)).toBeGreaterThan(2 * countRaces(await run({ races: false }))!);
    const states = listRounds(events).map((group) => {
      expect(new Set(group.map(({ node }) => node)).size).toBe(Math.min(3, group.length));
      if (expected(group[0]) !== null) return 'present';
      return events.find(({ key }) => key === group[0]?.key) === group[0] ? 'new' : 'deleted';
    });
    expect(new Set(states)).toEqual(new Set(['present', 'new', 'deleted']));
  });

  test('keep the rate', async () => {
    const events = await run({ pacing: { opsPerSecond: 100 } });
    expect(events.at(-1)!.time / 1e9).toBeCloseTo(20, 0);
  });

  test('start on request, without the clients of a blocked node', async () => {
    const events = await run({
      ops: 20,
      pacing: { opsPerSecond: 1 },
      before: (system, pool) => {
        system.mood('n1', 'silent');
        system.at(1.1e9, () => pool.race());
      },
    });
    expect(listRounds(events)[0]?.[0]?.time).toBe(1.3e9);
  });

  test.each([
    ['a winner and a loser', 'a1 b1 a:ok b:mismatch', 1],
    ['two winners and a loser', 'a1 b1 c1 a:ok b:ok c:conflict', 1],
    ['an outdated value', 'a1 b1 a:mismatch b:mismatch', 0],
    ['different values', 'a1 b2 a:ok b:mismatch', 0],
    ['no overlap', 'a1 a:ok b1 b:mismatch', 0],
    ['a rejected request', 'a1 b1 a:ok b:NOTSERVING', 0],
  ])('are counted for %s', (_, script, count) => {
    const events = script.split(' ').map((word, index): HistoryEvent => {
      const [, error] = word.split(':');
      const event = {
        index,
        time: index,
        process: word[0]!,
        f: 'cas',
        key: 0,
        value: [word[1]!, index],
      };
      if (error === undefined) return { ...event, type: 'invoke' };
      return error === 'ok' ? { ...event, type: 'ok' } : { ...event, type: 'fail', error };
    });
    expect(countRaces(events)).toBe(count);
  });
});

describe('the keys of a colliding load during a fault', () => {
  /** Every call fails with the error, except that the first ones never return in time. Returns the calls on each key. */
  async function countCalls(error: string, stalled: number): Promise<number[]> {
    const system = new MapSystem({ seed: 1, nodes: 1 });
    let calls = 0;
    const session = system.session.bind(system);
    system.session = (node) => ({
      ...session(node),
      submit: (_, done) => {
        const isStalled = calls++ < stalled;
        system.at(system.nowNs() + (isStalled ? 60e9 : 1e6), () => done({ type: 'fail', error }));
      },
    });
    const keys = new KeyPool({ keys: 4, opsPerKey: 10, distribution: 'uniform' });
    const options = { keys, clients: stalled + 1, colliding: true, isFaulty: () => true };
    const { events } = await runPool(system, options);
    return Array.from(
      Map.groupBy(invokes(events), ({ key }) => key).values(),
      ({ length }) => length,
    );
  }

  test('are used up by refusals', async () => {
    expect(Math.max(...(await countCalls('HTTP 409', 0)))).toBe(10);
  });

  test('are not used up by calls that reach no service', async () => {
    expect(await countCalls('connect ECONNREFUSED api', 0)).toHaveLength(4);
  });

  test('wait for a stalled call, but only in half of the slots', async () => {
    const counts = await countCalls('HTTP 409', 12);
    expect(counts.filter((count) => count > 10).length).toBeOneOf([1, 2]);
    expect(counts.length).toBeGreaterThan(10);
  });
});

test.each([true, false])(
  'healed faults replace keys if the load is steered (%s)',
  async (isSteered) => {
    const keys = new KeyPool({ keys: 4, opsPerKey: 1e6, distribution: 'uniform' });
    const before = (system: MapSystem, pool: ClientPool): void => {
      for (let i = 1; i <= 10; i++) system.at(i * 1e6, () => pool.onFault({} as Fault, [], 'stop'));
    };
    await runPool(new MapSystem({ seed: 1, nodes: 3 }), { keys, isSteered, before });
    expect(keys.used.length > 4).toBe(isSteered);
  },
);
