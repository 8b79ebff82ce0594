/**
 * The operations of a register history in invocation order. Each one is eight adjacent integers, so that it fits in a
 * cache line. They are stored in chunks that never move and can be freed individually.
 */
import { growColumn } from './grow-column.ts';

/** The completion states of an operation. */
export const OPEN = 0;
export const OK = 1;
export const FAIL = 2;
export const INFO = 3;

/** The rank of a return that never happened. It equals `NEVER` in the checkers. */
export const NEVER_RETURNED = 0x7fff_ffff;

/** The number of integers per operation. */
export const STRIDE = 8;
/** The field that holds the index of the operation's name in `words`, times four, plus its completion state. */
export const KIND = 0;
/** The field that holds the key ID, or −1 if there is no key. */
export const KEY = 1;
/** The field that holds the event index of the invocation. */
export const EVENT = 2;
/**
 * The fields that hold the ranks of the invocation and the return among the key's events. A missing return is
 * `NEVER_RETURNED`.
 */
export const CALL = 3;
export const RET = 4;
/**
 * The fields that hold the argument. `SECOND` is `NONE` unless the argument is a pair. See `values.ts` for the
 * encoding.
 */
export const VALUE = 5;
export const SECOND = 6;
/**
 * The field that holds the value of a successful read, the `result` of another success, or the `observed` value of a
 * failure. It is `NONE` if there is none.
 */
export const RESULT = 7;

/** A chunk holds 2^BITS operations. */
const BITS = 15;
const CHUNK_SIZE = 1 << BITS;

export class Operations {
  readonly #chunks: Int32Array<ArrayBuffer>[] = [new Int32Array(STRIDE * 64)];
  n = 0;

  /** Allocates an operation and returns its index. */
  add(): number {
    const at = (this.n & (CHUNK_SIZE - 1)) * STRIDE;
    if (at === 0 && this.n > 0) this.#chunks.push(new Int32Array(STRIDE * CHUNK_SIZE));
    else if (at === this.#chunks[0]?.length) this.#chunks[0] = growColumn(this.#chunks[0]);
    return this.n++;
  }

  /** Appends a copy of the operation at offset `at` and returns its index. */
  copy(ops: Int32Array, at: number): number {
    const i = this.add();
    const to = chunkOffset(i);
    const chunk = this.chunkFor(i);
    for (let each = 0; each < STRIDE; each++) chunk[to + each] = ops[at + each] as number;
    return i;
  }

  /** Returns the chunk that holds an operation. `chunkOffset` gives its offset in the chunk. */
  chunkFor(i: number): Int32Array {
    return this.#chunks[i >>> BITS] as Int32Array;
  }

  /**
   * Yields each chunk with the index of its first operation. If `consume` is set, each chunk is freed after it is
   * yielded.
   */
  *chunks(consume = false): Iterable<readonly [Int32Array, number]> {
    for (let p = 0; p < this.#chunks.length; p++) {
      const length = STRIDE * Math.min(CHUNK_SIZE, this.n - p * CHUNK_SIZE);
      yield [(this.#chunks[p] as Int32Array).subarray(0, length), p * CHUNK_SIZE];
      if (consume) this.#chunks[p] = new Int32Array(0);
    }
  }
}

/** Returns the offset of an operation within its chunk. */
export function chunkOffset(i: number): number {
  return (i & (CHUNK_SIZE - 1)) * STRIDE;
}
