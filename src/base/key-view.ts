/** Represents a key by its bytes, because creating and reading a string costs more than looking the key up. */
import { latin1Text } from './encodings.ts';
import type { Key } from './operation.ts';

/** A key that stays in the buffer in which it arrived. The buffer must never be modified. */
export class KeyView {
  // The fields are only declared, because V8 runs field initializers as a separate call for each new object.
  declare readonly bytes: Uint8Array;
  declare readonly start: number;
  declare readonly length: number;
  /** The key's hash, which a table caches here together with its own identity. */
  declare hash: number;
  declare hashedBy: object | undefined;

  constructor(bytes: Uint8Array, start: number, length: number) {
    this.bytes = bytes;
    this.start = start;
    this.length = length;
    this.hash = 0;
    this.hashedBy = undefined;
  }

  /** Returns whether the key's bytes also occur at offset `at` of `other`. */
  occursAt(other: Uint8Array, at: number): boolean {
    const { bytes, start, length } = this;
    for (let i = 0; i < length; i++) if (bytes[start + i] !== other[at + i]) return false;
    return true;
  }

  toString(): Key {
    return latin1Text(this.bytes, this.start, this.start + this.length);
  }

  toJSON(): Key {
    return this.toString();
  }
}

/** A key in either form. `String(key)` and template literals convert both. */
export type KeyLike = Key | KeyView;

export function isSameKey(a: KeyLike, b: KeyLike): boolean {
  if (a.length !== b.length) return false;
  if (typeof a === 'string' || typeof b === 'string') return String(a) === String(b);
  return a.occursAt(b.bytes, b.start);
}
