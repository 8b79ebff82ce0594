/**
 * Allocates small byte arrays from a shared slab, because a typed array with its own buffer is ten times as expensive
 * to create.
 */

const SLAB_BYTES = 8 * 1024;
/** The maximum size of an array that is allocated from the shared slab. Longer arrays get their own buffer. */
const MAX_POOLED_BYTES = SLAB_BYTES / 2;
/** Up to this many bytes, a loop is faster than a native call. */
const SHORT_BYTES = 128;
/** The same limit for a native call that needs no subarray. */
const SET_BYTES = 32;

let slab = new ArrayBuffer(SLAB_BYTES);
let usedBytes = 0;

/** Returns a zero-filled array of `length` bytes. */
export function allocate(length: number): Uint8Array {
  if (length > MAX_POOLED_BYTES) return new Uint8Array(length);
  if (usedBytes + length > SLAB_BYTES) {
    slab = new ArrayBuffer(SLAB_BYTES);
    usedBytes = 0;
  }
  const offset = usedBytes;
  usedBytes += length;
  return new Uint8Array(slab, offset, length);
}

/** Copies `bytes[start … end)`, for data that outlives the original buffer. */
export function copyBytes(bytes: Uint8Array, start = 0, end = bytes.length): Uint8Array {
  const copy = allocate(end - start);
  if (copy.length > SHORT_BYTES) copy.set(bytes.subarray(start, end));
  else for (let i = 0; i < copy.length; i++) copy[i] = bytes[start + i] as number;
  return copy;
}

/** Copies all of `source` to offset `at` of `target`. */
export function copyInto(target: Uint8Array, at: number, source: Uint8Array): void {
  if (source.length > SET_BYTES) target.set(source, at);
  else for (let i = 0; i < source.length; i++) target[at + i] = source[i] as number;
}

export function toDataView(bytes: Uint8Array): DataView {
  return new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
}

/** Copies `length` bytes from offset `start` of `source` to offset `at` of `target`. The ranges must not overlap. */
export function copyRange(
  target: DataView,
  at: number,
  source: DataView,
  start: number,
  length: number,
): void {
  if (length < 8) {
    for (let i = 0; i < length; i++) target.setUint8(at + i, source.getUint8(start + i));
  } else if (length <= 2 * SHORT_BYTES) {
    const last = length - 8;
    for (let i = 0; i < last; i += 8)
      target.setBigInt64(at + i, source.getBigInt64(start + i, true), true);
    // The last word may overlap the previous one, which saves a loop over the remaining bytes.
    target.setBigInt64(at + last, source.getBigInt64(start + last, true), true);
  } else toBytes(target, at, length).set(toBytes(source, start, length));
}

function toBytes({ buffer, byteOffset }: DataView, start: number, length: number): Uint8Array {
  return new Uint8Array(buffer, byteOffset + start, length);
}

/** Concatenates byte arrays. */
export function concatBytes(parts: readonly Uint8Array[]): Uint8Array {
  const result = allocate(parts.reduce((sum, { length }) => sum + length, 0));
  let offset = 0;
  for (const part of parts) {
    result.set(part, offset);
    offset += part.length;
  }
  return result;
}

/** Returns whether both arrays have the same contents, or both are null. */
export function sameBytes(a: Uint8Array | null, b: Uint8Array | null): boolean {
  if (a === null || b === null) return a === b;
  if (a.length !== b.length) return false;
  for (let i = 0; i < a.length; i++) if (a[i] !== b[i]) return false;
  return true;
}
