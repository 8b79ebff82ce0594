import { expect, test } from 'vitest';
import type { Target } from '../../../cluster/target.ts';
import type { PlanContext } from '../../plan/plan-context.ts';
import type { Plan } from '../../plan/plan.ts';
import type { FaultRecord } from '../faults/fault-record.ts';
import { listHandovers, planWithHandovers } from '../faults/handovers.case.ts';
import { listUntestedFaults } from './untested-faults.ts';
import { ON_SCHEDULE } from '../../../nemesis/timing.ts';
import { withTrigger } from '../../../nemesis/timing-access.ts';

const OWN = { target: { path: 'mine.ts', sha256: '' } };
const DELAYED = ['partition:majority', 'link:delay'];
const members = { join: async () => {}, leave: async () => {} };

/** Lists what a run left out whose faults had these shapes, and otherwise the properties of `record`. */
function list(
  shapes: readonly string[],
  more: Partial<Plan> = {},
  target: Partial<Target> = {},
  { record = {}, runtime = 'netns', subject = {} } = {},
) {
  const faults = shapes.map((text) => {
    const [kind, shape] = text.split(':');
    return {
      fault: { ...ON_SCHEDULE, kind, shape },
      nodes: [],
      counters: {},
      bitten: true,
      ...record,
    };
  });
  const context = {
    runtime,
    capabilities: { partition: true, member: runtime === 'netns' && 'members' in target },
    modes: target.modes ?? [],
    subject: { target, ...subject },
  };
  const plan = { ...planWithHandovers(listHandovers(1)), ...more };
  return listUntestedFaults(
    plan,
    faults as unknown as FaultRecord[],
    context as unknown as PlanContext,
  );
}

test('a missing delay is listed if the nodes have links', () => {
  expect(list(['partition:majority'])).toEqual(['link:delay']);
  expect(list(['partition:majority'], { nodes: ['n1'] })).toEqual([]);
  expect(list(DELAYED)).toEqual([]);
});

test('a handover script that was not tried is listed with its reason', () => {
  const sequences = [
    { name: 'a' },
    { name: 'b', obstacle: 'no disk' },
    { name: 'c', obstacle: 'no disk' },
  ];
  expect(list(DELAYED, { sequences })).toEqual([
    'the partition sequences "a" (the run was too short)',
    'the partition sequences "b" and "c" (no disk)',
  ]);
});

test('a crash that no write has triggered is listed', () => {
  const faults = listHandovers(2).map((fault) =>
    withTrigger(fault, { type: 'disk-writes', count: 1 }),
  );
  expect(list(DELAYED, { faults })).toEqual([
    expect.stringContaining('a crash after a disk write'),
  ]);
});

test("the user's own target learns which declarations would test more", () => {
  const declared = { knobs: () => ({}), members };
  const shapes = [...DELAYED, 'member:leave'];
  expect(list(DELAYED, OWN)).toEqual([
    expect.stringContaining('"survives"'),
    'member (declare "members")',
    expect.stringContaining('"knobs"'),
  ]);
  expect(list(shapes, OWN, { survives: { data: 'memory' }, ...declared })).toEqual([]);
  expect(list(shapes, OWN, { dynamicQuorum: true, ...declared })).toEqual([]);
  expect(list(shapes, { ...OWN, faults: [] }, declared)).toEqual([]);
  expect(list(DELAYED, { ...OWN, faults: [], nodes: ['n1'] }, { knobs: declared.knobs })).toEqual(
    [],
  );
});

test('declared members are listed unless a change took effect', () => {
  const entry = 'member (try --nemesis member)';
  expect(list(DELAYED, {}, { members })).toEqual([entry]);
  expect(list([...DELAYED, 'member:join'], {}, { members })).toEqual([]);
  expect(list(['member:join'], {}, { members }, { record: { bitten: false } })).toContain(entry);
});

test('declared members are listed with the reason why they could not change', () => {
  const record = { bitten: false, error: 'n4 did not leave' };
  expect(list(['member:add'], {}, { members }, { record })).toContain('member (n4 did not leave)');
  const target = { members, unable: { member: 'it is unsafe' } };
  expect(list(DELAYED, {}, target, { runtime: 'process' })).toEqual(['member (it is unsafe)']);
});

test('a maintenance operation is listed unless it preceded a fault', () => {
  const maintenance = { compact: async () => {}, defragment: async () => {} };
  const record = { maintenance: { name: 'compact', succeeded: 1 } };
  expect(list(DELAYED, {}, { maintenance }, { record })).toEqual([
    'defragment (try --nemesis maintenance)',
  ]);
});

test('a server setting is listed unless the seed or the user has set it', () => {
  const knobs = () => ({ cache: [{ args: ['--cache=1'] }], snapshots: [{ args: ['8'] }] });
  const listWith = (...args: string[]) => list(DELAYED, { args }, { knobs });
  expect(listWith()).toEqual(['the server settings "cache" and "snapshots" (try hermes hunt)']);
  expect(listWith('8')).toEqual(['the server setting "cache" (try hermes hunt)']);
  expect(listWith('8', '--cache=7')).toEqual([]);
});

test('many server settings are counted, without the options that the plan sets', () => {
  const values = ['a', 'b', 'c', 'd', 'e'].map((name) => [name, [{ options: [`${name}=1`] }]]);
  const subject = { knobs: Object.fromEntries(values) };
  expect(list(DELAYED, { options: { a: 1 } }, {}, { subject })).toEqual([
    '4 other server settings (try hermes hunt)',
  ]);
});

test('the other modes are counted, and one is suggested', () => {
  const promises = ['linearizable'] as const;
  const modes = ['a', 'b', 'c'].map((name) => ({ name, promises, about: '' }));
  expect(list(DELAYED, {}, { modes })).toEqual(['2 other modes (try --mode b)']);
  expect(list(DELAYED, { mode: { name: 'b', promises } }, { modes })).toEqual([
    '2 other modes (try --mode a)',
  ]);
  expect(list(DELAYED, {}, { modes: modes.slice(0, 1) })).toEqual([]);
});

test('no flag is suggested for nodes that hermes did not start', () => {
  const knobs = () => ({ cache: [{ args: ['--cache=1'] }] });
  const target = { members, knobs, maintenance: { compact: async () => {} } };
  expect(list(DELAYED, {}, target, { runtime: 'address etcd://db' })).toEqual(
    ['member', 'compact', 'the server setting "cache"'].map(
      (name) => `${name} (only possible if the run starts its own nodes)`,
    ),
  );
});
