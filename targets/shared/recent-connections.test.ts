import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import type { NodeInfo } from '../../src/cluster/target-api.ts';
import { reuseConnections } from './recent-connections.ts';

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

test('consecutive calls share a connection of their node, and every connection is closed once', async () => {
  const closed: number[] = [];
  let count = 0;
  const withConnection = reuseConnections(async () => {
    const id = count++;
    return { id, close: () => closed.push(id) };
  });
  const [n1, n2] = [{ name: 'n1' }, { name: 'n2' }] as [NodeInfo, NodeInfo];
  const { signal } = new AbortController();
  const read = (node: NodeInfo) => withConnection(node, signal, async ({ id }) => id);
  expect([await read(n1), await read(n1), await read(n2)]).toEqual([0, 0, 1]);
  await expect(withConnection(n1, signal, () => Promise.reject(new Error('lost')))).rejects.toThrow(
    'lost',
  );
  expect(await Promise.all([read(n1), read(n1)])).toEqual([2, 3]);
  vi.runAllTimers();
  expect(closed.toSorted((a, b) => a - b)).toEqual([0, 1, 2, 3]);
  expect(await read(n1)).toBe(4);
});
