import { describe, expect, test } from 'vitest';
import type { NodeStatus } from '../../base/operation.ts';
import { OnlineChecker } from '../../checkers/online/online-checker.ts';
import { MapSystem, type MapOptions } from '../clients/map-system.case.ts';
import type { Workload } from '../clients/workload.ts';
import type { Fault, FaultKind } from '../../nemesis/fault.ts';
import { ON_SCHEDULE } from '../../nemesis/timing.ts';
import { openRecorder } from '../../history/recorder.ts';
import rmw from '../../../workloads/rmw.ts';
import type { System } from '../../cluster/system.ts';
import { Runner, type RunnerOptions } from './runner.ts';
import type { Progress } from './run-record.ts';
import type { Plan } from '../plan/plan.ts';
import { planOf, runPlan } from './fixtures/map-plan.case.ts';
import { RunClock } from './run-clock.ts';
import { measureAvailability } from './outages/availability.ts';

const JOINING = { state: 'joining' } as NodeStatus;

/** Returns six faults of one node each, in which the kinds take turns. */
function withFaults(...kinds: FaultKind[]): Partial<Plan> {
  const faults = Array.from({ length: 6 }, (_, i): Fault => {
    const times = { atNs: 0.5e9 + i * 2e9, forNs: 1e9 };
    const selection = { nodes: [`n${1 + (i % 3)}`], links: [], params: {} };
    return {
      ...ON_SCHEDULE,
      id: i + 1,
      kind: kinds[i % kinds.length]!,
      shape: 'one',
      ...times,
      ...selection,
    };
  });
  return { faults, clients: { count: 5, timeoutMs: 1500, pacing: 'bursts' } };
}

async function driveMap(
  plan: Plan,
  map: Partial<MapOptions> = {},
  before?: (system: MapSystem, drive: Runner) => void,
  more: Pick<RunnerOptions, 'onlineChecker' | 'stopOnViolation'> = {},
  tamper?: (system: MapSystem) => void,
) {
  const system = new MapSystem({ seed: plan.seed, nodes: 3, ...map });
  tamper?.(system);
  const clock = new RunClock(system);
  const recorder = await openRecorder({ nowNs: () => clock.nowNs() });
  const samples: Record<string, unknown>[] = [];
  const looks: (() => Progress)[] = [];
  const drive = new Runner({
    plan,
    system,
    workload: rmw as Workload,
    clock,
    recorder,
    sample: (line) => samples.push(line),
    onProgress: (look) => looks.push(look),
    ...more,
  });
  before?.(system, drive);
  const runRecord = await drive.run();
  return { system, runRecord, samples, history: recorder.history, looks };
}

describe('a run without faults', () => {
  test('runs its operations, reads every key on every node and compares the replicas', async () => {
    const { runRecord, history, samples, looks } = await driveMap(planOf());
    const invokes = history.events.filter(({ type }) => type === 'invoke');
    expect(invokes).toHaveLength(400 + 5 * 3);
    expect(runRecord.tally.invoked).toBe(400);
    expect(runRecord.notServed).toEqual([]);
    expect(history.final).toHaveLength(5 * 3);
    expect(history.final?.every(({ type }) => type === 'ok')).toBe(true);
    expect(samples.filter(({ type }) => type === 'status').length).toBeGreaterThan(3);
    expect(looks[0]?.().phase).toBe('done');
    expect(runRecord.interrupted).toBe(false);
  });
});

describe('a run with an online check', () => {
  /** Makes reads return nothing from some operation onwards. */
  const forget = (system: MapSystem): void => {
    let reads = 0;
    const open = system.session.bind(system);
    system.session = (node) => {
      const session = open(node);
      const submit = session.submit.bind(session);
      session.submit = (op, done) =>
        submit(op, (outcome) =>
          done(op.f === 'read' && ++reads > 60 ? { type: 'ok', value: null } : outcome),
        );
      return session;
    };
  };

  test("runs to the end without a violation, and reports the check's progress", async () => {
    const more = { onlineChecker: new OnlineChecker(), stopOnViolation: true };
    const { runRecord, looks } = await driveMap(planOf(), {}, undefined, more);
    expect(runRecord).toMatchObject({ violation: undefined, notes: [] });
    expect(looks[0]?.().followed).toEqual({ checked: 800, waiting: 0, left: 0 });
  });

  test('stops at the first violation on request, and names the operation', async () => {
    const more = { onlineChecker: new OnlineChecker(), stopOnViolation: true };
    const { runRecord, history } = await driveMap(
      planOf({ ops: 4000 }),
      {},
      undefined,
      more,
      forget,
    );
    expect(runRecord.tally.invoked).toBeLessThan(1000);
    expect(runRecord.interrupted).toBe(false);
    expect(runRecord.violation).toMatchObject({ stopped: true, timeNs: expect.any(Number) });
    const found = history.events.find(({ index }) => index === runRecord.violation?.invoke.index);
    expect(found).toMatchObject({ type: 'invoke', key: runRecord.violation?.key });
  });

  test('otherwise continues and reports the violation', async () => {
    const more = { onlineChecker: new OnlineChecker() };
    const { runRecord } = await driveMap(planOf(), {}, undefined, more, forget);
    expect(runRecord.tally.invoked).toBe(400);
    expect(runRecord.violation).toMatchObject({ stopped: false });
  });
});

describe('a run with faults', () => {
  test('records each fault before injecting it, and its effect after healing it', async () => {
    const plan = planOf({ ...withFaults('partition', 'pause'), ops: 1000 });
    const { runRecord, history, system, samples } = await driveMap(plan);
    expect(system.injected.map(({ id }) => id)).toEqual(plan.faults.map(({ id }) => id));
    expect(runRecord.faults.every(({ bitten, stopNs }) => bitten && stopNs !== undefined)).toBe(
      true,
    );
    for (const { fault, startNs, stopNs } of runRecord.faults) {
      const own = history.nemesis.filter(({ value }) => value.id === fault.id);
      expect(own.map(({ f }) => f)).toEqual([`start ${fault.kind}`, `stop ${fault.kind}`]);
      expect(own[1]?.value.counters).toEqual({ touched: 1 });
      expect(startNs).toBeGreaterThanOrEqual(fault.atNs);
      expect((stopNs as number) - (startNs as number)).toBeGreaterThanOrEqual(fault.forNs);
    }
    expect(samples.filter(({ type }) => type === 'fault')).toHaveLength(2 * plan.faults.length);
    const last = Math.max(...plan.faults.map(({ atNs, forNs }) => atNs + forNs));
    expect(runRecord.durationNs).toBeGreaterThan(last);
    const service = measureAvailability(history.events, runRecord.faults, runRecord.changes);
    expect(service.longestGapMs).toBeGreaterThan(0);
    expect(Object.keys(service.faults)).toHaveLength(plan.faults.length);
  });

  test('retries a kind of fault that never took effect after all other faults', async () => {
    const plan = planOf({ ...withFaults('pause', 'kill'), ops: 300, sustainsLoad: true });
    const kills = plan.faults.filter(({ kind }) => kind === 'kill');
    const ineffective = new Set(kills.map(({ id }) => id));
    const { runRecord, system } = await driveMap(plan, {}, (map) => {
      const inject = map.inject.bind(map);
      map.inject = (fault, done) =>
        inject(fault, (report) =>
          done({ ...report, bitten: report.bitten && !ineffective.has(fault.id) }),
        );
      const undo = map.undo.bind(map);
      map.undo = (id, done) =>
        undo(id, (report) => done({ ...report, bitten: report.bitten && !ineffective.has(id) }));
    });
    expect(kills.length).toBeGreaterThan(0);
    const [more, ...others] = runRecord.faults.slice(plan.faults.length);
    expect(others).toEqual([]);
    expect(more).toMatchObject({
      bitten: true,
      fault: { ...kills[0], id: plan.faults.length + 1, atNs: more?.fault.atNs },
    });
    const lastNs = Math.max(...runRecord.faults.slice(0, -1).map(({ stopNs }) => stopNs as number));
    expect(more?.startNs).toBeGreaterThan(lastNs + 2e9);
    expect(system.injected.at(-1)?.id).toBe(more?.fault.id);
    expect(runRecord.notes).toEqual([
      'kill did not take effect as scheduled and was retried at the end',
    ]);
  });

  test('retries an ineffective fault only once, and never after an interruption', async () => {
    const plan = planOf({ ...withFaults('pause'), ops: 300 });
    const never = (map: MapSystem): void => void (map.faultsTakeEffect = false);
    const whole = await driveMap(plan, {}, never);
    expect(whole.runRecord.faults).toHaveLength(plan.faults.length + 1);
    const cut = await driveMap(plan, {}, (map, drive) => {
      never(map);
      map.at(1e9, () => drive.interrupt());
    });
    expect(cut.runRecord.faults).toHaveLength(plan.faults.length);
  });

  test('heals active faults and performs the final reads after an interruption', async () => {
    const plan = planOf({ ...withFaults('pause'), ops: 100_000 });
    const first = plan.faults[0];
    if (first === undefined) throw new Error('no fault was planned');
    const { runRecord, history } = await driveMap(plan, {}, (system, drive) => {
      system.at(first.atNs + first.forNs / 2, () => drive.interrupt());
    });
    expect(runRecord.interrupted).toBe(true);
    expect(runRecord.faults.filter(({ startNs }) => startNs !== undefined)).toHaveLength(1);
    expect(history.nemesis.map(({ f }) => f)).toEqual(['start pause', 'stop pause']);
    expect(history.final?.length).toBeGreaterThan(0);
    expect(runRecord.durationNs).toBeLessThan(first.atNs + first.forNs + 6e9);
  });
});

test('ends the run when a replica crashes, and reports its last log lines', async () => {
  const { runRecord, history } = await driveMap(planOf({ ops: 1e6 }), {}, (system) => {
    system.at(1e9, () => {
      system.mood('n2', 'refusing');
      system.emit({ type: 'exit', node: 'n2', code: 1, signal: null, log: ['boom'] });
    });
  });
  expect(runRecord.crashes).toMatchObject([{ node: 'n2', code: 1, log: ['boom'] }]);
  expect(runRecord.durationNs).toBeLessThan(8e9);
  expect(history.final?.some(({ node }) => node === 'n2')).toBe(false);
});

test('excuses an exit caused by a kill or a disk fault, but not that of another node', async () => {
  const kill = {
    ...ON_SCHEDULE,
    id: 1,
    kind: 'disk',
    shape: 'eio',
    atNs: 0.5e9,
    forNs: 1e9,
    nodes: ['n2'],
    links: [],
    params: {},
  } as const;
  const exit = { type: 'exit', code: 1, signal: null, log: ['EIO'] } as const;
  const plan = planOf({ ops: 1e6, timeLimitMs: 5000, faults: [kill] });
  const { runRecord, samples } = await driveMap(plan, {}, (system) => {
    system.at(1e9, () => system.emit({ ...exit, node: 'n2' }));
    system.at(1.2e9, () => system.emit({ ...exit, node: 'n2' }));
    system.at(2.9e9, () => system.emit({ ...exit, node: 'n2' }));
    system.at(3.8e9, () => system.emit({ ...exit, node: 'n2' }));
  });
  expect(runRecord.crashes.map(({ node, timeNs }) => [node, Math.round(timeNs / 1e8)])).toEqual([
    ['n2', 38],
  ]);
  expect(samples.filter(({ type }) => type === 'exit')).toHaveLength(4);
});

test('ends the run immediately in any phase if the system disappears', async () => {
  const plan = planOf({ ...withFaults('pause'), ops: 300 });
  const whole = await driveMap(plan);
  const begins = whole.samples.flatMap(({ type, phase, time }) =>
    type === 'phase' && phase !== 'done' ? [{ phase, time: time as number }] : [],
  );
  expect(begins.map(({ phase }) => phase)).toEqual([
    'healing',
    'rejoining',
    'reading',
    'comparing',
  ]);
  const times = [0.3e9, 1e9, ...begins.map(({ time }) => time - 1), (begins[2]?.time ?? 0) + 1e6];
  for (const whenNs of times) {
    const { runRecord, samples } = await driveMap(plan, {}, (system) => {
      system.at(whenNs, () => system.emit({ type: 'gone', text: 'it is gone', log: ['bye'] }));
    });
    expect(runRecord.gone).toMatchObject({ text: 'it is gone', log: ['bye'], timeNs: whenNs });
    expect(runRecord.durationNs).toBe(whenNs);
    expect(samples.filter(({ phase }) => phase === 'done')).toHaveLength(1);
    expect(samples.at(-1)).toMatchObject({ type: 'phase', phase: 'done' });
  }
});

test('reports the key and node of a failed final read', async () => {
  const { runRecord } = await driveMap(planOf(), {}, (system) => {
    system.mood('n3', 'refusing');
  });
  expect(runRecord.notServed.map(({ node }) => node)).toEqual(
    Array.from({ length: runRecord.notServed.length }, () => 'n3'),
  );
  expect(runRecord.notServed.length).toBeGreaterThan(0);
});

test('ends at the time limit even if operations remain', async () => {
  const { runRecord } = await driveMap(planOf({ ops: 1e6, timeLimitMs: 2000 }));
  expect(runRecord.durationNs).toBeLessThan(6e9);
  expect(runRecord.tally.invoked).toBeLessThan(1e6);
});

test('waits for nodes that are all still paused after healing', async () => {
  const status = { state: 'serving', role: 'full', epoch: 1, members: [], leaseLeftUs: null };
  const silent = (system: MapSystem): void => {
    const looked = new Set<string>();
    const once: System['status'] = (node, done) => {
      done(looked.has(node) ? undefined : (status as unknown as NodeStatus));
      looked.add(node);
    };
    Object.assign(system, { status: once });
  };
  const { runRecord } = await driveMap(planOf(), {}, undefined, {}, silent);
  expect(runRecord.notRecovered.map(({ node }) => node)).toEqual(['n1', 'n2', 'n3']);
});

test.each<[string, (system: System) => void]>([
  ['nodes that do not serve', (system) => (system.status = (_, done) => done(JOINING))],
  ['a cluster that does not settle', (system) => (system.settled = () => {})],
  ['a restart', (system) => (system.undo = () => {})],
])('an interruption ends the wait for %s, and the run cannot pass', async (_, tamper) => {
  const plan = planOf({ ...withFaults('kill'), ops: 100_000 });
  const atNs = plan.faults[0]!.atNs + 1e6;
  const interrupt = (system: MapSystem, drive: Runner) => system.at(atNs, () => drive.interrupt());
  const patient = {
    ...plan,
    clients: { ...plan.clients, timeoutMs: 30_000 },
    final: { ...plan.final, rejoinMs: 60_000 },
  };
  const { runRecord } = await driveMap(patient, {}, interrupt, {}, tamper);
  expect(runRecord.durationNs).toBeLessThan(atNs + 5.5e9);
  expect(runRecord.requirements).toMatchObject([{ level: 'requested', reason: 'time' }]);
});

test('the limit of a round leaves the final checks their whole time', async () => {
  const plan = planOf({ ...withFaults('kill'), ops: 100_000 });
  const atNs = plan.faults[0]!.atNs + 1e6;
  const limit = (system: MapSystem, drive: Runner) => system.at(atNs, () => drive.interrupt(true));
  const patient = { ...plan, final: { ...plan.final, rejoinMs: 60_000 } };
  const tamper = (system: System) => void (system.status = (_, done) => done(JOINING));
  const { runRecord } = await driveMap(patient, {}, limit, {}, tamper);
  expect(runRecord.durationNs).toBeGreaterThan(atNs + 60e9);
  expect(runRecord.requirements).toEqual([]);
});

test('waits for a fault whose injection outlasts the time limit', async () => {
  const delayInjections = (system: MapSystem): void => {
    const inject = system.inject.bind(system);
    system.inject = (...args) => void system.at(system.nowNs() + 20e9, () => inject(...args));
  };
  const plan = planOf({ ...withFaults('kill'), timeLimitMs: 4000 });
  const { runRecord } = await driveMap(plan, {}, undefined, {}, delayInjections);
  expect(runRecord.faults[0]?.bitten).toBe(true);
});

test.each([
  [0, 'before'],
  [1, 'at'],
])(
  'if logins fail and %i clients have connected, the run ends %s its time limit',
  async (connecting, when) => {
    const system = new MapSystem({ seed: 1, nodes: 3 });
    const open = system.session.bind(system);
    let opened = 0;
    system.session = (node) => {
      if (opened++ < connecting) return open(node);
      const error = new Error('too many connections');
      system.at(system.nowNs(), () =>
        system.emit({ type: 'client-error', node, hook: 'connect', error }),
      );
      return { ...open(node), onUp: () => {} };
    };
    const clients = { count: 3, timeoutMs: 1500, pacing: { opsPerSecond: 1 } };
    const { record } = await runPlan(planOf({ clients }), system);
    expect(record.tally.connectError).toBe('too many connections');
    expect(record.durationNs < 60e9 ? 'before' : 'at').toBe(when);
  },
);

describe('operations whose requests a fault has lost', () => {
  const TIMEOUT_MS = 9000;
  const [pause] = withFaults('pause').faults as [Fault];
  const plan = planOf({
    faults: [pause],
    clients: { count: 5, timeoutMs: TIMEOUT_MS, pacing: { opsPerSecond: 200 } },
  });
  const countIncomplete = async (limits: Partial<Plan>): Promise<number> => {
    const system = new MapSystem({ seed: 1, nodes: 3, timeoutMs: TIMEOUT_MS });
    const { record, history } = await runPlan({ ...plan, ...limits }, system);
    expect(record.notServed).toEqual([]);
    return history.events.reduce((sum, { type }) => sum + (type === 'invoke' ? 1 : -1), 0);
  };

  test.each([{ ops: 200 }, { ops: 10_000, timeLimitMs: 2000 }])(
    'do not delay the final phases until their timeout, with %o',
    async (limits) => expect(await countIncomplete(limits)).toBe(2),
  );

  test('are awaited with --max-outage', async () => {
    expect(await countIncomplete({ ops: 200, maxOutageMs: 5000 })).toBe(0);
  });
});

test('several sessions on each node share the final reads of many keys', async () => {
  const { workload } = planOf();
  const plan = planOf({
    workload: { ...workload, opsPerKey: 4 },
    clients: { count: 9, timeoutMs: 1500, pacing: 'max' },
  });
  const { history } = await runPlan(plan, new MapSystem({ seed: 1, nodes: 3 }));
  const invocations = history.events.filter(({ type }) => type === 'invoke');
  const keys = new Set(invocations.slice(0, plan.ops).map(({ key }) => key));
  const reads = invocations.slice(plan.ops);
  expect(new Set(reads.map(({ process }) => process)).size).toBe(9);
  for (const events of [reads, history.final ?? []]) {
    expect(events).toHaveLength(3 * keys.size);
    expect(new Set(events.map(({ node, key }) => `${node} ${key}`)).size).toBe(3 * keys.size);
  }
});
