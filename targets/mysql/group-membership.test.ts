import { expect, test } from 'vitest';
import type { SqlSession } from '../sql/connection.ts';
import { GroupMembership } from './group-membership.ts';

/** Returns a session with the server `self`, whose view has these states by member. */
function report(self: string, view: Record<string, string>, group = 'group'): SqlSession {
  const members = Object.entries(view).map(([id, state]) => [id, id, state]);
  const query = async (text: string) => {
    if (text.startsWith('SHOW'))
      return { rows: [['group_replication_group_name', group]] } as never;
    return { rows: text.includes('FROM') ? members : [[self]] } as never;
  };
  return { query, close() {} };
}

const COMPLETE = { a: 'ONLINE', b: 'ONLINE', c: 'ONLINE' };

test('a server that has not joined a group has no dynamic quorum', async () => {
  expect(await new GroupMembership().detect(report('a', {}, ''))).toBe(false);
  expect(await new GroupMembership().detect(report('a', { a: 'OFFLINE' }))).toBe(false);
});

test('a group is complete only once all of its members are online again', async () => {
  const group = new GroupMembership();
  expect(await group.detect(report('a', COMPLETE))).toBe(true);
  const check = (self: string, view: Record<string, string>) =>
    group.assertComplete(report(self, view));
  await expect(check('c', { c: 'OFFLINE' })).rejects.toThrow('c is OFFLINE');
  await expect(check('a', { a: 'ONLINE', b: 'ONLINE' })).rejects.toThrow('only 2 of');
  await expect(check('a', { ...COMPLETE, c: 'RECOVERING' })).rejects.toThrow('c is RECOVERING');
  await expect(check('c', COMPLETE)).resolves.toBeUndefined();
  await expect(check('replica', { replica: 'OFFLINE' })).resolves.toBeUndefined();
});
