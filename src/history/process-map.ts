import type { HistoryEvent } from './event.ts';

type Process = HistoryEvent['process'];

/** Process numbers below this limit index an array. */
const DENSE_MAX = 1 << 20;

/** A map keyed by process, for loops over all events. Most processes are small numbers, which need no hashing. */
export class ProcessMap<T> {
  readonly #dense: (T | undefined)[] = [];
  readonly #sparse = new Map<Process, T>();

  get(process: Process): T | undefined {
    return typeof process === 'number' && process < DENSE_MAX
      ? this.#dense[process]
      : this.#sparse.get(process);
  }

  set(process: Process, value: T): void {
    if (typeof process === 'number' && process < DENSE_MAX) this.#dense[process] = value;
    else this.#sparse.set(process, value);
  }

  delete(process: Process): void {
    if (typeof process === 'number' && process < DENSE_MAX) this.#dense[process] = undefined;
    else this.#sparse.delete(process);
  }

  entries(): [Process, T][] {
    const dense = this.#dense.flatMap<[Process, T]>((value, process) =>
      value === undefined ? [] : [[process, value]],
    );
    return [...dense, ...this.#sparse];
  }
}
