/**
 * Operations of a history of registers in the order of their invocations, eight numbers each, side by side so that
 * one look into memory gets them all. They stand in pieces that never move, and that can be let go one by one.
 */
import { wider } from './wider.ts';

/** Ends of an operation. */
export const OPEN = 0;
export const OK = 1;
export const FAIL = 2;
export const INFO = 3;

/** Rank of a return that never came, as in the checkers. */
export const NEVER_RETURNED = 0x7fff_ffff;

/** Numbers for each operation. */
export const STRIDE = 8;
/** Four times the number of its name among `words`, and how it ended. */
export const KIND = 0;
/** Number of the key; −1: none. */
export const KEY = 1;
/** Event number of the invocation. */
export const EVENT = 2;
/** Ranks among the events of the key that are calls or known returns; `NEVER_RETURNED`. */
export const CALL = 3;
export const RET = 4;
/** The value asked for, or the two of a pair (the second is `NONE` where it is none); see `values.ts`. */
export const VALUE = 5;
export const SECOND = 6;
/** What a successful read saw; of other successes `result`, of a failure `observed`. `NONE`: nothing. */
export const ANSWER = 7;

/** Operations of a piece. */
const BITS = 15;
const PIECE = 1 << BITS;

export class Operations {
  readonly #pieces: Int32Array<ArrayBuffer>[] = [new Int32Array(STRIDE * 64)];
  n = 0;

  /** Makes room for one more; answers with its number. */
  add(): number {
    const at = (this.n & (PIECE - 1)) * STRIDE;
    if (at === 0 && this.n > 0) this.#pieces.push(new Int32Array(STRIDE * PIECE));
    else if (at === this.#pieces[0]?.length) this.#pieces[0] = wider(this.#pieces[0]);
    return this.n++;
  }

  /** One more, the same as that which stands there; answers with its number. */
  copy(ops: Int32Array, at: number): number {
    const i = this.add();
    const to = placeOf(i);
    const piece = this.pieceOf(i);
    for (let each = 0; each < STRIDE; each++) piece[to + each] = ops[at + each] as number;
    return i;
  }

  /** The piece with an operation, which stands there at `placeOf`. */
  pieceOf(i: number): Int32Array {
    return this.#pieces[i >>> BITS] as Int32Array;
  }

  /** All pieces, each with the number of its first operation. `last`: they are let go behind it. */
  *pieces(last = false): Iterable<readonly [Int32Array, number]> {
    for (let p = 0; p < this.#pieces.length; p++) {
      const length = STRIDE * Math.min(PIECE, this.n - p * PIECE);
      yield [(this.#pieces[p] as Int32Array).subarray(0, length), p * PIECE];
      if (last) this.#pieces[p] = new Int32Array(0);
    }
  }
}

/** Where an operation begins in its piece. */
export function placeOf(i: number): number {
  return (i & (PIECE - 1)) * STRIDE;
}
