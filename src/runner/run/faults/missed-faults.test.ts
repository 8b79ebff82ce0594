import { expect, test } from 'vitest';
import type { NodeInfo } from '../../../cluster/target/node-info.ts';
import type { HistoryEvent } from '../../../history/event.ts';
import type { Fault, FaultReport } from '../../../nemesis/fault.ts';
import { ON_SCHEDULE } from '../../../nemesis/timing.ts';
import { createClassifier } from '../../clients/updates.ts';
import { NemesisRun } from './nemesis-run.ts';
import { listUnmet } from '../verdict/run-requirements.ts';

const PAUSE: Fault = {
  ...ON_SCHEDULE,
  id: 1,
  kind: 'pause',
  shape: 'all',
  atNs: 100,
  forNs: 100,
  nodes: ['n1', 'n2'],
  links: [],
  params: {},
};

interface Scenario {
  readonly faults?: readonly Partial<Fault>[];
  readonly node?: object;
  readonly op?: Partial<HistoryEvent>;
  readonly type?: HistoryEvent['type'];
  readonly invokedNs?: number;
  readonly completedNs?: number;
}

/** Performs one operation in virtual time. The injection is confirmed at 110, and the healing lasts from 200 to 210. */
function play({
  faults = [{}],
  node,
  op,
  type = 'ok',
  invokedNs = 120,
  completedNs = 190,
}: Scenario) {
  let now = 0;
  const timers: { ns: number; fn: () => void }[] = [];
  const at = (ns: number, fn: () => void) => (timers.push({ ns, fn }), () => {});
  const confirm = (_: unknown, done: (report: FaultReport) => void): void =>
    void at(now + 10, () => done({ id: 1, links: [], nodes: [], counters: {}, bitten: true }));
  const infos = [{ name: 'n1', peers: [{ name: 'n2' }], ...node } as unknown as NodeInfo];
  const run = new NemesisRun({
    system: { nodes: ['n1', 'n2'], infos, nowNs: () => now, at, inject: confirm, undo: confirm },
    recorder: { nemesis: () => {} },
    faults: faults.map((each, i) => ({ ...PAUSE, id: i + 1, ...each })),
    retries: false,
    onDone: () => {},
  });
  const event = { index: 0, time: 0, process: 0, f: 'write', value: 1, node: 'n1', ...op };
  const observe = (each: HistoryEvent) => run.observe(each, createClassifier({})(each));
  at(invokedNs, () => observe({ ...event, type: 'invoke' }));
  at(completedNs, () => observe({ ...event, type }));
  run.start();
  while (timers.length > 0) {
    const next = timers.sort((a, b) => a.ns - b.ns).shift() as (typeof timers)[0];
    now = next.ns;
    next.fn();
  }
  return run.records;
}

test.each<[string, Scenario]>([
  ['a write during a pause', {}],
  ['a denied lock during a pause', { op: { f: 'acquire', error: 'held' }, type: 'fail' }],
  ['a write during a kill', { faults: [{ kind: 'kill' }] }],
  ['an append in a transaction during a pause', { op: { f: 'txn', value: [['append', 1, 2]] } }],
])('%s of all nodes makes the fault ineffective', (_, scenario) => {
  const error = expect.stringContaining('a client of n1 completed an update');
  expect(play(scenario)).toMatchObject([{ bitten: false, error }]);
});

test.each<[string, Scenario]>([
  ['an operation that began before the injection was confirmed', { invokedNs: 105 }],
  ['an operation that completed during the healing', { completedNs: 205 }],
  ['a lock that failed to connect', { op: { f: 'acquire', error: 'refused' }, type: 'fail' }],
  ['an indeterminate operation', { type: 'info' }],
  ['a read, which a cache may serve', { op: { f: 'read' } }],
  ['a dequeue, which a client may have prefetched', { op: { f: 'dequeue' } }],
  ['a read-only transaction', { op: { f: 'txn', value: [['r', 1, 2]] } }],
  ["a test file's action, which may use another service", { op: { id: 1 } }],
  ['a write that another node may have served', { faults: [{ nodes: ['n1'] }] }],
  ['a write to a container, which may be restarted', { node: { service: {} } }],
  ['a write during a rolling kill', { faults: [{ kind: 'kill', shape: 'rolling' }] }],
  ['a write after another restart', { faults: [{}, { kind: 'kill', atNs: 112, forNs: 1 }] }],
  ['a write while a node joins', { faults: [{}, { kind: 'member', atNs: 1, forNs: 300 }] }],
  ['a write during a partition', { faults: [{ kind: 'partition' }] }],
])('%s proves nothing', (_, scenario) => {
  expect(play(scenario)[0]).toMatchObject({ bitten: true, error: undefined });
});

test.each([
  ['alone', [{}]],
  ['beside one that no client could observe', [{}, { atNs: 300 }]],
])('a missed pause %s leaves its kind unmet, and more time is not the remedy', (_, faults) => {
  const run = { faults: play({ faults }), crashes: [], notRecovered: [], notServed: [] };
  expect(listUnmet({ ...run, interrupted: false }, { allowMissingFaults: false })).toMatchObject([
    {
      level: 'requested',
      problem: expect.stringContaining('while all nodes were paused'),
      remedy: 'start the server itself as the command of a node',
    },
  ]);
});

test('a miss makes the earlier and later faults of its kind ineffective too', () => {
  const records = play({ faults: [{ atNs: 0, forNs: 20 }, {}, { atNs: 300 }] });
  expect(records.map(({ bitten }) => bitten)).toEqual([false, false, false]);
});
