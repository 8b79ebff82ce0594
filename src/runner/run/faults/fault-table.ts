/** Indexes the faults of a run by their state. A long schedule has too many to visit for each event, or for each fault. */
import { type FaultState, isActive } from './fault-state.ts';

export class FaultTable {
  /** All faults, in their planned order. */
  readonly entries: FaultState[] = [];
  /** The faults that have started, in that order, and those of them that damage files. */
  readonly started: FaultState[] = [];
  readonly corruptions: FaultState[] = [];
  #current: readonly FaultState[] = [];
  /** The entries without the finished ones at their end, so that a search from there stops early. */
  readonly #unfinished: FaultState[] = [];

  /** The faults that wait to start or are active, in their planned order. Some may have finished since. */
  get current(): readonly FaultState[] {
    return this.#current;
  }

  add(entry: FaultState): void {
    this.entries.push(entry);
    this.#unfinished.push(entry);
  }

  start(entry: FaultState): void {
    this.started.push(entry);
    if (entry.fault.kind === 'corrupt') this.corruptions.push(entry);
    this.track(entry);
  }

  /** Adds a fault to the current ones. */
  track(entry: FaultState): void {
    const others = this.#current.filter((each) => each !== entry && each.state !== 'off');
    this.#current = [...others, entry].sort((a, b) => a.fault.id - b.fault.id);
  }

  listActive(): FaultState[] {
    return this.#current.filter(isActive);
  }

  /** Returns whether `test` holds for every fault that is planned or active. */
  everyUnfinished(test: (entry: FaultState) => boolean | undefined): boolean {
    while (this.#unfinished.at(-1)?.state === 'off') this.#unfinished.pop();
    return this.#unfinished.findLastIndex((each) => each.state !== 'off' && !test(each)) < 0;
  }
}
