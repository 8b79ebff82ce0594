/**
 * A fast path for the requests that clients send most, `GET key`, `SET key value` and `INCR key`, in the form that every
 * library uses: arrays of bulk strings. They are read into a reusable command, and the key and the value stay in the
 * receive buffer.
 */
import { ByteView } from '../../base/byte-view.ts';
import { latin1Bytes } from '../../base/encodings.ts';
import { KeyView } from '../../base/key-view.ts';
import { toDataView } from '../../base/memory.ts';
import { readKind } from '../codec/value-kind.ts';
import type { CommandLike } from '../codec/borrowed-command.ts';

const toWord = (text: string): number =>
  toDataView(latin1Bytes(text.padEnd(4, '\0'))).getInt32(0, true);

/** A request such as `*2\r\n$3\r\nGET\r\n` is recognized by comparing its first three words and the line end. */
const GET_HEADER = toWord('*2\r\n');
const SET_HEADER = toWord('*3\r\n');
const NAME_HEADER = toWord('$3\r\n');
const GET = toWord('get\r');
const SET = toWord('set\r');
const LOWER_CASE = toWord('   ');
const NAME_BYTES = 13;
const INCR_NAME_HEADER = toWord('$4\r\n');
const INCR = toWord('incr');
const LOWER_CASE_WORD = toWord('    ');
const CRLF = toWord('\r\n');
const LF = 10;
const DOLLAR = 36;
/** The maximum number of length digits that the fast path handles. */
const MAX_DIGITS = 5;
/** A reusable command keeps its last buffer from being collected, so it must not refer to a large one. */
const MAX_BUFFER_BYTES = 256 * 1024;

const VALUE = new ByteView();

/**
 * Holds one GET, SET or INCR after another. The command is also the view of its key, because every further object would cost a
 * cache miss per request.
 */
export class ReusableCommand extends KeyView {
  f: 'get' | 'set' | 'add' = 'get';
  readonly key: KeyView = this;
  readonly command = this as CommandLike;
  valueStart = 0;
  valueLength = 0;

  get delta(): bigint {
    return 1n;
  }

  /** The value of a SET. The view is valid only until the value of another command is read. */
  get value(): ByteView {
    return VALUE.moveTo(this.data, this.valueStart, this.valueLength);
  }
}

export class FastPathReader {
  /** The start offset of the last argument read. */
  #start = 0;
  /** The last buffer that was read, in both forms. */
  #bytes: Uint8Array = new Uint8Array();
  #data = toDataView(this.#bytes);

  /**
   * Reads a GET, a SET or an INCR at offset `at` into `command`, and returns the offset after it. Returns −1 for any other command
   * or an incomplete request.
   */
  read(bytes: Uint8Array, at: number, command: ReusableCommand): number {
    const size = bytes.length;
    if (size - at < NAME_BYTES || size > MAX_BUFFER_BYTES) return -1;
    if (bytes !== this.#bytes) {
      this.#bytes = bytes;
      this.#data = toDataView(bytes);
    }
    const data = this.#data;
    const header = data.getInt32(at, true);
    const name = data.getInt32(at + 8, true) | LOWER_CASE;
    const isGet = header === GET_HEADER && name === GET;
    if (!isGet && !(header === SET_HEADER && name === SET))
      return header === GET_HEADER ? this.#readIncr(data, at, size, command) : -1;
    if (data.getInt32(at + 4, true) !== NAME_HEADER || data.getUint8(at + 12) !== LF) return -1;
    const keyEnd = this.#argument(data, at + NAME_BYTES, size);
    if (keyEnd < 0) return -1;
    command.moveTo(data, this.#start, keyEnd - this.#start);
    command.f = isGet ? 'get' : 'set';
    if (isGet) return keyEnd + 2;
    const valueEnd = this.#argument(data, keyEnd + 2, size);
    if (valueEnd < 0 || readKind(bytes, this.#start) !== undefined) return -1;
    command.valueStart = this.#start;
    command.valueLength = valueEnd - this.#start;
    return valueEnd + 2;
  }

  #readIncr(data: DataView, at: number, size: number, command: ReusableCommand): number {
    if (size - at <= NAME_BYTES || data.getInt32(at + 4, true) !== INCR_NAME_HEADER) return -1;
    const name = data.getInt32(at + 8, true) | LOWER_CASE_WORD;
    if (name !== INCR || data.getUint16(at + 12, true) !== CRLF) return -1;
    const keyEnd = this.#argument(data, at + NAME_BYTES + 1, size);
    if (keyEnd < 0) return -1;
    command.moveTo(data, this.#start, keyEnd - this.#start);
    command.f = 'add';
    return keyEnd + 2;
  }

  /** Finds the argument whose header is at `at` and returns its end, or −1 if the general parser must handle it. */
  #argument(data: DataView, at: number, size: number): number {
    if (at >= size || data.getUint8(at) !== DOLLAR) return -1;
    let length = 0;
    let next = at + 1;
    for (const limit = Math.min(next + MAX_DIGITS, size); next < limit; next++) {
      const digit = data.getUint8(next) - 48;
      if (digit < 0 || digit > 9) break;
      length = length * 10 + digit;
    }
    const end = next + 2 + length;
    if (next === at + 1 || end + 2 > size) return -1;
    if (data.getUint16(next, true) !== CRLF || data.getUint16(end, true) !== CRLF) return -1;
    this.#start = next + 2;
    return end;
  }
}
