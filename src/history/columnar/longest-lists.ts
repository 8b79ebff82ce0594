/**
 * Stores the longest list read from each key of a list-append history in one shared array. Each key has a segment,
 * which moves to the end of the array when it overflows. A read that is a prefix of its key's longest list then needs
 * to store only its length.
 */
import { IntList } from '../../base/int-list.ts';
import type { Txns } from './txns.ts';

export class LongestLists {
  readonly #start = new IntList(1024);
  readonly #length = new IntList(1024);
  readonly #capacity = new IntList(1024);
  readonly #items = new IntList(1024);
  readonly #divergent: Int32Array[] = [];
  readonly #divergentKey: number[] = [];

  /** The number of keys that have been added. */
  get keys(): number {
    return this.#start.length;
  }

  /** Adds an empty list for the next key ID. */
  addKey(): void {
    this.#start.push(0);
    this.#length.push(0);
    this.#capacity.push(0);
  }

  /**
   * Records a read of a list of `n` value IDs. Returns `n` if the list is a prefix or an extension of the key's longest
   * list. Otherwise, the list is stored separately as divergent, and the result is −1 minus its index among the
   * divergent lists.
   */
  read(key: number, ids: Int32Array, from: number, n: number): number {
    const length = this.#length.items[key] as number;
    const start = this.#start.items[key] as number;
    const items = this.#items.items;
    const commonLength = n < length ? n : length;
    for (let i = 0; i < commonLength; i++)
      if (items[start + i] !== ids[from + i]) {
        this.#divergentKey.push(key);
        return -this.#divergent.push(ids.slice(from, from + n));
      }
    if (n > length) this.#extend(key, ids, from, n);
    return n;
  }

  /** Returns the longest lists and the divergent lists as the corresponding columns of `Txns`. */
  columns(keys: number): Pick<Txns, 'listStart' | 'listItems' | 'divergent'> {
    const listStart = new Int32Array(keys + 1);
    for (let k = 0; k < keys; k++)
      listStart[k + 1] = (listStart[k] as number) + (this.#length.items[k] as number);
    const listItems = new Int32Array(listStart[keys] as number);
    for (let k = 0, to = 0; k < keys; k++) {
      const from = this.#start.items[k] as number;
      const end = from + (this.#length.items[k] as number);
      for (let at = from; at < end; at++) listItems[to++] = this.#items.items[at] as number;
    }
    return { listStart, listItems, divergent: this.#divergent };
  }

  /**
   * Replaces a key's stored list if a read that diverged from it is longer, and re-encodes that key's reads in `v`
   * relative to the new list. Among reads of equal length, the earliest is kept.
   */
  relist(isRead: (m: number) => boolean, key: Int32Array, v: Int32Array): void {
    const longest = new Map<number, Int32Array>();
    for (const [i, list] of this.#divergent.entries()) {
      const k = this.#divergentKey[i] as number;
      const bestLength = longest.get(k)?.length ?? (this.#length.items[k] as number);
      if (list.length > bestLength) longest.set(k, list);
    }
    if (longest.size === 0) return;
    const previousLists = new Map([...longest.keys()].map((k) => [k, this.#view(k).slice()]));
    for (const [k, list] of longest) {
      this.#length.items[k] = 0;
      this.#extend(k, list, 0, list.length);
    }
    for (let m = 0; m < v.length; m++) {
      const list = longest.get(key[m] as number);
      if (list === undefined || !isRead(m)) continue;
      const encodedRead = v[m] as number;
      const read =
        encodedRead >= 0
          ? (previousLists.get(key[m] as number) as Int32Array).subarray(0, encodedRead)
          : (this.#divergent[-1 - encodedRead] as Int32Array);
      if (isPrefix(read, list)) v[m] = read.length;
      else if (encodedRead >= 0) v[m] = -this.#divergent.push(read.slice());
    }
  }

  #view(key: number): Int32Array {
    const start = this.#start.items[key] as number;
    return this.#items.items.subarray(start, start + (this.#length.items[key] as number));
  }

  #extend(key: number, ids: Int32Array, from: number, n: number): void {
    const length = this.#length.items[key] as number;
    if (n > (this.#capacity.items[key] as number)) this.#move(key, Math.max(8, 2 * n));
    const { items } = this.#items;
    const start = this.#start.items[key] as number;
    for (let i = length; i < n; i++) items[start + i] = ids[from + i] as number;
    this.#length.items[key] = n;
  }

  #move(key: number, capacity: number): void {
    const from = this.#start.items[key] as number;
    const length = this.#length.items[key] as number;
    const to = this.#items.grow(capacity);
    this.#items.items.copyWithin(to, from, from + length);
    this.#start.items[key] = to;
    this.#capacity.items[key] = capacity;
  }
}

function isPrefix(list: Int32Array, of: Int32Array): boolean {
  if (list.length > of.length) return false;
  for (let i = 0; i < list.length; i++) if (list[i] !== of[i]) return false;
  return true;
}
