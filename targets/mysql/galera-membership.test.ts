import { expect, test } from 'vitest';
import type { SqlSession } from '../sql/connection.ts';
import { assertSynced, createMembershipCheck } from './galera-membership.ts';

function report(state: string, size: string, on = ['wsrep_on']): SqlSession {
  const rows = [
    ['wsrep_cluster_size', size],
    ['wsrep_local_state_comment', state],
  ];
  const query = async (text: string) => {
    const name = /VARIABLES LIKE '(\w+)'/.exec(text)?.[1];
    return { rows: name ? [[name, on.includes(name) ? 'ON' : 'OFF']] : rows } as never;
  };
  return { query, close() {} };
}

test('a node has rejoined only if it is synced and its component is complete', async () => {
  await expect(assertSynced(report('Synced', '3'), 3)).resolves.toBe(3);
  await expect(assertSynced(report('Synced', '2'), 3)).rejects.toThrow('is 2, expected 3');
  await expect(assertSynced(report('Joined', '3'), 3)).rejects.toThrow('expected Synced');
});

test('a node that an operator has desynced has rejoined, unlike a donor', async () => {
  await expect(assertSynced(report('Donor/Desynced', '3', ['wsrep_desync']), 3)).resolves.toBe(3);
  await expect(assertSynced(report('Donor/Desynced', '3'), 3)).rejects.toThrow('expected Synced');
});

test('the largest component so far is expected of every member, but not of an asynchronous replica', async () => {
  const check = createMembershipCheck();
  await check(report('Synced', '3'));
  await expect(check(report('Synced', '2'))).rejects.toThrow('is 2, expected 3');
  await expect(check(report('Disconnected', '0', []))).resolves.toBeUndefined();
});
