/**
 * Writes replies in either version of RESP, directly into a connection's buffer. Types that RESP2 lacks are sent as
 * Redis does it: a map as a flat array, null as an absent string, true as 1.
 */
import type { BytesLike } from '../../base/byte-view.ts';
import type { Writer } from '../../base/bytes.ts';
import { utf8Bytes } from '../../base/encodings.ts';
import type { Reply, RespVersion } from '../../cluster/wire/resp.ts';

const CR = 13;
const LF = 10;
const NULL = utf8Bytes('_\r\n');
const NULL_BULK = utf8Bytes('$-1\r\n');

export function writeOk(w: Writer): void {
  const offset = w.reserve(5);
  const { buffer } = w;
  buffer[offset] = 43;
  buffer[offset + 1] = 79;
  buffer[offset + 2] = 75;
  buffer[offset + 3] = CR;
  buffer[offset + 4] = LF;
}

export function writeSimple(w: Writer, text: string): void {
  writeLine(w, 43, text);
}

/** Writes an error. `text` starts with the prefix, as in `ERR syntax error`, and its line breaks become spaces. */
export function writeError(w: Writer, text: string): void {
  writeLine(w, 45, text.replace(/[\r\n]+/g, ' '));
}

export function writeInteger(w: Writer, value: number | bigint): void {
  const number = Number(value);
  if (number >= 0 && number <= 0x7fff_ffff) writeCount(w, 58, number);
  else writeLine(w, 58, String(value));
}

export function writeBulk(w: Writer, bytes: BytesLike): void {
  writeCount(w, 36, bytes.length);
  w.raw(bytes);
  const offset = w.reserve(2);
  w.buffer[offset] = CR;
  w.buffer[offset + 1] = LF;
}

export function writeText(w: Writer, text: string): void {
  writeBulk(w, utf8Bytes(text));
}

export function writeNull(w: Writer, version: RespVersion): void {
  w.raw(version === 3 ? NULL : NULL_BULK);
}

export function writeArray(w: Writer, length: number): void {
  writeCount(w, 42, length);
}

/** Writes a reply of any type, including nested ones. It is not optimized for speed. */
export function writeReply(
  w: Writer,
  reply: Reply,
  version: RespVersion,
  format = formatDouble,
): void {
  switch (reply.type) {
    case 'simple':
      return writeSimple(w, reply.text);
    case 'error':
      return writeError(w, reply.message === '' ? reply.code : `${reply.code} ${reply.message}`);
    case 'integer':
      return writeInteger(w, reply.value);
    case 'bulk':
      return writeBulk(w, reply.value);
    case 'null':
      return writeNull(w, version);
    case 'boolean':
      return version === 3
        ? writeLine(w, 35, reply.value ? 't' : 'f')
        : writeInteger(w, reply.value ? 1 : 0);
    case 'double':
      return version === 3
        ? writeLine(w, 44, format(reply.value))
        : writeText(w, format(reply.value));
    case 'array':
    case 'set':
    case 'push':
      writeCount(w, version === 3 ? ITEM_TYPE[reply.type] : 42, reply.items.length);
      for (const item of reply.items) writeReply(w, item, version, format);
      return;
    case 'map':
      writeCount(w, version === 3 ? 37 : 42, reply.entries.length * (version === 3 ? 1 : 2));
      for (const [key, value] of reply.entries) {
        writeReply(w, key, version, format);
        writeReply(w, value, version, format);
      }
  }
}

const ITEM_TYPE = { array: 42, set: 126, push: 62 } as const;

export function formatDouble(value: number): string {
  if (Number.isNaN(value)) return 'nan';
  return Number.isFinite(value) ? String(value) : value > 0 ? 'inf' : '-inf';
}

/** Builds a reply from plain data. A string becomes a bulk string, and an object becomes a map. */
export function toReply(value: ReplySource): Reply {
  if (value === null) return { type: 'null' };
  if (typeof value === 'string') return { type: 'bulk', value: utf8Bytes(value) };
  if (typeof value === 'number') return { type: 'integer', value: BigInt(value) };
  if (Array.isArray(value)) return { type: 'array', items: value.map(toReply) };
  const entries = Object.entries(value as Readonly<Record<string, ReplySource>>);
  return { type: 'map', entries: entries.map(([k, v]) => [toReply(k), toReply(v)] as const) };
}

/** The plain data that `toReply` accepts. Numbers must be integers. */
export type ReplySource =
  | null
  | string
  | number
  | readonly ReplySource[]
  | { readonly [key: string]: ReplySource };

function writeLine(w: Writer, type: number, text: string): void {
  w.u8(type);
  w.raw(utf8Bytes(text));
  w.u8(CR);
  w.u8(LF);
}

/** Writes a type byte and an unsigned 31-bit number, without creating a string. */
function writeCount(w: Writer, type: number, count: number): void {
  let digits = 1;
  for (let rest = count; rest >= 10; rest = (rest / 10) | 0) digits++;
  const offset = w.reserve(digits + 3);
  const buffer = w.buffer;
  buffer[offset] = type;
  let rest = count;
  for (let i = offset + digits; i > offset; i--) {
    const next = (rest / 10) | 0;
    buffer[i] = 48 + rest - next * 10;
    rest = next;
  }
  buffer[offset + digits + 1] = CR;
  buffer[offset + digits + 2] = LF;
}
