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
import { type BytesLike, ByteView, retainBytes } from '../../base/byte-view.ts';
import { writeU32 } from '../../base/bytes.ts';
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

const COMPARED_KEY = new KeyView();
const SCRATCH = new DataView(new ArrayBuffer(64));
/** The hashes of the keys that are about to be prefetched, which `prefetch` replaces by their likely rows. */
const EXPECTED = new Int32Array(128);

let secret: readonly [number, number] = [0, 0];

/** Sets the hash secret of all tables that are created later. A server must choose a random one. */
export function seedKeyTables(k0: number, k1: number): void {
  secret = [k0 | 0, k1 | 0];
}

export class KeyTable implements RowMatcher {
  /** The total size of the values and their keys. */
  dataBytes = 0;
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
  readonly #borrowedKey = new KeyView();
  readonly #borrowedValue = new ByteView();
  #expectedKeys = 0;
  #rowCount = 0;
  #size = 0;
  #freeRow = NO_ROW;

  constructor(fieldBytes: number) {
    this.#rowBytes = HEADER_BYTES + fieldBytes;
  }

  get size(): number {
    return this.#size;
  }

  /** The number of rows, including the free ones. */
  get rowCount(): number {
    return this.#rowCount;
  }

  isFree(row: number): boolean {
    return this.int(row, KEY_LENGTH) === ABSENT;
  }

  /** Returns the number of bytes that a row and its key occupy, without the value. */
  countKeyBytes(row: number): number {
    const length = this.int(row, KEY_LENGTH);
    return this.#rowBytes + (length > MAX_INLINE_KEY_BYTES ? length : 0);
  }

  /** The number of bytes in the pages of rows and blocks. */
  get pageBytes(): number {
    return this.#pages.reduce((sum, { bytes }) => sum + bytes.length, this.#blocks.bytes);
  }

  /** The number of bytes in free rows and blocks. */
  get freeBytes(): number {
    return (this.#rowCount - this.#size) * this.#rowBytes + this.#blocks.freeBytes;
  }

  /** Returns the row of a key, or `NO_ROW`. */
  find(key: KeyLike): number {
    const view = toView(key);
    // The guess may be left over from another key or table.
    const guess = EXPECTED[view.expectedAt] as number;
    if (view.hashedBy === this && guess >= 0 && guess < this.#rowCount && this.hasKey(guess, view))
      return guess;
    return this.#index.find(this.hash(view), view, this);
  }

  /** Announces a lookup to the next call of `prefetch`. */
  expect(key: KeyView): void {
    if (this.#expectedKeys === EXPECTED.length) return;
    key.expectedAt = this.#expectedKeys++;
    EXPECTED[key.expectedAt] = this.hash(key);
  }

  /**
   * Brings the rows and values of the expected keys into the processor's cache. A lookup waits for up to three cache misses
   * in turn, whereas the loads of each loop here are independent, so the processor overlaps them.
   */
  prefetch(): void {
    const count = this.#expectedKeys;
    this.#expectedKeys = 0;
    this.#index.guessRows(EXPECTED, count);
    const pages = this.#pages;
    const rowBytes = this.#rowBytes;
    let sum = 0;
    // The loop calls no function, because the misses overlap only while its body is short.
    for (let i = 0; i < count; i++) {
      const row = EXPECTED[i] as number;
      if (row < 0) continue;
      const { bytes } = pages[row >>> PAGE_BITS] as Page;
      const start = (row & ((1 << PAGE_BITS) - 1)) * rowBytes;
      // Rows are not aligned, so a row may span two cache lines.
      sum ^= (bytes[start] as number) ^ (bytes[start + rowBytes - 1] as number);
    }
    for (let i = 0; i < count && !this.#blocks.isEmpty; i++) {
      const row = EXPECTED[i] as number;
      const value = row < 0 ? null : this.borrowValue(row);
      if (value instanceof ByteView && value.length > 0) sum ^= value.data.getUint8(value.start);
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
      this.setInt(row, PAYLOAD, this.#store(view));
    } else {
      copyRange(this.#page(row).view, this.offset(row) + PAYLOAD, data, start, length);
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
    for (let row = 0; row < this.#rowCount; row++) if (!this.isFree(row)) yield row;
  }

  *keys(): Generator<Key, void> {
    for (let row = 0; row < this.#rowCount; row++) {
      const name = this.name(row);
      if (name !== undefined) yield name;
    }
  }

  /** Returns the key of a row as a string, or undefined if the row is free. */
  name(row: number): Key | undefined {
    return this.#names[row] ?? this.#decodeKey(row);
  }

  #decodeKey(row: number): Key | undefined {
    const name = this.isFree(row) ? undefined : String(this.key(row));
    if (row < MAX_CACHED_KEYS) this.#names[row] = name;
    return name;
  }

  /** Returns a view of the row's key, which is valid until the row is deleted. */
  key(row: number, view = new KeyView()): KeyView {
    const { view: data } = this.#page(row);
    const at = this.offset(row);
    const length = data.getInt32(at + KEY_LENGTH, true);
    if (length <= MAX_INLINE_KEY_BYTES) return view.moveTo(data, at + PAYLOAD, length);
    const reference = data.getInt32(at + PAYLOAD, true);
    return length > MAX_BLOCK_BYTES
      ? view.moveTo(toDataView(this.#large.at(reference)), 0, length)
      : view.moveTo(this.#blocks.view(reference), blockOffset(reference), length);
  }

  /** Like `key`, but the view is valid only until the next call. */
  borrowKey(row: number): KeyView {
    return this.key(row, this.#borrowedKey);
  }

  hasKey(row: number, key: KeyView): boolean {
    const { view } = this.#page(row);
    const at = this.offset(row);
    if (view.getInt32(at + KEY_LENGTH, true) !== key.length) return false;
    return key.length <= MAX_INLINE_KEY_BYTES
      ? key.occursAt(view, at + PAYLOAD)
      : isSameKey(key, this.key(row, COMPARED_KEY));
  }

  keyLength(row: number): number {
    return this.int(row, KEY_LENGTH);
  }

  /** Returns −1 for a null value. */
  valueLength(row: number): number {
    return this.int(row, VALUE_LENGTH);
  }

  hasValue(row: number): boolean {
    return this.int(row, VALUE_LENGTH) !== ABSENT;
  }

  /** Returns the value. Later changes to the table do not affect it. */
  value(row: number): Bytes | null {
    const { bytes, view } = this.#page(row);
    const at = this.offset(row);
    const length = view.getInt32(at + VALUE_LENGTH, true);
    if (length === ABSENT) return null;
    const start = valueOffset(view, at);
    return start + length <= at
      ? copyBytes(bytes, start, start + length)
      : this.#load(view.getInt32(start, true), length);
  }

  /** Returns the value without copying it. A view is valid only until the next call or change. */
  borrowValue(row: number): BytesLike | null {
    const { view } = this.#page(row);
    const at = this.offset(row);
    const length = view.getInt32(at + VALUE_LENGTH, true);
    if (length === ABSENT) return null;
    const start = valueOffset(view, at);
    if (start + length <= at) return this.#borrowedValue.moveTo(view, start, length);
    const reference = view.getInt32(start, true);
    return length > MAX_BLOCK_BYTES
      ? this.#large.at(reference)
      : this.#borrowedValue.moveTo(this.#blocks.view(reference), blockOffset(reference), length);
  }

  /** Stores a value, which must not be a view of this table. */
  setValue(row: number, value: BytesLike | null): void {
    const { bytes, view } = this.#page(row);
    const at = this.offset(row);
    const start = valueOffset(view, at);
    const inlineBytes = at - start;
    const oldLength = view.getInt32(at + VALUE_LENGTH, true);
    // V8 does not inline a `DataView` method whose arguments branch.
    const length = value === null ? ABSENT : value.length;
    view.setInt32(at + VALUE_LENGTH, length, true);
    if (length !== oldLength) {
      const keyLength = view.getInt32(at + KEY_LENGTH, true);
      if (oldLength !== ABSENT) this.dataBytes -= keyLength + oldLength;
      if (length !== ABSENT) this.dataBytes += keyLength + length;
    }
    if (oldLength > inlineBytes) {
      const reference = view.getInt32(start, true);
      if (length === oldLength && length <= MAX_BLOCK_BYTES) return this.#fill(reference, value!);
      this.#release(reference, oldLength);
    }
    if (value === null) return;
    if (length <= inlineBytes) write(bytes, view, start, value);
    else view.setInt32(start, this.#store(value), true);
  }

  /** Returns the buffer that holds the row, for accessing several fields at once. They begin at `offset(row)`. */
  fields(row: number): DataView {
    return this.#page(row).view;
  }

  /** Reads the signed 32-bit field at a byte offset. */
  int(row: number, field: number): number {
    return this.#page(row).view.getInt32(this.offset(row) + field, true);
  }

  setInt(row: number, field: number, x: number): void {
    // V8 fails to inline `setInt32` here.
    writeU32(this.#page(row).bytes, this.offset(row) + field, x);
  }

  /** Reads the 64-bit floating-point field at a byte offset. */
  float(row: number, field: number): number {
    return this.#page(row).view.getFloat64(this.offset(row) + field, true);
  }

  setFloat(row: number, field: number, x: number): void {
    this.#page(row).view.setFloat64(this.offset(row) + field, x, true);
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
  offset(row: number): number {
    return (row & ((1 << PAGE_BITS) - 1)) * this.#rowBytes + HEADER_BYTES;
  }

  #allocateRow(): number {
    if (this.#freeRow !== NO_ROW) {
      const row = this.#freeRow;
      this.#freeRow = this.int(row, VALUE_LENGTH);
      const at = this.offset(row);
      this.#page(row).bytes.fill(0, at, at + this.#rowBytes - HEADER_BYTES);
      return row;
    }
    const row = this.#rowCount++;
    const page = this.#pages[row >>> PAGE_BITS];
    if (page === undefined || this.offset(row) > page.bytes.length) {
      // The first page starts small and doubles, because the explorer creates many tables with one or two keys.
      const bytes = new Uint8Array(this.#rowBytes * Math.min(Math.max(2, 2 * row), 1 << PAGE_BITS));
      if (page !== undefined) bytes.set(page.bytes);
      this.#pages[row >>> PAGE_BITS] = { bytes, view: new DataView(bytes.buffer) };
    }
    return row;
  }

  /** Stores bytes outside the row and returns their reference. */
  #store(bytes: BytesLike): number {
    if (bytes.length > MAX_BLOCK_BYTES) return this.#large.add(retainBytes(bytes));
    const address = this.#blocks.allocate(bytes.length);
    this.#fill(address, bytes);
    return address;
  }

  #fill(address: number, bytes: BytesLike): void {
    write(this.#blocks.page(address), this.#blocks.view(address), blockOffset(address), bytes);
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

/** Copies a value to offset `at` of a page, which is given in both forms. */
function write(bytes: Uint8Array, view: DataView, at: number, value: BytesLike): void {
  if (value instanceof ByteView) copyRange(view, at, value.data, value.start, value.length);
  else copyInto(bytes, at, value);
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
