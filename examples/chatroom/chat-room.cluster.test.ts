/** Checks that the chat room loses no messages when a minority fails or when all replicas restart. */
import { mkdtempSync, rmSync } from 'node:fs';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import {
  type Connection,
  type ReplicaLog,
  type Served,
  type ServeOptions,
  connect,
  serve,
} from '../../src/api.ts';
import { ChatRoom, type Message } from './chat-room.ts';

const dir = mkdtempSync(join(tmpdir(), 'hermes-chat-'));
const running = new Map<number, Served>();
afterAll(async () => {
  for (const replica of running.values()) await replica.stop();
  rmSync(dir, { recursive: true, force: true });
});

/** Returns ports that are currently free. */
async function freePorts(count: number): Promise<number[]> {
  const servers = Array.from({ length: count }, () => createServer().listen(0, '127.0.0.1'));
  await Promise.all(servers.map((server) => new Promise((done) => server.once('listening', done))));
  const ports = servers.map((server) => (server.address() as { port: number }).port);
  await Promise.all(servers.map((server) => new Promise((done) => server.close(done))));
  return ports;
}

interface Room {
  start(id: number, begin?: boolean): Promise<void>;
  stop(id: number): Promise<void>;
  connect(timeoutMs?: number): Connection<Message, number, number, readonly Message[]>;
}

/** Prepares three replicas without starting them. They store their logs in files unless `logs` is given. */
async function threeReplicas(
  protocol: 'raft' | 'paxos' | 'zab',
  logs?: (id: number) => ServeOptions['storage'],
): Promise<Room> {
  const ports = await freePorts(6);
  const at = (i: number): string => `127.0.0.1:${ports[i]}`;
  const replicas = { 1: at(0), 2: at(1), 3: at(2) };
  const dataDir = mkdtempSync(join(dir, protocol));
  return {
    async start(id, begin = false) {
      const storage = logs?.(id);
      const data = join(dataDir, String(id));
      const options = { id, listen: at(2 + id), data, ...(storage !== undefined && { storage }) };
      const machine = new ChatRoom();
      running.set(id, await serve({ ...options, replicas, machine, begin, protocol }));
    },
    async stop(id) {
      await running.get(id)?.stop();
      running.delete(id);
    },
    connect: (timeoutMs = 10_000) => connect([at(3), at(4), at(5)], { timeoutMs }),
  };
}

test.each(['raft', 'paxos', 'zab'] as const)('on %s', { timeout: 60_000 }, async (protocol) => {
  const { start, stop, connect: enter } = await threeReplicas(protocol);
  await expect(start(1)).rejects.toThrow('is empty');
  await Promise.all([1, 2, 3].map((id) => start(id, true)));
  const room = enter();
  expect(await room.do({ from: 'Ada', text: 'hello' })).toBe(1);
  await expect(room.do({ from: 'Ada', text: ' ' })).rejects.toThrow('the message is empty');

  const leader = [...running].find(
    ([, replica]) => replica.status().role === 'leader',
  )?.[0] as number;
  await stop(leader);
  // If the client was connected to the stopped replica, the outcome is indeterminate; the next query resolves it.
  await room.do({ from: 'Grace', text: 'still here' }).catch(() => undefined);
  await start(leader);
  const before = await room.ask(0);
  expect(before[0]).toEqual({ from: 'Ada', text: 'hello' });

  for (const id of [1, 2, 3]) await stop(id);
  await Promise.all([1, 2, 3].map((id) => start(id)));
  expect(await room.ask(0)).toEqual(before);
  expect(await room.do({ from: 'Ada', text: 'back again' })).toBe(before.length + 1);
  room.close();
  for (const id of [1, 2, 3]) await stop(id);
});

test(
  'a replica with an in-memory log does not participate after a restart',
  { timeout: 60_000 },
  async () => {
    const { start, stop, connect: enter } = await threeReplicas('raft', () => 'memory');
    await Promise.all([1, 2, 3].map((id) => start(id, true)));
    const room = enter();
    expect(await room.do({ from: 'Ada', text: 'hello' })).toBe(1);

    await stop(1);
    // It may have made promises that it has now lost, so it can neither bootstrap again nor vote.
    await expect(start(1, true)).rejects.toThrow('is not empty');
    await start(1);
    expect(running.get(1)?.status().state).toBe('lost');
    expect(await room.ask(0)).toHaveLength(1);

    // With a second replica stopped there is no quorum.
    await stop(2);
    await start(2);
    const impatient = enter(2000);
    await expect(impatient.ask(0)).rejects.toThrow(/time|lead|majority|serv/i);
    impatient.close();
    room.close();
    for (const id of [1, 2, 3]) await stop(id);
  },
);

/** Returns a custom log that survives a replica restart within this process. */
function customLog(): ReplicaLog {
  let records: readonly Uint8Array[] = [];
  return {
    read: async () => ({ records }),
    append: async (group) => void (records = [...records, ...group.records]),
    replace: async (group) => void ({ records } = group),
    close: async () => {},
  };
}

test('a replica recovers from a custom log', { timeout: 60_000 }, async () => {
  const logs = new Map([1, 2, 3].map((id) => [id, customLog()]));
  const { start, stop, connect: enter } = await threeReplicas('raft', (id) => logs.get(id));
  await Promise.all([1, 2, 3].map((id) => start(id, true)));
  const room = enter();
  expect(await room.do({ from: 'Ada', text: 'hello' })).toBe(1);
  for (const id of [1, 2, 3]) await stop(id);
  await Promise.all([1, 2, 3].map((id) => start(id)));
  expect(await room.ask(0)).toEqual([{ from: 'Ada', text: 'hello' }]);
  room.close();
  for (const id of [1, 2, 3]) await stop(id);
});
