import type { HistoryEvent } from './event.ts';

/** Process numbers below this limit index an array. */
const DENSE_MAX = 1 << 16;

/** A map keyed by process, for loops over all events. Most processes are small numbers, which need no hashing. */
export class ProcessMap<T> {
  readonly #dense: (T | undefined)[] = [];
  readonly #sparse = new Map<HistoryEvent['process'], T>();

  get(process: HistoryEvent['process']): T | undefined {
    return typeof process === 'number' && process < DENSE_MAX
      ? this.#dense[process]
      : this.#sparse.get(process);
  }

  set(process: HistoryEvent['process'], value: T): void {
    if (typeof process === 'number' && process < DENSE_MAX) this.#dense[process] = value;
    else this.#sparse.set(process, value);
  }
}
