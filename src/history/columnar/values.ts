/**
 * What stands for a value in a column: a whole number from 0 to 2^31 − 2 for itself, nil and whatever a table
 * holds as negative numbers. Equal values have equal numbers.
 */
import type { Value } from '../../base/operation.ts';
import { LargeMap } from './large-map.ts';

export const NIL = -1;
/** No value at all. */
export const NONE = -0x8000_0000;
/** Largest whole number that stands for itself. */
export const PLAIN_MAX = 0x7fff_fffe;
/** Number of the first value in the table; the others follow downward. */
const FIRST = -2;

export class Values {
  readonly #table: Value[] = [];
  readonly #plain = new LargeMap<number | string>();
  /** Lists and bytes, by their text. */
  readonly #structured = new LargeMap<string>();

  /** How many there are in the table. */
  get size(): number {
    return this.#table.length;
  }

  id(x: Value): number {
    if (typeof x === 'number') return this.number(x);
    if (x === null) return NIL;
    return typeof x === 'string'
      ? this.#of(this.#plain, x, x)
      : this.#of(this.#structured, JSON.stringify(x), x);
  }

  number(x: number): number {
    if (x >= 0 && x <= PLAIN_MAX && Number.isInteger(x)) return x;
    return this.#of(this.#plain, x, x);
  }

  /** The value that a number stands for. */
  of(id: number): Value {
    if (id >= 0) return id;
    return id === NIL ? null : (this.#table[FIRST - id] as Value);
  }

  #of<K>(ids: LargeMap<K>, name: K, x: Value): number {
    return ids.get(name) ?? ids.add(name, FIRST + 1 - this.#table.push(x));
  }
}
