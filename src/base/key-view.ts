/** Represents a key by its bytes, because creating and reading a string costs more than looking the key up. */
import { ByteView } from './byte-view.ts';
import { latin1Text } from './encodings.ts';
import type { Key } from './operation.ts';

/** A key that stays in the buffer in which it arrived. */
export class KeyView extends ByteView {
  /** The key's hash, which a table caches here together with its own identity. */
  declare hash: number;
  declare hashedBy: object | undefined;
  /** The key's position among those that a table last prefetched. */
  declare expectedAt: number;

  constructor(data?: DataView, start?: number, length?: number) {
    super(data, start, length);
    this.hash = this.expectedAt = 0;
    this.hashedBy = undefined;
  }

  override moveTo(data: DataView, start: number, length: number): this {
    if (this.data !== data) this.data = data;
    this.start = start;
    this.length = length;
    this.hashedBy = undefined;
    return this;
  }

  /** Returns whether the key's bytes also occur at offset `at` of `other`. */
  occursAt(other: DataView, at: number): boolean {
    const { data, start, length } = this;
    // Keys often share a prefix, so the comparison starts at the end.
    let i = length;
    for (; i >= 4; i -= 4)
      if (data.getInt32(start + i - 4, true) !== other.getInt32(at + i - 4, true)) return false;
    while (i-- > 0) if (data.getUint8(start + i) !== other.getUint8(at + i)) return false;
    return true;
  }

  override toString(): Key {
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
