/** Keeps observing the keys of earlier schedules, so that no schedule has to wait until its key has settled. */
import type { FailedAssert, RecordedObservation } from '../../checkers/assertions/observations.ts';
import type { RunControls } from '../../runner/run/run-extension.ts';
import type { TestMonitor } from '../test-file/test-monitor.ts';
import type { Test } from '../test-file/test.ts';
import type { Attempt } from './attempt.ts';

export interface Status {
  /** The first `always` assertion that has been false for the key, or the place of a failed assert. */
  readonly violated: string | undefined;
  /** The first `eventually` assertion that is false now. */
  readonly pending: string | undefined;
  /** How long the state has been the same. */
  readonly unchangedMs: number;
}

/** A lease may have to expire before a fault in background work shows. */
const LATE_MS = 15_000;
const MIN_INTERVAL_MS = 400;
const OBSERVE_ATTEMPTS = 4;

export class WatchList {
  readonly #run: RunControls;
  readonly #monitor: TestMonitor;
  readonly #eventually: readonly string[];
  readonly #watched = new Map<Attempt, { readonly addedMs: number; seenMs: number }>();

  constructor(run: RunControls, monitor: TestMonitor, { eventually = {} }: Test) {
    this.#run = run;
    this.#monitor = monitor;
    this.#eventually = Object.keys(eventually);
  }

  get attempts(): Attempt[] {
    return [...this.#watched.keys()];
  }

  async inspect(key: number): Promise<Status> {
    for (let attempt = 0; attempt < OBSERVE_ATTEMPTS; attempt++)
      if ((await this.#monitor.inspect(key)) || this.#run.isHurried()) break;
    return this.getStatus(key);
  }

  /** Reads the results from the history, which has an event only for an observation that showed something new. */
  getStatus(key: number): Status {
    const events = this.#run.recorder.history.observer?.filter((event) => event.key === key) ?? [];
    const observations = events.filter(({ f }) => f === 'observe');
    const failures = observations.map(({ value }) => (value as RecordedObservation).violated);
    const failedAssert = events.find(({ f }) => f === 'failed-assert')?.value as
      | FailedAssert
      | undefined;
    return {
      violated:
        failedAssert?.place ?? failures.flat().find((name) => !this.#eventually.includes(name)),
      pending: failures.at(-1)?.find((name) => this.#eventually.includes(name)),
      unchangedMs: (this.#run.nowNs() - (observations.at(-1)?.time ?? 0)) / 1e6,
    };
  }

  async add(attempt: Attempt): Promise<void> {
    await this.inspect(attempt.key);
    this.#watched.set(attempt, { addedMs: performance.now(), seenMs: performance.now() });
  }

  remove(attempt: Attempt): void {
    this.#watched.delete(attempt);
  }

  /** Returns whether the key may still turn out to violate an assertion. */
  isOpen(attempt: Attempt): boolean {
    const { violated, pending } = this.getStatus(attempt.key);
    const ageMs = performance.now() - (this.#watched.get(attempt)?.addedMs ?? -Infinity);
    const mayBeLate = attempt.hasTail && attempt.isReached && attempt.schedule?.kind !== 'race';
    return violated === undefined && (pending !== undefined || (mayBeLate && ageMs < LATE_MS));
  }

  /** Observes the keys that are due, at intervals that grow with their age, and forgets those that have passed. */
  async review(): Promise<void> {
    for (const [attempt, times] of this.#watched) {
      if (this.getStatus(attempt.key).violated !== undefined) continue;
      const intervalMs = Math.max(MIN_INTERVAL_MS, (times.seenMs - times.addedMs) / 4);
      if (!this.isOpen(attempt)) this.remove(attempt);
      else if (performance.now() - times.seenMs > intervalMs) {
        await this.inspect(attempt.key);
        times.seenMs = performance.now();
      }
    }
  }
}
