/**
 * Allocates small typed arrays from shared buffers. Allocating a buffer costs about a microsecond, which would dominate
 * the check of a history with many short keys. The arrays are zeroed and never reused.
 */
const POOL_BYTES = 1 << 16;
const MAX_POOLED_BYTES = 1 << 11;

let pool = new ArrayBuffer(0);
let used = 0;

interface TypedArrayType<T> {
  new (length: number): T;
  new (buffer: ArrayBuffer, offset: number, length: number): T;
  readonly BYTES_PER_ELEMENT: number;
}

/** Returns a zeroed array. It may share its buffer with others, so it must not be transferred to another thread. */
export function allocate<T>(Type: TypedArrayType<T>, length: number): T {
  // Such a length would corrupt `used`, and all later arrays would overlap.
  if (!(length >= 0)) throw new RangeError(`An array cannot have the length ${length}.`);
  const bytes = 8 * Math.ceil((length * Type.BYTES_PER_ELEMENT) / 8);
  if (bytes > MAX_POOLED_BYTES) return new Type(length);
  if (used + bytes > pool.byteLength) [pool, used] = [new ArrayBuffer(POOL_BYTES), 0];
  used += bytes;
  return new Type(pool, used - bytes, length);
}
