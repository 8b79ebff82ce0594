/** A growable array of 32-bit integers. */
export class IntList {
  items: Int32Array;
  length = 0;

  constructor(capacity = 16) {
    this.items = new Int32Array(capacity);
  }

  /** Appends a number and returns its index. */
  push(x: number): number {
    if (this.length === this.items.length) this.#widen(this.length + 1);
    this.items[this.length] = x;
    return this.length++;
  }

  /** Appends `by` zeros and returns the index of the first. */
  grow(by: number): number {
    const index = this.length;
    this.length += by;
    if (this.length > this.items.length) this.#widen(this.length);
    return index;
  }

  /** Ensures capacity for `n` numbers in total. */
  reserve(n: number): void {
    if (n > this.items.length) this.#widen(n);
  }

  /** Returns a view of the contents, which is valid until the next push. */
  view(): Int32Array {
    return this.items.subarray(0, this.length);
  }

  #widen(minCapacity: number): void {
    const wider = new Int32Array(Math.max(2 * this.items.length + 16, minCapacity));
    wider.set(this.items);
    this.items = wider;
  }
}

/** Returns an array of `n` entries filled with −1. */
export function minusOnes(n: number): Int32Array {
  return new Int32Array(n).fill(-1);
}
