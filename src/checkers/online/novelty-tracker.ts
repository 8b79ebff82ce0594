/**
 * Determines, in bounded memory, whether an element differs from all earlier ones. That is possible if it is larger
 * than all of them, or if they are few enough to remember.
 */
import type { Value } from '../../base/operation.ts';
import { type Id, valueId } from '../calls.ts';

/** The default number of elements that are remembered in order to detect duplicates. */
const DEFAULT_CAPACITY = 4096;

export class NoveltyTracker {
  readonly #capacity: number;
  readonly #known = new Set<Id>();
  #largest = -Infinity;

  constructor(capacity = DEFAULT_CAPACITY) {
    this.#capacity = capacity;
  }

  /** Records an element, and returns true if it definitely differs from all earlier ones. */
  take(value: Value): boolean {
    const isLargest = typeof value === 'number' && value > this.#largest;
    if (isLargest) this.#largest = value;
    const remembersAll = this.#known.size < this.#capacity;
    const key = valueId(value);
    const isKnown = this.#known.has(key);
    if (remembersAll) this.#known.add(key);
    return isLargest || (remembersAll && !isKnown);
  }
}
