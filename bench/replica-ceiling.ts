/**
 * The fault-free data path of Hermes (INV, ACK and VAL; GET and SET over RESP) with fixed-size records in one flat buffer,
 * and no object per key, request or message. It has no membership, leases, retransmissions, replays, RMWs or input
 * validation, so it is an upper bound for a replica in Node and not a store.
 *
 *     node bench/replica-ceiling.ts ID CLIENT_PORT PEER_PORT,PEER_PORT,PEER_PORT
 */
import net, { type Socket } from 'node:net';

const me = Number(process.argv[2]);
const clientPort = Number(process.argv[3]);
const peerPorts = String(process.argv[4]).split(',').map(Number);
const NODES = 3;

// A record is 64 bytes: hash, timestamp, missing ACKs, waiting response; state, key length, value length; key, value.
const SLOTS = 1 << 18;
const words = new Int32Array(SLOTS * 16);
const bytes = new Uint8Array(words.buffer);
const HASH = 0;
const TS = 1;
const ACKS = 2;
const REPLY = 3;
const STATE = 16;
const KEY_LENGTH = 17;
const VALUE_LENGTH = 18;
const KEY = 20;
const VALUE = 44;
const VALID = 0;
const INVALID = 1;
const INV = 1;
const ACK = 2;
const VAL = 3;
let used = 0;

function copy(from: Uint8Array, at: number, to: Uint8Array, offset: number, length: number): void {
  for (let i = 0; i < length; i++) to[offset + i] = from[at + i]!;
}

function findSlot(buffer: Buffer, at: number, length: number): number {
  if (length > VALUE - KEY) throw new Error('keys have at most 24 bytes here');
  let hash = 0x811c9dc5 | 0;
  for (let i = 0; i < length; i++) hash = Math.imul(hash ^ buffer[at + i]!, 16777619);
  hash = (hash ^ (hash >>> 15)) | 1;
  for (let slot = (hash >>> 1) & (SLOTS - 1); ; slot = (slot + 1) & (SLOTS - 1)) {
    const record = slot * 64;
    if (words[slot * 16 + HASH] === 0) {
      if (++used > SLOTS * 0.9) throw new Error('the table is full');
      words[slot * 16 + HASH] = hash;
      bytes[record + KEY_LENGTH] = length;
      copy(buffer, at, bytes, record + KEY, length);
      return slot;
    }
    if (words[slot * 16 + HASH] !== hash || bytes[record + KEY_LENGTH] !== length) continue;
    let i = 0;
    while (i < length && bytes[record + KEY + i] === buffer[at + i]) i++;
    if (i === length) return slot;
  }
}

function store(slot: number, ts: number, buffer: Buffer, at: number, length: number): void {
  if (length > 64 - VALUE) throw new Error('values have at most 20 bytes here');
  words[slot * 16 + TS] = ts;
  bytes[slot * 64 + STATE] = INVALID;
  bytes[slot * 64 + VALUE_LENGTH] = length;
  copy(buffer, at, bytes, slot * 64 + VALUE, length);
}

// Everything written during one turn of the event loop leaves in one write per socket.
const dirty: Output[] = [];
function flush(): void {
  for (const out of dirty) {
    out.socket.write(Buffer.copyBytesFrom(out.buffer, 0, out.length));
    out.length = 0;
  }
  dirty.length = 0;
}
class Output {
  buffer = Buffer.allocUnsafe(1 << 20);
  view = new DataView(this.buffer.buffer, this.buffer.byteOffset);
  length = 0;
  readonly socket: Socket;
  constructor(socket: Socket) {
    this.socket = socket;
  }
  reserve(n: number): number {
    if (this.length === 0 && dirty.push(this) === 1) setImmediate(flush);
    this.length += n;
    return this.length - n;
  }
}

const peers: Output[] = [];
function send(out: Output, type: number, slot: number, ts: number, echo: number): void {
  const record = slot * 64;
  const keyLength = type === ACK ? 0 : bytes[record + KEY_LENGTH]!;
  const valueLength = type === INV ? bytes[record + VALUE_LENGTH]! : 0;
  const at = out.reserve(11 + keyLength + valueLength);
  out.buffer[at] = type;
  out.buffer[at + 1] = keyLength;
  out.buffer[at + 2] = valueLength;
  out.view.setInt32(at + 3, ts, true);
  out.view.setInt32(at + 7, echo, true);
  copy(bytes, record + KEY, out.buffer, at + 11, keyLength);
  copy(bytes, record + VALUE, out.buffer, at + 11 + keyLength, valueLength);
}

// These requests found their key invalid. That is rare with many keys, so they may allocate.
const stalled = new Map<number, (() => void)[]>();
function validate(slot: number): void {
  bytes[slot * 64 + STATE] = VALID;
  const waiting = stalled.size === 0 ? undefined : stalled.get(slot);
  if (waiting === undefined) return;
  stalled.delete(slot);
  for (const retry of waiting) retry();
}
function stall(slot: number, retry: () => void): void {
  if (stalled.has(slot)) stalled.get(slot)!.push(retry);
  else stalled.set(slot, [retry]);
}

function onPeer(from: number, buffer: Buffer, end: number): number {
  const view = new DataView(buffer.buffer, buffer.byteOffset);
  let at = 0;
  while (at + 11 <= end && at + 11 + buffer[at + 1]! + buffer[at + 2]! <= end) {
    const type = buffer[at];
    const keyLength = buffer[at + 1]!;
    const valueLength = buffer[at + 2]!;
    const ts = view.getInt32(at + 3, true);
    const echo = view.getInt32(at + 7, true);
    const slot = type === ACK ? echo : findSlot(buffer, at + 11, keyLength);
    if (type === INV) {
      if (ts > words[slot * 16 + TS]!) store(slot, ts, buffer, at + 11 + keyLength, valueLength);
      send(peers[from]!, ACK, slot, ts, echo);
    } else if (type === VAL) {
      if (ts === words[slot * 16 + TS] && words[slot * 16 + ACKS] === 0) validate(slot);
    } else if (--words[slot * 16 + ACKS]! === 0) {
      const reply = words[slot * 16 + REPLY]!;
      clients[reply >>> 10]!.finish(reply & 1023, OK);
      if (ts === words[slot * 16 + TS]) {
        for (let i = 0; i < NODES; i++) if (i !== me) send(peers[i]!, VAL, slot, ts, 0);
        validate(slot);
      }
    }
    at += 11 + keyLength + valueLength;
  }
  return at;
}

const OK = Buffer.from('+OK\r\n');
const UNKNOWN = Buffer.from('-ERR only GET and SET\r\n');
const clients: Client[] = [];
class Client {
  replies = Array.from({ length: 1024 }, (): Buffer | null => null);
  head = 0;
  tail = 0;
  readonly out: Output;
  readonly id: number;
  constructor(socket: Socket) {
    this.out = new Output(socket);
    this.id = clients.push(this) - 1;
  }
  finish(ticket: number, reply: Buffer | null): void {
    this.replies[ticket] = reply;
    while (this.head !== this.tail && (reply = this.replies[this.head] as Buffer | null) !== null) {
      copy(reply, 0, this.out.buffer, this.out.reserve(reply.length), reply.length);
      this.replies[this.head] = null;
      this.head = (this.head + 1) & 1023;
    }
  }
  set(ticket: number, slot: number, buffer: Buffer, at: number, length: number): void {
    if (bytes[slot * 64 + STATE] !== VALID) {
      const value = Buffer.copyBytesFrom(buffer, at, length);
      return stall(slot, () => this.set(ticket, slot, value, 0, length));
    }
    const ts = (words[slot * 16 + TS]! & ~7) + 8 + me;
    store(slot, ts, buffer, at, length);
    words[slot * 16 + ACKS] = NODES - 1;
    words[slot * 16 + REPLY] = (this.id << 10) | ticket;
    for (let i = 0; i < NODES; i++) if (i !== me) send(peers[i]!, INV, slot, ts, slot);
  }
  get(ticket: number, slot: number): void {
    if (bytes[slot * 64 + STATE] !== VALID) return stall(slot, () => this.get(ticket, slot));
    const length = bytes[slot * 64 + VALUE_LENGTH]!;
    const size = length + (length > 9 ? 7 : 6);
    const direct = ticket === this.head && ((ticket + 1) & 1023) === this.tail;
    const to = direct ? this.out.buffer : Buffer.allocUnsafe(size);
    let at = direct ? this.out.reserve(size) : 0;
    to[at++] = 36;
    if (length > 9) to[at++] = 48 + Math.floor(length / 10);
    to[at++] = 48 + (length % 10);
    to[at++] = 13;
    to[at++] = 10;
    copy(bytes, slot * 64 + VALUE, to, at, length);
    to[at + length] = 13;
    to[at + length + 1] = 10;
    if (direct) this.head = this.tail;
    else this.finish(ticket, to);
  }
}

const starts = new Int32Array(9);
const lengths = new Int32Array(9);
function onClient(client: Client, buffer: Buffer, end: number): number {
  let done = 0;
  while (done + 4 <= end) {
    const count = buffer[done + 1]! - 48;
    let at = done + 4;
    for (let i = 0; i < count; i++) {
      let length = 0;
      for (at++; at < end && buffer[at] !== 13; at++) length = length * 10 + buffer[at]! - 48;
      starts[i] = at + 2;
      lengths[i] = length;
      at += length + 4;
      if (at > end) return done;
    }
    done = at;
    const ticket = client.tail;
    client.tail = (ticket + 1) & 1023;
    const name = lengths[0] === 3 ? buffer[starts[0]!]! | 32 : 0;
    if (name === 115 && count === 3)
      client.set(
        ticket,
        findSlot(buffer, starts[1]!, lengths[1]!),
        buffer,
        starts[2]!,
        lengths[2]!,
      );
    else if (name === 103 && count === 2)
      client.get(ticket, findSlot(buffer, starts[1]!, lengths[1]!));
    else client.finish(ticket, UNKNOWN);
  }
  return done;
}

function receive(socket: Socket, consume: (buffer: Buffer, end: number) => number): void {
  let rest: Buffer | null = null;
  socket.setNoDelay(true).on('error', () => {});
  socket.on('data', (chunk: Buffer) => {
    const buffer = rest === null ? chunk : Buffer.concat([rest, chunk]);
    const done = consume(buffer, buffer.length);
    rest = done < buffer.length ? buffer.subarray(done) : null;
  });
}

net
  .createServer((socket) => {
    const client = new Client(socket);
    receive(socket, (buffer, end) => onClient(client, buffer, end));
  })
  .listen(clientPort, '127.0.0.1');

net
  .createServer((socket) => {
    let from = -1;
    receive(socket, (buffer, end) => {
      if (from >= 0) return onPeer(from, buffer, end);
      from = buffer[0]!;
      return 1 + onPeer(from, buffer.subarray(1), end - 1);
    });
  })
  .listen(peerPorts[me], '127.0.0.1');

function dial(peer: number, tries: number): void {
  const socket = net.connect(peerPorts[peer]!, '127.0.0.1', () => {
    socket.setNoDelay(true).write(Buffer.of(me));
    peers[peer] = new Output(socket);
  });
  socket.on('error', () => tries > 0 && !peers[peer] && setTimeout(dial, 100, peer, tries - 1));
}
for (let peer = 0; peer < NODES; peer++) if (peer !== me) dial(peer, 100);
