/**
 * A hash table of the records that are in use, chained through the records themselves. It is small enough to stay in the
 * processor's cache, so an ACK or a VAL finds its record without touching the large table.
 */
import { isSameKey, type KeyLike } from '../../../base/key-view.ts';

export interface Chained<R> {
  readonly key: KeyLike;
  readonly hash: number;
  next: R | undefined;
}

export class LoadedRecords<R extends Chained<R>> {
  /** The number of buckets is a power of two. */
  #buckets: (R | undefined)[] = [undefined];
  #size = 0;

  get size(): number {
    return this.#size;
  }

  find(hash: number, key: KeyLike): R | undefined {
    let rec = this.#buckets[hash & (this.#buckets.length - 1)];
    while (rec !== undefined && !(rec.hash === hash && isSameKey(rec.key, key))) rec = rec.next;
    return rec;
  }

  /** Returns whether a key with this hash is probably loaded. */
  mayHave(hash: number): boolean {
    let rec = this.#buckets[hash & (this.#buckets.length - 1)];
    while (rec !== undefined && rec.hash !== hash) rec = rec.next;
    return rec !== undefined;
  }

  add(rec: R): void {
    if (2 * ++this.#size > this.#buckets.length) {
      const records = this.values();
      this.#buckets = Array<R | undefined>(4 * this.#buckets.length).fill(undefined);
      for (const each of records) this.#link(each);
    }
    this.#link(rec);
  }

  remove(rec: R): void {
    const bucket = rec.hash & (this.#buckets.length - 1);
    let previous = this.#buckets[bucket] as R;
    if (previous === rec) this.#buckets[bucket] = rec.next;
    else {
      while (previous.next !== rec) previous = previous.next as R;
      previous.next = rec.next;
    }
    rec.next = undefined;
    this.#size--;
  }

  /** The order depends on the hash secret. */
  values(): R[] {
    const records: R[] = [];
    for (const first of this.#buckets)
      for (let rec = first; rec !== undefined; rec = rec.next) records.push(rec);
    return records;
  }

  #link(rec: R): void {
    const bucket = rec.hash & (this.#buckets.length - 1);
    rec.next = this.#buckets[bucket];
    this.#buckets[bucket] = rec;
  }
}
