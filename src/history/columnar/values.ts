/**
 * Encodes values as 32-bit IDs for columns. Integers from 0 to 2^31 − 2 represent themselves, and nil and interned
 * values are negative. Equal values have equal IDs.
 */
import type { Value } from '../../base/operation.ts';
import { LargeMap } from './large-map.ts';

export const NIL = -1;
/** The ID for an absent value, as distinct from nil. */
export const NONE = -0x8000_0000;
/** The largest integer that represents itself. */
export const PLAIN_MAX = 0x7fff_fffe;
/** The ID of the first interned value. Later IDs count downward. */
const FIRST = -2;

export class Values {
  readonly #table: Value[] = [];
  readonly #plain = new LargeMap<number | string>();
  /** The IDs of lists and byte strings, keyed by their JSON text. */
  readonly #structured = new LargeMap<string>();

  /** The number of interned values. */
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

  /** Returns the value for an ID. */
  of(id: number): Value {
    if (id >= 0) return id;
    return id === NIL ? null : (this.#table[FIRST - id] as Value);
  }

  #of<K>(ids: LargeMap<K>, name: K, x: Value): number {
    return ids.get(name) ?? ids.add(name, FIRST + 1 - this.#table.push(x));
  }
}
