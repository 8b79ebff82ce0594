/**
 * Distinguishes strings from collections, both of which are opaque bytes to a protocol. A collection begins with a
 * magic prefix and a type byte; a string that begins with the prefix is rejected.
 */
import type { ByteView } from '../../base/byte-view.ts';
import type { Bytes } from '../../base/operation.ts';

/** The type names of Redis's TYPE command. The indexes are persisted, so new types must be appended. */
const KINDS = ['list', 'set', 'hash', 'zset', 'stream'] as const;
export type Kind = (typeof KINDS)[number];

/**
 * The magic prefix that marks a value as a collection. It is random except for the first byte, which never occurs in
 * UTF-8.
 */
const MAGIC = Uint8Array.of(248, 61, 177, 9, 226, 94, 135, 28, 203, 112, 5, 154, 71, 238, 163);

export const KIND_BYTES = MAGIC.length + 1;

export const WRONG_TYPE_MESSAGE = 'Operation against a key holding the wrong kind of value';
export const RESERVED_PREFIX_MESSAGE = `a string may not begin with the ${KIND_BYTES} bytes that mark a collection`;

/** Returns the type of the collection that starts at offset `at`, or undefined for a string. */
export function readKind(value: Bytes, at = 0): Kind | undefined {
  for (let i = 0; i < MAGIC.length; i++) if (value[at + i] !== MAGIC[i]) return undefined;
  return KINDS[value[at + MAGIC.length] ?? -1];
}

export function isCollection(value: Bytes | null): boolean {
  return value !== null && readKind(value) !== undefined;
}

/** Returns false if the value is certainly a string. It examines only the first byte. */
export function mayBeCollection({ data, start, length }: ByteView): boolean {
  return length >= KIND_BYTES && data.getUint8(start) === MAGIC[0];
}

export function writeKind(bytes: Uint8Array, at: number, kind: Kind): void {
  bytes.set(MAGIC, at);
  bytes[at + MAGIC.length] = KINDS.indexOf(kind);
}
