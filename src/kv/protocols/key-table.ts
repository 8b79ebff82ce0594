/**
 * A hash table of a replica's records, optimized for random access to many keys, where cache misses dominate. A `Map`
 * touches four memory locations before it reaches the record. This table touches two, and none for a recently used key
 * such as that of an update in flight. Records cannot be removed individually, and iteration follows insertion order.
 */
import type { Key } from '../../base/operation.ts';

/** Up to this many records are searched linearly, which covers all of the explorer's states. */
const FEW = 8;
/**
 * The probe limit, which bounds the cost of adversarial keys. A key that finds no free slot goes into an overflow
 * `Map`.
 */
const MOST_PLACES = 32;
/** The size of the cache of recently used records. It must be a power of two. */
const LATELY = 4096;

export class KeyTable<R extends { readonly key: Key }> {
  #records: R[] = [];
  #hashes: number[] = [];
  /**
   * Each slot holds a record index + 1 in its low bits and the hash in its high bits, or 0 if it is free. The length is
   * a power of two.
   */
  #places = NONE;
  /** The cache of recently used records, and the hashes of their keys. */
  #lately: (R | undefined)[] = [];
  #latelyHashes = NONE;
  readonly #crowded = new Map<Key, R>();

  get size(): number {
    return this.#records.length;
  }

  get(key: Key): R | undefined {
    if (this.#places.length === 0) return this.#among(key);
    const hash = hashOf(key);
    const at = hash & (LATELY - 1);
    if (this.#latelyHashes[at] === hash) {
      const late = this.#lately[at];
      if (late?.key === key) return late;
    }
    const found = this.#find(hash, key);
    if (found !== undefined) this.#remember(hash, found);
    return found;
  }

  #remember(hash: number, record: R): void {
    const at = hash & (LATELY - 1);
    this.#latelyHashes[at] = hash;
    this.#lately[at] = record;
  }

  /** Adds a record. Its key must not be present yet. */
  add(record: R): void {
    const hash = hashOf(record.key);
    this.#records.push(record);
    this.#hashes.push(hash);
    const { size } = this;
    if (size <= FEW) return;
    if (size * 2 > this.#places.length) this.#grow();
    else this.#put(hash, size);
    this.#remember(hash, record);
  }

  clear(): void {
    this.#records = [];
    this.#hashes = [];
    this.#places = NONE;
    this.#lately = [];
    this.#latelyHashes = NONE;
    this.#crowded.clear();
  }

  values(): IterableIterator<R> {
    return this.#records.values();
  }

  *keys(): IterableIterator<Key> {
    for (const record of this.#records) yield record.key;
  }

  #among(key: Key): R | undefined {
    for (const record of this.#records) if (record.key === key) return record;
    return undefined;
  }

  #find(hash: number, key: Key): R | undefined {
    const places = this.#places;
    const mask = places.length - 1;
    for (let i = 0; i < MOST_PLACES; i++) {
      const place = places[(hash + i) & mask] as number;
      if (place === 0) return undefined;
      if (((place ^ hash) & ~mask) !== 0) continue;
      const record = this.#records[(place & mask) - 1] as R;
      if (record.key === key) return record;
    }
    return this.#crowded.get(key);
  }

  #grow(): void {
    if (this.#lately.length === 0) {
      this.#lately = Array(LATELY).fill(undefined);
      this.#latelyHashes = new Int32Array(LATELY);
    }
    this.#places = new Int32Array(Math.max(64, this.#places.length * 4));
    this.#crowded.clear();
    const hashes = this.#hashes;
    for (let i = 0; i < hashes.length; i++) this.#put(hashes[i] as number, i + 1);
  }

  #put(hash: number, number: number): void {
    const places = this.#places;
    const mask = places.length - 1;
    for (let i = 0; i < MOST_PLACES; i++) {
      const at = (hash + i) & mask;
      if (places[at] !== 0) continue;
      places[at] = (hash & ~mask) | number;
      return;
    }
    const record = this.#records[number - 1] as R;
    this.#crowded.set(record.key, record);
  }
}

const NONE = new Int32Array(0);

export function hashOf(key: Key): number {
  let hash = key.length;
  for (let i = 0; i < key.length; i++) hash = Math.imul(hash ^ key.charCodeAt(i), 0x9e37_79b1);
  return hash ^ (hash >>> 15);
}
