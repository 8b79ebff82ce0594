/** The final partitions on a system with a leader, in virtual time. */
import { expect, test } from 'vitest';
import rmw from '../../../../workloads/rmw.ts';
import type { NodeName, Op, Outcome } from '../../../base/operation.ts';
import type { Session } from '../../../cluster/system.ts';
import { openRecorder } from '../../../history/recorder.ts';
import type { Fault, FaultReport } from '../../../nemesis/fault.ts';
import { ON_SCHEDULE } from '../../../nemesis/timing.ts';
import { MapSystem } from '../../clients/map-system.case.ts';
import type { Workload } from '../../clients/workload.ts';
import { ELECTION_NS, listHandovers, NODES } from '../faults/handovers.case.ts';
import { planOf } from '../fixtures/map-plan.case.ts';
import { RunClock } from '../run-clock.ts';
import { Runner } from '../runner.ts';

const FINAL_PARTITIONS = listHandovers(3).map((fault, i): Fault => ({
  ...fault,
  ...ON_SCHEDULE,
  id: 11 + i,
  atNs: 0,
}));
const BASE = planOf({ ops: 50 });
const PLAN = { ...BASE, final: { ...BASE.final, writeMs: 1000, tour: FINAL_PARTITIONS } };

/** The node after a leader that is cut off replaces it. A request that arrives during the election gets no response. */
class RingMap extends MapSystem {
  current: NodeName | undefined = 'n1';
  electionNs = ELECTION_NS;
  forwards = true;
  /** The keys that each leader has served since the first partition. */
  readonly served = new Map<NodeName, Set<number>>();
  onInject = (_fault: Fault): void => {};

  constructor() {
    super({ seed: 1, nodes: NODES.length });
  }

  override inject(fault: Fault, done: (report: FaultReport) => void): void {
    const next = NODES[(NODES.indexOf(fault.nodes[0] as NodeName) + 1) % NODES.length];
    this.current = undefined;
    this.at(this.nowNs() + this.electionNs, () => (this.current = next));
    super.inject(fault, done);
    this.onInject(fault);
  }

  override session(node: NodeName): Session {
    const session = super.session(node);
    const submit = (op: Op, done: (outcome: Outcome) => void): void => {
      const { current } = this;
      if (current === undefined) return;
      if (current !== node && !this.forwards)
        return void this.at(this.nowNs() + 2e6, () => done({ type: 'fail', error: 'NOTSERVING' }));
      if (this.injected.length > 0)
        this.served.set(current, (this.served.get(current) ?? new Set<number>()).add(op.key));
      session.submit(op, done);
    };
    return { ...session, submit };
  }
}

async function run(system: RingMap, onStart?: (runner: Runner) => void) {
  const clock = new RunClock(system);
  const recorder = await openRecorder({ nowNs: () => clock.nowNs() });
  const plan = { ...PLAN, ...(!system.forwards && { leaderOnly: true as const }) };
  const runner = new Runner({ plan, system, workload: rmw as Workload, clock, recorder });
  onStart?.(runner);
  const record = await runner.run();
  const { events, nemesis } = recorder.history;
  expect(events.filter(({ type }) => type === 'invoke')).toHaveLength(events.length / 2);
  return { record, events, changes: nemesis.map(({ f, value }) => `${f} ${value.nodes}`) };
}

test.each([
  ['every node forwards to the leader', true],
  ['only the leader serves', false],
])('each replica serves every key if %s', async (_, forwards) => {
  const system = Object.assign(new RingMap(), { forwards });
  const { record, events, changes } = await run(system);
  const keys = new Set(events.map(({ key }) => key));
  expect(Object.fromEntries(system.served)).toEqual({ n1: keys, n2: keys, n3: keys });
  expect(record).toMatchObject({ faults: [], notServed: [], tour: { served: 3 } });
  expect(changes).toEqual([
    'start partition n1',
    'start partition n2',
    'stop partition n1',
    'start partition n3',
    'stop partition n2',
    'stop partition n3',
  ]);
});

test('a system that does not recover from the final partitions keeps its final reads and its final write', async () => {
  const { record } = await run(Object.assign(new RingMap(), { electionNs: Infinity }));
  expect(record).toMatchObject({ notServed: [], finalWrite: { node: 'n1' }, tour: { served: 0 } });
  expect(record.tour?.faults.filter(({ stopNs }) => stopNs !== undefined)).toHaveLength(3);
});

test('an interruption heals the partition, and starts no other', async () => {
  const system = new RingMap();
  const { record, changes } = await run(system, (runner) => {
    system.onInject = () => runner.interrupt();
  });
  expect(changes).toEqual(['start partition n1', 'stop partition n1']);
  expect(record).toMatchObject({ interrupted: true, requirements: [], tour: { served: 0 } });
});

test('a crash during the final partitions is recorded, and ends it', async () => {
  const system = new RingMap();
  system.onInject = () => system.emit({ type: 'exit', node: 'n2', code: 1, signal: null, log: [] });
  const { record, changes } = await run(system);
  expect(changes).toEqual(['start partition n1', 'stop partition n1']);
  expect(record.crashes).toMatchObject([{ node: 'n2' }]);
});

test('the final partitions are left out if a node is unavailable', async () => {
  const system = new RingMap();
  const status = (node: NodeName, done: (status: object) => void): void =>
    void system.at(system.nowNs(), () => done({ state: node === 'n3' ? 'joining' : 'serving' }));
  const { record, changes } = await run(Object.assign(system, { status }));
  expect(changes).toEqual([]);
  expect(record.notes).toEqual(['the final partitions were left out, because they need n3']);
});
