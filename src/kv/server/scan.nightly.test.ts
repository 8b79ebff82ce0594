/** Compares `SCAN` with that of Redis, and runs it through the iterators of clients and across restarts. */
import { execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { tmpdir } from 'node:os';
import { promisify } from 'node:util';
import { Redis } from 'ioredis';
import { createClient } from 'redis';
import { describe, expect, onTestFinished, test } from 'vitest';
import { cases } from '../../base/cases.case.ts';
import { random } from '../../base/random.ts';
import { freePorts } from '../../cluster/ports.ts';
import {
  Connection,
  eventually,
  show,
  startReplicas,
  type TestReplica,
  waitUntilServing,
} from './replicas.case.ts';

const run = promisify(execFile);
const SLOW_TIMERS = ['--time-scale', '4'];
const PYTHON = '/usr/bin/python3';
const hasRedisPy = await run(PYTHON, ['-c', 'import redis']).then(
  () => true,
  () => false,
);
const KEYS = Array.from({ length: 2500 }, (_, i) => `k${i}`).toSorted();

async function fill({ port }: TestReplica): Promise<void> {
  await using client = await Connection.open(port);
  expect(show(await client.call('MSET', ...KEYS.flatMap((key) => [key, 'v'])))).toBe('OK');
}

async function startRedis(): Promise<Connection> {
  const [port = 0] = await freePorts('127.0.0.1', 1);
  const args = ['--bind', '127.0.0.1', '--port', String(port), '--save', ''];
  const server = spawn('redis-server', args, { cwd: tmpdir(), stdio: 'ignore' });
  await once(server, 'spawn');
  onTestFinished(() => void server.kill('SIGKILL'));
  await eventually(async () => (await Connection.open(port)).socket.destroy().destroyed);
  return Connection.open(port);
}

/** Returns the sorted keys of a whole iteration, or its error. */
async function iterate(client: Connection, [first = '0', ...options]: string[]): Promise<string> {
  const keys = new Set<string>();
  let cursor = first;
  do {
    const reply = await client.call('SCAN', cursor, ...options);
    if (reply.type !== 'array' || reply.items[1]?.type !== 'array') return show(reply);
    for (const key of reply.items[1].items) keys.add(show(key));
    cursor = show(reply.items[0]!);
  } while (cursor !== '0');
  return JSON.stringify([...keys].toSorted());
}

test('options, patterns and errors are those of Redis', async () => {
  await using cluster = await startReplicas(1, SLOW_TIMERS);
  await using replica = await Connection.open(cluster.nodes[0]!.port);
  await using redis = await startRedis();
  const rng = random(1);
  const draw = (alphabet: string, most: number): string =>
    Array.from({ length: rng.below(most + 1) }, () => rng.pick(alphabet.split(''))).join('');
  const writes = Array.from({ length: 300 }, () => `SET ${draw('aabbc*?[]^-\\', 4)} v`);
  writes.push('RPUSH l 1', 'SADD s 1', 'HSET h 1 1', 'ZADD z 1 1', 'XADD x 1-1 1 1', 'DEL a');
  for (const line of writes) await Promise.all([replica.command(line), redis.command(line)]);
  const cursors = ['', 'x', '+0', '-0', '00', '0x0', '1.0', '18446744073709551616', 'x COUNT'];
  const requests = [
    ...cursors,
    ...['COUNT', 'COUNT 0', 'COUNT -1', 'COUNT x', 'COUNT 01', 'COUNT x y', 'count 1'].map(
      (options) => `0 ${options}`,
    ),
    ...['MATCH', 'MATCH l MATCH s', 'TYPE', 'TYPE list MATCH s', 'OTHER 1'].map((o) => `0 ${o}`),
    ...['string', 'LIST', 'set', 'hash', 'zset', 'stream', 'none'].map((type) => `0 TYPE ${type}`),
    ...Array.from({ length: cases(3000) }, () => `0 COUNT 999 MATCH ${draw('abc**?[[]]^-\\', 7)}`),
  ];
  for (const args of requests.map((line) => line.split(' ')))
    expect(await iterate(replica, args), args.join(' ')).toBe(await iterate(redis, args));
  expect(await replica.command('SCAN')).toBe(await redis.command('SCAN'));
});

describe.each(['hermes', 'craq'])('%s', (protocol) => {
  const flags = [...SLOW_TIMERS, '--protocol', protocol];

  test('redis-cli, ioredis and node-redis list all keys', async () => {
    await using cluster = await startReplicas(2, flags);
    await fill(cluster.nodes[0]!);
    const { port } = cluster.nodes[1]!;
    const { stdout } = await run('redis-cli', ['-p', String(port), '--scan']);
    expect(stdout.trim().split('\n').toSorted()).toEqual(KEYS);
    const bigKeys = await run('redis-cli', ['-p', String(port), '--bigkeys']);
    expect(bigKeys.stdout).toContain(`${KEYS.length} strings with ${KEYS.length} bytes`);

    const ioredis = new Redis(port, '127.0.0.1');
    const pages = (await ioredis.scanStream({ count: 1e9 }).toArray()) as string[][];
    ioredis.disconnect();
    expect(pages.flat().toSorted()).toEqual(KEYS);

    const nodeRedis = await createClient({ url: `redis://127.0.0.1:${port}` }).connect();
    const found: string[] = [];
    for await (const page of nodeRedis.scanIterator({ MATCH: 'k1?' })) found.push(...page);
    nodeRedis.destroy();
    expect(found.toSorted()).toEqual(KEYS.filter((key) => /^k1.$/.test(key)));
  });

  test('a cursor survives the restart of another replica, but not that of its own', async () => {
    await using cluster = await startReplicas(3, flags);
    await fill(cluster.nodes[0]!);
    const restarted = cluster.nodes[2]!;
    const cursors: string[] = [];
    for (const { port } of cluster.nodes) {
      await using client = await Connection.open(port);
      cursors.push(/\d+/.exec(await client.command('SCAN 0 COUNT 100'))![0]);
    }
    restarted.kill('SIGKILL');
    await restarted.exited();
    await restarted.restart();
    await waitUntilServing(restarted);
    await using survivor = await Connection.open(cluster.nodes[0]!.port);
    expect(JSON.parse(await iterate(survivor, [cursors[0]!]))).toHaveLength(KEYS.length - 100);
    await using copy = await Connection.open(restarted.port);
    expect(await iterate(copy, [cursors[2]!])).toMatch(/^-ERR invalid cursor: /);
    expect(JSON.parse(await iterate(copy, ['0']))).toEqual(KEYS);

    // A replica that rejoins starts a new incarnation in the same process.
    expect(await survivor.command('HERMES LEAVE')).toBe('OK');
    expect(await survivor.command('SCAN 0')).toMatch(/^-NOTSERVING /);
    expect(await survivor.command('HERMES JOIN')).toBe('OK');
    expect(await iterate(survivor, [cursors[0]!])).toMatch(/^-ERR invalid cursor: /);
  });
});

test.skipIf(!hasRedisPy)('redis-py lists all keys', async () => {
  await using cluster = await startReplicas(1, SLOW_TIMERS);
  await fill(cluster.nodes[0]!);
  const client = `redis.Redis('127.0.0.1', ${cluster.nodes[0]!.port})`;
  const program = `import redis; print(len(set(${client}.scan_iter('k*', _type='string'))))`;
  expect((await run(PYTHON, ['-c', program])).stdout).toBe(`${KEYS.length}\n`);
});
