/**
 * Whether a value is a string or a collection. To a protocol both are bytes. Those of a collection begin with a mark and
 * a byte for its kind; a string that begins with the mark is refused.
 */
import type { Bytes } from '../../base/operation.ts';

/** The names are those of Redis' TYPE. Their order is stored: add at the end. */
const KINDS = ['list', 'set', 'hash', 'zset', 'stream'] as const;
export type Kind = (typeof KINDS)[number];

/** Drawn by chance, but for the first byte, which no UTF-8 holds. */
const MARK = Uint8Array.of(248, 61, 177, 9, 226, 94, 135, 28, 203, 112, 5, 154, 71, 238, 163);

export const KIND_BYTES = MARK.length + 1;

export const WRONG_KIND = 'Operation against a key holding the wrong kind of value';
export const MARKED_STRING = `a string may not begin with the ${KIND_BYTES} bytes that mark a collection`;

/** The kind of collection whose bytes begin at `at`; undefined: a string. */
export function kindOf(value: Bytes, at = 0): Kind | undefined {
  for (let i = 0; i < MARK.length; i++) if (value[at + i] !== MARK[i]) return undefined;
  return KINDS[value[at + MARK.length] ?? -1];
}

export function isCollection(value: Bytes | null): boolean {
  return value !== null && kindOf(value) !== undefined;
}

export function writeKind(bytes: Uint8Array, at: number, kind: Kind): void {
  bytes.set(MARK, at);
  bytes[at + MARK.length] = KINDS.indexOf(kind);
}
