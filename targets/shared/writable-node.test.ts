import { setTimeout as sleep } from 'node:timers/promises';
import { expect, test } from 'vitest';
import { aborted } from '../../src/base/aborted.ts';
import { parseAddresses } from '../../src/cluster/open-unmanaged.ts';
import {
  Definite,
  type Endpoint,
  type NodeInfo,
  Unavailable,
} from '../../src/cluster/target-api.ts';
import { findLeader, openAnyWritable, whileUnavailable } from './writable-node.ts';

const nodes = parseAddresses('a:1,b:1,c:1', 'r', {});
const own = nodes[1] as NodeInfo;

/** Simulates n1, n2 and n3, and tracks the connections that are open. */
function cluster(...states: ('writable' | 'read-only' | 'paused')[]) {
  const connections = new Set<string>();
  async function open({ name }: Endpoint, signal: AbortSignal) {
    const state = states[nodes.findIndex((node) => node.name === name)];
    if (state === 'paused') await aborted(signal);
    if (state === 'read-only') throw new Error(`${name} is read-only`);
    connections.add(name);
    return { name, close: () => void connections.delete(name) };
  }
  return { connections, open };
}

test.each([
  [['writable', 'writable', 'writable'], 'n2'],
  [['paused', 'read-only', 'writable'], 'n3'],
  [['writable', 'paused', 'writable'], 'n1'],
] as const)('a client of n2 in %j connects only to %s', async (states, expected) => {
  const { connections, open } = cluster(...states);
  expect(await openAnyWritable(open, own, AbortSignal.timeout(1_000))).toHaveProperty(
    'name',
    expected,
  );
  await sleep(0);
  expect([...connections]).toEqual([expected]);
});

test('reports why no node accepts writes', async () => {
  const { open } = cluster('read-only', 'read-only', 'read-only');
  await expect(openAnyWritable(open, own, AbortSignal.timeout(1_000))).rejects.toThrow(
    'no node accepts writes: n2 is read-only; n1 is read-only; n3 is read-only',
  );
});

test('the leader is the only writable node', async () => {
  expect(await findLeader(cluster('paused', 'read-only', 'writable').open, nodes)).toBe('n3');
  expect(
    await findLeader(cluster('writable', 'writable', 'read-only').open, nodes),
  ).toBeUndefined();
});

test('repeats an action only while the system is unavailable', async () => {
  const errors = [new Unavailable('no primary'), new Definite('syntax error')];
  const action = (): Promise<void> => Promise.reject(errors.shift() as Error);
  await expect(whileUnavailable(AbortSignal.timeout(5_000), action)).rejects.toThrow(
    'syntax error',
  );
});
