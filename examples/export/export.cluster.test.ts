import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readdirSync, readFileSync, statSync } from 'node:fs';
import { type AddressInfo, createServer } from 'node:net';
import { dirname, join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import {
  Connection,
  eventually,
  pause,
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

const SCRIPT = join(import.meta.dirname, 'export.ts');
const BINARY = String.fromCharCode(...range(256, (byte) => byte), 13, 10);

const WRITES = [
  ['SET', BINARY, BINARY],
  ['SET', '', ''],
  ['SET', 'deleted', '1'],
  ['DEL', 'deleted'],
  ['MSET', ...range(500, (i) => [`k${i}`, `v${i}`]).flat()],
  ['RPUSH', `list${BINARY}`, '', BINARY, ...range(2500, (i) => String(i % 7))],
  ['SADD', 'set', '', BINARY, ...range(1000, String)],
  ['HSET', 'hash', BINARY, '', '__proto__', BINARY],
  ['ZADD', 'zset', '-inf', BINARY, '0.1', 'nx', '1e300', '', '5e-324', 'a', 'inf', 'b'],
  ['XADD', 'stream', '5-3', BINARY, BINARY, 'f', '1', 'f', '2'],
  ['XADD', 'stream', '*', 'f', ''],
];
const READS = [
  ['DBSIZE'],
  ['MGET', BINARY, '', 'deleted', ...range(500, (i) => `k${i}`)],
  ['LRANGE', `list${BINARY}`, '0', '-1'],
  ['SMEMBERS', 'set'],
  ['HGETALL', 'hash'],
  ['ZRANGE', 'zset', '0', '-1', 'WITHSCORES'],
  ['XRANGE', 'stream', '-', '+'],
];

test('keys of all types survive an export, a full restart and a repeated load', async () => {
  await using cluster = await startReplicas(2, ['--time-scale', '2']);
  const n1 = cluster.nodes[0]!;
  const n2 = cluster.nodes[1]!;
  const file = createFilePath();
  await execute(n1, WRITES);
  const before = await execute(n1, READS);
  expect(await runDocumented(EXPORT, n2, file)).toBe(`Exported 507 keys to ${file}\n`);
  expect(statSync(file).mode & 0o777).toBe(0o600);
  expect(readFileSync(file, 'latin1')).toContain('EXISTS\r\n$3\r\nset\r\n');

  await reset(cluster);
  await runDocumented(PROBE, n1);
  for (let i = 0; i < 2; i++) expect(await runDocumented(LOAD, n1, file)).toContain('errors: 0,');
  expect(await execute(n2, READS)).toEqual(before);

  const contents = readFileSync(file, 'latin1');
  await stopAll(cluster.nodes);
  await expect(runDocumented(EXPORT, n1, file)).rejects.toThrow('The export failed');
  expect(readdirSync(dirname(file))).toEqual(['keys.resp']);
  expect(readFileSync(file, 'latin1')).toBe(contents);
});

test('a list is exported as it was at one time, while a client pops its head', async () => {
  await using cluster = await startReplicas(1, ['--time-scale', '4']);
  const node = cluster.nodes[0]!;
  const file = createFilePath();
  await execute(node, [['RPUSH', 'jobs', ...range(50_000, (i) => `job${i}`)]]);
  await using consumer = await Connection.open(node.port);
  let isExporting = true;
  const exported = runDocumented(EXPORT, node, file).finally(() => (isExporting = false));
  while (isExporting) await Promise.all([consumer.command('LPOP jobs'), pause(1)]);
  await exported;
  const jobs = readFileSync(file, 'latin1').match(/job\d+/g) ?? [];
  const popped = 50_000 - jobs.length;
  expect(popped).toBeGreaterThan(0);
  expect(jobs.filter((job, i) => job !== `job${popped + i}`).slice(0, 3)).toEqual([]);
});

test('an export outlasts a lost lease and a restart of its replica', async () => {
  await using cluster = await startReplicas(3, ['--time-scale', '2']);
  const [n1, n2, n3] = cluster.nodes as [TestReplica, TestReplica, TestReplica];
  const keys = range(40, (batch) => range(500, (i) => [`k${batch}.${i}`, 'v']).flat());
  await execute(n1, [['HERMES', 'ORDER', 'OFF'], ...keys.map((pairs) => ['MSET', ...pairs])]);
  const file = createFilePath();
  const dir = dirname(file);
  const child = spawn(process.execPath, [SCRIPT, `127.0.0.1:${n1.port}`, file]);
  onTestFinished(() => void child.kill('SIGKILL'));
  const output = Promise.all([child.stdout.toArray(), child.stderr.toArray()]);
  const countBytes = (): number => statSync(join(dir, readdirSync(dir)[0]!)).size;
  while (readdirSync(dir).length === 0 || countBytes() === 0) await pause(1);

  // The replica is paused too, so that its lease expires while the reads of a page wait in its socket.
  for (const node of cluster.nodes) node.kill('SIGSTOP');
  await pause(1500);
  n1.kill('SIGCONT');
  await pause(500);
  child.kill('SIGSTOP');
  expect((await status(n1)).state).toBe('no-lease');
  for (const node of [n2, n3]) node.kill('SIGCONT');
  await Promise.all(cluster.nodes.map(waitUntilServing));

  // The restart closes the connection, and invalidates the cursor.
  await stopAll([n1]);
  child.kill('SIGCONT');
  await n1.restart();
  expect((await output).join('')).toBe(`Exported 20000 keys to ${file}\n`);
  expect(readFileSync(file, 'latin1').match(/SET/g)).toHaveLength(20_000);
});

test('an interrupted export leaves no file', async () => {
  await using silent = createServer((socket) => socket.on('error', () => {}).resume());
  await once(silent.listen(0, '127.0.0.1'), 'listening');
  const address = `127.0.0.1:${(silent.address() as AddressInfo).port}`;
  const file = createFilePath();
  const child = spawn(process.execPath, [SCRIPT, address, file]);
  onTestFinished(() => void child.kill('SIGKILL'));
  await eventually(async () => readdirSync(dirname(file)).length > 0);
  child.kill('SIGINT');
  expect(await once(child, 'exit')).toEqual([null, 'SIGINT']);
  expect(readdirSync(dirname(file))).toEqual([]);
});
