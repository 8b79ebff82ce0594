import { once } from 'node:events';
import { type AddressInfo, createServer, type Socket } from 'node:net';
import { afterEach, expect, test } from 'vitest';
import { RequestParser } from '../../kv/resp/resp-request.ts';
import type { Connection, Listener } from './connection.ts';
import { READ, RMW, WRITE } from './requests.ts';
import { RespConnection } from './resp-connection.ts';
import { Values } from './values.ts';

const names = { bytes: Buffer.from('abcde'), starts: Uint32Array.of(0, 1, 5) };
const requests = {
  kinds: Uint8Array.of(READ, WRITE, RMW, READ),
  keys: Uint32Array.of(0, 1, 1, 1),
  names,
};
const closers: (() => void)[] = [];
afterEach(() => {
  for (const close of closers.splice(0)) close();
});

/** Connects to a test server and collects the listener's events. */
async function connectToServer(
  respond: (socket: Socket, args: string[]) => void,
  primaryOnly = false,
) {
  const server = createServer((socket) => {
    const parser = new RequestParser();
    socket.on('error', () => {});
    socket.on('data', (bytes) => {
      parser.push(bytes as Buffer);
      for (let args = parser.next(); args !== undefined; args = parser.next())
        respond(socket, args.map(String));
    });
  }).listen(0, '127.0.0.1');
  await once(server, 'listening');
  const { port } = server.address() as AddressInfo;
  const address = { host: '127.0.0.1', port };
  const { promise: isUp, resolve: up } = Promise.withResolvers<void>();
  const reported: (readonly [tag: number, error: string | undefined])[] = [];
  const lost: string[] = [];
  const listener: Listener = {
    onResponse: (_, tag, error) => void reported.push([tag, error]),
    onInputEnd: () => {},
    onLost: (_, why) => {
      lost.push(why);
      if (primaryOnly) connection.dial(address, up);
    },
  };
  const connection = new RespConnection(
    { requests, listener, values: new Values(3, 'test'), depth: 2 },
    { primaryOnly },
  );
  connection.dial(address, up);
  await isUp;
  closers.push(
    () => connection.close(),
    () => server.close(),
  );
  return { line: connection, reported, lost };
}

function sendAll(connection: Connection): void {
  for (let i = 0; i < 4; i++) connection.send(i, 10 + i);
  connection.flush();
}

test('encodes requests that a server can parse, with keys and values of the right size', async () => {
  const received: string[][] = [];
  const { line: connection } = await connectToServer((_, args) => void received.push(args));
  sendAll(connection);
  await expect.poll(() => received.length).toBe(4);
  const value = expect.stringMatching(/^[a-z]{3}$/);
  expect(received).toEqual([
    ['GET', 'a'],
    ['SET', 'bcde', value],
    ['SET', 'bcde', value, 'GET'],
    ['GET', 'bcde'],
  ]);
  expect(connection.inFlight).toBe(4);
});

test('reports responses in order wherever the stream is split', async () => {
  const text = '$-1\r\n+OK\r\n$5\r\n\r\n$3\n\r\n-NOTSERVING it copies\r\n';
  for (let cut = 1; cut < text.length; cut++) {
    let requestCount = 0;
    const { line: connection, reported } = await connectToServer((socket) => {
      if (++requestCount < 4) return;
      socket.setNoDelay(true);
      socket.write(text.slice(0, cut));
      setTimeout(() => socket.write(text.slice(cut)), 2);
    });
    sendAll(connection);
    await expect.poll(() => reported).toHaveLength(4);
    expect(reported).toEqual([
      [10, undefined],
      [11, undefined],
      [12, undefined],
      [13, 'NOTSERVING it copies'],
    ]);
    expect(connection.inFlight).toBe(0);
  }
});

test('reports a lost connection once and leaves no request in flight', async () => {
  const { line: connection, lost } = await connectToServer((socket) => void socket.destroy());
  sendAll(connection);
  await expect.poll(() => lost).toHaveLength(1);
  expect(connection.inFlight).toBe(0);
});

test('drops the connection without sending requests if the server is not the primary', async () => {
  const received: string[] = [];
  const responses = ['-ERR WAIT cannot be used with replica instances\r\n', ':0\r\n'];
  const { line: connection, lost } = await connectToServer((socket, [word = '']) => {
    received.push(word);
    socket.write(word === 'WAIT' ? (responses.shift() as string) : '$-1\r\n');
  }, true);
  expect(lost).toHaveLength(1);
  connection.send(0, 1);
  connection.flush();
  await expect.poll(() => received).toEqual(['WAIT', 'WAIT', 'GET']);
});
