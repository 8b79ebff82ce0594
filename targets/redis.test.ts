/** Tests the client's handling of error replies against a server that replays them. */
import { once } from 'node:events';
import { type AddressInfo, createServer } from 'node:net';
import { expect, onTestFinished, test } from 'vitest';
import { outcomeFromResponse, outcomeFromError } from '../src/base/client-outcome.ts';
import { utf8Text } from '../src/base/encodings.ts';
import type { Op, Outcome } from '../src/base/operation.ts';
import { parseAddresses } from '../src/cluster/open-unmanaged.ts';
import type { NodeInfo } from '../src/cluster/target/node-info.ts';
import { RequestParser } from '../src/kv/resp/resp-request.ts';
import redis, { withSentinel } from './redis.ts';

const { signal } = new AbortController();
const WRITE = { f: 'write', key: 1, value: 1 };
const LOADING = '-LOADING the data set is being loaded';

/** Starts a primary that sends these replies, by command and after the delay, and OK to any other command. */
async function server(replies: Readonly<Record<string, string>>, delayMs = 0): Promise<NodeInfo> {
  const all: typeof replies = { ROLE: '*1\r\n$6\r\nmaster', ...replies };
  const listener = createServer((socket) => {
    const parser = new RequestParser();
    socket.on('error', () => {});
    socket.on('data', (chunk: Buffer) => {
      parser.push(chunk);
      const [command] = parser.next() ?? [];
      if (command === undefined) return;
      setTimeout(() => socket.write(`${all[utf8Text(command)] ?? '+OK'}\r\n`), delayMs);
    });
  }).listen(0, '127.0.0.1');
  onTestFinished(() => void listener.close());
  await once(listener, 'listening');
  const { port } = listener.address() as AddressInfo;
  return parseAddresses(`127.0.0.1:${port}`, 'run', redis)[0] as NodeInfo;
}

async function outcome(op: Op, node: NodeInfo, mode = 'primary'): Promise<Outcome> {
  const client = await withSentinel('redis', mode).connect(node, signal);
  onTestFinished(() => client.close());
  return client.invoke(op, signal).then(
    (value) => outcomeFromResponse(op, value),
    (error: Error) => outcomeFromError(op, error),
  );
}

test('reports the reply of a server that requires a password', async () => {
  const node = await server({ PING: '-NOAUTH no password.', ROLE: '-NOAUTH no password' });
  await expect(redis.ready(node, signal)).rejects.toThrow(/^NOAUTH no password$/);
  await expect(redis.connect(node, signal)).rejects.toThrow('NOAUTH no password');
});

test('waits for a distant primary as long as the login may take, and names a timeout', async () => {
  const node = await server({}, 350);
  await (await redis.connect(node, signal)).close();
  await expect(redis.connect(node, AbortSignal.timeout(50))).rejects.toThrow('request timed out');
});

test('treats a loading server as not ready, and does not read its keys as empty lists', async () => {
  const node = await server({ PING: LOADING, GET: LOADING, LRANGE: '*0' });
  await expect(redis.ready(node, signal)).rejects.toThrow('LOADING');
  await expect(redis.peek?.(node, 1, signal)).rejects.toThrow('LOADING');
  expect(await outcome({ f: 'read', key: 1, value: null }, node)).toMatchObject({ type: 'fail' });
});

test.each([
  ['READONLY a replica', 'fail'],
  ['NOREPLICAS too few', 'fail'],
  ['ERR anything else', 'info'],
])('records a write that gets "%s" as %s', async (error, type) => {
  const node = await server({ SET: `-${error}` });
  expect(await outcome(WRITE, node)).toMatchObject({ type, error });
});

test.each([':0', LOADING])(
  'treats a write whose WAIT returns "%s" as indeterminate',
  async (WAIT) => {
    expect(await outcome(WRITE, await server({ WAIT }), 'wait')).toMatchObject({ type: 'info' });
  },
);

test.each([
  [false, ['0', '0'], 'slave'],
  [true, ['0', '1'], 'slave'],
  [true, ['0', '0'], 'master'],
  [true, ['0', undefined], 'slave'],
])('a failover is possible: %s, with epochs %j and a second %s', async (expected, epochs, role) => {
  const places = await Promise.all(
    epochs.map(async (epoch, i) => {
      const { name, host, port } = await server({
        SENTINEL: `*2\r\n$12\r\nconfig-epoch\r\n$1\r\n${epoch}`,
        ROLE: `*1\r\n${i === 0 || role === 'master' ? '$6\r\nmaster' : '$5\r\nslave'}`,
      });
      return {
        name,
        host,
        outside: host,
        ports: { client: port, ...(epoch && { sentinel: port }) },
      };
    }),
  );
  expect(await redis.failoverCaveat?.applies([{ places } as unknown as NodeInfo], signal)).toBe(
    expected,
  );
});

test('reports a mismatch if the key of a compare-and-set changes before EXEC', async () => {
  const node = await server({ GET: '$1\r\n1', EXEC: '*-1' });
  const cas = { f: 'cas', key: 1, value: [1, 2] };
  expect(await outcome(cas, node)).toEqual({ type: 'fail', error: 'mismatch' });
});
