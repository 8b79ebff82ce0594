/**
 * Limits how many clusters run at once. On an overloaded machine, nodes miss their heartbeats and runs make no
 * progress, so the limit works like TCP's congestion window: it rises quickly until the first such run, drops after each
 * one, and then rises slowly.
 */
import type { HuntProgress } from './hunt-result.ts';

export class JobLimit {
  readonly #max: number;
  limit: number;
  #healthyRuns = 0;
  #loweredAtMs = -Infinity;

  constructor(initial: number, max: number) {
    this.#max = max;
    this.limit = Math.min(initial, max);
  }

  /** Until the first decrease, the limit is reported as the maximum, because the machine has not been overloaded. */
  get state(): HuntProgress['jobs'] {
    return { limit: this.limit, max: this.#loweredAtMs === -Infinity ? this.limit : this.#max };
  }

  record(run: {
    readonly startMs: number;
    readonly endMs: number;
    readonly overloaded: boolean;
  }): void {
    // A run that started before the last decrease says nothing about the current limit.
    if (run.startMs < this.#loweredAtMs) return;
    if (run.overloaded) {
      this.limit = Math.max(1, this.limit - 1);
      this.#loweredAtMs = run.endMs;
      this.#healthyRuns = 0;
    } else if (this.#loweredAtMs === -Infinity || ++this.#healthyRuns >= this.limit) {
      this.limit = Math.min(this.#max, this.limit + 1);
      this.#healthyRuns = 0;
    }
  }
}
