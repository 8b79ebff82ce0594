/**
 * The client side of RESP2 and RESP3: reply types, a reply parser and a request encoder. The server side is in
 * `resp-request.ts` and `resp-write.ts`.
 */

import { utf8Bytes, utf8Text } from '../../base/encodings.ts';
import { concatBytes } from '../../base/memory.ts';

/** The protocol version, which is 2 until the client sends `HELLO 3`. */
export type RespVersion = 2 | 3;

/** A RESP2 or RESP3 reply. In RESP2, a type that the protocol lacks arrives as the closest type that it has. */
export type Reply =
  | { readonly type: 'simple'; readonly text: string }
  /** An error reply. `code` is the first word of the line, which determines the outcome. */
  | { readonly type: 'error'; readonly code: string; readonly message: string }
  | { readonly type: 'integer'; readonly value: bigint }
  | { readonly type: 'bulk'; readonly value: Uint8Array }
  | { readonly type: 'null' }
  | { readonly type: 'boolean'; readonly value: boolean }
  | { readonly type: 'double'; readonly value: number }
  | { readonly type: 'array' | 'set' | 'push'; readonly items: readonly Reply[] }
  | { readonly type: 'map'; readonly entries: readonly (readonly [Reply, Reply])[] };

export const OK: Reply = { type: 'simple', text: 'OK' };

/** Thrown if the stream is not valid RESP or exceeds a limit. The stream is unreadable afterwards. */
export class RespError extends Error {
  override name = 'RespError';
}

/** The maximum size of a string in a request or reply. Two of them fit in one frame between replicas. */
export const MAX_BULK_BYTES = 7 * 1024 * 1024;
const MAX_LINE_BYTES = 64 * 1024;
const MAX_REPLY_ITEMS = 1024 * 1024;
const MAX_DEPTH = 16;

const CR = 13;
const LF = 10;

/** Encodes a request as an array of bulk strings. */
export function encodeRequest(args: readonly (string | Uint8Array)[]): Uint8Array {
  const parts: Uint8Array[] = [utf8Bytes(`*${args.length}\r\n`)];
  for (const arg of args) {
    const bytes = typeof arg === 'string' ? utf8Bytes(arg) : arg;
    parts.push(utf8Bytes(`$${bytes.length}\r\n`), bytes, CRLF);
  }
  return concatBytes(parts);
}

const CRLF = utf8Bytes('\r\n');

/** Parses replies from a stream, skipping RESP3 attributes. */
export class ReplyParser {
  #buffer: Uint8Array = new Uint8Array();
  #at = 0;
  #pieces: Uint8Array[] = [];
  #buffered = 0;
  /** The number of bytes from `#at` that are needed before parsing can succeed. */
  #needed = 1;
  readonly #join: (parts: readonly Uint8Array[]) => Uint8Array;

  /** `join` concatenates byte arrays. Strings in replies are views of its result. */
  constructor(join = concatBytes) {
    this.#join = join;
  }

  push(piece: Uint8Array): void {
    this.#pieces.push(piece);
    this.#buffered += piece.length;
  }

  /** Returns the next complete reply, or undefined if more bytes are needed. Throws `RespError` on invalid data. */
  next(): Reply | undefined {
    if (this.#pieces.length > 0) {
      const rest = this.#buffer.length - this.#at;
      if (rest + this.#buffered < this.#needed) return undefined;
      this.#buffer = this.#join([this.#buffer.subarray(this.#at), ...this.#pieces]);
      this.#at = 0;
      this.#pieces = [];
      this.#buffered = 0;
    }
    const start = this.#at;
    this.#needed = 1;
    const reply = this.#value(0);
    if (reply === undefined) {
      this.#needed = Math.max(this.#needed - start, this.#buffer.length - start + 1);
      this.#at = start;
    }
    return reply;
  }

  #value(depth: number): Reply | undefined {
    if (depth > MAX_DEPTH) throw new RespError('the reply is nested too deeply');
    const type = this.#buffer[this.#at];
    if (type === undefined) return undefined;
    const line = this.#line();
    if (line === undefined) return undefined;
    switch (String.fromCharCode(type)) {
      case '+':
        return { type: 'simple', text: line };
      case '-':
        return parseErrorReply(line);
      case ':':
      case '(':
        return { type: 'integer', value: parseBigInt(line) };
      case '_':
        return { type: 'null' };
      case '#':
        return { type: 'boolean', value: line === 't' };
      case ',':
        return { type: 'double', value: parseDouble(line) };
      case '$':
        return this.#bulk(line);
      case '!':
        return this.#blobError(line);
      case '=':
        return this.#verbatim(line);
      case '*':
        return this.#items('array', line, depth);
      case '~':
        return this.#items('set', line, depth);
      case '>':
        return this.#items('push', line, depth);
      case '%':
        return this.#map(line, depth);
      case '|':
        return this.#map(line, depth) === undefined ? undefined : this.#value(depth + 1);
      default:
        throw new RespError(`invalid reply type byte ${type}`);
    }
  }

  /** Returns the line after the type byte without its CRLF, or undefined if it is incomplete. */
  #line(): string | undefined {
    const end = this.#buffer.indexOf(LF, this.#at + 1);
    if (end < 0) {
      if (this.#buffer.length - this.#at > MAX_LINE_BYTES)
        throw new RespError('a line is too long');
      return undefined;
    }
    if (this.#buffer[end - 1] !== CR) throw new RespError('a line does not end in CRLF');
    const line = utf8Text(this.#buffer.subarray(this.#at + 1, end - 1));
    this.#at = end + 1;
    return line;
  }

  #bytes(line: string): Uint8Array | undefined {
    const length = parseLength(line, MAX_BULK_BYTES * 2);
    const end = this.#at + length;
    if (this.#buffer.length < end + 2) {
      // This count is relative to the start of the buffer, and `next` makes it relative to the reply.
      this.#needed = end + 2;
      return undefined;
    }
    if (this.#buffer[end] !== CR || this.#buffer[end + 1] !== LF)
      throw new RespError('a string does not end in CRLF');
    const bytes = this.#buffer.subarray(this.#at, end);
    this.#at = end + 2;
    return bytes;
  }

  #bulk(line: string): Reply | undefined {
    if (line === '-1') return { type: 'null' };
    const value = this.#bytes(line);
    return value && { type: 'bulk', value };
  }

  #blobError(line: string): Reply | undefined {
    const bytes = this.#bytes(line);
    return bytes && parseErrorReply(utf8Text(bytes));
  }

  /** Parses a verbatim string and strips its four-byte format prefix, such as `txt:`. */
  #verbatim(line: string): Reply | undefined {
    const bytes = this.#bytes(line);
    return bytes && { type: 'bulk', value: bytes.subarray(4) };
  }

  #items(type: 'array' | 'set' | 'push', line: string, depth: number): Reply | undefined {
    if (line === '-1') return { type: 'null' };
    const items: Reply[] = [];
    for (let remaining = parseLength(line, MAX_REPLY_ITEMS); remaining > 0; remaining--) {
      const item = this.#value(depth + 1);
      if (item === undefined) return undefined;
      items.push(item);
    }
    return { type, items };
  }

  #map(line: string, depth: number): Reply | undefined {
    const entries: [Reply, Reply][] = [];
    for (let remaining = parseLength(line, MAX_REPLY_ITEMS); remaining > 0; remaining--) {
      const key = this.#value(depth + 1);
      const value = key && this.#value(depth + 1);
      if (key === undefined || value === undefined) return undefined;
      entries.push([key, value]);
    }
    return { type: 'map', entries };
  }
}

/** Parses an error line, whose first word is the code. */
export function parseErrorReply(line: string): Reply {
  const space = line.indexOf(' ');
  return space < 0
    ? { type: 'error', code: line, message: '' }
    : { type: 'error', code: line.slice(0, space), message: line.slice(space + 1) };
}

function parseLength(line: string, max: number): number {
  const count = /^\d{1,9}$/.test(line) ? Number(line) : Number.NaN;
  if (!(count <= max)) throw new RespError(`invalid length: ${line.slice(0, 32)}`);
  return count;
}

function parseBigInt(line: string): bigint {
  if (!/^[+-]?\d{1,64}$/.test(line)) throw new RespError(`invalid integer: ${line.slice(0, 32)}`);
  return BigInt(line.startsWith('+') ? line.slice(1) : line);
}

function parseDouble(line: string): number {
  const specialValues: Record<string, number> = {
    inf: Infinity,
    '-inf': -Infinity,
    nan: Number.NaN,
  };
  return specialValues[line] ?? Number(line);
}
