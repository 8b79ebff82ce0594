import { expect, test } from 'vitest';
import type { SqlSession } from '../sql/connection.ts';
import { assertSynced } from './galera-membership.ts';

function report(state: string, size: string, desync = 'OFF'): SqlSession {
  const rows = [
    ['wsrep_cluster_size', size],
    ['wsrep_local_state_comment', state],
  ];
  const query = async (text: string) =>
    ({ rows: text.includes('wsrep_desync') ? [['wsrep_desync', desync]] : rows }) as never;
  return { query, close() {} };
}

test('a node has rejoined only if it is synced and its component is complete', async () => {
  await expect(assertSynced(report('Synced', '3'), 3)).resolves.toBe(3);
  await expect(assertSynced(report('Synced', '2'), 3)).rejects.toThrow('is 2, expected 3');
  await expect(assertSynced(report('Joined', '3'), 3)).rejects.toThrow('expected Synced');
});

test('a node that an operator has desynced has rejoined, unlike a donor', async () => {
  await expect(assertSynced(report('Donor/Desynced', '3', 'ON'), 3)).resolves.toBe(3);
  await expect(assertSynced(report('Donor/Desynced', '3'), 3)).rejects.toThrow('expected Synced');
});
