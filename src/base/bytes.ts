/**
 * Encodes and decodes binary messages made of varints, length-prefixed byte strings and Latin-1 keys.
 *
 * Integers are unsigned LEB128 up to 2^53 − 1. A reader never reads past its end and never throws on a peer's input.
 * The first malformed field sets `failed` and all later reads return zero or empty values, so a decoder only needs to
 * check once, at the end.
 */
import { type BytesLike, ByteView } from './byte-view.ts';
import { latin1Bytes, latin1Text, utf8Bytes, utf8Text } from './encodings.ts';
import type { KeyLike } from './key-view.ts';
import { allocate, copyBytes, copyInto, copyRange, toDataView } from './memory.ts';

export class Writer {
  buffer: Uint8Array;
  length = 0;
  #dataView: DataView | undefined;

  constructor(capacity = 1024) {
    this.buffer = allocate(capacity);
  }

  reset(): void {
    this.length = 0;
  }

  /** Returns a view of the bytes written so far. It is valid only until the next write. */
  view(): Uint8Array {
    return this.buffer.subarray(0, this.length);
  }

  /** The whole buffer as a `DataView`. It is valid only until the next write. */
  get dataView(): DataView {
    return (this.#dataView ??= toDataView(this.buffer));
  }

  /** Reserves `bytes` more bytes and returns their offset. */
  reserve(bytes: number): number {
    const offset = this.length;
    if (offset + bytes > this.buffer.length) this.#grow(offset + bytes);
    this.length = offset + bytes;
    return offset;
  }

  #grow(minBytes: number): void {
    const larger = allocate(Math.max(this.buffer.length * 2, minBytes));
    larger.set(this.view());
    this.buffer = larger;
    this.#dataView = undefined;
  }

  /** Appends the `length` bytes at offset `start` of `source`. */
  copy(source: DataView, start: number, length: number): void {
    const offset = this.reserve(length);
    copyRange(this.dataView, offset, source, start, length);
  }

  u8(x: number): void {
    const offset = this.reserve(1);
    this.buffer[offset] = x;
  }

  bool(x: boolean): void {
    this.u8(x ? 1 : 0);
  }

  u32(x: number): void {
    const offset = this.reserve(4);
    writeU32(this.buffer, offset, x);
  }

  /** Writes an unsigned varint of up to 2^53 − 1. */
  uint(x: number): void {
    const offset = this.reserve(MAX_UINT_BYTES);
    this.length = writeUint(this.buffer, offset, x);
  }

  bytes(x: Uint8Array): void {
    this.uint(x.length);
    this.raw(x);
  }

  /** Writes a nullable byte string: 0 for null, and otherwise the length plus one followed by the bytes. */
  maybeBytes(x: BytesLike | null): void {
    if (x === null) {
      this.uint(0);
      return;
    }
    this.uint(x.length + 1);
    this.raw(x);
  }

  /** Appends bytes without a length prefix. */
  raw(x: BytesLike): void {
    if (x instanceof ByteView) return this.copy(x.data, x.start, x.length);
    const offset = this.reserve(x.length);
    copyInto(this.buffer, offset, x);
  }

  /** Writes a length-prefixed string of Latin-1 characters, one byte each. */
  latin1(x: string): void {
    if (x.length > MAX_LOOP_LENGTH) return this.bytes(latin1Bytes(x));
    this.uint(x.length);
    const offset = this.reserve(x.length);
    const { buffer } = this;
    for (let i = 0; i < x.length; i++) buffer[offset + i] = x.charCodeAt(i);
  }

  /** Writes a key in the format of `latin1`. */
  key(x: KeyLike): void {
    if (typeof x === 'string') return this.latin1(x);
    this.uint(x.length);
    this.copy(x.data, x.start, x.length);
  }

  utf8(x: string): void {
    this.bytes(utf8Bytes(x));
  }
}

export class Reader {
  readonly buffer: Uint8Array;
  at: number;
  readonly end: number;
  failed = false;

  constructor(bytes: Uint8Array, start = 0, end = bytes.length) {
    this.buffer = bytes;
    this.at = start;
    this.end = end;
  }

  /** Returns whether the whole input was consumed without error. */
  done(): boolean {
    return !this.failed && this.at === this.end;
  }

  /** Consumes `bytes` bytes and returns their offset, or fails and returns −1. */
  #take(bytes: number): number {
    if (this.failed || bytes > this.end - this.at) {
      this.failed = true;
      return -1;
    }
    const offset = this.at;
    this.at += bytes;
    return offset;
  }

  u8(): number {
    const offset = this.#take(1);
    return offset < 0 ? 0 : (this.buffer[offset] as number);
  }

  bool(): boolean {
    const x = this.u8();
    if (x > 1) this.failed = true;
    return x === 1;
  }

  u32(): number {
    const offset = this.#take(4);
    return offset < 0 ? 0 : readU32(this.buffer, offset);
  }

  uint(): number {
    const { buffer, at, end } = this;
    if (at >= end || this.failed) return this.#longUint();
    const first = buffer[at] as number;
    if (first < 0x80) {
      this.at = at + 1;
      return first;
    }
    if (at + 1 === end || (buffer[at + 1] as number) >= 0x80) return this.#longUint();
    this.at = at + 2;
    return (first & 0x7f) | ((buffer[at + 1] as number) << 7);
  }

  #longUint(): number {
    let value = 0;
    let scale = 1;
    for (let i = 0; i < 8; i++) {
      const byte = this.u8();
      value += (byte & 0x7f) * scale;
      if (byte < 0x80) {
        if (value > Number.MAX_SAFE_INTEGER) break;
        return value;
      }
      scale *= 0x80;
    }
    this.failed = true;
    return 0;
  }

  /** Reads a length-prefixed byte string. The result is a view, so it is valid only until the buffer is reused. */
  bytes(): Uint8Array {
    const length = this.uint();
    const offset = this.#take(length);
    return offset < 0 ? EMPTY : this.buffer.subarray(offset, offset + length);
  }

  maybeBytes(): Uint8Array | null {
    const length = this.uint();
    if (length === 0) return null;
    const offset = this.#take(length - 1);
    return offset < 0 ? null : this.buffer.subarray(offset, offset + length - 1);
  }

  /** Reads a length-prefixed byte string and returns a copy of it. */
  copiedBytes(): Uint8Array {
    const length = this.uint();
    const offset = this.#take(length);
    return offset < 0 ? EMPTY : copyBytes(this.buffer, offset, offset + length);
  }

  /** Reads a length-prefixed byte string that may be null, and returns a copy of it. */
  maybeCopiedBytes(): Uint8Array | null {
    const length = this.uint();
    if (length === 0) return null;
    const offset = this.#take(length - 1);
    return offset < 0 ? null : copyBytes(this.buffer, offset, offset + length - 1);
  }

  latin1(): string {
    const length = this.uint();
    const offset = this.#take(length);
    return offset < 0 ? '' : latin1Text(this.buffer, offset, offset + length);
  }

  utf8(): string {
    return utf8Text(this.bytes());
  }
}

/** The size of the longest varint. */
export const MAX_UINT_BYTES = 8;

/** Writes an unsigned varint at offset `at`, and returns the offset after it. */
export function writeUint(bytes: Uint8Array, at: number, x: number): number {
  let offset = at;
  let rest = x;
  while (rest >= 0x80) {
    // A bitwise operation keeps the low bits of any safe integer.
    bytes[offset++] = rest | 0x80;
    rest = rest < 0x8000_0000 ? rest >>> 7 : Math.floor(rest / 0x80);
  }
  bytes[offset] = rest;
  return offset + 1;
}

const EMPTY = new Uint8Array();
/** Up to this many bytes, a loop is faster than a native call. */
const MAX_LOOP_LENGTH = 32;

/** Writes a little-endian 32-bit integer. All wire formats are little-endian. */
export function writeU32(bytes: Uint8Array, at: number, x: number): void {
  bytes[at] = x;
  bytes[at + 1] = x >>> 8;
  bytes[at + 2] = x >>> 16;
  bytes[at + 3] = x >>> 24;
}

export function readU32(bytes: Uint8Array, at: number): number {
  return (
    (bytes[at]! | (bytes[at + 1]! << 8) | (bytes[at + 2]! << 16) | (bytes[at + 3]! << 24)) >>> 0
  );
}
