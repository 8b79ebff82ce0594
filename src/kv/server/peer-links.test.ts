import { latin1Bytes, latin1Text } from '../../base/encodings.ts';
import { once } from 'node:events';
import { connect, type Socket } from 'node:net';
import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import { Writer } from '../../base/bytes.ts';
import { toDataView } from '../../base/memory.ts';
import { beginFrame, endFrame, MAX_FRAME_BYTES } from '../../cluster/wire/frames.ts';
import { openLog } from './log.ts';
import { PeerConnection } from './peer-connection.ts';
import { PeerLinks } from './peer-links.ts';
import { MAX_QUEUED_BYTES } from './send-queue.ts';
import { freePorts } from '../../cluster/ports.ts';
import { eventually } from './replicas.case.ts';

const SECRET = Buffer.from('word');
const NOWHERE = { host: '127.0.0.1', port: 1 };
const ADMIT_ALL = { introduce: () => '', admit: () => undefined };

let links: PeerLinks;
let lines: string[];
let received: string[];
let sockets: Socket[];
beforeEach(async () => {
  [lines, received, sockets] = [[], [], []];
  const [port] = await freePorts('127.0.0.1', 1);
  links = new PeerLinks({
    identity: { cluster: 'c', self: { id: 0, inc: 1 }, secret: SECRET },
    admission: ADMIT_ALL,
    listen: { host: '127.0.0.1', port: port as number },
    peers: new Map([[1, NOWHERE]]),
    timeScale: 1,
    firstUrgentKind: 32,
    log: openLog('n1', 1, (text) => lines.push(...text.trim().split('\n'))),
    onFrame: (from, kind, bytes, start, end) => {
      received.push(`${from.id} ${kind} ${latin1Text(bytes, start, end)}`);
      return kind === 16;
    },
  });
  await links.open();
});
afterEach(async () => {
  for (const socket of sockets) socket.destroy();
  await links.close();
});

function dial(): Socket {
  const socket = connect(links.port as number, '127.0.0.1');
  socket.on('error', () => {});
  sockets.push(socket);
  return socket;
}

/** A fake peer that performs only the handshake. */
function dialAs(inc: number, id: number) {
  const socket = dial();
  const got: string[] = [];
  const up = Promise.withResolvers<void>();
  const connection = new PeerConnection(
    socket,
    'dialler',
    { cluster: 'c', self: { id, inc }, secret: SECRET },
    {
      ...ADMIT_ALL,
      hello: () => undefined,
      up: () => up.resolve(),
      frame: (_from, _kind, bytes, start, end) => got.push(latin1Text(bytes, start, end)) > 0,
      closed: () => up.reject(new Error('closed')),
    },
  );
  return { connection, socket, got, up: up.promise };
}

async function peer(inc = 1, id = 1) {
  const dialler = dialAs(inc, id);
  await dialler.up;
  await eventually(async () => links.up().some((l) => l.peer.inc === inc));
  return dialler;
}

function frame(kind: number, payload: string): Buffer {
  const w = new Writer();
  const start = beginFrame(w);
  w.raw(latin1Bytes(payload));
  endFrame(w, start, kind);
  return Buffer.from(w.view());
}

const events = (): string[] => lines.map((line) => (JSON.parse(line) as { event: string }).event);

test('sends frames in both directions, with one write per turn', async () => {
  const { connection, got } = await peer();
  for (const text of ['a', 'b']) {
    const bytes = frame(16, text);
    links.send(1, toDataView(bytes), bytes.length);
  }
  links.flush();
  connection.send(frame(16, 'c'));
  await eventually(async () => got.length === 2 && received.length === 1);
  expect([got, received]).toEqual([['a', 'b'], ['1 16 c']]);
  expect(links.counters).toMatchObject({
    framesSent: 2,
    framesReceived: 1,
    linksMade: 1,
    dropsDown: 0,
  });
});

test('delivers a message that exceeds a frame, and lets an urgent one overtake it', async () => {
  const { got } = await peer();
  await eventually(async () => links.up()[0]?.roundTripUs !== undefined);
  for (const bytes of [frame(16, 'x'.repeat(MAX_FRAME_BYTES + 1)), frame(32, 'beat')]) {
    links.send(1, toDataView(bytes), bytes.length);
    links.flush();
  }
  await eventually(async () => got.length === 2);
  expect(got.map(({ length }) => length)).toEqual([4, MAX_FRAME_BYTES + 1]);
});

test("replaces a peer's older connection with a newer one", async () => {
  const older = await peer(1);
  const newer = await peer(5);
  await eventually(async () => older.socket.destroyed);
  expect(newer.connection.isUp).toBe(true);
  expect(links.up().map((l) => l.peer)).toEqual([{ id: 1, inc: 5 }]);
});

test('closes the link to a silent peer, and drops and counts frames that overflow its buffer', async () => {
  const { socket } = await peer();
  socket.pause();
  const large = frame(16, 'x'.repeat(1024 * 1024));
  const fits = Math.floor(MAX_QUEUED_BYTES / large.length);
  for (let i = 0; i < 2 * fits + 8; i++) {
    large[5] = i;
    links.send(1, toDataView(large), large.length);
    links.flush();
  }
  expect(links.counters.dropsFull).toBeGreaterThan(0);
  await eventually(async () => events().includes('link silent'));
  await eventually(async () => links.up().length === 0);
  links.send(1, toDataView(large), large.length);
  expect(links.counters.dropsDown).toBe(1);
});

describe('logs one line and closes the connection for', () => {
  test.each([
    ['an invalid frame', Buffer.from('GET / HTTP/1.1\r\n\r\n'), 'invalid frame'],
    ['a frame before HELLO', frame(16, 'x'), 'invalid handshake: expected HELLO'],
    ['an invalid HELLO', frame(1, 'x'), 'invalid handshake: expected HELLO'],
    [
      'an oversized frame before authentication',
      frame(1, 'x'.repeat(2000)).subarray(0, 9),
      'invalid frame',
    ],
  ])('%s', async (_what, bytes, reason) => {
    const socket = dial();
    socket.write(bytes);
    await once(socket, 'close');
    await eventually(async () => lines.length > 0);
    expect(lines).toHaveLength(1);
    expect(lines[0]).toContain(reason);
    expect(links.counters.connectionsRefused).toBe(1);
  });

  test.each([
    ['an unknown protocol message', 99, 'invalid frame of kind 99'],
    ['an unknown link control frame', 9, 'invalid frame of kind 9'],
    ['an invalid fragment', 5, 'invalid fragment'],
    ['an invalid PING', 3, 'invalid frame of kind 3'],
  ])('%s on an established link', async (_what, kind, reason) => {
    const { connection, socket } = await peer();
    connection.send(frame(kind, ''));
    await eventually(async () => socket.destroyed);
    await eventually(async () => lines.some((line) => line.includes(reason)));
    expect(events().filter((event) => event === 'peer connection closed')).toHaveLength(1);
  });
});

test('closes an idle unauthenticated connection after a timeout without logging', async () => {
  const socket = dial();
  await once(socket, 'close');
  expect(lines).toEqual([]);
});

test('accepts a dialler with a higher id even if it was not configured', async () => {
  const newcomer = await peer(7, 3);
  expect(links.up().map((l) => l.peer)).toEqual([{ id: 3, inc: 7 }]);
  links.send(3, toDataView(frame(16, 'hello')), 10);
  links.flush();
  await eventually(async () => newcomer.got.includes('hello'));
  // The node is now known, so its earlier incarnations are rejected.
  await dialAs(6, 3).up;
  await eventually(async () => lines.some((line) => line.includes('earlier incarnation of n4')));
  expect(links.up().map((l) => l.peer)).toEqual([{ id: 3, inc: 7 }]);
  await expect(peer(1, 0)).rejects.toThrow('closed');
  await expect(peer(1, 64)).rejects.toThrow('closed');
  expect(links.counters.connectionsRefused).toBe(3);
});

test('re-establishes all links after a new incarnation starts', async () => {
  const { socket } = await peer();
  links.reidentify({ id: 0, inc: 9 });
  await eventually(async () => socket.destroyed);
  expect(links.up()).toEqual([]);
});
