/**
 * Parses requests from a client's stream: arrays of bulk strings, or inline commands as typed over telnet. Requests may
 * be split or pipelined. Every size and count is limited. Exceeding a limit or sending invalid data throws a
 * `RespError` whose text is the error reply, worded as in Redis, and the connection is closed.
 */
import { latin1Bytes, latin1Text } from '../../base/encodings.ts';
import { concatBytes } from '../../base/memory.ts';
import { FastPathReader, type ReusableCommand } from './resp-fast-path.ts';
import { MAX_BULK_BYTES, RespError } from '../../cluster/wire/resp.ts';

export interface RequestLimits {
  /** The maximum size of an argument, in bytes. */
  readonly bulkBytes: number;
  /** The maximum number of arguments in a request. */
  readonly args: number;
  /** The maximum total size of a request's arguments, in bytes. */
  readonly requestBytes: number;
  /** The maximum size of an inline command, in bytes. */
  readonly inlineBytes: number;
}

export const REQUEST_LIMITS: RequestLimits = {
  bulkBytes: MAX_BULK_BYTES,
  args: 64 * 1024,
  requestBytes: 4 * MAX_BULK_BYTES,
  inlineBytes: 64 * 1024,
};

/** Redis's limits before a login, which keep a stranger from occupying much memory. */
const UNAUTHENTICATED_LIMITS = { args: 10, bulkBytes: 16 * 1024 };

const CR = 13;
const LF = 10;
const STAR = 42;
const DOLLAR = 36;
/** The maximum length of a count line, including its type byte and sign. */
const MAX_COUNT_BYTES = 22;
const EMPTY = new Uint8Array();
/** The sentinel for a line that is incomplete. */
const INCOMPLETE = Number.NaN;

export class RequestParser {
  readonly #limits: RequestLimits;
  readonly #fastPath = new FastPathReader();
  #buffer: Uint8Array = EMPTY;
  #at = 0;
  #pieces: Uint8Array[] = [];
  #pendingBytes = 0;
  /** The number of bytes from `#at` that are needed before parsing can make progress. */
  #neededBytes = 1;
  /** The arguments of the current request that have been read so far. */
  #args: Uint8Array[] = [];
  #missing = 0;
  #bytes = 0;
  /** The length of the current argument, or −1 if its header has not been read. */
  #bulk = -1;

  constructor(limits: RequestLimits = REQUEST_LIMITS) {
    this.#limits = limits;
  }

  /** The number of buffered bytes that have not been parsed. */
  get bufferedBytes(): number {
    return this.#buffer.length - this.#at + this.#pendingBytes;
  }

  push(piece: Uint8Array): void {
    if (this.#pieces.length === 0 && this.#at === this.#buffer.length) {
      this.#buffer = piece;
      this.#at = 0;
      return;
    }
    this.#pieces.push(piece);
    this.#pendingBytes += piece.length;
  }

  /**
   * Reads the next request into `command` if it is a complete GET, INCR or SET without options. Returns false for all other
   * requests, which must be parsed with `next()`.
   */
  nextFast(command: ReusableCommand): boolean {
    if (this.#missing > 0 || (this.#pieces.length > 0 && !this.#join())) return false;
    const end = this.#fastPath.read(this.#buffer, this.#at, command);
    if (end >= 0) this.#at = end;
    return end >= 0;
  }

  /**
   * Returns the next complete request as views of the pushed bytes, or undefined if more are needed. Throws a
   * `RespError`.
   */
  next(isAuthenticated = true): Uint8Array[] | undefined {
    if (this.#pieces.length > 0 && !this.#join()) return undefined;
    while (this.#missing === 0) {
      const start = this.#start(isAuthenticated);
      if (start === false) return undefined;
      if (start === 'inline') return this.#takeArgs();
    }
    while (this.#missing > 0) {
      if (!this.#argument(isAuthenticated)) return undefined;
      this.#missing--;
    }
    return this.#takeArgs();
  }

  #takeArgs(): Uint8Array[] {
    const args = this.#args;
    this.#args = [];
    this.#bytes = 0;
    return args;
  }

  #join(): boolean {
    const rest = this.#buffer.length - this.#at;
    if (rest + this.#pendingBytes < this.#neededBytes) return false;
    this.#buffer = concatBytes([this.#buffer.subarray(this.#at), ...this.#pieces]);
    this.#at = 0;
    this.#pieces = [];
    this.#pendingBytes = 0;
    return true;
  }

  /** Reads the header of a request or a whole inline command. Returns false if more bytes are needed. */
  #start(isAuthenticated: boolean): false | 'empty' | 'inline' | 'array' {
    if (this.#at === this.#buffer.length) return this.#needMore(1);
    if (this.#buffer[this.#at] !== STAR) return this.#inline();
    const count = this.#count('invalid multibulk length', 'too big mbulk count string');
    if (Number.isNaN(count)) return false;
    if (count > this.#limits.args)
      throw new RespError('ERR Protocol error: invalid multibulk length');
    if (!isAuthenticated && count > UNAUTHENTICATED_LIMITS.args)
      throw new RespError('ERR Protocol error: unauthenticated multibulk length');
    if (count <= 0) return 'empty';
    this.#missing = count;
    return 'array';
  }

  /** Reads one argument of the request. */
  #argument(isAuthenticated: boolean): boolean {
    if (this.#bulk < 0) {
      const first = this.#buffer[this.#at];
      if (first === undefined) return this.#needMore(1);
      if (first !== DOLLAR)
        throw new RespError(
          `ERR Protocol error: expected '$', got '${String.fromCharCode(first).replace(/[^ -~]/, '?')}'`,
        );
      const length = this.#count('invalid bulk length', 'too big bulk count string');
      if (Number.isNaN(length)) return false;
      this.#bytes += length;
      if (length < 0 || length > this.#limits.bulkBytes)
        throw new RespError('ERR Protocol error: invalid bulk length');
      if (!isAuthenticated && length > UNAUTHENTICATED_LIMITS.bulkBytes)
        throw new RespError('ERR Protocol error: unauthenticated bulk length');
      if (this.#bytes > this.#limits.requestBytes)
        throw new RespError('ERR Protocol error: request too large');
      this.#bulk = length;
    }
    const end = this.#at + this.#bulk;
    if (end + 2 > this.#buffer.length) return this.#needMore(this.#bulk + 2);
    if (this.#buffer[end] !== CR || this.#buffer[end + 1] !== LF)
      throw new RespError('ERR Protocol error: bulk string is longer than its declared length');
    this.#args.push(this.#buffer.subarray(this.#at, end));
    this.#at = end + 2;
    this.#bulk = -1;
    return true;
  }

  /** Parses the number after the type byte at `#at`. Returns NaN if its line is incomplete. */
  #count(invalid: string, tooLong: string): number {
    const bytes = this.#buffer;
    let offset = this.#at + 1;
    const negative = bytes[offset] === 45;
    if (negative) offset++;
    const digits = offset;
    let value = 0;
    for (; offset < bytes.length; offset++) {
      const digit = (bytes[offset] as number) - 48;
      if (digit < 0 || digit > 9) break;
      value = value * 10 + digit;
    }
    if (offset - this.#at > MAX_COUNT_BYTES) throw new RespError(`ERR Protocol error: ${tooLong}`);
    if (offset + 1 < bytes.length || (offset < bytes.length && bytes[offset] !== CR)) {
      if (offset === digits || bytes[offset] !== CR || bytes[offset + 1] !== LF)
        throw new RespError(`ERR Protocol error: ${invalid}`);
      this.#at = offset + 2;
      return negative ? -value : value;
    }
    this.#needMore(bytes.length - this.#at + 1);
    return INCOMPLETE;
  }

  #inline(): false | 'empty' | 'inline' {
    const end = this.#buffer.indexOf(LF, this.#at);
    const length = (end < 0 ? this.#buffer.length : end) - this.#at;
    if (length > this.#limits.inlineBytes)
      throw new RespError('ERR Protocol error: too big inline request');
    if (end < 0) return this.#needMore(length + 1);
    const line = latin1Text(this.#buffer, this.#at, end).replace(/\r$/, '');
    const args = splitInline(line);
    if (args === undefined) throw new RespError('ERR Protocol error: unbalanced quotes in request');
    this.#at = end + 1;
    if (args.length === 0) return 'empty';
    if (/^(post|host:)$/i.test(args[0] as string))
      throw new RespError(
        'ERR Protocol error: received an HTTP request, possibly from a web page probing this port',
      );
    this.#args = args.map(latin1Bytes);
    return 'inline';
  }

  #needMore(bytes: number): false {
    this.#neededBytes = bytes;
    return false;
  }
}

const ESCAPES: Readonly<Record<string, string>> = { n: '\n', r: '\r', t: '\t', b: '\b', a: '\x07' };

/**
 * Matches white space as Redis defines it. `\s` would also match the byte 0xA0, which occurs inside UTF-8 characters
 * such as à.
 */
const BLANK = /[ \t\n\v\f\r]/;

/**
 * Splits a line into arguments as Redis does. White space separates them; double quotes allow the C escapes for LF, CR,
 * tab, backspace and bell as well as \xHH, and single quotes allow only \'. Returns undefined if a quote is not closed
 * or is closed in the middle of an argument.
 */
export function splitInline(line: string): string[] | undefined {
  const words: string[] = [];
  let offset = 0;
  for (;;) {
    while (offset < line.length && BLANK.test(line[offset] as string)) offset++;
    if (offset >= line.length) return words;
    let word = '';
    while (offset < line.length && !BLANK.test(line[offset] as string)) {
      const quote = line[offset] as string;
      if (quote !== '"' && quote !== "'") {
        word += quote;
        offset++;
        continue;
      }
      const quoted = quotedWord(line, offset + 1, quote);
      if (quoted === undefined) return undefined;
      word += quoted.text;
      offset = quoted.end;
      if (offset < line.length && !BLANK.test(line[offset] as string)) return undefined;
    }
    words.push(word);
  }
}

function quotedWord(
  line: string,
  from: number,
  quote: string,
): { readonly text: string; readonly end: number } | undefined {
  let text = '';
  for (let at = from; at < line.length; at++) {
    const char = line[at] as string;
    if (char === quote) return { text, end: at + 1 };
    if (char !== '\\' || (quote === "'" && line[at + 1] !== "'")) {
      text += char;
      continue;
    }
    const hex = quote === '"' ? /^x[0-9a-fA-F]{2}/.exec(line.slice(at + 1, at + 4)) : null;
    const next = line[++at] ?? '';
    if (hex !== null) at += 2;
    text +=
      hex === null
        ? (ESCAPES[next] ?? next)
        : String.fromCharCode(Number.parseInt(hex[0].slice(1), 16));
  }
  return undefined;
}
