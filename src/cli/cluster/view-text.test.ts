import { expect, test } from 'vitest';
import type { NodeStatus } from '../../base/operation.ts';
import { describePhase } from './members.ts';
import {
  formatAcceptors,
  latestStatus,
  quorumSize,
  formatTransfer,
  extractView,
  formatView,
} from './view-text.ts';

const status = (epoch: number, ids: readonly number[], copying: readonly number[]): NodeStatus => ({
  id: 0,
  incarnation: 1,
  state: 'serving',
  role: 'full',
  epoch,
  members: ids.map((id) => ({ id, inc: 1 })),
  copying,
  leaseLeftUs: 1,
  keys: {},
  counters: {},
});

test('lists members that are copying data separately', () => {
  expect(formatView(extractView(status(3, [2, 0, 10], [])))).toBe('view 3 {n1 n3 n11}');
  expect(formatView(extractView(status(4, [0, 1, 2], [1])))).toBe('view 4 {n1 n3 | copying n2}');
});

test('picks the status with the highest epoch as the latest', () => {
  const old = status(3, [], []);
  const newer = status(9, [], []);
  expect(latestStatus([undefined, old, newer, old])).toBe(newer);
  expect(latestStatus([undefined, status(0, [], [])])).toBeUndefined();
});

test('shows a progress bar for a state transfer once the number of keys is known', () => {
  expect(formatTransfer({})).toBe('');
  expect(formatTransfer({ transfer: { keys: 0, of: 0 } })).toBe('');
  expect(formatTransfer({ transfer: { keys: 999, of: 1000 } })).toMatch(
    /^█{24} 99 % {2}999 of 1,000/,
  );
  // The source's total excludes keys that were written during the transfer.
  expect(formatTransfer({ transfer: { keys: 1200, of: 1000 } })).toContain('100 %');
});

test('reports the quorum and how many voters may fail after some are removed', () => {
  expect([1, 2, 3, 4, 5].map((n) => quorumSize(Array.from({ length: n })))).toEqual([
    1, 2, 2, 3, 3,
  ]);
  const five = ['n1', 'n2', 'n3', 'n4', 'n5'];
  expect(formatAcceptors(five, ['n2'])).toContain(
    '4 of 5 voters remain (n1 n3 n4 n5): 1 of them may be down',
  );
  expect(formatAcceptors(five, ['n2', 'n3'])).toContain('all of them must be up');
});

test('a node that receives a snapshot is copying the data although it is not a member yet', () => {
  const describe = (keys: number, of: number): string =>
    describePhase({ state: 'not-member', transfer: { keys, of } });
  expect(describe(0, 0)).toBe('waiting for a view that includes the node');
  expect(describe(25, 100)).toBe('copying the data');
});
