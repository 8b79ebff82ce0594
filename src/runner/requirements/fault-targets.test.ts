import { expect, test } from 'vitest';
import type { NodeGroups } from '../../nemesis/groups.ts';
import { checkDataFaulted, checkDiskOperations } from './fault-targets.ts';

const ROLES: NodeGroups = {
  groups: [['db'], ['log'], ['router'], ['backup']],
  aimed: ['db', 'log', 'router'],
  spared: ['backup'],
  data: ['db', 'log', 'backup'],
};
const fault = (node: string, bitten = true) => ({ nodes: [node], links: [], bitten });

test('one crash before a disk operation meets the requirement', () => {
  expect(checkDiskOperations([{}, { step: 'fsync' }])).toBeUndefined();
  for (const faults of [[], [{}]])
    expect(checkDiskOperations(faults)).toMatchObject({
      name: 'steps',
      level: 'requested',
      reason: 'fault-not-applied',
      problem: 'No node was crashed before a disk operation',
      detail: { missing: ['steps'] },
    });
});

test('a fault must take effect on one of the data nodes that faults are aimed at', () => {
  const faults = [fault('router'), fault('db', false)];
  expect(checkDataFaulted(faults, ROLES, false)).toMatchObject({
    level: 'requested',
    reason: 'fault-not-applied',
    problem: 'No fault took effect on db, log, where the data seems to be',
    detail: { missing: [], unfaulted: ['db', 'log'] },
  });
  expect(checkDataFaulted(faults, ROLES, true)?.level).toBe('default');
  expect(checkDataFaulted([...faults, fault('log')], ROLES, false)).toBeUndefined();
});

test('no fault on the data is required without faults, without known data nodes, or in the test of an application', () => {
  const { data: _, ...withoutData } = ROLES;
  expect(checkDataFaulted([], ROLES, false)).toBeUndefined();
  for (const roles of [undefined, withoutData, { ...ROLES, application: ['router'] }])
    expect(checkDataFaulted([fault('router')], roles, false)).toBeUndefined();
});
