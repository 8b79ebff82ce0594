import { setImmediate } from 'node:timers/promises';
import { expect, test } from 'vitest';
import { type Fault, type FaultReport, numberFaults } from '../../../nemesis/fault.ts';
import {
  type Due,
  type Episode,
  ON_SCHEDULE,
  type OperationWait,
  type Trigger,
  type Waits,
} from '../../../nemesis/timing.ts';
import { withSequence, withTrigger } from '../../../nemesis/timing-access.ts';
import type { HistoryEvent, NemesisEvent } from '../../../history/event.ts';
import { addUpgrades } from '../../../nemesis/schedules/upgrade-schedule.ts';
import type { System, SystemDisks } from '../../../cluster/system.ts';
import type { NodeInfo } from '../../../cluster/target/node-info.ts';
import { NemesisRun } from './nemesis-run.ts';

const CUT: Fault = {
  ...ON_SCHEDULE,
  id: 1,
  kind: 'partition',
  shape: 'one',
  atNs: 1e9,
  forNs: 1e9,
  nodes: ['n1'],
  links: [['n1', 'n2']],
  params: {},
};
const COMPACT: OperationWait = { type: 'operation', name: 'compact', timeoutNs: CUT.forNs };
const OWN_WRITE: OperationWait = { ...COMPACT, name: 'write', onNode: true };
const STILL_ON: Partial<FaultReport> = { bitten: false, left: true, error: 'it is still on: busy' };

/** Builds a system in virtual time whose first `stuck` attempts to heal a fault fail. */
function createFixture(stuck: number, ...faults: readonly Fault[]) {
  return createFixtureWith({}, stuck, faults);
}

function createFixtureWith(more: Partial<System>, stuck: number, faults: readonly Fault[]) {
  let now = 0;
  let timers: { ns: number; fn: () => void }[] = [];
  const undos: number[] = [];
  const base: FaultReport = { id: 1, links: [], nodes: [], counters: {}, bitten: true };
  const system = {
    nodes: ['n1', 'n2'],
    nowNs: () => now,
    at: (ns: number, fn: () => void) => {
      const timer = { ns, fn };
      timers = [...timers, timer].toSorted((a, b) => a.ns - b.ns);
      return () => void (timers = timers.filter((each) => each !== timer));
    },
    inject: (_: Fault, done: (report: FaultReport) => void) => done(base),
    undo: (_: number, done: (report: FaultReport) => void) => {
      undos.push(now);
      done(undos.length <= stuck ? { ...base, ...STILL_ON } : base);
    },
    ...more,
  };
  const events: string[] = [];
  const recorder = {
    nemesis: (f: string, value: NemesisEvent['value']) => {
      events.push(f);
      return { f, value } as unknown as NemesisEvent;
    },
  };
  let over = 0;
  const run = new NemesisRun({
    system,
    recorder,
    faults: faults.length > 0 ? faults : [CUT],
    onDone: () => (over = now),
  });
  return {
    run,
    system,
    undos,
    events,
    untilIdle: () => {
      for (let next = timers.shift(); next !== undefined; next = timers.shift()) {
        now = Math.max(now, next.ns);
        next.fn();
      }
      return over;
    },
  };
}

function succeed(run: NemesisRun, f: string, node = 'n1'): void {
  run.observe({ type: 'ok', f, node } as HistoryEvent, 'update');
}

test('retries healing a fault, and reports no error once it succeeds', () => {
  const { run, undos, events, untilIdle } = createFixture(2);
  run.start();
  expect(untilIdle()).toBe(3e9);
  expect(undos).toEqual([2e9, 2.5e9, 3e9]);
  expect(events).toEqual(['start partition', 'stop partition']);
  expect(run.records[0]).toMatchObject({ endNs: 2e9, stopNs: 3e9, bitten: true });
  expect(run.records[0]?.error).toBeUndefined();
});

test('reports a fault that cannot be healed, and finishes the run', () => {
  const { run, undos, untilIdle } = createFixture(100);
  run.start();
  expect(untilIdle()).toBe(4e9);
  expect(undos).toHaveLength(5);
  expect(run.records[0]?.error).toBe('it is still on: busy');
});

test('injects a triggered fault right after the next matching operation', () => {
  const waiting = withTrigger(CUT, COMPACT);
  const injected = (...entries: readonly (readonly [ns: number, f: string])[]) => {
    const { run, system, untilIdle } = createFixture(0, waiting);
    run.start();
    for (const [ns, f] of entries) system.at(ns, () => succeed(run, f));
    untilIdle();
    return [run.records[0]?.startNs, run.records[0]?.endNs];
  };
  expect(
    injected([0.5e9, 'compact'], [1.1e9, 'put'], [1.2e9, 'compact'], [1.3e9, 'compact']),
  ).toEqual([1.2e9, 2.2e9]);
  expect(injected([1.1e9, 'put'])).toEqual([2e9, 3e9]);
});

test('never overlaps triggered faults, whether or not their operation occurs', () => {
  const waiting = withTrigger(CUT, COMPACT);
  const { run, system, untilIdle } = createFixture(0, waiting, { ...waiting, id: 2, atNs: 2.2e9 });
  run.start();
  for (const ns of [1.9e9, 2.5e9]) system.at(ns, () => succeed(run, 'compact'));
  untilIdle();
  const times = run.records.map(({ startNs, endNs }) => [startNs, endNs]);
  expect(times).toEqual([
    [1.9e9, 2.9e9],
    [3.2e9, 4.2e9],
  ]);
  const late = createFixture(0, waiting, { ...waiting, id: 2, atNs: 1.5e9 });
  late.run.start();
  late.untilIdle();
  expect(late.run.records.map(({ startNs }) => startNs)).toEqual([2e9, 3e9]);
});

test('neither injects nor heals anything after the system is gone', () => {
  for (const begun of [false, true]) {
    const { run, undos, events, untilIdle } = createFixture(0);
    run.start();
    if (begun) run.stop();
    run.abandon();
    expect(untilIdle()).toBe(0);
    expect(undos).toEqual([]);
    expect(events).toEqual([]);
  }
});

test('a fault that is healed late delays the rest of its sequence, but no other', () => {
  const first = withSequence(CUT, 1);
  const second = { ...first, id: 2, atNs: 2.5e9 };
  const { run, untilIdle } = createFixture(2, first, second, withSequence({ ...second, id: 3 }, 2));
  run.start();
  untilIdle();
  expect(run.records.map(({ startNs, stopNs }) => [startNs, stopNs])).toEqual([
    [1e9, 3e9],
    [3.5e9, 4.5e9],
    [2.5e9, 3.5e9],
  ]);
});

test('a triggered fault of a sequence may overlap another, and waits no longer than its timeout', () => {
  const triggered = withTrigger(withSequence({ ...CUT, id: 2 }, 2), { ...COMPACT, timeoutNs: 3e9 });
  const faults = [{ ...CUT, forNs: 9e9 }, triggered, { ...triggered, id: 3, atNs: 2e9 }];
  const { run, system, untilIdle } = createFixture(0, ...faults);
  run.start();
  system.at(1.5e9, () => succeed(run, 'compact'));
  untilIdle();
  expect(run.records.map(({ startNs }) => startNs)).toEqual([1e9, 1.5e9, 5.5e9]);
});

test('the gap in a sequence begins at the next success, or when recoveryNs has passed', () => {
  const faults = [1, 2, 3].map((id): Fault => ({
    ...CUT,
    id,
    atNs: id * 1.5e9,
    due: { type: 'after', sequence: 1, recoveryNs: 4e9 },
  }));
  const { run, system, untilIdle } = createFixture(0, ...faults);
  run.start();
  system.at(3e9, () => succeed(run, 'read'));
  untilIdle();
  expect(run.records.map(({ startNs }) => startNs)).toEqual([1.5e9, 3.5e9, 9e9]);
});

test('a fault can wait for an operation on its own node', () => {
  const { run, system, untilIdle } = createFixture(0, withTrigger(CUT, OWN_WRITE));
  run.start();
  system.at(1.2e9, () => succeed(run, 'write', 'n2'));
  system.at(1.4e9, () => succeed(run, 'write', 'n1'));
  untilIdle();
  expect(run.records[0]?.startNs).toBe(1.4e9);
});

test.each([
  [{ recoveryNs: 1e9 }, 1.2e9],
  [{}, 2e9],
])('a fault with %j of a node behind a proxy starts after %d ns', (more, startNs) => {
  const due: Due = { type: 'after', sequence: 1, ...more };
  const fault = withTrigger({ ...CUT, nodes: ['db1'], due }, OWN_WRITE);
  const { run, system, untilIdle } = createFixture(0, fault);
  run.start();
  system.at(1.2e9, () => succeed(run, 'write', 'n2'));
  untilIdle();
  expect(run.records[0]?.startNs).toBe(startNs);
});

const EFFECTIVE: FaultReport = { id: 1, links: [], nodes: [], counters: {}, bitten: true };

test.each([
  [{}, [1e9, 7e9]],
  [{ unrecovered: true } as const, [1e9, undefined]],
])(
  'a fault on running pods waits for their recovery from the previous one: %j',
  (report, starts) => {
    const { system, untilIdle } = createFixture(0);
    const run = new NemesisRun({
      system: {
        ...system,
        infos: [{ service: { existing: true } }] as NodeInfo[],
        undo: (_, done) => system.at(system.nowNs() + 5e9, () => done({ ...EFFECTIVE, ...report })),
      },
      recorder: { nemesis: () => {} },
      faults: [CUT, { ...CUT, id: 2, atNs: 3e9 }],
      onDone: () => {},
    });
    run.start();
    untilIdle();
    expect(run.records.map(({ startNs }) => startNs)).toEqual(starts);
    // A postponed fault keeps its length.
    expect(run.records[1]?.endNs).toBe(starts[1] && starts[1] + CUT.forNs);
  },
);

test.each([
  ['n1 n1 n1', 'n2 n3 n1'],
  ['n3 n2 n2', 'n1 n3 n2'],
  ['n1 n2 n2', 'n2 n1 n3'],
])('with the leaders %s, a rolling upgrade has the order %s', async (leaders, order) => {
  const { system, untilIdle } = createFixture(0);
  const remaining = leaders.split(' ');
  const run = new NemesisRun({
    system: { ...system, listLeaders: async () => remaining.splice(0, 1) },
    recorder: { nemesis: () => {} },
    faults: numberFaults(addUpgrades([], { nodes: ['n1', 'n2', 'n3'], leaderLast: true })),
    onDone: () => {},
  });
  run.start();
  for (let step = 0; step <= 3; step++) {
    untilIdle();
    await setImmediate();
  }
  expect(run.records.flatMap(({ nodes, bitten }) => (bitten ? nodes : [])).join(' ')).toBe(order);
});

test('a suspension heals the active fault, and the postponed ones then run one at a time', () => {
  const later = [2, 3].map((id) => ({ ...CUT, id, atNs: id * 1e9 }));
  const { run, system, untilIdle } = createFixture(0, CUT, ...later);
  run.start();
  system.at(1.5e9, () => system.at(5e9, run.suspend()));
  system.at(1.6e9, () => system.at(4e9, run.suspend()));
  untilIdle();
  expect(run.records.map(({ startNs, stopNs }) => [startNs, stopNs])).toEqual([
    [1e9, 1.5e9],
    [5e9, 6e9],
    [6e9, 7e9],
  ]);
});

const BUSY: Trigger = { type: 'busy', timeoutNs: 0 };
const EPISODE: Episode = { type: 'episode', number: 1, action: 'catch-up' };
const WHILE_LAGGING: Waits = [{ type: 'lagging' }, BUSY];

function script(...faults: readonly Partial<Fault>[]): Fault[] {
  return numberFaults(
    faults.map((fault) => withSequence({ ...CUT, waits: [BUSY], part: EPISODE, ...fault }, 2)),
  );
}

test('an enclosing fault lasts until the enclosed ones are healed, however late that is', () => {
  const faults = script(
    { atNs: 1e9, forNs: 4e9, end: { type: 'enclosed' } },
    { atNs: 2e9, forNs: 1e9, nodes: ['n2'] },
    { atNs: 3.5e9, forNs: 1e9, nodes: ['n2'] },
    { atNs: 5.2e9, forNs: 1e9 },
  );
  // The first enclosed fault takes two seconds to heal.
  const { run, untilIdle } = createFixture(4, ...faults);
  run.start();
  untilIdle();
  const periods = run.records.map(({ startNs = 0, stopNs = 0 }) =>
    [startNs, stopNs].map((ns) => Math.round(ns / 1e8) / 10),
  );
  expect(periods).toEqual([
    [1, 7],
    [2, 5],
    [5.5, 6.5],
    [7.2, 8.2],
  ]);
});

test('an enclosed fault does not wait for the enclosing one after a suspension', () => {
  const faults = script({ forNs: 4e9, end: { type: 'enclosed' } }, { atNs: 3e9 }, { atNs: 6e9 });
  const { run, system, untilIdle } = createFixture(0, ...faults);
  run.start();
  run.suspend()();
  system.at(60e9, () => run.onLoadDone());
  untilIdle();
  expect(run.records.map(({ startNs = 0 }) => Math.round(startNs / 1e9))).toEqual([1, 3, 6]);
});

test('the faults of two sequences still overlap after a suspension', () => {
  const faults = numberFaults([2, 3].map((sequence) => withSequence(CUT, sequence)));
  const { run, untilIdle } = createFixture(0, ...faults);
  run.start();
  run.suspend()();
  untilIdle();
  expect(run.records.map(({ startNs }) => startNs)).toEqual([1e9, 1e9]);
});

test('an enclosing fault is healed if the load ends before the enclosed ones', () => {
  const faults = script({ forNs: 4e9, end: { type: 'enclosed' } }, { atNs: 3e9 }, { atNs: 6e9 });
  const { run, system, events, untilIdle } = createFixture(0, ...faults);
  run.start();
  system.at(2e9, () => run.onLoadDone());
  expect(untilIdle()).toBeGreaterThan(0);
  expect(events).toEqual(['start partition', 'stop partition']);
});

test.each([0, 1, 2])(
  'an event is repeated while the node lags, which is %d times',
  async (lags) => {
    const repeats = [3e9, 5e9].map((atNs) => ({ atNs, waits: WHILE_LAGGING }));
    const later = { atNs: 7e9, part: { type: 'episode', number: 2, action: 'partition' } } as const;
    const { run, system, untilIdle } = createFixture(0, ...script({}, ...repeats, later));
    let asked = 0;
    Object.assign(system, { awaitReady: async (nodes: string[]) => (asked++ < lags ? nodes : []) });
    run.start();
    while (untilIdle() === 0) await setImmediate();
    expect(run.records.map(({ fault }) => fault.id)).toEqual([1, ...[2, 3].slice(0, lags), 4]);
  },
);

test('a fault that occurs only while the node lags interrupts its maintenance operation', async () => {
  const repeat = {
    atNs: 3e9,
    waits: WHILE_LAGGING,
    during: [{ type: 'maintenance', name: 'compact' }],
  } as const;
  const { run, system, untilIdle } = createFixture(0, ...script({}, repeat));
  const calls: string[] = [];
  Object.assign(system, {
    awaitReady: async (nodes: string[]) => nodes,
    maintain: async (node: string, name: string) => void calls.push(`${name} on ${node}`),
  });
  run.start();
  while (untilIdle() === 0) await setImmediate();
  expect(calls).toEqual(['compact on n1']);
  expect(run.records[1]?.maintenance).toEqual({ name: 'compact', succeeded: 1 });
});

test('a fault passes all of its waits in their order', () => {
  const waits: Waits = [
    { type: 'settled', timeoutNs: 9e9, fallbackNs: 2e9 },
    { type: 'leader', candidates: ['n1', 'n2'], timeoutNs: 9e9 },
    { ...OWN_WRITE, timeoutNs: 9e9 },
  ];
  const { run, system, untilIdle } = createFixture(0, { ...CUT, waits });
  const status = (_: string, done: (status: object) => void): void => done({ leader: 1 });
  Object.assign(system, { status });
  run.start();
  // The first write precedes the settling, and the second is not on the leader.
  for (const [ns, node] of [
    [2e9, 'n2'],
    [4e9, 'n1'],
    [5e9, 'n2'],
  ] as const)
    system.at(ns, () => succeed(run, 'write', node));
  untilIdle();
  expect(run.records).toMatchObject([{ nodes: ['n2'], startNs: 5e9, startedBy: 'operation' }]);
});

const KILL: Fault = { ...CUT, kind: 'kill', links: [] };

/** The disks stop their node at once, or after `until` has resolved. */
function createDisks(until?: Promise<unknown>): SystemDisks {
  return {
    serves: async () => true,
    async request(_, { op }) {
      if (op !== 'await-breakpoint') return { counters: {} };
      await until;
      return { counters: {}, detail: 'sync of log' };
    },
  };
}

/** Returns the faults that start if the system reports after 4 s that it has settled, or has this problem. */
async function listStarted(problem: string | undefined, part: Fault['part']): Promise<object[]> {
  const waits: Waits = [
    { type: 'recovered', timeoutNs: 9e9 },
    { type: 'disk-operation', at: {} },
  ];
  const settled: System['settled'] = (_, done) => void system.at(4e9, () => done(problem));
  const more = { disks: createDisks(), settled };
  const { run, system, untilIdle } = createFixtureWith(more, 0, [{ ...KILL, waits, part }]);
  run.start();
  while (untilIdle() === 0) await setImmediate();
  return run.records.filter(({ startNs }) => startNs !== undefined);
}

test('a crash at a disk operation waits for a dynamic quorum', async () => {
  expect(await listStarted(undefined, EPISODE)).toMatchObject([
    { startNs: 4e9, startedBy: 'step' },
  ]);
});

test.each([EPISODE, undefined])(
  'a system that has not recovered gets neither the fault of %j nor a retry',
  async (part) => expect(await listStarted('n2 has not rejoined', part)).toEqual([]),
);

test('a crash in a recovery interrupts its maintenance operation', async () => {
  const called = Promise.withResolvers<string>();
  const second: Fault = {
    ...KILL,
    atNs: 2e9,
    waits: [{ type: 'disk-operation', at: { inRecovery: true } }],
    during: [{ type: 'maintenance', name: 'compact' }],
  };
  const more: Partial<System> = {
    disks: createDisks(called.promise),
    maintain: async (node, name) => called.resolve(`${name} on ${node}`),
  };
  const faults = numberFaults([KILL, second].map((fault) => withSequence(fault, 2)));
  const { run, untilIdle } = createFixtureWith(more, 0, faults);
  run.start();
  while (untilIdle() === 0) await setImmediate();
  expect(await called.promise).toBe('compact on n1');
  expect(run.records[1]).toMatchObject({ startedBy: 'step', maintenance: { succeeded: 1 } });
});
