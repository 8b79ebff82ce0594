/**
 * A collection as a sequence of byte strings, accessed directly in the bytes of its value. Nothing is decoded, so
 * operations at either end cost the same for any length.
 *
 * The value consists of the type prefix, the number of entries (u32), and each entry between two copies of its length.
 * A length below 255 is one byte; otherwise it is the byte 255, with a u32 between it and the entry.
 */
import { readU32, writeU32 } from '../../../base/bytes.ts';
import { allocate } from '../../../base/memory.ts';
import type { Bytes } from '../../../base/operation.ts';
import { KIND_BYTES, type Kind, writeKind } from '../../codec/value-kind.ts';

const HEAD_BYTES = KIND_BYTES + 4;
const LONG_LENGTH_MARKER = 255;
/** The spare capacity at each end of a copied collection, in bytes, in addition to 1/64 of its size. */
const SPARE_BYTES = 16;

/** The maximum overhead of an entry, in bytes. */
export const ENTRY_BYTES = 10;

export class Entries {
  readonly kind: Kind;
  count: number;
  /** Whether `#bytes` is a private copy. The original value is never mutated. */
  changed = false;
  #bytes: Uint8Array;
  #start = HEAD_BYTES;
  #end: number;

  /** Opens the entries of `value`, which must be null or a collection of the given kind. */
  constructor(kind: Kind, value: Bytes | null) {
    this.kind = kind;
    this.#bytes = value ?? allocate(HEAD_BYTES);
    this.#end = this.#bytes.length;
    this.count = readU32(this.#bytes, KIND_BYTES);
  }

  /** The size of the encoded value, in bytes. */
  get size(): number {
    return HEAD_BYTES + this.#end - this.#start;
  }

  /** Returns the encoded value after a change, or null if the collection is empty and its key should be deleted. */
  value(): Bytes | null {
    if (this.count === 0) return null;
    const offset = this.#start - HEAD_BYTES;
    writeKind(this.#bytes, offset, this.kind);
    writeU32(this.#bytes, offset + KIND_BYTES, this.count);
    return this.#bytes.subarray(offset, this.#end);
  }

  /** Returns the entries in `[from, to)` as views, which are valid until the next change. */
  slice(from = 0, to = this.count): Bytes[] {
    const entries: Bytes[] = [];
    for (let at = this.#offset(from); entries.length < to - from; at = this.#after(at))
      entries.push(this.#entry(at));
    return entries;
  }

  at(index: number): Bytes {
    return this.#entry(this.#offset(index));
  }

  /** Returns the index of an entry, considering only every `step`-th one, or −1 if it is absent. */
  indexOf(wanted: Bytes, step = 1): number {
    const bytes = this.#bytes;
    const first = wanted.length < LONG_LENGTH_MARKER ? 1 : 5;
    for (let index = 0, at = this.#start; index < this.count; index++, at = this.#after(at)) {
      if (index % step !== 0 || this.#length(at) !== wanted.length) continue;
      // Compare from the end, because names often share a prefix.
      let i = wanted.length - 1;
      while (i >= 0 && bytes[at + first + i] === wanted[i]) i--;
      if (i < 0) return index;
    }
    return -1;
  }

  /** Replaces `removed` entries at `index` with `added`, moving whichever side is shorter. */
  splice(index: number, removed: number, added: readonly Bytes[] = []): void {
    if (removed === 0 && added.length === 0) return;
    const bytesBefore = this.#offset(index) - this.#start;
    const bytesAfter = this.#end - this.#offset(index + removed);
    const addedBytes = added.reduce((sum, { length }) => sum + spaceFor(length), 0);
    const growth = bytesBefore + addedBytes + bytesAfter - (this.#end - this.#start);
    const spareBytes =
      bytesBefore < bytesAfter ? this.#start - HEAD_BYTES : this.#bytes.length - this.#end;
    if (!this.changed || growth > spareBytes) this.#copy(Math.max(0, growth));
    const start = this.#start;
    const end = this.#end;
    if (bytesBefore < bytesAfter)
      this.#bytes.copyWithin((this.#start -= growth), start, start + bytesBefore);
    else this.#bytes.copyWithin((this.#end += growth) - bytesAfter, end - bytesAfter, end);
    let offset = this.#start + bytesBefore;
    for (const entry of added) offset = this.#put(offset, entry);
    this.count += added.length - removed;
  }

  #copy(growth: number): void {
    const usedBytes = this.#bytes.subarray(this.#start, this.#end);
    const spareCapacity = growth + SPARE_BYTES + (usedBytes.length >> 6);
    this.#start = HEAD_BYTES + spareCapacity;
    this.#end = this.#start + usedBytes.length;
    this.#bytes = allocate(this.#end + spareCapacity);
    this.#bytes.set(usedBytes, this.#start);
    this.changed = true;
  }

  /** Writes an entry and returns its end offset. */
  #put(at: number, entry: Bytes): number {
    const bytes = this.#bytes;
    const end = at + spaceFor(entry.length);
    bytes[at] = bytes[end - 1] = Math.min(entry.length, LONG_LENGTH_MARKER);
    if (entry.length >= LONG_LENGTH_MARKER) {
      writeU32(bytes, at + 1, entry.length);
      writeU32(bytes, end - 5, entry.length);
    }
    bytes.set(entry, at + (entry.length < LONG_LENGTH_MARKER ? 1 : 5));
    return end;
  }

  /** Returns the offset of an entry, scanning from the nearer end. */
  #offset(index: number): number {
    const isEarly = index <= this.count / 2;
    let offset = isEarly ? this.#start : this.#end;
    if (isEarly) for (let i = 0; i < index; i++) offset = this.#after(offset);
    else for (let i = this.count; i > index; i--) offset = this.#before(offset);
    return offset;
  }

  #entry(at: number): Bytes {
    const length = this.#length(at);
    const start = at + (length < LONG_LENGTH_MARKER ? 1 : 5);
    return this.#bytes.subarray(start, start + length);
  }

  #length(at: number): number {
    const lengthByte = this.#bytes[at] as number;
    return lengthByte < LONG_LENGTH_MARKER ? lengthByte : readU32(this.#bytes, at + 1);
  }

  #after(at: number): number {
    return at + spaceFor(this.#length(at));
  }

  #before(at: number): number {
    const lengthByte = this.#bytes[at - 1] as number;
    return (
      at - spaceFor(lengthByte < LONG_LENGTH_MARKER ? lengthByte : readU32(this.#bytes, at - 5))
    );
  }
}

function spaceFor(length: number): number {
  return length + (length < LONG_LENGTH_MARKER ? 2 : ENTRY_BYTES);
}
