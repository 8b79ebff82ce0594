/** Tests lists, sets, hashes, sorted sets and streams on real replicas, using redis-server as the reference. */
import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { connect } from 'node:net';
import { describe, expect, test } from 'vitest';
import { cases } from '../../base/cases.case.ts';
import { type Random, random } from '../../base/random.ts';
import { freePorts } from '../../cluster/ports.ts';
import { COLLECTION_COMMANDS } from '../resp/collections/collections.ts';
import type { Reply } from '../../cluster/wire/resp.ts';
import { Connection, eventually, show, startReplicas, type TestReplica } from './replicas.case.ts';

const hasRedis = spawnSync('redis-server', ['--version']).status === 0;

/** Request templates by key type. Each capital letter is replaced by a random choice from `WORDS`. */
const TEMPLATES = {
  list: 'lpush V,lpush V V V,rpush V,rpush V V V,lpop,rpop,lpop N,rpop N,llen,lrange N N,lrange 0 -1,lindex N,ltrim N N',
  set: 'sadd V,sadd V V V,srem V V,scard,sismember V,smembers,spop 0,spop 99,spop x',
  hash: 'hset V V,hset V N V V,hset V V V,hincrby V N,hdel V V,hget V,hmget V V,hlen,hexists V,hgetall,hkeys,hvals',
  zset:
    'zadd S V,zadd S V S V S V,zadd S V S,zrem V V,zpopmin,zpopmax,zpopmin N,zpopmax N,zcard,zscore V,' +
    'zrange N N,zrange 0 -1 withscores',
  stream: 'xadd I V V,xadd I V V V V,xadd 9-* V V,xadd I V V V,xlen,xrange B B,xrange - + count N',
  any: 'del,type,exists,get,set V,setnx V,getset V,getdel,append V,incr,strlen,getrange N N,set V xx,set V xx get,mget none,set V nx get,llen x',
};

const UNUSUAL_SCORES = ['1e20', '-1e17', '1e16', '0x10', '-0X1.8p1', '0x.8', '0x', '0x1p1024'];

const WORDS: Readonly<Record<string, readonly string[]>> = {
  V: ['a', 'b', 'c', 'ab', '', '7', 'é', 'x'.repeat(254), 'y'.repeat(255), 'z'.repeat(700)],
  N: ['0', '1', '1', '2', '3', '5', '-1', '-1', '-2', '-9', '40', '1.5'],
  S: [
    '0',
    '1',
    '1',
    '2',
    '-3',
    '2.5',
    '1e3',
    '.5',
    '+inf',
    '-inf',
    'nan',
    'one',
    ...UNUSUAL_SCORES,
  ],
  I: ['0-0', '0-1', '1', '1-1', '2-5', '3-*', '4', '5-2', '7-7', '1-x'],
  B: ['-', '-', '+', '+', '1', '2-5', '(2-5', '(3', '9', '9-1', 'x'],
};

/** Generates requests, mostly of one type, on one of two keys. */
function requests(draw: Random, key: string): string[][] {
  const all = Object.values(TEMPLATES);
  const mainKind = draw.pick(all.slice(0, -1));
  return Array.from({ length: 120 }, () => {
    const forms = draw.chance(1, 6) ? draw.pick(all) : mainKind;
    const [name = '', ...words] = draw.pick(forms.split(',')).split(' ');
    return [name, key + draw.below(2), ...words.map((word) => draw.pick(WORDS[word] ?? [word]))];
  });
}

/**
 * Normalizes a reply: sets and hashes are unordered, and errors are compared by prefix because their text varies
 * between Redis versions.
 */
function normalizeReply([name]: readonly string[], reply: Reply): unknown {
  if (reply.type === 'error') return reply.code;
  if (!/^(smembers|spop|hgetall|hkeys|hvals)$/.test(name ?? '')) return reply;
  if (reply.type === 'map') return ['map', reply.entries.map((e) => e.map(show).join()).toSorted()];
  if (!('items' in reply)) return reply;
  const items = reply.items.map(show);
  const pairs = items.flatMap((item, i) => (i % 2 === 0 ? `${item},${items[i + 1]}` : []));
  return [reply.type, (name === 'hgetall' ? pairs : items).toSorted()];
}

async function startRedis(): Promise<AsyncDisposable & { port: number }> {
  const [port = 0] = await freePorts('127.0.0.1', 1);
  const args = ['--bind', '127.0.0.1', '--port', String(port), '--save', ''];
  const server = spawn('redis-server', args, { stdio: 'ignore' });
  const closed = once(server, 'close');
  await eventually(async () => {
    await using client = await Connection.open(port);
    return (await client.command('PING')) === 'PONG';
  });
  const stop = async (): Promise<void> => {
    server.kill('SIGKILL');
    await closed;
  };
  return { port, [Symbol.asyncDispose]: stop };
}

/** Slower timers keep replicas from being suspected on a busy machine. */
const SLOW_TIMERS = ['--time-scale', '5'];

test('the comparison covers every collection command', () => {
  const compared = Object.values(TEMPLATES).flatMap((forms) => forms.match(/(?<=^|,)\w+/g));
  expect(compared).toEqual(expect.arrayContaining([...COLLECTION_COMMANDS.keys()]));
});

test.skipIf(!hasRedis).each([2, 3])(
  'pipelined requests get the same replies as from Redis in RESP%i',
  async (version) => {
    await using cluster = await startReplicas(3, SLOW_TIMERS);
    await using redis = await startRedis();
    await using ours = await Connection.open((cluster.nodes[1] as TestReplica).port);
    await using theirs = await Connection.open(redis.port);
    for (const client of [ours, theirs]) await client.command(`HELLO ${version}`);
    for (let seed = 0; seed < cases(40); seed++) {
      const sent = requests(random(`${version} ${seed}`), `k${seed}:`);
      const replies = (client: Connection): Promise<unknown[]> =>
        Promise.all(sent.map(async (args) => normalizeReply(args, await client.call(...args))));
      const [got, expected] = await Promise.all([replies(ours), replies(theirs)]);
      for (const [i, reply] of got.entries())
        expect(reply, `seed ${seed}: ${sent[i]?.join(' ')}`).toEqual(expected[i]);
    }
  },
  120_000,
);

test.skipIf(!hasRedis).each([2, 3])(
  'nulls and scores have the same bytes as in Redis in RESP%i',
  async (version) => {
    await using cluster = await startReplicas(1, SLOW_TIMERS);
    await using redis = await startRedis();
    const lines = `HELLO ${version},ECHO start,LPOP none,LPOP none 2,RPOP none 0,XADD s 1-1 a b,XRANGE s - + COUNT 0,
    ZADD z 1e20 a -1e18 100000000000000000000 0x1p-2 c inf d,ZSCORE z a,ZRANGE z 0 -1 WITHSCORES,ZPOPMIN z,ZPOPMAX z 3,QUIT`;
    const converse = async (port: number): Promise<string> => {
      const socket = connect(port, '127.0.0.1').setEncoding('latin1');
      socket.write(`${lines.split(/,\s*/).join('\r\n')}\r\n`);
      return (await socket.toArray()).join('').split('start')[1] as string;
    };
    expect(await converse((cluster.nodes[0] as TestReplica).port)).toBe(await converse(redis.port));
  },
);

describe.each(['hermes', 'raft', 'craq'])('with %s', (protocol) => {
  test("pops each concurrently pushed element exactly once, in each client's order", async () => {
    await using cluster = await startReplicas(3, ['--protocol', protocol, ...SLOW_TIMERS]);
    const clients = await Promise.all(cluster.nodes.map((node) => Connection.open(node.port)));
    const numbers = Array.from({ length: 1500 }, (_, i) => i);
    const fromAll = (line: (c: number, i: number) => string): Promise<string[][]> =>
      Promise.all(clients.map((to, c) => Promise.all(numbers.map((i) => to.command(line(c, i))))));
    const lengths = await fromAll((c, i) => `RPUSH q ${c}:${i}`);
    const list: string[] = [];
    for (const [c, own] of lengths.entries()) {
      const positions = own.map((length) => Number(length.slice(1)) - 1);
      expect(positions).toEqual(positions.toSorted((a, b) => a - b));
      for (const [i, position] of positions.entries()) list[position] = `${c}:${i}`;
    }
    for (const client of clients)
      expect(await client.command('LRANGE q 0 -1')).toBe(`[${list.join(' ')}]`);
    expect((await fromAll(() => 'LPOP q')).flat().toSorted()).toEqual(list.toSorted());
    expect(await clients[0]?.command('EXISTS q')).toBe(':0');
    await Promise.all(clients.map((client) => client[Symbol.asyncDispose]()));
  }, 120_000);
});
