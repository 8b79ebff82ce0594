import { latin1Text } from '../../base/encodings.ts';
import { connect, type Socket } from 'node:net';
import { afterEach, expect, onTestFinished, test, vi } from 'vitest';
import type { Command } from '../../base/operation.ts';
import { encodeRequest, ReplyParser, type Reply } from '../../cluster/wire/resp.ts';
import { retainCommand } from '../codec/borrowed-command.ts';
import { MAX_PIPELINE } from './client-connection.ts';
import { ClientServer, type ClientServerOptions, MAX_FLUSH_BYTES } from './client-server.ts';

const VALUE_BYTES = 200_000;

/** A client server with a stub state machine that completes every request immediately, except on the key `stuck`. It runs in turns like a replica. */
class Harness {
  readonly server: ClientServer;
  readonly turns: number[] = [];
  /** The number of requests that the state machine received in each turn. */
  readonly batches: number[] = [];
  readonly #sockets: Socket[] = [];
  readonly #value = Buffer.alloc(VALUE_BYTES, 'v');
  #waiting = false;

  constructor(options: Partial<ClientServerOptions>) {
    const requests: [number, Command][] = [];
    const turn = (): void => {
      this.#waiting = false;
      if (requests.length > 0) this.batches.push(requests.length);
      for (const [id, command] of requests.splice(0)) this.#respond(id, command);
      this.turns.push(this.server.flush());
    };
    const wake = (): void => {
      if (this.#waiting) return;
      this.#waiting = true;
      setImmediate(turn);
    };
    this.server = new ClientServer({
      onRequest: ({ id, command }) => {
        requests.push([id, retainCommand(command)]);
        wake();
      },
      onGone: () => {},
      handleHostCommand: () => ({ type: 'simple', text: 'PONG' }),
      wake,
      ...options,
    });
  }

  #respond(id: number, command: Command): void {
    if (command.key === 'stuck') return;
    const value = command.key === 'big' ? this.#value : Buffer.from(`of ${command.key}`);
    this.server.reply(id, { type: 'value', value } as never);
  }

  async open(): Promise<Socket> {
    if (this.server.port === undefined) await this.server.listen({ host: '127.0.0.1', port: 0 });
    const socket = connect(this.server.port as number, '127.0.0.1');
    this.#sockets.push(socket);
    await new Promise((resolve) => socket.once('connect', resolve));
    return socket;
  }

  async close(): Promise<void> {
    for (const socket of this.#sockets) socket.destroy();
    await this.server.close();
  }
}

const harnesses: Harness[] = [];
afterEach(async () => {
  for (const lab of harnesses.splice(0)) await lab.close();
});

function createHarness(options: Partial<ClientServerOptions> = {}): Harness {
  const lab = new Harness(options);
  harnesses.push(lab);
  return lab;
}

/** Collects replies; resolves when there are `count`. */
function replies(socket: Socket, count: number, each?: (sofar: number) => void): Promise<Reply[]> {
  const parser = new ReplyParser();
  const got: Reply[] = [];
  return new Promise((resolve) => {
    const read = (piece: Buffer): void => {
      parser.push(piece);
      for (let reply = parser.next(); reply !== undefined; reply = parser.next()) got.push(reply);
      each?.(got.length);
      if (got.length < count) return;
      socket.off('data', read);
      resolve(got);
    };
    socket.on('data', read);
  });
}

const gets = (...keys: readonly string[]): Buffer =>
  Buffer.concat(keys.map((key) => encodeRequest(['GET', key])));
const text = (reply: Reply | undefined): string =>
  reply?.type === 'bulk' ? latin1Text(reply.value) : (reply?.type ?? 'nothing');

test('limits the bytes written per turn, however much was requested', async () => {
  const lab = createHarness();
  const greedy = await lab.open();
  const all = replies(greedy, 500);
  greedy.write(gets(...Array.from({ length: 500 }, () => 'big')));
  const got = await all;
  expect(got.every((reply) => text(reply).length === VALUE_BYTES)).toBe(true);
  const sum = lab.turns.reduce((a, b) => a + b, 0);
  expect(sum).toBeGreaterThan(500 * VALUE_BYTES);
  expect(Math.max(...lab.turns)).toBeLessThan(MAX_FLUSH_BYTES + VALUE_BYTES + 100);
  expect(lab.turns.length).toBeGreaterThanOrEqual(sum / (MAX_FLUSH_BYTES + VALUE_BYTES + 100));
});

test('keeps replies in request order across turns, for host and state machine commands', async () => {
  const lab = createHarness();
  const socket = await lab.open();
  const keys = Array.from({ length: 120 }, (_, i) => (i % 3 === 0 ? 'big' : `k${i}`));
  const all = replies(socket, 240);
  for (const key of keys) socket.write(Buffer.concat([gets(key), encodeRequest(['PING'])]));
  const got = await all;
  for (const [i, key] of keys.entries()) {
    const output = text(got[2 * i]);
    expect(key === 'big' ? output.length : output).toBe(key === 'big' ? VALUE_BYTES : `of ${key}`);
    expect(got[2 * i + 1]).toEqual({ type: 'simple', text: 'PONG' });
  }
});

test('serves a light client fairly between heavy ones', async () => {
  const lab = createHarness();
  const greedy = await Promise.all([lab.open(), lab.open(), lab.open()]);
  const lightClient = await lab.open();
  let greedyGot = 0;
  const much = greedy.map((socket) => replies(socket, 200, () => (greedyGot += 1)));
  for (const socket of greedy) socket.write(gets(...Array.from({ length: 200 }, () => 'big')));
  for (let i = 0; i < 20; i++) {
    const before = lab.turns.length;
    const response = replies(lightClient, 1);
    lightClient.write(gets(`small${i}`));
    expect(text((await response)[0])).toBe(`of small${i}`);
    expect(lab.turns.slice(before).reduce((a, b) => a + b, 0)).toBeLessThan(20 * MAX_FLUSH_BYTES);
  }
  await Promise.all(much);
  expect(greedyGot).toBeGreaterThan(0);
});

test('a client that does not read blocks only itself, and receives the rest when it reads', async () => {
  const lab = createHarness();
  const nonReader = await lab.open();
  const other = await lab.open();
  nonReader.pause();
  nonReader.write(gets(...Array.from({ length: 300 }, () => 'big')));
  await new Promise((resolve) => setTimeout(resolve, 100));
  const stuckAt = lab.turns.reduce((a, b) => a + b, 0);
  // Only the kernel's buffers and the process's limit are filled, which is far less than the total.
  expect(stuckAt).toBeLessThan(150 * VALUE_BYTES);
  const response = replies(other, 1);
  other.write(gets('x'));
  expect(text((await response)[0])).toBe('of x');
  const all = replies(nonReader, 300);
  nonReader.resume();
  expect(await all).toHaveLength(300);
});

test.each([
  [false, 9],
  [true, 1],
])(
  'if delaysResponses is %s, the replies of nine turns take %i writes',
  async (delaysResponses, writes) => {
    vi.useFakeTimers({ toFake: ['setTimeout'] });
    onTestFinished(() => void vi.useRealTimers());
    const lab = createHarness({ delaysResponses });
    const socket = await lab.open();
    const all = replies(socket, 9);
    socket.write(gets('a', 'b', 'c', 'd', 'e', 'f', 'g', 'h', 'i'));
    await all;
    expect(lab.turns.filter((bytes) => bytes > 0)).toHaveLength(writes);
  },
);

test('delayed replies are written although a later request never completes', async () => {
  const lab = createHarness({ delaysResponses: true });
  const socket = await lab.open();
  const keys = ['a', 'b', 'c', 'd', 'e', 'f', 'g', 'h'];
  const earlier = replies(socket, keys.length);
  socket.write(gets(...keys, 'stuck'));
  expect((await earlier).map(text)).toEqual(keys.map((key) => `of ${key}`));
  expect(lab.turns[0]).toBe(0);
});

test('delayed replies are written when the client closes its direction', async () => {
  vi.useFakeTimers({ toFake: ['setTimeout'] });
  onTestFinished(() => void vi.useRealTimers());
  const lab = createHarness({ delaysResponses: true });
  const socket = await lab.open();
  const earlier = replies(socket, 8);
  socket.write(gets('a', 'b', 'c', 'd', 'e', 'f', 'g', 'h', 'stuck'));
  while (lab.turns.length === 0) await new Promise(setImmediate);
  socket.end();
  expect(await earlier).toHaveLength(8);
});

test.each([0, 1, 3 * MAX_PIPELINE])(
  'answers %i requests of a client that has closed its direction, and then closes its own',
  async (count) => {
    const socket = await createHarness({ delaysResponses: true }).open();
    const keys = Array.from({ length: count }, (_, i) => `k${i}`);
    // The last request is incomplete, and must not keep the connection open.
    socket.end(Buffer.concat([gets(...keys), Buffer.from('*2\r\n')]));
    const received = Buffer.concat(await socket.toArray()).toString();
    expect(received.match(/k\d+/g) ?? []).toEqual(keys);
  },
);

test('rejects only the newer deletions while a peer cannot decode them', async () => {
  let isOutdated = true;
  const lab = createHarness({ hasOutdatedPeer: () => isOutdated });
  const send = async (lines: readonly string[]): Promise<boolean[]> => {
    const socket = await lab.open();
    const received = replies(socket, lines.length);
    socket.write(lines.map((line) => `${line}\r\n`).join(''));
    return (await received).map((reply) => 'message' in reply && /upgraded/.test(reply.message));
  };
  const lines = ['GETDEL k', 'DEL k', 'DELIFEQ k v', 'DELEX k', 'DELEX k IFEQ v'];
  expect(await send(lines)).toEqual([true, false, true, false, true]);
  isOutdated = false;
  expect(await send(lines)).not.toContain(true);
});
