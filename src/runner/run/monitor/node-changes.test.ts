import { expect, test } from 'vitest';
import type { NodeStatus } from '../../../base/operation.ts';
import { NodeChanges } from './node-changes.ts';

const status = (more: Partial<NodeStatus>): NodeStatus =>
  ({
    state: 'serving',
    role: 'full',
    epoch: 1,
    members: [],
    leaseLeftUs: 300_000,
    ...more,
  }) as NodeStatus;

test("reports only what changed since the node's previous sample", () => {
  const changes = new NodeChanges();
  expect(changes.of('n1', status({})).map(({ type }) => type)).toEqual([
    'state',
    'view',
    'lease',
    'role',
  ]);
  expect(changes.of('n1', status({ leaseLeftUs: 12 }))).toEqual([]);
  expect(changes.of('n2', undefined)).toEqual([{ type: 'state', node: 'n2', state: 'silent' }]);
  expect(changes.of('n1', status({ state: 'no-lease', leaseLeftUs: 0 }))).toEqual([
    { type: 'state', node: 'n1', state: 'no-lease' },
    { type: 'lease', node: 'n1', held: false },
  ]);
  const members = [{ id: 0, inc: 1 }];
  expect(changes.of('n1', status({ epoch: 4, members, leaseLeftUs: null }))).toEqual([
    { type: 'state', node: 'n1', state: 'serving' },
    { type: 'view', node: 'n1', epoch: 4, members },
    { type: 'lease', node: 'n1', held: true },
  ]);
  expect(changes.of('n1', undefined)).toEqual([{ type: 'state', node: 'n1', state: 'silent' }]);
});

test('reports the leader together with its term', () => {
  const changes = new NodeChanges();
  const leads = (term: number, commit: number): NodeStatus =>
    status({ role: 'leader', facts: { term, commit }, leaseLeftUs: null });
  const isRole = ({ type }: { readonly type: string }): boolean => type === 'role';
  expect(changes.of('n1', leads(3, 7))).toContainEqual({
    type: 'role',
    node: 'n1',
    role: 'leader',
    of: 'term 3',
  });
  expect(changes.of('n1', leads(3, 8))).toEqual([]);
  expect(changes.of('n1', leads(5, 9)).filter(isRole)).toMatchObject([{ of: 'term 5' }]);
  const follows = status({ role: 'follower', facts: { term: 6 }, leaseLeftUs: null });
  expect(changes.of('n1', follows)).toEqual([{ type: 'role', node: 'n1', role: 'follower' }]);
});

test('reports no lease changes for a protocol without leases', () => {
  const types = new NodeChanges().of('n1', status({ leaseLeftUs: null })).map(({ type }) => type);
  expect(types).not.toContain('lease');
});
