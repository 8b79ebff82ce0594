/**
 * Stores keys, their values and a few numbers per key in flat buffers, as MICA and HermesKV do, so that the garbage
 * collector has nothing to trace or move however many keys there are.
 *
 * Each key has a row of a fixed size:
 *
 * | bytes | contents |
 * | --- | --- |
 * | 0–3 | the key's length, or −1 in a free row |
 * | 4–7 | the value's length, or −1 for null; in a free row, the number of the next free row |
 * | 8–39 | the key and then the value; either one is replaced by a reference if it does not fit |
 * | from 40 | the owner's fields, such as a timestamp |
 *
 * A reference is the address of a block, or the index of an array that is too large for one. Row numbers depend only on
 * the order of insertions and deletions, never on the hash.
 */
import { latin1Bytes } from '../../base/encodings.ts';
import { isSameKey, type KeyLike, KeyView } from '../../base/key-view.ts';
import { copyBytes, copyInto, copyRange, toDataView } from '../../base/memory.ts';
import type { Bytes, Key } from '../../base/operation.ts';
import { BlockHeap, blockOffset, MAX_BLOCK_BYTES } from './block-heap.ts';
import { halfSipHash } from './half-siphash.ts';
import { HashIndex, keepLoads, NO_ROW, type RowMatcher } from './hash-index.ts';
import { SlotList } from './slot-list.ts';

export { NO_ROW };

/** Offsets are relative to the owner's fields. */
const KEY_LENGTH = -40;
const VALUE_LENGTH = -36;
const PAYLOAD = -32;
const HEADER_BYTES = 40;
const REFERENCE_BYTES = 4;
/** An inline key leaves enough space for a reference to its value. */
const MAX_INLINE_KEY_BYTES = -PAYLOAD - REFERENCE_BYTES;
const ABSENT = -1;
/** Rows are allocated in pages, because a single array would have to be copied whenever it grew. */
const PAGE_BITS = 14;

/**
 * The owner of a table with at most this many keys may cache what it decodes. The invariants of a simulated cluster read
 * the same few keys after every step.
 */
export const MAX_CACHED_KEYS = 4096;

interface Page {
  readonly bytes: Uint8Array;
  readonly view: DataView;
}

const SCRATCH = new DataView(new ArrayBuffer(64));
let prefetchedRows = new Int32Array(0);

let secret: readonly [number, number] = [0, 0];

/** Sets the hash secret of all tables that are created later. A server must choose a random one. */
export function seedKeyTables(k0: number, k1: number): void {
  secret = [k0 | 0, k1 | 0];
}

export class KeyTable implements RowMatcher {
  readonly #rowBytes: number;
  readonly #k0 = secret[0];
  readonly #k1 = secret[1];
  readonly #index = new HashIndex();
  readonly #pages: Page[] = [];
  readonly #blocks = new BlockHeap();
  /** Large arrays are shared with the caller rather than copied. Values are never modified in place. */
  readonly #large = new SlotList<Bytes>();
  /** The keys of the first rows as strings, once they have been listed. */
  readonly #names: (Key | undefined)[] = [];
  #rowCount = 0;
  #size = 0;
  #freeRow = NO_ROW;

  constructor(fieldBytes: number) {
    this.#rowBytes = HEADER_BYTES + fieldBytes;
  }

  get size(): number {
    return this.#size;
  }

  /** The number of bytes in the pages of rows and blocks. */
  get pageBytes(): number {
    return this.#pages.reduce((sum, { bytes }) => sum + bytes.length, this.#blocks.bytes);
  }

  /** Returns the row of a key, or `NO_ROW`. */
  find(key: KeyLike): number {
    const view = toView(key);
    return this.#index.find(this.hash(view), view, this);
  }

  /**
   * Brings the rows of these keys into the processor's cache. A lookup in a large table waits for two cache misses in
   * turn, whereas the loads of each loop here are independent, so the processor overlaps them.
   */
  prefetch(keys: readonly KeyView[]): void {
    const count = keys.length;
    if (prefetchedRows.length < count) prefetchedRows = new Int32Array(2 * count);
    const rows = prefetchedRows;
    for (let i = 0; i < count; i++) rows[i] = this.hash(keys[i] as KeyView);
    this.#index.guessRows(rows, count);
    this.#loadRows(rows, count);
  }

  /** The loop calls no function, because the misses overlap only while its body is short. */
  #loadRows(rows: Int32Array, count: number): void {
    const pages = this.#pages;
    const rowBytes = this.#rowBytes;
    let sum = 0;
    for (let i = 0; i < count; i++) {
      const row = rows[i] as number;
      if (row < 0) continue;
      const { bytes } = pages[row >>> PAGE_BITS] as Page;
      const start = (row & ((1 << PAGE_BITS) - 1)) * rowBytes;
      // Rows are not aligned, so a row may span two cache lines.
      sum ^= (bytes[start] as number) ^ (bytes[start + rowBytes - 1] as number);
    }
    keepLoads(sum);
  }

  /** Adds a key that is not in the table, with a null value and zero in all fields. Returns its row. */
  add(key: KeyLike): number {
    const view = toView(key);
    const { data, start, length } = view;
    const row = this.#allocateRow();
    this.setInt(row, KEY_LENGTH, length);
    this.setInt(row, VALUE_LENGTH, ABSENT);
    if (length > MAX_INLINE_KEY_BYTES) {
      this.setInt(row, PAYLOAD, this.#store(copyBytes(view.toBytes())));
    } else {
      copyRange(this.#page(row).view, this.#offset(row) + PAYLOAD, data, start, length);
    }
    this.#index.add(this.hash(view), row);
    this.#size++;
    return row;
  }

  /** Removes a key. The next key that is added reuses its row. */
  delete(row: number): void {
    const key = this.key(row);
    this.#index.remove(this.hash(key), row);
    this.setValue(row, null);
    if (key.length > MAX_INLINE_KEY_BYTES) this.#release(this.int(row, PAYLOAD), key.length);
    this.setInt(row, KEY_LENGTH, ABSENT);
    this.setInt(row, VALUE_LENGTH, this.#freeRow);
    if (row < this.#names.length) this.#names[row] = undefined;
    this.#freeRow = row;
    this.#size--;
  }

  /** Yields the rows in ascending order, which is the order of insertion unless a key was deleted. */
  *rows(): Generator<number, void> {
    for (let row = 0; row < this.#rowCount; row++)
      if (this.int(row, KEY_LENGTH) !== ABSENT) yield row;
  }

  *keys(): Generator<Key, void> {
    for (let row = 0; row < this.#rowCount; row++) {
      const name = this.#names[row] ?? this.#decodeKey(row);
      if (name !== undefined) yield name;
    }
  }

  #decodeKey(row: number): Key | undefined {
    const name = this.int(row, KEY_LENGTH) === ABSENT ? undefined : String(this.key(row));
    if (row < MAX_CACHED_KEYS) this.#names[row] = name;
    return name;
  }

  /** Returns a view of the row's key, which is valid until the row is deleted. */
  key(row: number): KeyView {
    const length = this.int(row, KEY_LENGTH);
    if (length <= MAX_INLINE_KEY_BYTES)
      return new KeyView(this.#page(row).view, this.#offset(row) + PAYLOAD, length);
    const reference = this.int(row, PAYLOAD);
    return length > MAX_BLOCK_BYTES
      ? new KeyView(toDataView(this.#large.at(reference)), 0, length)
      : new KeyView(this.#blocks.view(reference), blockOffset(reference), length);
  }

  hasKey(row: number, key: KeyView): boolean {
    const { view } = this.#page(row);
    const at = this.#offset(row);
    if (view.getInt32(at + KEY_LENGTH, true) !== key.length) return false;
    return key.length <= MAX_INLINE_KEY_BYTES
      ? key.occursAt(view, at + PAYLOAD)
      : isSameKey(key, this.key(row));
  }

  hasValue(row: number): boolean {
    return this.int(row, VALUE_LENGTH) !== ABSENT;
  }

  /** Returns the value. Later changes to the table do not affect it. */
  value(row: number): Bytes | null {
    const { bytes, view } = this.#page(row);
    const at = this.#offset(row);
    const length = view.getInt32(at + VALUE_LENGTH, true);
    if (length === ABSENT) return null;
    const start = valueOffset(view, at);
    return start + length <= at
      ? copyBytes(bytes, start, start + length)
      : this.#load(view.getInt32(start, true), length);
  }

  setValue(row: number, value: Bytes | null): void {
    const { bytes, view } = this.#page(row);
    const at = this.#offset(row);
    const start = valueOffset(view, at);
    const inlineBytes = at - start;
    const oldLength = view.getInt32(at + VALUE_LENGTH, true);
    if (oldLength > inlineBytes) this.#release(view.getInt32(start, true), oldLength);
    view.setInt32(at + VALUE_LENGTH, value === null ? ABSENT : value.length, true);
    if (value === null) return;
    if (value.length <= inlineBytes) copyInto(bytes, start, value);
    else view.setInt32(start, this.#store(value), true);
  }

  /** Reads the signed 32-bit field at a byte offset. */
  int(row: number, field: number): number {
    return this.#page(row).view.getInt32(this.#offset(row) + field, true);
  }

  setInt(row: number, field: number, x: number): void {
    this.#page(row).view.setInt32(this.#offset(row) + field, x, true);
  }

  /** Reads the 64-bit floating-point field at a byte offset. */
  float(row: number, field: number): number {
    return this.#page(row).view.getFloat64(this.#offset(row) + field, true);
  }

  setFloat(row: number, field: number, x: number): void {
    this.#page(row).view.setFloat64(this.#offset(row) + field, x, true);
  }

  hash(key: KeyView): number {
    if (key.hashedBy !== this) {
      key.hash = halfSipHash(key, this.#k0, this.#k1);
      key.hashedBy = this;
    }
    return key.hash;
  }

  #page(row: number): Page {
    return this.#pages[row >>> PAGE_BITS] as Page;
  }

  /** Returns the offset of the row's fields in its page. */
  #offset(row: number): number {
    return (row & ((1 << PAGE_BITS) - 1)) * this.#rowBytes + HEADER_BYTES;
  }

  #allocateRow(): number {
    if (this.#freeRow !== NO_ROW) {
      const row = this.#freeRow;
      this.#freeRow = this.int(row, VALUE_LENGTH);
      const at = this.#offset(row);
      this.#page(row).bytes.fill(0, at, at + this.#rowBytes - HEADER_BYTES);
      return row;
    }
    const row = this.#rowCount++;
    const page = this.#pages[row >>> PAGE_BITS];
    if (page === undefined || this.#offset(row) > page.bytes.length) {
      // The first page starts small and doubles, because the explorer creates many tables with one or two keys.
      const bytes = new Uint8Array(this.#rowBytes * Math.min(Math.max(2, 2 * row), 1 << PAGE_BITS));
      if (page !== undefined) bytes.set(page.bytes);
      this.#pages[row >>> PAGE_BITS] = { bytes, view: new DataView(bytes.buffer) };
    }
    return row;
  }

  /** Stores bytes outside the row and returns their reference. */
  #store(bytes: Bytes): number {
    if (bytes.length > MAX_BLOCK_BYTES) return this.#large.add(bytes);
    const address = this.#blocks.allocate(bytes.length);
    copyInto(this.#blocks.page(address), blockOffset(address), bytes);
    return address;
  }

  #load(reference: number, length: number): Bytes {
    if (length > MAX_BLOCK_BYTES) return this.#large.at(reference);
    const start = blockOffset(reference);
    return copyBytes(this.#blocks.page(reference), start, start + length);
  }

  #release(reference: number, length: number): void {
    if (length > MAX_BLOCK_BYTES) this.#large.remove(reference);
    else this.#blocks.free(reference, length);
  }
}

/** Returns the offset of the value, or of its reference, in the row whose fields are at `at`. */
function valueOffset(view: DataView, at: number): number {
  const keyLength = view.getInt32(at + KEY_LENGTH, true);
  return at + PAYLOAD + (keyLength > MAX_INLINE_KEY_BYTES ? REFERENCE_BYTES : keyLength);
}

/** A short string is encoded into a shared buffer, so its view is valid only until the next call. */
export function toView(key: KeyLike): KeyView {
  if (typeof key !== 'string') return key;
  if (key.length > SCRATCH.byteLength)
    return new KeyView(toDataView(latin1Bytes(key)), 0, key.length);
  for (let i = 0; i < key.length; i++) SCRATCH.setUint8(i, key.charCodeAt(i));
  return new KeyView(SCRATCH, 0, key.length);
}
