import { expect, test } from 'vitest';
import {
  Connection,
  type TestReplica,
  eventually,
  show,
  startReplicas,
  status,
  waitUntilServing,
} from './replicas.case.ts';

/** A busy machine must neither evict a replica nor time out a sweep. */
const SLOW_TIMERS = ['--time-scale', '4'];

async function restart(node: TestReplica, flags: readonly string[] = []): Promise<void> {
  node.kill('SIGKILL');
  await node.exited();
  await node.restart(flags);
  await waitUntilServing(node);
}

const set = async (client: Connection, keys: readonly string[]) =>
  show(await client.call('MSET', ...keys.flatMap((key) => [key, 'v'])));

test('a replica that is full of long keys accepts writes again after their deletion (nightly)', async () => {
  await using cluster = await startReplicas(3, [...SLOW_TIMERS, '--max-memory-mb', '64']);
  await using client = await Connection.open(cluster.nodes[0]!.port);
  const batches: string[][] = [];
  for (let response = 'OK'; !response.startsWith('-OOM ');) {
    expect(response).toBe('OK');
    batches.push(Array.from({ length: 100 }, (_, i) => `${batches.length} ${i}`.padEnd(4000, '.')));
    response = await set(client, batches.at(-1)!);
  }
  for (const keys of batches.slice(1)) await client.call('DEL', ...keys);
  await eventually(async () => (await client.command('INFO')).includes('keys_deleted:0\r'));
  await eventually(async () => (await client.command('SET a 1')) === 'OK');

  // The rows of the freed keys are gaps in the table, which the state transfer must skip.
  await restart(cluster.nodes[1]!);
  await using copy = await Connection.open(cluster.nodes[1]!.port);
  expect(await copy.command('INFO')).toContain('keys_all:101\r');
  expect(show(await copy.call('EXISTS', 'a', ...batches[0]!))).toBe(':101');
}, 120_000);

test('a member without sweeps is named in the log and delays no write, and sweeps resume after it (nightly)', async () => {
  await using cluster = await startReplicas(3, [...SLOW_TIMERS, '--option', 'sweepBytes=1']);
  const [n1, , n3] = cluster.nodes as [TestReplica, TestReplica, TestReplica];
  await restart(n3, ['--option', 'sweepBytes=0']);
  await using client = await Connection.open(n1.port);
  const { epoch } = await status(n1);
  await client.command('SET a 1');
  await client.command('DEL a');
  await eventually(async () => n1.stderr().includes('deleted keys cannot be freed without n3'));
  expect(await client.command('SET b 1')).toBe('OK');
  expect(await status(n1)).toMatchObject({ epoch, counters: { sweeps: 0 } });
  await restart(n3);
  await eventually(async () => (await status(n1)).counters['freedRecords'] === 1);
  expect(await client.command('MGET a b')).toBe('[nil 1]');
}, 120_000);

test('full disks suspend sweeps instead of stopping all replicas (nightly)', async () => {
  // A durable replica would already stop at the first write that it cannot log.
  const flags = [...SLOW_TIMERS, '--option', 'sweepBytes=1,durable=false', '--fault-points'];
  await using cluster = await startReplicas(3, flags);
  const n1 = cluster.nodes[0]!;
  for (const { port } of cluster.nodes) {
    await using admin = await Connection.open(port);
    await admin.command('HERMES FAULT DISK FULL');
  }
  await using client = await Connection.open(n1.port);
  for (const line of ['SET a 1', 'SET b 1', 'DEL a']) await client.command(line);
  await eventually(async () => n1.stderr().includes('ENOSPC'));
  expect(await client.command('INCR b')).toBe(':2');
  expect(await status(n1)).toMatchObject({ epoch: 1 });
}, 120_000);

test('one slow disk does not suspend sweeps (nightly)', async () => {
  const flags = [...SLOW_TIMERS, '--option', 'sweepBytes=1', '--fault-points'];
  await using cluster = await startReplicas(3, flags);
  const [n1, , n3] = cluster.nodes as [TestReplica, TestReplica, TestReplica];
  await using admin = await Connection.open(n3.port);
  await admin.command('HERMES FAULT DISK SLOW 1200');
  await using client = await Connection.open(n1.port);
  for (const line of ['SET a 1', 'DEL a']) await client.command(line);
  await eventually(async () => n3.stderr().includes('a synced write took'));
  await eventually(async () => (await status(n3)).counters['freedRecords'] === 1);
}, 120_000);
