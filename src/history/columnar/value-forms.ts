/** What `same-text.ts` does for a whole history, event by event: a number that stands as text becomes that number. */
import { IntList } from '../../base/int-list.ts';
import { usualForm } from '../normalize/same-text.ts';
import type { Scanned } from './scanned.ts';
import { NIL, NONE, type Values } from './values.ts';

export class ValueForms {
  /** Every value so far was a text. */
  textsOnly = true;
  /** Events in which a number stood as text. */
  numbersAsText = 0;
  /** A text has another Unicode form, which is not put in its place. */
  decomposed = false;
  readonly #values: Values;
  /** What each value of the table stands for. */
  readonly #meant = new IntList();

  constructor(values: Values) {
    this.#values = values;
  }

  take(event: Scanned): void {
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
    const meant = this.#meant;
    // The table counts downward from below nil.
    while (meant.n < NIL - id) meant.push(this.#look(NIL - 1 - meant.n));
    return meant.a[NIL - 1 - id] as number;
  }

  #look(id: number): number {
    const value = this.#values.of(id);
    const form = typeof value === 'string' ? usualForm(value) : undefined;
    this.decomposed ||= typeof form === 'string';
    return typeof form === 'number' ? this.#values.number(form) : id;
  }
}
