/** Decides from the first operations with annotations (see `isAnnotation`) whether the fast path may disregard them. */
import { isAnnotation, isEmpty, statesCondition } from '../formats/field-roles.ts';
import { isRead } from '../formats/vocabulary.ts';

const SAMPLE_SIZE = 200;

export class AnnotationSample {
  /** Whether an annotation groups operations, as a part of the key or an outcome would. */
  formsGroups = false;
  readonly #cells = new Map<string, Set<unknown>>();
  #successes = 0;

  /** Whether events must still be parsed without templates. */
  get isOpen(): boolean {
    return this.#cells.size > 0 && this.#successes < SAMPLE_SIZE;
  }

  /** Returns false if an annotation may be a condition, a version or a previous value. */
  add(record: Readonly<Record<string, unknown>>): boolean {
    const { type, f, value } = record;
    for (const name in record) {
      if (!isAnnotation(name, record[name], f)) continue;
      if (f === 'txn' || statesCondition(name, record[name])) return false;
      if (this.#cells.has(name)) continue;
      // Templates that were learned earlier would bypass the sample.
      if (this.#successes > 0) return false;
      this.#cells.set(name, new Set());
    }
    if (type !== 'ok' || ++this.#successes > SAMPLE_SIZE) return true;
    return [...this.#cells].every(([name, cells]) => {
      const cell = record[name];
      const isRepeated = cells.size === cells.add(cell).size;
      this.formsGroups ||= isRepeated;
      const mayBeData = /^\d+$/.test(String(cell)) || (isRead(f) && cell === value);
      return cells.size === 1 || !((this.formsGroups && mayBeData) || (isRead(f) && isEmpty(cell)));
    });
  }
}
