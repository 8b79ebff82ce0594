/**
 * Numbers the distinct values of a history, so that a checker can keep its state in typed arrays. A `Map` keyed by
 * `valueId` would serialize every value that is not a number, and is several times slower even for integers.
 */
import { allocate } from '../base/array-pool.ts';
import type { Value } from '../base/operation.ts';
import { growColumn } from '../history/columnar/grow-column.ts';
import { valueId } from './calls.ts';

/** Stands for a missing ID, position or rank in a typed array. */
export const NONE = -1;

/** The fields of an entry. The tag is twice the scope, plus 1 if the value is not a 32-bit integer. */
const NEXT = 0;
const TAG = 1;
const HASH = 2;
const FIELDS = 3;

/**
 * A chained hash table that assigns the IDs 0, 1, 2, … to values in order of insertion. Equal values in different
 * scopes get different IDs. A scope is a non-negative integer, typically the ID of a key.
 */
export class ValueIndex {
  size = 0;
  /** The buckets and the `NEXT` fields hold an ID plus 1, so that 0 ends a chain. */
  #buckets: Int32Array;
  #mask: number;
  #entries: Int32Array<ArrayBuffer>;
  /** The values by ID. A 32-bit integer is its own hash and is not stored here. */
  readonly #values: (Value | undefined)[] = [];

  /** `capacity` is the expected number of values. The table grows beyond it if necessary. */
  constructor(capacity = 0) {
    this.#mask = (1 << (32 - Math.clz32(Math.max(4, capacity) - 1))) - 1;
    this.#buckets = allocate(Int32Array, this.#mask + 1);
    this.#entries = allocate(Int32Array, FIELDS * Math.max(4, capacity));
  }

  static of(values: readonly (Value | undefined)[]): ValueIndex {
    const index = new ValueIndex(values.length);
    for (const value of values) index.add(value);
    return index;
  }

  /** Returns the ID of a value, or `NONE`. */
  find(value: Value | undefined, scope = 0): number {
    return isInt32(value)
      ? this.#match(this.#buckets[this.#bucket(2 * scope, value)] as number, 2 * scope, value)
      : this.#findStored(value, 2 * scope + 1, hashValue(value));
  }

  has(value: Value | undefined): boolean {
    return this.find(value) !== NONE;
  }

  /** Returns the ID of a value, and assigns the next ID if the value is new. */
  add(value: Value | undefined, scope = 0): number {
    if (!isInt32(value)) return this.#addStored(value, 2 * scope + 1);
    const id = this.find(value, scope);
    return id === NONE ? this.#insert(2 * scope, value) : id;
  }

  valueAt(id: number): Value {
    const isStored = (this.#field(id, TAG) & 1) === 1;
    return isStored ? (this.#values[id] as Value) : this.#field(id, HASH);
  }

  values(): Value[] {
    const values: Value[] = [];
    for (let id = 0; id < this.size; id++) values.push(this.valueAt(id));
    return values;
  }

  scopeAt(id: number): number {
    return this.#field(id, TAG) >> 1;
  }

  /** Removes all values, in time proportional to their number. */
  clear(): void {
    for (let id = 0; id < this.size; id++)
      this.#buckets[this.#bucket(this.#field(id, TAG), this.#field(id, HASH))] = 0;
    this.size = 0;
  }

  #field(id: number, field: number): number {
    return this.#entries[FIELDS * id + field] as number;
  }

  /** Runs of 64 consecutive integers get consecutive buckets, because workloads mostly count upwards. */
  #bucket(tag: number, hash: number): number {
    const run = Math.imul((hash >> 6) ^ Math.imul(tag, 0x85eb_ca6b), 0x9e37_79b1);
    return ((run >> Math.clz32(this.#mask)) + hash) & this.#mask;
  }

  /** Follows a chain from a link to the first entry with the tag and hash, and returns its ID or `NONE`. */
  #match(link: number, tag: number, hash: number): number {
    const entries = this.#entries;
    let id = link - 1;
    while (
      id !== NONE &&
      (entries[FIELDS * id + HASH] !== hash || entries[FIELDS * id + TAG] !== tag)
    )
      id = (entries[FIELDS * id + NEXT] as number) - 1;
    return id;
  }

  #findStored(value: Value | undefined, tag: number, hash: number): number {
    let id = this.#match(this.#buckets[this.#bucket(tag, hash)] as number, tag, hash);
    while (id !== NONE && !isSameValue(this.#values[id], value))
      id = this.#match(this.#field(id, NEXT), tag, hash);
    return id;
  }

  #addStored(value: Value | undefined, tag: number): number {
    const hash = hashValue(value);
    const id = this.#findStored(value, tag, hash);
    if (id !== NONE) return id;
    // A gap would turn the array into a slow dictionary.
    while (this.#values.length < this.size) this.#values.push(null);
    this.#values[this.size] = value;
    return this.#insert(tag, hash);
  }

  #insert(tag: number, hash: number): number {
    const id = this.size++;
    if (FIELDS * id === this.#entries.length) this.#grow(id);
    this.#entries[FIELDS * id + TAG] = tag;
    this.#entries[FIELDS * id + HASH] = hash;
    this.#link(id);
    return id;
  }

  #grow(entries: number): void {
    this.#entries = growColumn(this.#entries);
    this.#mask = 2 * this.#mask + 1;
    this.#buckets = allocate(Int32Array, this.#mask + 1);
    for (let id = 0; id < entries; id++) this.#link(id);
  }

  #link(id: number): void {
    const bucket = this.#bucket(this.#field(id, TAG), this.#field(id, HASH));
    this.#entries[FIELDS * id + NEXT] = this.#buckets[bucket] as number;
    this.#buckets[bucket] = id + 1;
  }
}

/** Returns whether two values have the same `valueId`, without serializing strings and lists. */
export function isSameValue(a: Value | undefined, b: Value | undefined): boolean {
  if (a === b) return true;
  if (isScalar(a) || isScalar(b)) return false;
  if (!Array.isArray(a) || !Array.isArray(b)) return valueId(a) === valueId(b);
  if (a.length !== b.length) return false;
  for (let i = 0; i < a.length; i++) if (!isSameValue(a[i], b[i])) return false;
  return true;
}

const scratch = new ValueIndex();

/** Returns whether the items of a list have distinct keys. */
export function hasDistinctKeys<T>(
  items: readonly T[],
  keyOf: (item: T, position: number) => Value,
): boolean {
  if (hasAscendingKeys(items, keyOf)) return true;
  scratch.clear();
  for (let i = 0; i < items.length; i++)
    if (scratch.add(keyOf(items[i] as T, i)) !== i) return false;
  return true;
}

/** Most maps are recorded in the order of their keys, which proves them distinct without hashing. */
function hasAscendingKeys<T>(
  items: readonly T[],
  keyOf: (item: T, position: number) => Value,
): boolean {
  let previous: number | string | undefined;
  for (let i = 0; i < items.length; i++) {
    const key = keyOf(items[i] as T, i);
    if (!isScalar(key)) return false;
    if (previous !== undefined && (typeof key !== typeof previous || key <= previous)) return false;
    previous = key;
  }
  return true;
}

function isScalar(value: Value | undefined): value is number | string {
  return typeof value === 'string' || Number.isFinite(value);
}

function isInt32(value: Value | undefined): value is number {
  return typeof value === 'number' && (value | 0) === value;
}

const FNV_PRIME = 0x0100_0193;

function hashValue(value: Value | undefined): number {
  if (value === undefined || value === null) return 0;
  // The terms cover the low bits, the high bits and the fraction. NaN and the infinities hash like null, as in JSON.
  if (typeof value === 'number') return value ^ (value / 2 ** 32) ^ ((value % 1) * 2 ** 31);
  let hash = 1;
  if (Array.isArray(value)) {
    for (const item of value as readonly Value[])
      hash = Math.imul(hash ^ (hash >>> 15) ^ hashValue(item), 0x9e37_79b1);
    return hash;
  }
  const text = typeof value === 'string' ? value : JSON.stringify(value);
  for (let i = 0; i < text.length; i++) hash = Math.imul(hash ^ text.charCodeAt(i), FNV_PRIME);
  return hash;
}
