/**
 * Hashes a key and its version. All replicas must get the same results, so the function has no secret, and is part of the
 * wire format. It consists of two lanes of MurmurHash3 with different constants.
 */
import { type BytesLike, ByteView } from '../../../base/byte-view.ts';
import { toDataView } from '../../../base/memory.ts';

/** The positions of keys are below this number, so that V8 stores them as small integers. */
export const POSITIONS = 2 ** 30;
/** Digests are below this number, so that the sum of two is exact. */
const DIGESTS = 2 ** 52;

/** The digest of a set of rows is the sum of theirs, so it depends neither on their order nor on how they are divided. */
export function addDigests(a: number, b: number): number {
  return a + b >= DIGESTS ? a + b - DIGESTS : a + b;
}

export class RowHash {
  /** The place of the key in the order of a state transfer. */
  position = 0;
  /** The number of bytes that have been hashed. */
  bytes = 0;
  #low = 0;
  #high = 0;

  begin(key: ByteView): void {
    this.#low = this.#high = 0;
    this.addBytes(key);
    this.position = finalize(this.#low) >>> 2;
  }

  addNumber(x: number): void {
    this.#addWord(x | 0);
    if (x > 0xffff_ffff) this.#addWord((x / 2 ** 32) | 0);
  }

  addBytes(bytes: BytesLike | null): void {
    if (bytes === null) return this.#addWord(-1);
    const { length } = bytes;
    const data = bytes instanceof ByteView ? bytes.data : toDataView(bytes);
    let at = bytes instanceof ByteView ? bytes.start : 0;
    const end = at + length;
    this.#addWord(length);
    for (; at + 4 <= end; at += 4) this.#addWord(data.getInt32(at, true));
    for (; at < end; at++) this.#addWord(data.getUint8(at));
    this.bytes += length;
  }

  get digest(): number {
    return (finalize(this.#high) >>> 12) * 2 ** 32 + (finalize(this.#low) >>> 0);
  }

  #addWord(word: number): void {
    const low = this.#low ^ Math.imul(rotate(Math.imul(word, 0xcc9e_2d51), 15), 0x1b87_3593);
    const high = this.#high ^ Math.imul(rotate(Math.imul(word, 0x239b_961b), 17), 0xab0e_9789);
    this.#low = (Math.imul(rotate(low, 13), 5) + 0x6654_6b64) | 0;
    this.#high = (Math.imul(rotate(high, 19), 5) + 0x561c_cd1b) | 0;
  }
}

function rotate(word: number, bits: number): number {
  return (word << bits) | (word >>> (32 - bits));
}

function finalize(word: number): number {
  const first = Math.imul(word ^ (word >>> 16), 0x85eb_ca6b);
  const second = Math.imul(first ^ (first >>> 13), 0xc2b2_ae35);
  return second ^ (second >>> 16);
}
