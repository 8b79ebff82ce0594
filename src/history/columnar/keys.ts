/** Keys as they are first met, numbered from 0. */
import { LargeMap } from './large-map.ts';
import { wider } from './wider.ts';

/** Whole numbers below this are found in an array. */
const DIRECT = 1 << 24;

export class Keys {
  readonly names: (number | string)[] = [];
  readonly #ids = new LargeMap<number | string>();
  /** One more than the number of each. */
  #direct = new Int32Array(64);

  /** Number of a key; a new one is one more than there were. */
  id(key: number | string): number {
    if (typeof key !== 'number' || key < 0 || key >= DIRECT || !Number.isInteger(key))
      return this.#ids.get(key) ?? this.#ids.add(key, this.names.push(key) - 1);
    if (key >= this.#direct.length) this.#direct = wider(this.#direct, key);
    return (this.#direct[key] ||= this.names.push(key)) - 1;
  }
}
