/** The micro-operations of one event, as it tells them: room that is used again for the next. */
import { wider } from './wider.ts';

export class Micros {
  n = 0;
  /** Each a WRITE or a READ, with the number of its key. */
  f = new Int32Array(16);
  key = new Int32Array(16);
  /** The value; of a list where it begins in `items`. */
  v = new Int32Array(16);
  /** How long the list is. */
  length = new Int32Array(16);
  items = new Int32Array(64);
  /** Where the next list begins. */
  free = 0;

  clear(): void {
    this.n = this.free = 0;
  }

  /** `length`: of a list, which stands at `free`. */
  add(f: number, key: number, v: number, length = 0): void {
    const { n } = this;
    if (n === this.f.length) {
      this.f = wider(this.f);
      this.key = wider(this.key);
      this.v = wider(this.v);
      this.length = wider(this.length);
    }
    this.f[n] = f;
    this.key[n] = key;
    this.v[n] = v;
    this.length[n] = length;
    this.free += length;
    this.n = n + 1;
  }

  /** Puts the number of a value behind the end of the lists: the item `at` of the next one. */
  put(at: number, item: number): void {
    if (this.free + at === this.items.length) this.items = wider(this.items);
    this.items[this.free + at] = item;
  }
}
