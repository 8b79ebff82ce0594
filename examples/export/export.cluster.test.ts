import { execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { readdirSync, readFileSync, statSync } from 'node:fs';
import { type AddressInfo, createServer } from 'node:net';
import { dirname, join } from 'node:path';
import { promisify } from 'node:util';
import { expect, onTestFinished, test } from 'vitest';
import { utf8Text } from '../../src/base/encodings.ts';
import { RequestParser } from '../../src/kv/resp/resp-request.ts';
import { eventually, startReplicas } from '../../src/kv/server/replicas.case.ts';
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

test('an export retries a read, and starts again after an invalid cursor', async () => {
  const page = (cursor: number, key: string): string => `*2\r\n+${cursor}\r\n*1\r\n+${key}`;
  const replies: Record<string, string[]> = {
    SCAN: [page(5, 'old'), '-NOTSERVING no lease', '-ERR invalid cursor', page(0, 'new')],
    GET: ['+1', '-NOTSERVING no lease', '+2'],
  };
  await using replica = createServer((socket) => {
    const parser = new RequestParser();
    socket.on('data', (chunk: Buffer) => {
      parser.push(chunk);
      for (let name; (name = parser.next()?.[0]);)
        socket.write(`${replies[utf8Text(name)]?.shift() ?? '+OK'}\r\n`);
    });
  });
  await once(replica.listen(0, '127.0.0.1'), 'listening');
  const address = `127.0.0.1:${(replica.address() as AddressInfo).port}`;
  const file = createFilePath();
  const args = [join(import.meta.dirname, 'export.ts'), address, file];
  expect((await promisify(execFile)(process.execPath, args)).stdout).toContain('Exported 1 keys');
  expect(readFileSync(file, 'latin1')).toBe('*3\r\n$3\r\nSET\r\n$3\r\nnew\r\n$1\r\n2\r\n');
});

test('an interrupted export leaves no file', async () => {
  await using silent = createServer((socket) => socket.on('error', () => {}).resume());
  await once(silent.listen(0, '127.0.0.1'), 'listening');
  const address = `127.0.0.1:${(silent.address() as AddressInfo).port}`;
  const file = createFilePath();
  const child = spawn(process.execPath, [join(import.meta.dirname, 'export.ts'), address, file]);
  onTestFinished(() => void child.kill('SIGKILL'));
  await eventually(async () => readdirSync(dirname(file)).length > 0);
  child.kill('SIGINT');
  expect(await once(child, 'exit')).toEqual([null, 'SIGINT']);
  expect(readdirSync(dirname(file))).toEqual([]);
});
