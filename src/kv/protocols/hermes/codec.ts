/**
 * The binary format of Hermes messages: `key | epoch | v | c | g`, followed by the fields of the kind. Frame kinds
 * start at 16. Decoding never throws; it returns `undefined` for invalid input.
 */
import type { BytesLike } from '../../../base/byte-view.ts';
import { MAX_UINT_BYTES, type Reader, type Writer, writeUint } from '../../../base/bytes.ts';
import type { KeyView } from '../../../base/key-view.ts';
import { BOOL, type Codec, UINT, list, struct } from '../../codec/codecs.ts';
import { VERSION, messageCodec } from '../message-codec.ts';
import type { MessageCodec } from '../protocol.ts';
import { KEY_OR_NULL, type TransferMessage, createTransferCodecs } from '../transfer/messages.ts';
import { type PreviousChunk, withPreviousTransfer } from '../transfer/previous-release.ts';
import { REF } from '../view-codec.ts';
import {
  type GroupMessage,
  type GroupWrites,
  WRITES,
  createGroupCodecs,
} from './group-messages.ts';
import type {
  Ack,
  ChunkItem,
  HermesMessage,
  Inv,
  KeyMessage,
  ReusableMessage,
} from './messages.ts';
import type { MutableTs, Ts } from './timestamp.ts';

const INV = 16;
const ACK = 17;
const VAL = 18;
const PREVIOUS_CHUNK_REQ = 19;
const PREVIOUS_CHUNK = 20;
const RELEASE = 21;
const POLL = 22;
const FIRST_GROUP_KIND = 23;

const RMW = 1;
const RESENT = 2;
const VALID = 2;
const SUPERSEDED = 1;
const CLAIMED = 2;

/** The codec for Hermes timestamps. It is written by hand, which is faster than `struct`. */
export const TS: Codec<Ts> = {
  write(w, { v, c, g }) {
    w.uint(v);
    w.uint(c);
    w.uint(g);
  },
  read: (r) => ({ v: VERSION.read(r), c: r.uint(), g: r.uint() }),
};

export const CHUNK_ITEM: Codec<ChunkItem> = {
  write(w, { key, ts, value, rmw, valid, lastWriter }) {
    w.latin1(key);
    TS.write(w, ts);
    w.maybeBytes(value);
    w.u8((rmw ? RMW : 0) | (valid ? VALID : 0));
    REF.write(w, lastWriter);
  },
  read(r) {
    const key = r.latin1();
    const ts = TS.read(r);
    const value = r.maybeCopiedBytes();
    const flags = r.u8();
    if (flags > (RMW | VALID)) r.failed = true;
    const rmw = (flags & RMW) !== 0;
    const valid = (flags & VALID) !== 0;
    return { key, ts, value, rmw, valid, lastWriter: REF.read(r) };
  },
};

const GROUP = struct<GroupWrites>({ ts: TS, serial: UINT, writes: WRITES });

/** The messages that have declarative formats. */
const OTHERS = messageCodec<GroupMessage | TransferMessage<ChunkItem, GroupWrites>>(
  { ...createGroupCodecs(TS), ...createTransferCodecs(CHUNK_ITEM, GROUP) },
  FIRST_GROUP_KIND,
);

const CURRENT: MessageCodec<HermesMessage> = {
  kinds: ['INV', 'ACK', 'VAL', 'unused', 'unused', 'RELEASE', 'POLL', ...OTHERS.kinds],

  encode(m, w) {
    switch (m.kind) {
      case 'INV':
      case 'ACK':
      case 'VAL':
        return encodeKeyMessage(m, w);
      case 'RELEASE':
      case 'POLL':
        w.key(m.key);
        w.uint(m.epoch);
        TS.write(w, m.ts);
        return m.kind === 'POLL' ? POLL : RELEASE;
      case 'CHUNK_REQ':
      case 'CHUNK':
      case 'GROUP_INV':
      case 'GROUP_ACK':
      case 'GROUP_VAL':
        return OTHERS.encode(m, w);
    }
  },

  decode(kind, r) {
    const message = read(kind, r);
    return r.done() ? message : undefined;
  },
};

const PREVIOUS_CHUNK_BODY = struct<Omit<PreviousChunk<ChunkItem, never>, 'groups'>>({
  epoch: UINT,
  cursor: KEY_OR_NULL,
  next: KEY_OR_NULL,
  done: BOOL,
  of: UINT,
  items: list(CHUNK_ITEM),
});

export const hermesCodec = withPreviousTransfer(CURRENT, PREVIOUS_CHUNK_REQ, {
  [PREVIOUS_CHUNK]: (r) => ({
    ...PREVIOUS_CHUNK_BODY.read(r),
    groups: r.at < r.end ? list(GROUP).read(r) : [],
  }),
});

export function encodeKeyMessage(m: KeyMessage<BytesLike>, w: Writer): number {
  const { kind, ts } = m;
  w.key(m.key);
  let at = w.reserve(4 * MAX_UINT_BYTES + 1);
  const { buffer } = w;
  at = writeUint(buffer, at, m.epoch);
  at = writeUint(buffer, at, ts.v);
  at = writeUint(buffer, at, ts.c);
  at = writeUint(buffer, at, ts.g);
  if (kind === 'VAL') {
    w.length = at;
    return VAL;
  }
  w.length = at + 1;
  if (kind === 'ACK') {
    buffer[at] = (m.sup ? SUPERSEDED : 0) | (m.claim === undefined ? 0 : CLAIMED);
    if (m.claim !== undefined) TS.write(w, m.claim);
    return ACK;
  }
  buffer[at] = (m.rmw ? RMW : 0) | (m.re ? RESENT : 0);
  w.maybeBytes(m.value);
  return INV;
}

/**
 * Decodes an INV, an ACK or a VAL into `m`, leaving its key and value in `data`. Returns false for any other frame, for
 * invalid input, for an ACK with a claim, and if a number has more than 28 bits.
 */
export function decodeInPlace(
  m: ReusableMessage,
  kind: number,
  data: DataView,
  start: number,
  end: number,
): boolean {
  if (kind < INV || kind > VAL) return false;
  const ts: MutableTs = m.ts;
  const keyLength = readUint(data, start, end);
  let at = start + sizeOf(keyLength);
  (m.key as KeyView).moveTo(data, at, valueOf(keyLength));
  const epoch = readUint(data, (at += valueOf(keyLength)), end);
  const v = readUint(data, (at += sizeOf(epoch)), end);
  const c = readUint(data, (at += sizeOf(v)), end);
  const g = readUint(data, (at += sizeOf(c)), end);
  if ((keyLength | epoch | v | c | g) < 0) return false;
  at += sizeOf(g);
  m.epoch = valueOf(epoch);
  ts.v = valueOf(v);
  ts.c = valueOf(c);
  ts.g = valueOf(g);
  if (kind === VAL) {
    m.kind = 'VAL';
    return at === end;
  }
  if (at === end) return false;
  const flags = data.getUint8(at++);
  if (kind === ACK) {
    m.kind = 'ACK';
    m.sup = flags === SUPERSEDED;
    return flags <= SUPERSEDED && at === end;
  }
  const header = readUint(data, at, end);
  const length = Math.max(0, valueOf(header) - 1);
  m.kind = 'INV';
  m.rmw = (flags & RMW) !== 0;
  m.re = (flags & RESENT) !== 0;
  m.value = valueOf(header) === 0 ? null : m.valueView.moveTo(data, end - length, length);
  return flags <= (RMW | RESENT) && header >= 0 && at + sizeOf(header) + length === end;
}

/** Returns the value and the size of a varint in one number, or −1 if it is cut off or has more than four bytes. */
function readUint(data: DataView, at: number, end: number): number {
  if (at >= end) return -1;
  const first = data.getUint8(at);
  if (first < 0x80) return (first << 3) | 1;
  let value = first & 0x7f;
  for (let i = 1; i < 4 && at + i < end; i++) {
    const byte = data.getUint8(at + i);
    value |= (byte & 0x7f) << (7 * i);
    if (byte < 0x80) return (value << 3) | (i + 1);
  }
  return -1;
}

const valueOf = (varint: number): number => varint >> 3;
const sizeOf = (varint: number): number => varint & 7;

function read(kind: number, r: Reader): HermesMessage | undefined {
  switch (kind) {
    case INV:
      return readInv(r);
    case ACK:
      return readAck(r);
    case RELEASE:
      return { kind: 'RELEASE', key: r.latin1(), epoch: r.uint(), ts: TS.read(r) };
    case POLL:
      return { kind: 'POLL', key: r.latin1(), epoch: r.uint(), ts: TS.read(r) };
    case VAL:
      return { kind: 'VAL', key: r.latin1(), epoch: r.uint(), ts: TS.read(r) };
    default:
      return OTHERS.decode(kind, r);
  }
}

function readAck(r: Reader): Ack {
  const key = r.latin1();
  const epoch = r.uint();
  const ts = TS.read(r);
  const flags = r.u8();
  if (flags > (SUPERSEDED | CLAIMED)) r.failed = true;
  const ack: Ack = { kind: 'ACK', key, epoch, ts, sup: (flags & SUPERSEDED) !== 0 };
  return (flags & CLAIMED) === 0 ? ack : { ...ack, claim: TS.read(r) };
}

function readInv(r: Reader): Inv {
  const key = r.latin1();
  const epoch = r.uint();
  const ts = TS.read(r);
  const flags = r.u8();
  if (flags > (RMW | RESENT)) r.failed = true;
  const value = r.maybeCopiedBytes();
  const rmw = (flags & RMW) !== 0;
  const isResent = (flags & RESENT) !== 0;
  return { kind: 'INV', key, epoch, ts, rmw, value, re: isResent };
}
