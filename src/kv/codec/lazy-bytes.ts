/** Byte strings that are too large to encode in one step, and are therefore encoded while they are read. */
import { Writer } from '../../base/bytes.ts';
import type { Codec } from './codecs.ts';

/** A byte string whose length is known in advance. Reading it in order takes time in proportion to the bytes read. */
export interface LazyBytes {
  readonly length: number;
  subarray(start: number, end: number): Uint8Array;
  /** Stops the encoding of bytes that will not be read. */
  discard(): void;
}

/** A writer that omits a lazy byte string, which must be the last field, and leaves it to the caller. */
export class HeadWriter extends Writer {
  body: LazyBytes | undefined;
}

/** Returns all bytes, however long it takes to encode them. */
export function toBytes(bytes: Uint8Array | LazyBytes): Uint8Array {
  return bytes instanceof Uint8Array ? bytes : bytes.subarray(0, bytes.length);
}

export function discardBytes(bytes: Uint8Array | LazyBytes): void {
  if (!(bytes instanceof Uint8Array)) bytes.discard();
}

/** Encodes either kind of byte string in the format of `Writer.bytes`. */
export const LAZY_BYTES: Codec<Uint8Array | LazyBytes> = {
  write(w, bytes) {
    w.uint(bytes.length);
    if (w instanceof HeadWriter && !(bytes instanceof Uint8Array)) w.body = bytes;
    else w.raw(toBytes(bytes));
  },
  read: (r) => r.copiedBytes(),
};
