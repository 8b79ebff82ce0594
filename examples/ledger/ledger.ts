/**
 * A ledger of append-only lists with transactions. Each transaction runs on a snapshot and aborts if another
 * transaction has since appended to a list that it appends to. That gives snapshot isolation, which allows write skew.
 * With `watchReads`, a transaction also aborts if a list that it read has changed, which makes the ledger serializable.
 */
import { setTimeout as sleep } from 'node:timers/promises';

export type Step =
  | readonly [f: 'append', list: number, entry: number]
  | readonly [f: 'r', list: number, entries: readonly number[] | null];

export class Ledger {
  readonly #lists = new Map<number, readonly number[]>();
  readonly #watchReads: boolean;

  constructor({ watchReads = true } = {}) {
    this.#watchReads = watchReads;
  }

  /** Returns the steps with their read results, or undefined if the transaction aborted. */
  async transact(steps: readonly Step[]): Promise<readonly Step[] | undefined> {
    const snapshot = new Map(this.#lists);
    const working = new Map(this.#lists);
    const watched = new Set<number>();
    const results: Step[] = [];
    for (const step of steps) {
      const [f, list, entry] = step;
      const entries = working.get(list) ?? [];
      if (f === 'append' || this.#watchReads) watched.add(list);
      if (f === 'append') working.set(list, [...entries, entry]);
      results.push(f === 'append' ? step : ['r', list, entries]);
      await sleep(1);
    }
    if ([...watched].some((list) => this.#lists.get(list) !== snapshot.get(list))) return undefined;
    for (const [f, list] of steps)
      if (f === 'append') this.#lists.set(list, working.get(list) ?? []);
    return results;
  }
}
