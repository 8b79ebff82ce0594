import { expect, test } from 'vitest';
import type { HistoryEvent } from '../../../history/event.ts';
import { cut } from '../../../nemesis/draw.ts';
import type { Fault } from '../../../nemesis/fault.ts';
import { ON_SCHEDULE, type Takeover } from '../../../nemesis/timing.ts';
import { buildFault } from '../../../nemesis/fault-site.case.ts';
import type { Plan } from '../../plan/plan.ts';
import { findWithheldPeriods, type TimedFault } from './withheld-majority.ts';

const THREE = ['n1', 'n2', 'n3'];
const FOUR = [...THREE, 'n4'];
const FIVE = [...FOUR, 'n5'];

function record(
  kind: Fault['kind'],
  nodes: string[],
  [fromS, toS] = [2, 7],
  given: Partial<Fault> = {},
): TimedFault {
  const fault = { ...ON_SCHEDULE, ...buildFault(1, { kind, nodes }), ...given };
  const stopNs = toS * 1e9;
  return { fault, nodes, links: fault.links, startNs: fromS * 1e9, endNs: stopNs, stopNs };
}

function isolate(side: string[], all: string[], period?: [number, number], given = {}): TimedFault {
  const others = all.filter((node) => !side.includes(node));
  return record('partition', side, period, { links: cut(side, others), ...given });
}

const serve = (node: string, atS = 0): HistoryEvent =>
  ({ type: 'ok', f: 'read', node, time: atS * 1e9 }) as HistoryEvent;

/** Returns the merged periods in seconds, for a failover of one second. */
function listPeriods(
  plan: Pick<Plan, 'nodes' | 'services'>,
  faults: TimedFault[],
  events = plan.nodes.map((node) => serve(node)),
): number[] {
  const bounds = findWithheldPeriods(plan, events, faults, 1e9).flatMap(({ fromNs, toNs }) => [
    fromNs / 1e9,
    toNs / 1e9,
  ]);
  return bounds.filter((s) => bounds.indexOf(s) === bounds.lastIndexOf(s));
}

test.each([
  ['a kill of a minority', FIVE, [record('kill', ['n1', 'n2'])]],
  ['an isolation with a pause', THREE, [isolate(['n1'], THREE), record('pause', ['n1'])]],
  ['a removal', THREE, [record('member', ['n1'], [2, 7], { shape: 'leave' })]],
  ['a join', THREE, [record('member', ['n4'], [2, 7], { shape: 'join' })]],
  ['a rollout', THREE, [record('rollout', THREE, [2, 7], { shape: 'all' })]],
  ['a delay', THREE, [record('link', [], [2, 7], { links: cut(['n1'], THREE.slice(1)) })]],
  ['a fault that never started', THREE, [{ ...record('kill', THREE), startNs: undefined }]],
  ['faults far apart', THREE, [record('kill', ['n1']), record('kill', ['n2'], [8, 9])]],
])('a majority remains during %s', (_, nodes, faults) => {
  expect(listPeriods({ nodes }, faults)).toEqual([]);
});

test.each([
  ['a kill of a single node', ['n1'], [record('kill', ['n1'])]],
  ['a pause of a majority', THREE, [record('pause', ['n1', 'n2'])]],
  ['a partition into halves', FOUR, [isolate(['n1', 'n2'], FOUR)]],
  ['a one-way cut', THREE, [record('partition', [], [2, 7], { links: [['n1', 'n2']] })]],
  ['a bridge', THREE, [record('partition', [], [2, 7], { links: cut(['n1'], ['n2']) })]],
  ['a kill in a partition', THREE, [isolate(['n1'], THREE, [0, 20]), record('kill', ['n2'])]],
  ['a kill in a removal', THREE, [record('member', ['n1'], [0, 20]), record('kill', ['n2'])]],
  ['a kill in a join', THREE, [record('member', ['n4'], [0, 20]), record('kill', ['n2'])]],
  ['a rolling kill', THREE, [record('kill', THREE, [2, 7], { shape: 'rolling' })]],
  [
    'a move without updates',
    THREE,
    [isolate(['n1'], THREE, [2, 7], { end: { type: 'takeover', updates: 0 } as Takeover })],
  ],
  ['the outage of a relay', THREE, [record('disconnect', ['db'], [2, 7], { shape: 'relay' })]],
])('%s is excluded, with one failover', (_, nodes, faults) => {
  expect(listPeriods({ nodes }, faults)).toEqual([2, 8]);
});

test('each handover is excluded for one failover, even if the network is whole in between', () => {
  const faults = [
    isolate(['n1', 'n2'], FIVE, [2, 5]),
    isolate(['n3', 'n4'], FIVE, [5, 5.5]),
    isolate(['n5', 'n1'], FIVE, [5.5, 9]),
    isolate(['n2', 'n3'], FIVE, [9.25, 12]),
  ];
  expect(listPeriods({ nodes: FIVE }, faults)).toEqual([5, 6.5, 9.25, 10]);
});

test('a fault that is never healed is excluded until the end', () => {
  const kill = { ...record('kill', THREE), stopNs: undefined };
  expect(listPeriods({ nodes: THREE }, [kill])).toEqual([2, Infinity]);
});

test('a majority without clients is withheld from them', () => {
  expect(listPeriods({ nodes: THREE }, [record('pause', ['n1'])], [serve('n1')])).toEqual([2, 8]);
});

test('a node whose restart was not awaited is down until it serves, or for a limited time', () => {
  const list = (crash: TimedFault, ...events: HistoryEvent[]): number[] =>
    listPeriods(
      { nodes: THREE },
      [crash, record('pause', ['n2'], [8, 30])],
      [...THREE.map((node) => serve(node)), ...events],
    );
  const kill = record('kill', ['n1'], [2, 7], { healing: { awaitsRestart: false } });
  expect(list(kill, serve('n1', 11), serve('n1', 12))).toEqual([8, 12]);
  expect(list(kill)).toEqual([8, 18]);
  expect(list(record('power', ['n1']))).toEqual([8, 18]);
  expect(list(record('corrupt', ['n1']))).toEqual([8, 31]);
  expect(list(record('kill', ['n1']))).toEqual([]);
});

test('each group of services needs a majority, and a pair without data needs one node', () => {
  const groups = [THREE, ['primary', 'standby'], ['proxy1', 'proxy2'], ['cache']];
  const data = ['primary', 'standby'];
  const services = {
    groups,
    aimed: groups.flat(),
    spared: ['lb'],
    data,
    jobs: [],
    copied: [],
    images: [],
  };
  const list = (...nodes: string[]): number[] =>
    listPeriods({ nodes: ['lb'], services }, [record('kill', nodes)]);
  expect(list('n1', 'proxy1')).toEqual([]);
  for (const nodes of [['n1', 'n2'], ['primary'], ['proxy1', 'proxy2'], ['cache']])
    expect(list(...nodes)).toEqual([2, 8]);
});
