import { expect, test } from 'vitest';
import type { NodeGroups } from '../../nemesis/groups.ts';
import type { Subject } from './subject.ts';
import type { Plan } from './plan.ts';
import { listWarnings } from './plan-warnings.ts';

function warn(nemesis: string, groups: string[][], roles: Partial<NodeGroups> = {}): string[] {
  const faults = groups.map((nodes) => ({ kind: 'pause', nodes, links: [] }));
  const services = { groups, aimed: groups.flat(), spared: [], ...roles };
  return listWarnings(
    { nemesis: [nemesis], faults, services, workload: {} } as unknown as Plan,
    { target: {} } as Subject,
  );
}

test('warns if a fault that needs a quorum finds only groups of one', () => {
  expect(warn('pause:all', [['a'], ['b']])).toEqual([expect.stringContaining('--group')]);
  expect(warn('pause:one', [['a'], ['b']])).toEqual([]);
  expect(warn('pause:all', [['a', 'b'], ['c']])).toEqual([]);
});

test('warns if the faults are aimed away from the data', () => {
  expect(warn('pause', [['db'], ['etcd']], { aimed: ['etcd'], data: ['db'] })).toEqual([
    expect.stringContaining('away from db'),
  ]);
});

test('warns if the schedule lacks a kind that the user named', () => {
  const owedFaults = ['kill', 'pause', 'partition'].map((kind) => ({ kind, origin: 'named' }));
  const plan = { nemesis: [], faults: [{ kind: 'pause' }], owedFaults, workload: {} };
  expect(listWarnings(plan as unknown as Plan, { target: {} } as Subject)).toEqual([
    expect.stringContaining('lacks the requested kill and partition'),
  ]);
});
