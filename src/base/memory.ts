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
