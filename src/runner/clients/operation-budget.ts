/** Spreads a limited number of operations over the faults, so that the load does not end before the later ones. */
import { type Fault, scheduleEndNs } from '../../nemesis/fault.ts';

/** The load after the last fault gets the share of this much time. */
const FINAL_NS = 3e9;
/** A fault may wait for a call that shows the recovery from the previous one, so the load never stops for longer. */
const MAX_IDLE_NS = 1e9;

export class OperationBudget {
  /** The planned times at which the faults start and end, in order. */
  readonly #changesNs: readonly number[];
  readonly #perNs: number;
  #changes = 0;
  #invoked = 0;
  #lastNs = -Infinity;

  constructor(ops: number, faults: readonly Fault[], limitNs = Infinity) {
    const changesNs = faults.flatMap(({ atNs, forNs }) => [atNs, atNs + forNs]);
    this.#changesNs = changesNs.sort((a, b) => a - b);
    this.#perNs = ops / Math.min(scheduleEndNs(faults) + FINAL_NS, limitNs);
  }

  /** The operations until the next start or end of a fault get their planned share, however late that is. */
  allows(nowNs: number): boolean {
    const limit = this.#perNs * (this.#changesNs[this.#changes] ?? Infinity);
    return this.#invoked < limit || nowNs - this.#lastNs >= MAX_IDLE_NS;
  }

  onInvocation(nowNs: number): void {
    this.#invoked += 1;
    this.#lastNs = nowNs;
  }

  onFaultChange(): void {
    this.#changes += 1;
  }
}
