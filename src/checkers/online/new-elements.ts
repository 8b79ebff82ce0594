/**
 * Determines whether an element is new in bounded memory. That is possible if it is larger than all earlier ones, or if
 * there are few enough to remember.
 */
import type { Value } from '../../base/operation.ts';
import { plainValue, type Plain } from './online.ts';

/** The default number of elements to remember. */
const REMEMBERED = 4096;

export class NewElements {
  readonly #most: number;
  readonly #known = new Set<Plain>();
  #largest = -Infinity;

  constructor(most = REMEMBERED) {
    this.#most = most;
  }

  /** Records an element, and returns true if it definitely differs from all earlier ones. */
  take(value: Value): boolean {
    const larger = typeof value === 'number' && value > this.#largest;
    if (larger) this.#largest = value;
    const all = this.#known.size < this.#most;
    const plain = plainValue(value);
    const known = this.#known.has(plain);
    if (all) this.#known.add(plain);
    return larger || (all && !known);
  }
}
