/**
 * The binary format of Hermes messages: `key | epoch | v | c | g`, followed by the fields of the kind. Frame kinds
 * start at 16. Decoding never throws; it returns `undefined` for invalid input.
 */
import type { Reader, Writer } from '../../../base/bytes.ts';
import { BOOL, type Codec, LATIN1, UINT, list, nullable, struct } from '../../codec/codecs.ts';
import { VERSION } from '../message-codec.ts';
import type { MessageCodec } from '../protocol.ts';
import { REF } from '../view-codec.ts';
import type { Chunk, ChunkItem, HermesMessage, Inv, KeyMessage } from './messages.ts';
import type { Ts } from './timestamp.ts';

const INV = 16;
const ACK = 17;
const VAL = 18;
const CHUNK_REQ = 19;
const CHUNK = 20;

const CURSOR = nullable(LATIN1);

const RMW = 1;
const RESENT = 2;
const VALID = 2;

export const hermesCodec: MessageCodec<HermesMessage> = {
  kinds: ['INV', 'ACK', 'VAL', 'CHUNK_REQ', 'CHUNK'],

  encode(m, w) {
    switch (m.kind) {
      case 'INV':
        writeHead(w, m);
        w.u8((m.rmw ? RMW : 0) | (m.re ? RESENT : 0));
        w.maybeBytes(m.value);
        return INV;
      case 'ACK':
        writeHead(w, m);
        w.bool(m.sup);
        return ACK;
      case 'VAL':
        writeHead(w, m);
        return VAL;
      case 'CHUNK_REQ':
        w.uint(m.epoch);
        CURSOR.write(w, m.cursor);
        return CHUNK_REQ;
      case 'CHUNK':
        CHUNK_BODY.write(w, m);
        return CHUNK;
    }
  },

  decode(kind, r) {
    const message = read(kind, r);
    return r.done() ? message : undefined;
  },
};

function writeHead(w: Writer, m: KeyMessage): void {
  w.key(m.key);
  w.uint(m.epoch);
  TS.write(w, m.ts);
}

/**
 * The codec for Hermes timestamps. It runs for every message, so it is written by hand, which is faster than `struct`.
 */
export const TS: Codec<Ts> = {
  write(w, { v, c, g }) {
    w.uint(v);
    w.uint(c);
    w.uint(g);
  },
  read: (r) => ({ v: VERSION.read(r), c: r.uint(), g: r.uint() }),
};

function read(kind: number, r: Reader): HermesMessage | undefined {
  switch (kind) {
    case INV:
      return readInv(r);
    case ACK:
      return { kind: 'ACK', key: r.key(), epoch: r.uint(), ts: TS.read(r), sup: r.bool() };
    case VAL:
      return { kind: 'VAL', key: r.key(), epoch: r.uint(), ts: TS.read(r) };
    case CHUNK_REQ:
      return { kind: 'CHUNK_REQ', epoch: r.uint(), cursor: CURSOR.read(r) };
    case CHUNK:
      return { kind: 'CHUNK', ...CHUNK_BODY.read(r) };
    default:
      return undefined;
  }
}

function readInv(r: Reader): Inv {
  const key = r.key();
  const epoch = r.uint();
  const ts = TS.read(r);
  const flags = r.u8();
  if (flags > (RMW | RESENT)) r.failed = true;
  const value = r.maybeCopiedBytes();
  const rmw = (flags & RMW) !== 0;
  const isResent = (flags & RESENT) !== 0;
  return { kind: 'INV', key, epoch, ts, rmw, value, re: isResent };
}

const ITEM: Codec<ChunkItem> = {
  write(w, { key, ts, value, rmw, valid, lastWriter }) {
    w.latin1(key);
    TS.write(w, ts);
    w.maybeBytes(value);
    w.u8((rmw ? RMW : 0) | (valid ? VALID : 0));
    REF.write(w, lastWriter);
  },
  read(r) {
    const [key, ts, value, flags] = [r.latin1(), TS.read(r), r.maybeCopiedBytes(), r.u8()];
    if (flags > (RMW | VALID)) r.failed = true;
    const [rmw, valid] = [(flags & RMW) !== 0, (flags & VALID) !== 0];
    return { key, ts, value, rmw, valid, lastWriter: REF.read(r) };
  },
};

const CHUNK_BODY = struct<Omit<Chunk, 'kind'>>({
  epoch: UINT,
  cursor: CURSOR,
  next: CURSOR,
  done: BOOL,
  of: UINT,
  items: list(ITEM),
});
