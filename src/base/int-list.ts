/** A growable array of 32-bit integers. */
export class IntList {
  a: Int32Array;
  n = 0;

  constructor(capacity = 16) {
    this.a = new Int32Array(capacity);
  }

  /** Appends a number and returns its index. */
  push(x: number): number {
    if (this.n === this.a.length) this.#widen(this.n + 1);
    this.a[this.n] = x;
    return this.n++;
  }

  /** Appends `by` zeros and returns the index of the first. */
  grow(by: number): number {
    const index = this.n;
    this.n += by;
    if (this.n > this.a.length) this.#widen(this.n);
    return index;
  }

  /** Ensures capacity for `n` numbers in total. */
  reserve(n: number): void {
    if (n > this.a.length) this.#widen(n);
  }

  /** Returns a view of the contents, which is valid until the next push. */
  view(): Int32Array {
    return this.a.subarray(0, this.n);
  }

  #widen(minCapacity: number): void {
    const wider = new Int32Array(Math.max(2 * this.a.length + 16, minCapacity));
    wider.set(this.a);
    this.a = wider;
  }
}

/** Returns an array of `n` entries filled with −1. */
export function minusOnes(n: number): Int32Array {
  return new Int32Array(n).fill(-1);
}
