/**
 * Converts numeric strings such as "624" to numbers, one event at a time. This is the columnar reader's equivalent of
 * `conventions/canonical-text.ts`.
 */
import { IntList } from '../../base/int-list.ts';
import { canonicalForm } from '../conventions/canonical-text.ts';
import type { ScannedEvent } from './scanned.ts';
import { NIL, NONE, type Values } from './values.ts';

export class ValueNormalizer {
  /** Whether every value so far was a string. */
  textsOnly = true;
  /** The number of events that contained a numeric string. */
  numbersAsText = 0;
  /** Whether any string is not in Unicode normalization form C. Only the general reader normalizes such strings. */
  decomposed = false;
  readonly #values: Values;
  /** For each interned value, the ID of its normalized form. */
  readonly #normalizedIds = new IntList();

  constructor(values: Values) {
    this.#values = values;
  }

  take(event: ScannedEvent): void {
    const { value, second } = event;
    if (this.textsOnly && value !== NIL && value !== NONE)
      this.textsOnly = second === NONE && typeof this.#values.of(value) === 'string';
    if (this.#values.size === 0) return;
    event.value = this.#normalizedId(value);
    event.second = this.#normalizedId(second);
    event.result = this.#normalizedId(event.result);
    event.observed = this.#normalizedId(event.observed);
    if (event.value !== value || event.second !== second) this.numbersAsText++;
  }

  #normalizedId(id: number): number {
    if (id >= NIL || id === NONE) return id;
    const normalizedIds = this.#normalizedIds;
    // The IDs of interned values count downward from `NIL` − 1.
    while (normalizedIds.length < NIL - id)
      normalizedIds.push(this.#normalize(NIL - 1 - normalizedIds.length));
    return normalizedIds.items[NIL - 1 - id] as number;
  }

  #normalize(id: number): number {
    const value = this.#values.of(id);
    const canonical = typeof value === 'string' ? canonicalForm(value) : undefined;
    this.decomposed ||= typeof canonical === 'string';
    return typeof canonical === 'number' ? this.#values.number(canonical) : id;
  }
}
