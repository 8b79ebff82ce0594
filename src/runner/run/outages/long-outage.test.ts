import { expect, test } from 'vitest';
import type { HistoryEvent } from '../../../history/event.ts';
import type { Fault } from '../../../nemesis/fault.ts';
import { ON_SCHEDULE } from '../../../nemesis/timing.ts';
import { createClassifier } from '../../clients/updates.ts';
import { measureAvailability } from './availability.ts';
import { findLongOutage, findOutage, findUpdateStall } from './long-outage.ts';

/** Each operation has its start and end in seconds, its error, and any other fields. */
function history(
  ...operations: [number, number, (string | undefined)?, object?][]
): HistoryEvent[] {
  return operations
    .flatMap(([from, to, error, fields], process) => [
      { type: 'invoke', time: from * 1e9, process, ...fields },
      { type: error === undefined ? 'ok' : 'fail', error, time: to * 1e9, process, ...fields },
    ])
    .toSorted((a, b) => a.time - b.time)
    .map(
      (event, index) => ({ f: 'cas', node: 'n1', value: null, ...event, index }) as HistoryEvent,
    );
}

const nodes = ['n1', 'n2', 'n3'];
const ON_N2 = { node: 'n2' };

/** Returns a fault that lasts from the second to the seventh second. */
function record(kind: string, affected: string[], links: [string, string][] = []) {
  const fault = { ...ON_SCHEDULE, id: 4, kind, shape: 'one' } as Fault;
  return { fault, nodes: affected, links, startNs: 2e9, endNs: 7e9, stopNs: 7e9 };
}

const outageMs = (
  events: HistoryEvent[],
  faults: Parameters<typeof findLongOutage>[2] = [],
  ops = 9,
) => findLongOutage({ maxOutageMs: 3000, ops, nodes }, events, faults)?.detail?.['outageMs'];

const stallMs = (events: HistoryEvent[], faults: ReturnType<typeof record>[], ops = 9) =>
  findUpdateStall({ ops, nodes }, events, faults, createClassifier({}))?.lengthMs;

test('an outage lasts from the first unserved request to the next response', () => {
  expect(outageMs(history([0, 1], [2, 4, 'timeout'], [5, 6]))).toBe(4000);
  expect(outageMs(history([0, 1], [2, 9, 'timeout']))).toBe(7000);
  expect(outageMs(history([0, 1], [8, 9]))).toBeUndefined();
});

test('a mismatch is a response', () => {
  const events = history([0, 1, 'mismatch'], [2, 3, 'mismatch'], [4, 5, 'mismatch']);
  expect(outageMs(events)).toBeUndefined();
  expect(measureAvailability(events, [], []).longestGapMs).toBe(1000);
});

test('a kill is a stall if it keeps the clients from sending their remaining operations', () => {
  expect(stallMs(history([0, 1], [8, 9]), [record('kill', nodes)])).toBe(7000);
  expect(stallMs(history([0, 1], [8, 9]), [record('kill', nodes)], 1)).toBe(1000);
});

test('the time in which the load is idle, or reaches only stopped nodes, does not count', () => {
  const plan = { maxOutageMs: 3000, ops: 9, nodes };
  expect(outageMs(history([0, 1, 'timeout'], [8, 9]))).toBeUndefined();
  expect(findLongOutage(plan, history([0, 3, 'timeout'], [8, 9]), [])?.why).toContain(
    '4.00 s count, which excludes 5.00 s in which the majority had no requests',
  );
  const events = history([0, 1, 'timeout', ON_N2], [2.5, 6.5, 'timeout'], [8, 9, undefined, ON_N2]);
  expect(outageMs(events, [record('pause', ['n1'])])).toBeUndefined();
  expect(outageMs(events, [record('pause', ['n3'])])).toBe(9000);
});

test('the time without a majority and one failover do not count, and the message says so', () => {
  const plan = { maxOutageMs: 3000, failoverMs: 1000, ops: 9, nodes };
  const find = (servedS: number, stopped: string[]) =>
    findLongOutage(plan, history([0, 1], [2, servedS, undefined, { node: 'n3' }]), [
      record('kill', stopped),
    ]);
  expect(find(10.9, ['n1', 'n2'])).toBeUndefined();
  expect(find(12, ['n1', 'n2'])).toMatchObject({
    why: expect.stringContaining(
      'Of this, 4.00 s count, which excludes 6.00 s in which hermes withheld',
    ),
    detail: { outageMs: 10_000, excludedMs: 6000 },
  });
  expect(find(6, ['n1'])?.why).toContain('No time is excluded');
});

test('a long outage that is excluded does not hide a shorter one that counts', () => {
  const events = history([0, 1], [2, 7.5], [10, 14]);
  expect(outageMs(events, [record('pause', nodes)])).toBe(4000);
});

test.each([
  record('kill', ['n1']),
  record(
    'partition',
    [],
    [
      ['n1', 'n2'],
      ['n3', 'n1'],
    ],
  ),
])(
  'a request to a node under $fault.kind starts no wait while the other clients are idle',
  (fault) => {
    const idle = history([0, 1, undefined, ON_N2], [1.9, 3, 'timeout'], [8, 9, undefined, ON_N2]);
    expect(stallMs(idle, [fault])).toBe(1000);
    expect(stallMs(idle, [])).toBe(7100);
    expect(stallMs(history([0, 1], [3, 4, 'timeout', ON_N2], [8, 9]), [fault])).toBe(6000);
  },
);

test('a request starts a wait if overlapping faults stop every node that has clients', () => {
  const events = history([0, 1, undefined, ON_N2], [3, 4, 'timeout'], [8, 9]);
  expect(stallMs(events, [record('pause', ['n1']), record('kill', ['n2'])])).toBe(6000);
});

test('a request to a node that is down starts an outage if a client of another node is waiting too', () => {
  const events = history([1, 7.5, undefined, ON_N2], [2, 2.5], [2.5, 8, 'timeout'], [8, 8]);
  expect(outageMs(events, [record('pause', ['n1'])])).toBe(5000);
});

test('in a stall, a rolling kill excuses the requests to one node, but not to two', () => {
  const kill = record('kill', nodes);
  const faults = [{ ...kill, fault: { ...kill.fault, shape: 'rolling' } }];
  const between = (...operations: Parameters<typeof history>) =>
    stallMs(history([0, 1, undefined, ON_N2], ...operations, [8, 9]), faults);
  // The served updates alone wait for a second each.
  expect(between()).toBe(1000);
  expect(between([3, 4, 'timeout'])).toBe(1000);
  expect(between([3, 4, 'timeout'], [5, 6, 'timeout', ON_N2])).toBe(4000);
});

test('a stall ends only with a successful update, and names its fault', () => {
  const read = { f: 'read' };
  const events = history(
    [0, 1],
    [1, 1, 'mismatch'],
    [3, 4, 'timeout'],
    [4, 5, undefined, read],
    [5, 6, 'mismatch'],
    [8, 9],
  );
  const stall = (faults: ReturnType<typeof record>[]) =>
    findUpdateStall({ ops: 9, nodes }, events, faults, createClassifier({}));
  expect(stall([record('link', [])])).toEqual({ startMs: 3000, lengthMs: 6000, fault: 4 });
  const delay = record('link', []);
  const throughout = { ...delay, fault: { ...delay.fault, id: 1 }, startNs: 0, stopNs: 60e9 };
  const partition = record('partition', ['n1']);
  expect(stall([throughout, partition])?.fault).toBe(partition.fault.id);
  expect(stall([])?.fault).toBeNull();
  expect(
    findUpdateStall({ ops: 9, nodes }, history([0, 9, undefined, read]), [], createClassifier({})),
  ).toBeUndefined();
});

test('the workload decides which operations end a stall', () => {
  const fetch = { f: 'fetch' };
  const store = { f: 'store' };
  const events = history(
    [1, 2, 'no leader', store],
    [2, 3, undefined, fetch],
    [4, 5, undefined, store],
  );
  const classify = createClassifier({ isUpdate: ({ f }) => f === 'store' }, events);
  expect(findUpdateStall({ ops: 9, nodes }, events, [], classify)?.lengthMs).toBe(4000);
});

test("if only the leader serves, a follower's refusal starts an outage only while the leader is down", () => {
  const events = history([0, 1], [3, 6, 'NOTSERVING', { node: 'n2' }], [8, 9]);
  const plan = { maxOutageMs: 3000, ops: 3, nodes, leaderOnly: true } as const;
  expect(findLongOutage(plan, events, [])).toBeUndefined();
  expect(findLongOutage(plan, events, [record('kill', ['n3'])])).toBeUndefined();
  expect(findLongOutage(plan, events, [record('kill', ['n1'])])?.detail?.['outageMs']).toBe(6000);
  expect(outageMs(events)).toBe(6000);
});

test('an outage names the fault that hit its first request, and not the one before', () => {
  const outcome = { counters: {}, bitten: true, error: undefined };
  const faults = [
    { ...record('pause', ['n2']), ...outcome, startNs: 0.2e9, endNs: 0.5e9, stopNs: 0.5e9 },
    { ...record('kill', ['n3']), ...outcome },
    { ...record('pause', ['n3']), ...outcome, startNs: 8e9, endNs: 9e9, stopNs: 9e9 },
  ].map((each) => ({ ...each, fault: { ...each.fault, params: {} } }));
  const events = history([0, 1], [1.99, 9, 'timeout'], [9, 10]);
  expect(findOutage({ ops: 9, nodes }, events, faults, 3000)?.fault).toBe('kill one {n3}');
});
