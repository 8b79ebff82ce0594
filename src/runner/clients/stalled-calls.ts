/** Tracks the calls that a fault has stalled. Such a call may hold a lock, and may still return to its key. It is pure. */
import type { HistoryEvent } from '../../history/event.ts';

export class StalledCalls {
  readonly #limit: number;
  /** The invocations without a definite outcome, from the oldest to the newest. */
  readonly #pending = new Set<HistoryEvent>();
  readonly #indeterminate: HistoryEvent[] = [];

  /** Only the oldest calls count, so that half of the slots keep getting fresh keys. */
  constructor(slots: number) {
    this.#limit = Math.ceil(slots / 2);
  }

  invoked(invocation: HistoryEvent): void {
    this.#pending.add(invocation);
  }

  /** A call that has timed out may resume until the fault ends. */
  completed(invocation: HistoryEvent, type: HistoryEvent['type'], isFaulty: boolean): void {
    if (type === 'info') this.#indeterminate.push(invocation);
    else this.#pending.delete(invocation);
    if (!isFaulty) for (const each of this.#indeterminate.splice(0)) this.#pending.delete(each);
  }

  /** Returns whether a completed call has overtaken a stalled one on its key. */
  hasOvertaken({ key, index }: HistoryEvent): boolean {
    const oldest = [...this.#pending].slice(0, this.#limit);
    return oldest.some((each) => each.key === key && each.index < index);
  }
}
