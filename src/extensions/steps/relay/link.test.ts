import { once } from 'node:events';
import { createServer as createHttpServer, type RequestListener, request, Agent } from 'node:http';
import { connect, createServer, type Socket } from 'node:net';
import { join } from 'node:path';
import { setImmediate as yieldTurn } from 'node:timers/promises';
import { describe, expect, onTestFinished, test, vi } from 'vitest';
import { cases, TEST_SEED } from '../../../base/cases.case.ts';
import { random } from '../../../base/random.ts';
import { testDirectory } from '../../../history/directory.case.ts';
import { encodeRedis } from '../wire/samples.case.ts';
import { drawBytes } from '../wire/transcript.case.ts';
import { listen, openRelay, SOCKET_OPTIONS } from './link.case.ts';
import { Link, type LinkListener } from './link.ts';

const POLL = { interval: 2, timeout: 10_000 };
const dir = testDirectory();
const MEGABYTE = Buffer.alloc(2 ** 20, 'x');

interface Peer {
  readonly socket: Socket;
  readonly received: Buffer[];
  readonly sent: Buffer[];
}

interface Connection {
  readonly link: Link;
  readonly client: Peer;
  readonly server: Peer;
  /** The sockets of the link. */
  readonly inner: readonly [Socket, Socket];
  /** Resolves when all four sockets have closed. */
  readonly closed: Promise<unknown>;
}

async function connectPair(): Promise<[Socket, Socket]> {
  const server = createServer(SOCKET_OPTIONS);
  const near = connect({ ...SOCKET_OPTIONS, port: await listen(server) });
  const [far] = (await once(server, 'connection')) as [Socket];
  onTestFinished(() => void [near, far].map((socket) => socket.destroy()));
  return [near, far];
}

async function openLink(
  onRequest: LinkListener['onRequest'] = () => {},
  onReply: LinkListener['onReply'] = () => {},
): Promise<Connection> {
  const [client, accepted] = await connectPair();
  const [outgoing, server] = await connectPair();
  const listener = { onRequest, onReply, onClose: () => {} };
  const link = new Link({ from: 'app', to: 'db' }, accepted, outgoing, listener);
  const closes = [client, accepted, outgoing, server].map(
    (socket) => new Promise((resolve) => socket.once('close', resolve)),
  );
  const inner = [accepted, outgoing] as const;
  return { link, client: watch(client), server: watch(server), inner, closed: Promise.all(closes) };
}

function watch(socket: Socket): Peer {
  const received: Buffer[] = [];
  socket.on('error', () => {}).on('data', (chunk: Buffer) => received.push(chunk));
  return { socket, received, sent: [] };
}

function send({ socket, sent }: Peer, bytes: Buffer): void {
  if (!socket.writable) return;
  sent.push(bytes);
  socket.write(bytes);
}

/** Returns how much of what one peer sent has reached the other. It must be a prefix. */
function compareStreams(from: Peer, to: Peer): 'all' | 'prefix' | 'corrupt' {
  const sent = Buffer.concat(from.sent);
  const received = Buffer.concat(to.received);
  if (!sent.subarray(0, received.length).equals(received)) return 'corrupt';
  return sent.length === received.length ? 'all' : 'prefix';
}

test.each(['half-closes', 'aborts'])(
  'keeps the order of the bytes and closes its sockets under random holds and %s',
  async (ending) => {
    const source = random(TEST_SEED).split(ending);
    for (let i = 0; i < cases(25); i++) {
      const { link, client, server, closed } = await openLink(() => {
        if (source.chance(1, 8)) link.requests.hold();
      });
      const directions = [link.requests, link.replies];
      const pickPeer = (): Peer => source.pick([client, server]);
      const aborts = [() => link.break(), () => pickPeer().socket.destroy()];
      for (let turn = 0; turn < 40; turn++) {
        if (source.chance(1, 4))
          source.pick(directions)[source.pick(['hold', 'release'] as const)]();
        if (source.chance(1, 2)) send(pickPeer(), drawBytes(source, source.between(1, 50)));
        if (source.chance(1, 100)) send(pickPeer(), MEGABYTE);
        if (source.chance(1, 40)) pickPeer().socket.end();
        if (ending === 'aborts' && source.chance(1, 20)) source.pick(aborts)();
        if (source.chance(1, 2)) await yieldTurn();
      }
      for (const { socket } of [client, server]) socket.end();
      const timer = setInterval(() => directions.map((direction) => direction.release()), 1);
      await closed.finally(() => clearInterval(timer));
      const results = [compareStreams(client, server), compareStreams(server, client)];
      expect(results).not.toContain('corrupt');
      if (ending === 'half-closes') expect(results).toEqual(['all', 'all']);
    }
  },
);

test.each([
  [
    'a pipeline after half of its replies',
    '*1\r\n$5\r\nMULTI\r\n*2\r\n$4\r\nINCR\r\n$1\r\nk\r\n*1\r\n$4\r\nEXEC\r\n',
    ['+OK\r\n+QUE', 'UED\r\n*1\r\n:1\r\n'],
  ],
  ['a single reply in its middle', '*2\r\n$3\r\nGET\r\n$1\r\nk\r\n', ['$8\r\nabc', 'defgh\r\n']],
  [
    'an HTTP response in its body',
    'GET / HTTP/1.1\r\n\r\n',
    [`HTTP/1.1 200 OK\r\ncontent-length: 10000\r\n\r\n${'x'.repeat(5000)}`, 'y'.repeat(5000)],
  ],
])('truncates %s', async (_, sent, parts) => {
  const { link, client, server, inner, closed } = await openLink(() => link.holdForTruncation());
  const reply = parts.join('');
  server.socket.once('data', () => server.socket.write(reply));
  client.socket.write(sent);
  await vi.waitFor(() => expect(inner[1].bytesRead).toBe(reply.length), POLL);
  link.truncate();
  await once(client.socket, 'end');
  expect(Buffer.concat(client.received).toString()).toBe(parts[0]);
  for (const { socket } of [client, server]) socket.end();
  await closed;
});

test('delivers the held reply before it passes on the end of the session', async () => {
  const { link, client, server, inner } = await openLink(() => link.replies.hold());
  server.socket.once('data', () => server.socket.write('$-1\r\n'));
  client.socket.write('get k\r\n');
  await vi.waitFor(() => expect(inner[1].bytesRead).toBe(5), POLL);
  link.closeServer();
  await once(server.socket, 'end');
  expect([client.received, client.socket.readableEnded]).toEqual([[], false]);
  link.replies.release();
  await once(client.socket, 'end');
  expect(client.received.join('')).toBe('$-1\r\n');
  for (const { socket } of [client, server]) socket.end();
});

test('holds the request that is reported to the listener, and the end of the stream behind it', async () => {
  const { link, client, server, inner, closed } = await openLink(() => link.requests.hold());
  client.socket.end('incr k\r\n');
  await once(inner[0], 'end');
  expect([inner[1].bytesWritten, inner[1].writableEnded]).toEqual([0, false]);
  link.requests.release();
  await once(server.socket, 'end');
  server.socket.end('1\r\n');
  await closed;
  expect([server.received.join(''), client.received.join('')]).toEqual(['incr k\r\n', '1\r\n']);
});

test('discards what it holds when it is broken', async () => {
  const { link, client, server, inner } = await openLink(() => link.requests.hold());
  client.socket.write('incr k\r\n');
  await once(inner[0], 'data');
  link.break();
  link.requests.release();
  await Promise.all([once(client.socket, 'error'), once(server.socket, 'end')]);
  expect(server.received).toEqual([]);
});

test('resets the client and drops the request when the listener breaks it', async () => {
  const { link, client, server } = await openLink(() => link.break());
  client.socket.write('incr k\r\n');
  const [[error]] = await Promise.all([once(client.socket, 'error'), once(server.socket, 'end')]);
  expect([error.code, server.received]).toEqual(['ECONNRESET', []]);
});

test('drops a pushed message and reports no further one when the listener breaks it', async () => {
  const onReply = vi.fn<LinkListener['onReply']>(({ link }) => link.break());
  const { client, server } = await openLink(undefined, onReply);
  client.socket.write(encodeRedis('SUBSCRIBE a'));
  await once(server.socket, 'data');
  server.socket.write('>3\r\n+message\r\n+a\r\n+x\r\n'.repeat(2));
  await once(client.socket, 'error');
  expect(client.received).toEqual([]);
  expect(onReply.mock.calls.map(([step]) => step.isPushed)).toEqual([true]);
});

test('closes a Unix socket when it is broken', async () => {
  const path = join(dir, 'socket');
  const server = createServer().listen(path);
  onTestFinished(() => void server.close());
  const client = connect(path);
  const [accepted] = await once(server, 'connection');
  const [outgoing] = await connectPair();
  const listener = { onRequest: () => {}, onReply: () => {}, onClose: () => {} };
  new Link({ from: 'app', to: 'db' }, accepted, outgoing, listener).break();
  expect(await client.toArray()).toEqual([]);
});

test('stops reading when it holds too much', async () => {
  const { link, client, server, inner, closed } = await openLink();
  link.requests.hold();
  for (let i = 0; i < 4; i++) send(client, MEGABYTE);
  await once(inner[0], 'pause');
  expect(inner[0].bytesRead).toBeLessThan(2 * MEGABYTE.length);
  link.requests.release();
  for (const { socket } of [client, server]) socket.end();
  await closed;
  expect(compareStreams(client, server)).toBe('all');
});

test('unblocks a client that is writing to a server that has gone', async () => {
  const { client, server, inner } = await openLink();
  // Neither peer reads, so the link can flush nothing in either direction.
  for (const peer of [client, server]) {
    peer.socket.pause();
    for (let i = 0; i < 24; i++) send(peer, MEGABYTE);
  }
  await vi.waitUntil(
    () => inner.every((socket) => socket.isPaused() && socket.writableLength > 0),
    POLL,
  );
  server.socket.resetAndDestroy();
  await vi.waitUntil(() => client.socket.writableLength === 0 || client.socket.destroyed, POLL);
  client.socket.resume();
  await vi.waitUntil(() => inner.every((socket) => socket.destroyed), POLL);
  expect(compareStreams(server, client)).toBe('prefix');
});

describe('HTTP', () => {
  const respond: RequestListener = (incoming, response) => {
    response.statusCode = incoming.url === '/missing' ? 404 : 200;
    response.setHeader('Set-Cookie', 'sid=hunter2').write('HTTP/1.1 500 in the body\r\n\r\n');
    incoming.pipe(response);
  };

  test('labels chunked messages on one connection, without their headers and bodies', async () => {
    const relay = await openRelay(await listen(createHttpServer(respond)));
    const agent = new Agent({ keepAlive: true, maxSockets: 1 });
    const headers = { Authorization: 'Bearer hunter2', Cookie: 'sid=hunter2' };
    const calls = [
      'POST /orders/7',
      'HEAD /a',
      'GET /a?n=1&token=hunter2',
      'PUT /missing',
      'DELETE /sessions/hunter2',
    ];
    for (const [method, path] of calls.map((call) => call.split(' '))) {
      const outgoing = request({
        host: '127.0.0.1',
        port: relay.port,
        agent,
        method,
        path,
        headers,
      });
      if (method === 'POST') {
        outgoing.flushHeaders();
        outgoing.write('GET /hunter2 HTTP/1.1\r\n\r\n');
      }
      const [response] = await once(outgoing.end(), 'response');
      await response.toArray();
    }
    expect(relay.takeLabels()).toEqual([
      'write durable: POST /orders/7 ⇒ 200',
      'read: HEAD /a ⇒ 200',
      'read: GET /a?n=1&token=*** ⇒ 200',
      'write: PUT /missing ⇒ 404',
      'write durable: DELETE /sessions/*** ⇒ 200',
    ]);
    expect(relay.steps[0]?.request.shape).toBe('POST /orders/?');
  });

  test('labels by size after an upgrade', async () => {
    const server = createHttpServer().on('upgrade', (_, socket: Socket) => {
      socket.write(
        'HTTP/1.1 101 Switching Protocols\r\nConnection: upgrade\r\nUpgrade: echo\r\n\r\n',
      );
      socket.pipe(socket);
    });
    const relay = await openRelay(await listen(server));
    const headers = { Connection: 'upgrade', Upgrade: 'echo' };
    const outgoing = request({ host: '127.0.0.1', port: relay.port, headers }).end();
    const [, socket] = await once(outgoing, 'upgrade');
    expect((await socket.end('hunter2').toArray()).join('')).toBe('hunter2');
    expect(relay.takeLabels().at(-1)).toBe('write durable: 7 bytes ⇒ 7 bytes');
  });
});
