import { createHash } from 'node:crypto';
import { readdirSync, statSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { expect, test } from 'vitest';
import { Writer } from '../../src/base/bytes.ts';
import { writeReply } from '../../src/kv/resp/resp-write.ts';
import {
  Connection,
  eventually,
  show,
  startReplicas,
  status,
  type TestReplica,
  waitUntilServing,
} from '../../src/kv/server/replicas.case.ts';
import {
  createFilePath,
  execute,
  EXPORT,
  LOAD,
  PROBE,
  range,
  reset,
  runDocumented,
  stopAll,
} from './export.case.ts';

/** A busy machine must not evict a replica. */
const SLOW_TIMERS = ['--time-scale', '10', '--op-timeout-ms', '60000'];
const MEGABYTE = 1024 * 1024;

/** Calls `visit` with the numbers below `count`, in batches. */
async function inBatches(count: number, visit: (ids: number[]) => Promise<unknown>): Promise<void> {
  for (let start = 0; start < count; start += 10_000) await visit(range(10_000, (i) => start + i));
}

function fill(node: TestReplica, count: number): Promise<void> {
  return inBatches(count, (ids) =>
    execute(node, [['MSET', ...ids.flatMap((i) => [`key:${i}`, `value:${i}`])]]),
  );
}

async function hashReplies(node: TestReplica, commands: readonly string[]): Promise<string[]> {
  const replies = await execute(
    node,
    commands.map((line) => line.split(' ')),
  );
  return replies.map((reply) => {
    const w = new Writer();
    writeReply(w, reply, 2);
    return createHash('sha256').update(w.view()).digest('hex');
  });
}

async function timed(name: string, task: Promise<string>): Promise<string> {
  const startMs = performance.now();
  const output = await task;
  console.log(`${name} took ${((performance.now() - startMs) / 1000).toFixed(1)} s`);
  return output;
}

test('a million keys survive an export and a full restart', async () => {
  await using cluster = await startReplicas(3, SLOW_TIMERS);
  const [n1, n2, n3] = cluster.nodes as [TestReplica, TestReplica, TestReplica];
  const file = createFilePath();
  await fill(n1, 1e6);
  expect(await timed('The export', runDocumented(EXPORT, n2, file))).toContain(' 1000000 keys');
  await reset(cluster);
  expect(await timed('The load', runDocumented(LOAD, n1, file))).toContain('errors: 0,');
  await using client = await Connection.open(n3.port);
  expect(await client.command('DBSIZE')).toBe(':1000000');
  await inBatches(1e6, async (ids) => {
    const values = show(await client.call('MGET', ...ids.map((i) => `key:${i}`)));
    expect(values).toBe(`[${ids.map((i) => `value:${i}`).join(' ')}]`);
  });
}, 900_000);

test('values that exceed the limits of one command are loaded in parts', async () => {
  await using cluster = await startReplicas(2, SLOW_TIMERS);
  const node = cluster.nodes[0]!;
  const file = createFilePath();
  const collectionPrefix = '\xf8=\xb1\t\xe2^\x87\x1c\xcbp\x05\x9aG\xee\xa3\0';
  const members = (i: number): string[] => range(200, (j) => String(200 * i + j));
  await execute(node, [
    ['SET', 'string', `${'x'.repeat(4 * MEGABYTE)}${collectionPrefix}`],
    ['APPEND', 'string', 'y'.repeat(4 * MEGABYTE - collectionPrefix.length)],
    ...range(3, (i) => ['HSET', 'wide', String(i), 'v'.repeat(2.5 * MEGABYTE)]),
    ...range(100, (i) => ['SADD', 'set', ...members(i)]),
    ...range(40, (i) => ['HSET', 'hash', ...members(i).flatMap((m) => [m, m])]),
    ...range(55, (i) => ['ZADD', 'zset', ...members(i).flatMap((m) => [m, m])]),
    ...range(11_000, (i) => ['XADD', 'stream', '*', 'f', String(i)]),
  ]);
  await using client = await Connection.open(node.port);
  for (let count = 4096; count >= 1; count /= 2) {
    const elements = range(count, (i) => String(i).padEnd(100));
    while ((await client.call('RPUSH', 'full', ...elements)).type !== 'error');
  }
  const reads = ['GET string', 'HGETALL wide', 'SMEMBERS set', 'HGETALL hash'];
  reads.push('ZRANGE zset 0 -1 WITHSCORES', 'XRANGE stream - +', 'LRANGE full 0 -1');
  const before = await hashReplies(node, reads);
  await runDocumented(EXPORT, node, file);
  await reset(cluster);
  await runDocumented(LOAD, node, file);
  expect(await hashReplies(node, reads)).toEqual(before);
}, 300_000);

test('a single replica keeps its lease during a load that lasts much longer', async () => {
  await using cluster = await startReplicas(1, ['--time-scale', '2']);
  const node = cluster.nodes[0]!;
  const file = createFilePath();
  for (const batch of range(300, (i) => range(100, (j) => `member ${i} ${j}`)))
    await execute(node, [['SADD', 'set', ...batch]]);
  await runDocumented(EXPORT, node, file);
  await runDocumented(LOAD, node, file);
  expect((await execute(node, [['SCARD', 'set']])).map(show)).toEqual([':30000']);
}, 300_000);

test('an export whose replica stops leaves no file', async () => {
  await using cluster = await startReplicas(1, SLOW_TIMERS);
  const file = createFilePath();
  const dir = dirname(file);
  await fill(cluster.nodes[0]!, 200_000);
  const outcome = runDocumented(EXPORT, cluster.nodes[0]!, `${file} 1`).catch(String);
  await eventually(async () => readdirSync(dir).some((name) => statSync(join(dir, name)).size > 0));
  await stopAll(cluster.nodes);
  expect(await outcome).toContain('The export failed');
  expect(readdirSync(dir)).toEqual([]);
});

test.each(['hermes', 'craq'])(
  '%s: the probe, the export and the load fail on a replica that cannot serve',
  async (protocol) => {
    // Only replicas without a log reach the state `lost` through a restart.
    const flags = ['--protocol', protocol, '--time-scale', '3', '--option', 'durable=false'];
    await using cluster = await startReplicas(3, flags);
    const [n1, n2, n3] = cluster.nodes as [TestReplica, TestReplica, TestReplica];
    const file = createFilePath();
    writeFileSync(file, '*3\r\n$3\r\nSET\r\n$1\r\na\r\n$1\r\n1\r\n');
    const expectFailures = async (node: TestReplica, code: string): Promise<void> => {
      for (const line of [PROBE, EXPORT, LOAD])
        await expect(
          runDocumented(line, node, line === EXPORT ? `${file} 1` : file),
        ).rejects.toThrow(code);
    };
    const waitForState = (node: TestReplica, state: string): Promise<void> =>
      eventually(async () => (await status(node)).state === state);
    await fill(n1, 200_000);
    await runDocumented(PROBE, n1);

    // The copy cannot finish while its sources are paused.
    await stopAll([n3]);
    await n3.restart();
    await waitForState(n3, 'joining');
    for (const node of [n1, n2]) node.kill('SIGSTOP');
    await expectFailures(n3, 'NOTSERVING');
    expect((await status(n3)).state).toBe('joining');
    for (const node of [n1, n2]) node.kill('SIGCONT');
    await Promise.all(cluster.nodes.map(waitUntilServing));
    await eventually(async () => (await runDocumented(PROBE, n3)) === '0\n');

    await stopAll([n2, n3]);
    await waitForState(n1, 'no-lease');
    await expectFailures(n1, 'NOTSERVING');
    expect((await execute(n1, [['PING']])).map(show)).toEqual(['PONG']);

    await stopAll([n1]);
    await Promise.all(cluster.nodes.map((node) => node.restart()));
    await waitForState(n1, 'lost');
    await expectFailures(n1, 'LOST');
  },
);
