import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { Redis } from 'ioredis';
import { Redis as Valkey } from 'iovalkey';
import { createClient } from 'redis';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { encodeRequest } from '../../cluster/wire/resp.ts';
import {
  Connection,
  eventually,
  show,
  startReplicas,
  status,
  type TestReplica,
  type TestCluster,
} from './replicas.case.ts';

const run = promisify(execFile);
const hasTools = await run('redis-cli', ['--version']).then(
  () => true,
  () => false,
);

let cluster: TestCluster;
let n1: TestReplica;
let n2: TestReplica;
let n3: TestReplica;
beforeAll(async () => {
  // Slower timers keep replicas from being suspected on a busy machine.
  cluster = await startReplicas(3, ['--op-timeout-ms', '60000', '--time-scale', '5']);
  [n1, n2, n3] = cluster.nodes as [TestReplica, TestReplica, TestReplica];
});
afterAll(() => cluster[Symbol.asyncDispose]());

describe('the built-in RESP client', () => {
  test('reads the same value from all replicas, in RESP2 and RESP3, over TCP and a unix socket', async () => {
    await using a = await Connection.open(n1.port);
    await using b = await Connection.open(n2.socket);
    await using c = await Connection.open(n3.port);
    expect(await c.command('HELLO 3')).toMatch(/^\{server=redis .*proto=:3 /);
    expect(await a.command('SET one 1')).toBe('OK');
    expect(await b.command('GET one')).toBe('1');
    expect(await c.command('SET one 2 IFEQ 1 GET')).toBe('1');
    expect(await a.command('SET one 3 IFEQ 1 GET')).toBe('2');
    expect(await a.command('SET one 3 IFEQ 1')).toBe('nil');
    expect(await b.command('INCRBY one 40')).toBe(':42');
    expect(await c.command('APPEND one 0')).toBe(':3');
    expect(await c.command('MGET one none')).toBe('[420 nil]');
    expect(await a.command('SET one x NX')).toBe('nil');
    expect(await b.command('DEL one none')).toBe(':1');
    expect(await c.command('GET one')).toBe('nil');
    expect(await c.command('INCR one')).toBe(':1');
    expect(await a.command('SET one text')).toBe('OK');
    expect(await b.command('INCR one')).toBe('-ERR value is not an integer or out of range');
  });

  test('gets the same replies as from Redis for connection and server commands', async () => {
    await using a = await Connection.open(n1.port);
    const output: [string, string | RegExp][] = [
      ['PING', 'PONG'],
      ['HERMES ORDER off', 'OK'],
      ['HERMES ORDER ON', 'OK'],
      ['HERMES ORDER ON OFF', '-ERR HERMES ORDER expects ON or OFF'],
      ['PING x', 'x'],
      ['ECHO y', 'y'],
      ['SELECT 0', 'OK'],
      ['SELECT 1', '-ERR DB index is out of range'],
      ['CLIENT SETNAME me', 'OK'],
      ['CLIENT GETNAME', 'me'],
      ['CLIENT SETINFO lib-name test', 'OK'],
      ['CLIENT ID', /^:\d+$/],
      ['CLIENT INFO', /name=me .* idle=0 .* omem=0 .*lib-name=test/],
      ['CLIENT NOPE', /^-ERR unknown subcommand/],
      ['CONFIG GET save appendonly', '[save  appendonly no]'],
      ['COMMAND COUNT', /^:\d\d$/],
      ['COMMAND INFO get nope', /^\[\[get :2 \[readonly fast\] :1 :1 :1 .*nil\]$/],
      ['COMMAND DOCS get', /^\[get \[summary /],
      ['INFO hermes', /state:serving/],
      ['INFO', /redis_version:.*keyspace|redis_version/is],
      ['HELLO 4', /^-NOPROTO/],
      ['HELLO 3 AUTH bob x', /^-WRONGPASS/],
      ['AUTH default x', 'OK'],
      ['HERMES VIEW', /"epoch":1/],
      ['HERMES PEEK nokey', /"value":null/],
      ['HERMES NOPE', /^-ERR unknown subcommand/],
      ['SUBSCRIBE x', /^-ERR unknown command 'SUBSCRIBE'/],
      ['CLIENT LIST TYPE pubsub', ''],
      ['CLIENT LIST ID 1 2 x', '-ERR Invalid client ID'],
      ['CLIENT NO-EVICT maybe', '-ERR syntax error'],
      ['CLIENT ID now', "-ERR wrong number of arguments for 'client|id' command"],
      ['CLIENT MAINT_NOTIFICATIONS ON', /^-ERR unknown subcommand/],
      ['CONFIG RESETSTAT', 'OK'],
      ['ROLE', '[master :0 []]'],
      ['TIME', /^\[\d{10} \d+\]$/],
      ['BLPOP l 0', /^-ERR unknown command 'BLPOP': blocking commands are not supported/],
      ['DBSIZE', /^:\d+$/],
      ['RESET', 'RESET'],
      ['CLIENT GETNAME', 'nil'],
    ];
    for (const [line, response] of output) {
      const got = await a.command(line);
      if (typeof response === 'string') expect(got, line).toBe(response);
      else expect(got, line).toMatch(response);
    }
    expect(await a.command('QUIT')).toBe('OK');
    await a.closed;
  });

  test('DBSIZE and INFO count existing keys at every replica', async () => {
    const clients = await Promise.all([n1, n2, n3].map((node) => Connection.open(node.port)));
    const [a] = clients as [Connection];
    const sizes = async (): Promise<number[]> =>
      Promise.all(clients.map(async (c) => Number((await c.command('DBSIZE')).slice(1))));
    const [before = 0] = await sizes();
    await a.command('MSET size1 a size2 b size3 c');
    expect(await sizes()).toEqual([before + 3, before + 3, before + 3]);
    await a.command('DEL size1 size2');
    expect(await sizes()).toEqual([before + 1, before + 1, before + 1]);
    expect(await a.command('INFO keyspace')).toContain(`db0:keys=${before + 1},`);
    await Promise.all(clients.map((c) => c[Symbol.asyncDispose]()));
  });

  test('INFO has no duplicate field, because libraries read it as one table', async () => {
    await using a = await Connection.open(n1.port);
    const info = await a.command('INFO');
    const fields = [...info.matchAll(/^([^#:\r\n]+):/gm)].map(([, field]) => field);
    expect(fields.length).toBeGreaterThan(40);
    expect(fields).toEqual([...new Set(fields)]);
    expect(info).toMatch(/^role:master\r$/m);
  });

  test('returns pipelined replies in request order even if some take longer', async () => {
    await using a = await Connection.open(n1.port);
    const lines = Array.from({ length: 3000 }, (_, i) => [
      `SET p${i % 50} ${i}`,
      `GET p${i % 50}`,
      'PING',
      `INCR counter`,
      'ECHO x',
    ]).flat();
    const replies = await Promise.all(lines.map((line) => a.command(line)));
    const counts = replies.filter((_r, i) => i % 5 === 3).map((r) => Number(r.slice(1)));
    expect(counts.toSorted((x, y) => x - y)).toEqual(counts.map((_c, i) => i + 1));
    expect(replies.filter((_r, i) => i % 5 === 0).every((r) => r === 'OK')).toBe(true);
    expect(replies.filter((_r, i) => i % 5 === 2).every((r) => r === 'PONG')).toBe(true);
    expect(replies.filter((_r, i) => i % 5 === 4).every((r) => r === 'x')).toBe(true);
  });

  test('lets a pipelining client read its own writes despite concurrent updates', async () => {
    await using a = await Connection.open(n1.port);
    await using b = await Connection.open(n2.port);
    const others = Promise.all(Array.from({ length: 300 }, () => b.command('INCRBY own 1000000')));
    const output: Promise<string>[] = [];
    for (let i = 0; i < 100; i++) {
      output.push(
        a.command('DEL own'),
        a.command('INCR own'),
        a.command('GET own'),
        a.command('MGET own none'),
      );
      output.push(a.command(`SET mine ${i}`), a.command('APPEND mine x'), a.command('STRLEN mine'));
      output.push(a.command('GET mine'), a.command(`SET mine y${i}`), a.command('MGET mine'));
    }
    const got = await Promise.all(output);
    for (let i = 0; i < 100; i++) {
      const [, incr, own, owns, , length, strlen, mine, , again] = got.slice(i * 10) as string[];
      const after = (n: string | undefined): number => Number(/\d+/.exec(n ?? '')?.[0]);
      // Other clients only increment, so this client never reads less than its own result.
      expect(after(own)).toBeGreaterThanOrEqual(after(incr));
      expect(after(owns)).toBeGreaterThanOrEqual(after(own));
      expect([length, strlen, mine, again]).toEqual([
        `:${`${i}x`.length}`,
        `:${`${i}x`.length}`,
        `${i}x`,
        `[y${i}]`,
      ]);
    }
    await others;
  });

  test("applies backpressure instead of rejecting requests that exceed a key's queue", async () => {
    await using a = await Connection.open(n1.port);
    await using b = await Connection.open(n2.port);
    await a.command('SET hot 0');
    const one = encodeRequest(['INCR', 'hot']);
    const replies = await Promise.all(
      [a, b].flatMap((c) => Array.from({ length: 3000 }, () => c.raw(one))),
    );
    const errors = replies.filter((reply) => reply.type === 'error').map(show);
    expect(errors).toEqual([]);
    expect(await a.command('GET hot')).toBe('6000');
    // The increments of each connection take effect in order, although the replicas abort each other's batches.
    const sums = replies.map((reply) => Number(show(reply).slice(1)));
    expect(new Set(sums).size).toBe(6000);
    for (const own of [sums.slice(0, 3000), sums.slice(3000)])
      expect(own).toEqual(own.toSorted((x, y) => x - y));
  }, 120_000);

  test('stalls a client that does not read its replies while serving others', async () => {
    await using a = await Connection.open(n1.port);
    await using b = await Connection.open(n1.port);
    expect(show(await b.raw(encodeRequest(['SET', 'big', 'x'.repeat(1_000_000)])))).toBe('OK');
    a.socket.pause();
    a.socket.write(
      Buffer.concat(Array.from({ length: 5000 }, () => encodeRequest(['GET', 'big']))),
    );
    for (let i = 0; i < 50; i++) {
      expect(await b.command('PING')).toBe('PONG');
    }
    const info = await b.command('INFO memory');
    expect(Number(/used_memory:(\d+)/.exec(info)?.[1])).toBeLessThan(2_500_000_000);
    // Writing half a gigabyte in one turn could delay heartbeats beyond the suspicion timeout.
    a.socket.destroy();
    await eventually(async () => (await status(n1)).state === 'serving');
  });

  test.each(['*1\r\n$x\r\n', '*99999999\r\n', '*1\r\n$99999999\r\n', 'SET "a\r\n'])(
    'receives an error and is disconnected after a protocol violation (%j)',
    async (garbage) => {
      await using a = await Connection.open(n1.port);
      expect(show(await a.raw(garbage))).toMatch(/^-ERR Protocol error/);
      await a.closed;
      await using b = await Connection.open(n1.port);
      expect(await b.command('PING')).toBe('PONG');
    },
  );

  test('may disconnect while its requests are in flight', async () => {
    for (let i = 0; i < 20; i++) {
      const a = await Connection.open(n1.port);
      for (let j = 0; j < 100; j++) a.raw(encodeRequest(['INCR', 'left'])).catch(() => undefined);
      await a[Symbol.asyncDispose]();
    }
    await using b = await Connection.open(n2.port);
    expect(await b.command('INCR left')).toMatch(/^:\d+$/);
    await eventually(async () => (await status(n1)).state === 'serving');
  });
});

describe.skipIf(!hasTools)('redis-tools', () => {
  test('redis-cli works with RESP2, RESP3 and interactive input', async () => {
    const cli = async (...args: string[]): Promise<string> =>
      (await run('redis-cli', ['-h', '127.0.0.1', ...args])).stdout.trim();
    expect(await cli('-p', String(n1.port), 'SET', 'cli', 'works')).toBe('OK');
    expect(await cli('-3', '-p', String(n2.port), 'GET', 'cli')).toBe('works');
    expect(await cli('-s', n3.socket, '--no-raw', 'EXISTS', 'cli', 'none')).toBe('(integer) 1');
    expect(await cli('-p', String(n1.port), 'COMMAND', 'DOCS', 'get')).toContain('summary');
  });

  test('redis-benchmark completes its default suite', async () => {
    const { stdout } = await run('redis-benchmark', ['-p', String(n1.port), '-n', '1000', '--csv']);
    for (const name of ['LPUSH', 'SPOP', 'HSET', 'ZPOPMIN', 'LRANGE_600', 'MSET'])
      expect(stdout).toContain(`\n"${name}`);
    await using other = await Connection.open(n3.port);
    expect(await other.command('LLEN mylist')).toBe(':1000');
  }, 120_000);

  test('redis-benchmark runs with and without pipelining, on one key and on many', async () => {
    const shapes = [
      ['-P', '16'],
      ['-P', '16', '-r', '1000'],
      ['-P', '1'],
    ];
    for (const shape of shapes) {
      const { stdout } = await run('redis-benchmark', [
        '-h',
        '127.0.0.1',
        '-p',
        String(n2.port),
        '-t',
        'set,get,incr,mset,ping',
        '-n',
        '2000',
        '-c',
        '20',
        '--csv',
        ...shape,
      ]);
      expect(stdout.split('\n').filter((line) => /^"(SET|GET|INCR|MSET)/.test(line))).toHaveLength(
        4,
      );
      expect(stdout).not.toMatch(/error/i);
    }
    expect((await status(n2)).counters['overloads']).toBe(0);
  });
});

describe('unmodified npm clients', () => {
  test('ioredis', async () => {
    const a = new Redis(n1.port, '127.0.0.1');
    const b = new Redis(n2.socket);
    await a.set('io', '1');
    expect(await b.get('io')).toBe('1');
    expect(await b.set('io', '2', 'GET')).toBe('1');
    expect(await b.set('io', '3', 'NX')).toBeNull();
    expect(await b.call('SET', 'io', '3', 'IFEQ', '2')).toBe('OK');
    const results = await a
      .pipeline()
      .incr('io')
      .append('io', '0')
      .strlen('io')
      .mget('io', 'none')
      .exec();
    expect(results).toEqual([
      [null, 4],
      [null, 2],
      [null, 2],
      [null, ['40', null]],
    ]);
    await expect(a.incrby('io', 'x' as never)).rejects.toThrow(/not an integer/);
    await expect(a.multi().set('io-tx', '1').exec()).rejects.toThrow(/without MULTI/);
    expect(await a.get('io-tx')).toBeNull();
    expect(await a.del('io')).toBe(1);
    a.disconnect();
    b.disconnect();
  });

  test('iovalkey', async () => {
    const a = new Valkey(n1.port, '127.0.0.1');
    const b = new Valkey(n3.port, '127.0.0.1');
    await a.mset('va', '1', 'vb', '2');
    expect(await b.mget('va', 'vb')).toEqual(['1', '2']);
    const results = await b.pipeline().getset('va', '9').decr('vb').exists('va', 'vb').exec();
    expect(results).toEqual([
      [null, '1'],
      [null, 1],
      [null, 2],
    ]);
    a.disconnect();
    b.disconnect();
  });

  test.each([2, 3] as const)('redis, RESP%i', async (RESP) => {
    const a = await createClient({ url: `redis://127.0.0.1:${n1.port}`, RESP }).connect();
    const b = await createClient({ url: `redis://127.0.0.1:${n2.port}`, RESP }).connect();
    await a.set('nr', 'v');
    expect(await b.get('nr')).toBe('v');
    expect(await b.setNX('nr', 'w')).toBe(0);
    const many = await Promise.all(Array.from({ length: 200 }, () => a.incr(`nr${RESP}`)));
    expect(many.toSorted((x, y) => x - y)).toEqual(many.map((_n, i) => i + 1));
    expect(await b.mGet(['nr', 'none'])).toEqual(['v', null]);
    await expect(b.multi().set('nr-tx', '1').exec()).rejects.toThrow(
      /transactions are not supported/,
    );
    expect(await b.get('nr-tx')).toBeNull();
    expect(await b.set('nr', 'w', { expiration: 'KEEPTTL' })).toBe('OK');
    await a.close();
    await b.close();
  });
});
