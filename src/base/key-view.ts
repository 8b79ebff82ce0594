/** Represents a key by its bytes, because creating and reading a string costs more than looking the key up. */
import { latin1Text } from './encodings.ts';
import type { Key } from './operation.ts';

/**
 * A key that stays in the buffer in which it arrived. The buffer must never be modified. It is a `DataView`, so that the
 * key is hashed, compared and copied four bytes at a time.
 */
export class KeyView {
  // The fields are only declared, because V8 runs field initializers as a separate call for each new object.
  declare readonly data: DataView;
  declare readonly start: number;
  declare readonly length: number;
  /** The key's hash, which a table caches here together with its own identity. */
  declare hash: number;
  declare hashedBy: object | undefined;

  constructor(data: DataView, start: number, length: number) {
    this.data = data;
    this.start = start;
    this.length = length;
    this.hash = 0;
    this.hashedBy = undefined;
  }

  /** Returns whether the key's bytes also occur at offset `at` of `other`. */
  occursAt(other: DataView, at: number): boolean {
    const { data, start, length } = this;
    let i = 0;
    for (; i + 4 <= length; i += 4)
      if (data.getInt32(start + i, true) !== other.getInt32(at + i, true)) return false;
    for (; i < length; i++) if (data.getUint8(start + i) !== other.getUint8(at + i)) return false;
    return true;
  }

  /** Returns the key's bytes without copying them. */
  toBytes(): Uint8Array {
    return new Uint8Array(this.data.buffer, this.data.byteOffset + this.start, this.length);
  }

  toString(): Key {
    return latin1Text(this.toBytes());
  }

  toJSON(): Key {
    return this.toString();
  }
}

/** A key in either form. `String(key)` and template literals convert both. */
export type KeyLike = Key | KeyView;

export function isSameKey(a: KeyLike, b: KeyLike): boolean {
  if (a.length !== b.length) return false;
  if (typeof a === 'string') return typeof b === 'string' ? a === b : spells(b, a);
  return typeof b === 'string' ? spells(a, b) : a.occursAt(b.data, b.start);
}

function spells({ data, start }: KeyView, key: Key): boolean {
  for (let i = 0; i < key.length; i++)
    if (data.getUint8(start + i) !== key.charCodeAt(i)) return false;
  return true;
}
