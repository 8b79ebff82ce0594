/** Refers to bytes inside a larger buffer. Unlike a typed array, a view can be moved, so one object serves many values. */
import { copyBytes } from './memory.ts';
import type { Bytes } from './operation.ts';

const NO_DATA = new DataView(new ArrayBuffer(0));

/** The buffer is a `DataView`, so that the bytes are hashed, compared and copied four at a time. */
export class ByteView {
  // The fields are only declared, because V8 runs field initializers as a separate call for each new object.
  declare data: DataView;
  declare start: number;
  declare length: number;

  constructor(data: DataView = NO_DATA, start = 0, length = 0) {
    this.data = data;
    this.start = start;
    this.length = length;
  }

  moveTo(data: DataView, start: number, length: number): this {
    // Storing a reference costs a write barrier, and consecutive values are usually in the same buffer.
    if (this.data !== data) this.data = data;
    this.start = start;
    this.length = length;
    return this;
  }

  /** Returns the bytes without copying them. */
  toBytes(): Uint8Array {
    return new Uint8Array(this.data.buffer, this.data.byteOffset + this.start, this.length);
  }
}

/** A value in either form. A view is borrowed: its owner will move it, so it must not be stored. */
export type BytesLike = Bytes | ByteView;

/** Returns the value in a form that may be stored, which is a copy if it is borrowed. */
export function retainBytes<T extends Bytes | null>(value: T | ByteView): T | Bytes {
  return value instanceof ByteView ? copyBytes(value.toBytes()) : value;
}
