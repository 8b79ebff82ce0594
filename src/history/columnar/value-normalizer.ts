/**
 * Converts numeric strings to numbers event by event. It is the streaming equivalent of `normalize/canonical-text.ts`.
 */
import { IntList } from '../../base/int-list.ts';
import { canonicalForm } from '../normalize/canonical-text.ts';
import type { ScannedEvent } from './scanned.ts';
import { NIL, NONE, type Values } from './values.ts';

export class ValueNormalizer {
  /** Whether every value so far was a string. */
  textsOnly = true;
  /** The number of events that contained a numeric string. */
  numbersAsText = 0;
  /** Whether any string has a different Unicode normal form. Such strings are not replaced. */
  decomposed = false;
  readonly #values: Values;
  /** The normalized ID for each value in the table. */
  readonly #normalizedIds = new IntList();

  constructor(values: Values) {
    this.#values = values;
  }

  take(event: ScannedEvent): void {
    const { value, second } = event;
    if (this.textsOnly && value !== NIL && value !== NONE)
      this.textsOnly = second === NONE && typeof this.#values.of(value) === 'string';
    if (this.#values.size === 0) return;
    event.value = this.#of(value);
    event.second = this.#of(second);
    event.result = this.#of(event.result);
    event.observed = this.#of(event.observed);
    if (event.value !== value || event.second !== second) this.numbersAsText++;
  }

  #of(id: number): number {
    if (id >= NIL || id === NONE) return id;
    const normalizedIds = this.#normalizedIds;
    // Table IDs count downward from just below nil.
    while (normalizedIds.n < NIL - id)
      normalizedIds.push(this.#normalize(NIL - 1 - normalizedIds.n));
    return normalizedIds.a[NIL - 1 - id] as number;
  }

  #normalize(id: number): number {
    const value = this.#values.of(id);
    const form = typeof value === 'string' ? canonicalForm(value) : undefined;
    this.decomposed ||= typeof form === 'string';
    return typeof form === 'number' ? this.#values.number(form) : id;
  }
}
