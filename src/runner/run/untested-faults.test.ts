import { expect, test } from 'vitest';
import type { Target } from '../../cluster/target.ts';
import type { PlanContext } from '../plan/plan-context.ts';
import type { Plan } from '../plan/plan.ts';
import type { FaultRecord } from './fault-record.ts';
import { listHandovers, planWithHandovers } from './handovers.case.ts';
import { listUntestedFaults } from './untested-faults.ts';

const OWN = { target: { path: 'mine.ts', sha256: '' } };
const DELAYED = ['partition:majority', 'link:delay'];

function list(shapes: readonly string[], more: Partial<Plan> = {}, target: Partial<Target> = {}) {
  const faults = shapes.map((text) => {
    const [kind, shape] = text.split(':');
    return { fault: { kind, shape }, nodes: [], counters: {}, bitten: true };
  });
  const context = {
    runtime: 'netns',
    capabilities: { partition: true },
    modes: [],
    subject: { target },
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

test('a sequence of moves that was not tried is listed with its reason', () => {
  const sequences = [
    { name: 'a' },
    { name: 'b', obstacle: 'no disk' },
    { name: 'c', obstacle: 'no disk' },
  ];
  expect(list(DELAYED, { sequences })).toEqual([
    'the moves "a" (the run was too short)',
    'the moves "b" and "c" (no disk)',
  ]);
});

test('a crash that no write has triggered is listed', () => {
  const faults = listHandovers(2).map((fault) => ({ ...fault, afterWrites: { count: 1 } }));
  expect(list(DELAYED, { faults })).toEqual([
    expect.stringContaining('a crash after a disk write'),
  ]);
});

test("the user's own target learns which declarations would test more", () => {
  const knobs = () => ({});
  expect(list(DELAYED, OWN)).toEqual([
    expect.stringContaining('"survives"'),
    expect.stringContaining('"knobs"'),
  ]);
  expect(list(DELAYED, OWN, { survives: { data: 'memory' }, knobs })).toEqual([]);
  expect(list(DELAYED, OWN, { dynamicQuorum: true, knobs })).toEqual([]);
  expect(list(DELAYED, { ...OWN, faults: [] }, { knobs })).toEqual([]);
});
