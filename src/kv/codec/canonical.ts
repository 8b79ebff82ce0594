/** Serializes plain data, including maps, bytes, bigints and `Infinity`, so that equal data yields equal bytes. */

import { utf8Bytes, utf8Text } from '../../base/encodings.ts';

/**
 * Serializes data to its canonical bytes. Maps are sorted by key, but the fields of plain objects must always be
 * created in the same order.
 */
export function toCanonical(data: unknown): Uint8Array {
  return utf8Bytes(canonicalText(data));
}

/** Serializes data to JSON text that is identical for equal data. */
export function canonicalText(data: unknown): string {
  return JSON.stringify(data, tag);
}

/** Deserializes the bytes that `toCanonical` produced. */
export function fromCanonical(bytes: Uint8Array): unknown {
  return JSON.parse(utf8Text(bytes), untag);
}

/**
 * A `JSON.stringify` replacer that tags the values that JSON cannot represent. It reads `this[name]`, because a Node
 * buffer in `value` has already been converted by `toJSON`.
 */
function tag(this: Record<string, unknown>, name: string, value: unknown): unknown {
  const raw = this[name];
  if (raw instanceof Uint8Array) return { $bytes: raw.toBase64() };
  if (value instanceof Uint8Array) return { $bytes: value.toBase64() };
  if (typeof raw === 'bigint') return { $int: String(raw) };
  if (raw === Infinity) return { $infinity: true };
  if (!(value instanceof Map)) return value;
  return { $map: [...value].toSorted(([a], [b]) => (a < b ? -1 : 1)) };
}

function untag(_name: string, value: unknown): unknown {
  if (value === null || typeof value !== 'object') return value;
  if ('$bytes' in value) return Uint8Array.fromBase64(value.$bytes as string);
  if ('$int' in value) return BigInt(value.$int as string);
  if ('$infinity' in value) return Infinity;
  if ('$map' in value) return new Map(value.$map as [unknown, unknown][]);
  return value;
}
