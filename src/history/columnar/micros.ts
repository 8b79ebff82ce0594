/** A reusable buffer for the micro-operations of one event. */
import { growColumn } from './grow-column.ts';

export class Micros {
  n = 0;
  /** The function (WRITE or READ) and the key ID of each micro-operation. */
  f = new Int32Array(16);
  key = new Int32Array(16);
  /** The value, or the offset in `items` for a list. */
  v = new Int32Array(16);
  /** The length of each list. */
  length = new Int32Array(16);
  items = new Int32Array(64);
  /** The offset in `items` at which the next list starts. */
  free = 0;

  clear(): void {
    this.n = this.free = 0;
  }

  /** Appends a micro-operation. For a list read, `length` items must already be stored at `free`. */
  add(f: number, key: number, v: number, length = 0): void {
    const { n } = this;
    if (n === this.f.length) {
      this.f = growColumn(this.f);
      this.key = growColumn(this.key);
      this.v = growColumn(this.v);
      this.length = growColumn(this.length);
    }
    this.f[n] = f;
    this.key[n] = key;
    this.v[n] = v;
    this.length[n] = length;
    this.free += length;
    this.n = n + 1;
  }

  /** Stores a value ID as item `at` of the next list. */
  put(at: number, item: number): void {
    if (this.free + at === this.items.length) this.items = growColumn(this.items);
    this.items[this.free + at] = item;
  }
}
