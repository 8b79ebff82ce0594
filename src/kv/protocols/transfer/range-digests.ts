/**
 * Divides a replica's keys into equal ranges of their hashes, and sums the digests of the rows in each (T-1). The table is
 * read in slices, because a million rows at once would delay the renewal of the lease.
 *
 * A key that is first written later in the epoch is omitted, because it reaches the other members as an update.
 */
import { POSITIONS, RowHash, addDigests } from './row-hash.ts';

/** A changed key costs a transfer of about this size, and the digests then take under 1% of the size of the data. */
const RANGE_BYTES = 1024;
/** The digests of this many ranges fit into one packet. */
const MIN_RANGES = 64;
export const MAX_RANGE_BITS = 24;
/** Hashing this many bytes takes a few milliseconds. */
const SLICE_BYTES = 4 * 1024 * 1024;
const NO_ROW = -1;

/** The digests of consecutive ranges that each have `width` positions, beginning with the position `offset`. */
export interface DigestSpan {
  readonly offset: number;
  readonly width: number;
  readonly digests: ArrayLike<number>;
}

/** Returns the digest of the positions from `start` up to `end`, which must be boundaries of the span's ranges. */
export function sumDigests(
  { offset, width, digests }: DigestSpan,
  start: number,
  end: number,
): number {
  let sum = 0;
  for (let at = start; at < end; at += width)
    sum = addDigests(sum, digests[(at - offset) / width] as number);
  return sum;
}

export class RangeDigests implements DigestSpan {
  readonly offset = 0;
  /** The number of ranges is a power of two, so that those of any two replicas are nested. */
  readonly bits: number;
  readonly width: number;
  readonly digests: Float64Array;
  /** The rows of each range form a linked list. */
  readonly #firstRows: Int32Array;
  readonly #nextRows: Int32Array;
  readonly #positions: Int32Array;
  #row = 0;

  constructor(rowCount: number, dataBytes: number) {
    const ranges = Math.min(2 * rowCount, Math.max(MIN_RANGES, dataBytes / RANGE_BYTES));
    this.bits = Math.min(Math.floor(Math.log2(Math.max(1, ranges))), MAX_RANGE_BITS);
    this.width = POSITIONS >> this.bits;
    this.digests = new Float64Array(1 << this.bits);
    this.#firstRows = new Int32Array(1 << this.bits).fill(NO_ROW);
    this.#nextRows = new Int32Array(rowCount);
    this.#positions = new Int32Array(rowCount);
  }

  get isComplete(): boolean {
    return this.#row === this.#positions.length;
  }

  /** Adds the next slice. `hashRow` returns false for a row that holds no version. */
  extend(maxRows: number, hashRow: (row: number, hash: RowHash) => boolean): void {
    const hash = new RowHash();
    const end = Math.min(this.#positions.length, this.#row + maxRows);
    for (; this.#row < end && hash.bytes < SLICE_BYTES; this.#row++) {
      const row = this.#row;
      if (!hashRow(row, hash)) continue;
      const range = Math.floor(hash.position / this.width);
      this.digests[range] = addDigests(this.digests[range] as number, hash.digest);
      this.#positions[row] = hash.position;
      this.#nextRows[row] = this.#firstRows[range] as number;
      this.#firstRows[range] = row;
    }
  }

  getPosition(row: number): number {
    return this.#positions[row] as number;
  }

  /** Lists the rows whose positions are from `start` up to `end`, in no particular order. */
  listRows(start: number, end: number): number[] {
    const rows: number[] = [];
    for (let range = Math.floor(start / this.width); range * this.width < end; range++) {
      let row = this.#firstRows[range] as number;
      for (; row !== NO_ROW; row = this.#nextRows[row] as number)
        if (start <= this.getPosition(row) && this.getPosition(row) < end) rows.push(row);
    }
    return rows;
  }
}
