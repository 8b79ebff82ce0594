/**
 * A fast path for the two requests that clients send most, `GET key` and `SET key value`, in the form that every
 * library uses: arrays of bulk strings. They are read directly into a command, without an array of arguments, and
 * the key stays in the receive buffer.
 */
import { KeyView } from '../../base/key-view.ts';
import { copyBytes, toDataView } from '../../base/memory.ts';
import type { Command } from '../../base/operation.ts';
import { readKind } from '../codec/value-kind.ts';

const CR = 13;
const LF = 10;
const STAR = 42;
const DOLLAR = 36;
/** The length in bytes of a request's array header and three-letter command name, such as `*2\r\n$3\r\nGET\r\n`. */
const NAME_BYTES = 13;
/** The maximum number of length digits that the fast path handles. */
const MAX_DIGITS = 5;

export class FastPathReader {
  /** The end offset of the last command read. */
  end = 0;
  /** The start offset of the last argument read. */
  #start = 0;
  /** The last buffer that held a command, in both forms. */
  #bytes: Uint8Array | undefined;
  #data: DataView | undefined;

  /** Reads a GET or SET request at offset `at`. Returns undefined for any other command or an incomplete request. */
  read(bytes: Uint8Array, at: number): Command<KeyView> | undefined {
    if (bytes.length - at < NAME_BYTES || bytes[at] !== STAR) return undefined;
    const get = bytes[at + 1] === 50 && isNamed(bytes, at, 103, 101);
    if (!get && !(bytes[at + 1] === 51 && isNamed(bytes, at, 115, 101))) return undefined;
    const keyEnd = this.#argument(bytes, at + NAME_BYTES);
    if (keyEnd < 0) return undefined;
    if (bytes !== this.#bytes) [this.#bytes, this.#data] = [bytes, toDataView(bytes)];
    const key = new KeyView(this.#data as DataView, this.#start, keyEnd - this.#start);
    if (get) {
      this.end = keyEnd + 2;
      return { f: 'get', key };
    }
    const valueEnd = this.#argument(bytes, keyEnd + 2);
    if (valueEnd < 0 || readKind(bytes, this.#start) !== undefined) return undefined;
    this.end = valueEnd + 2;
    return { f: 'set', key, value: copyBytes(bytes, this.#start, valueEnd) };
  }

  /** Finds the argument whose header is at `at` and returns its end, or −1 if the general parser must handle it. */
  #argument(bytes: Uint8Array, at: number): number {
    if (bytes[at] !== DOLLAR) return -1;
    let length = 0;
    let next = at + 1;
    for (const limit = next + MAX_DIGITS; next < limit; next++) {
      const digit = (bytes[next] as number) - 48;
      if (!(digit >= 0 && digit <= 9)) break;
      length = length * 10 + digit;
    }
    const start = next + 2;
    const end = start + length;
    const isComplete = next > at + 1 && end + 2 <= bytes.length;
    if (!isComplete || !isLineEnd(bytes, next) || !isLineEnd(bytes, end)) return -1;
    this.#start = start;
    return end;
  }
}

/** Reports whether the request's name is the three letters `first`, `second` and T, in either case. */
function isNamed(bytes: Uint8Array, at: number, first: number, second: number): boolean {
  return (
    isLineEnd(bytes, at + 2) &&
    bytes[at + 4] === DOLLAR &&
    bytes[at + 5] === 51 &&
    isLineEnd(bytes, at + 6) &&
    ((bytes[at + 8] as number) | 32) === first &&
    ((bytes[at + 9] as number) | 32) === second &&
    ((bytes[at + 10] as number) | 32) === 116 &&
    isLineEnd(bytes, at + 11)
  );
}

function isLineEnd(bytes: Uint8Array, at: number): boolean {
  return bytes[at] === CR && bytes[at + 1] === LF;
}
