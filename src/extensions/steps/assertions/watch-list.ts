/** Keeps observing the keys of earlier experiments, so that no experiment has to wait until its key has settled. */
import { OBSERVERS } from '../../test-file/observation-queue.ts';
import { awaitUnless, type Clock } from '../clock.ts';
import type { KeyStatuses } from '../key-statuses.ts';
import type { Performed } from '../experiments/performed.ts';

/** A key becomes a suspect once an `eventually` assertion has been false for this long without any change. */
export const SUSPECT_MS = 3000;
/** A lease may have to expire before a fault in background work shows. */
const LATE_MS = 15_000;
const MIN_INTERVAL_MS = 400;
const MAX_INTERVAL_MS = 2000;
/** If observations take this long, the new keys are collected until each observer has one. */
const SLOW_MS = 1000;

interface Times {
  readonly addedMs: number;
  /** When the latest observation began. */
  observedMs: number;
}

export class WatchList {
  readonly #statuses: KeyStatuses;
  readonly #clock: Clock;
  readonly #suspectMs: number;
  readonly #isCancelled: () => boolean;
  readonly #watched = new Map<Performed, Times>();
  /** After slow observations, the experiments get as much time before the next ones. */
  #resumeMs = 0;

  constructor(statuses: KeyStatuses, clock: Clock, settleMs: number, isCancelled: () => boolean) {
    this.#isCancelled = isCancelled;
    this.#statuses = statuses;
    this.#clock = clock;
    this.#suspectMs = Math.min(SUSPECT_MS, settleMs);
  }

  get attempts(): Performed[] {
    return [...this.#watched.keys()];
  }

  get unobserved(): Performed[] {
    return this.attempts.filter((each) => this.getObservedMs(each) === -Infinity);
  }

  /** Whether observations are being throttled, because they are slow. */
  get isThrottled(): boolean {
    return this.#clock.nowMs() < this.#resumeMs;
  }

  async add(attempt: Performed): Promise<void> {
    this.#watched.set(attempt, { addedMs: this.#clock.nowMs(), observedMs: -Infinity });
    const { unobserved } = this;
    if (!this.isThrottled || unobserved.length >= OBSERVERS) await this.#observe(unobserved);
  }

  /** Returns when the latest observation of a key began, or Infinity once it needs no further one. */
  getObservedMs(attempt: Performed): number {
    return this.#watched.get(attempt)?.observedMs ?? Infinity;
  }

  findViolation(): Performed | undefined {
    return this.attempts.find(({ key }) => this.#statuses.get(key).violated !== undefined);
  }

  /** Returns each key that has not settled, with its assertion. */
  listPending(): [Performed, string][] {
    return this.attempts.flatMap((attempt): [Performed, string][] => {
      const { pending } = this.#statuses.get(attempt.key);
      return pending === undefined ? [] : [[attempt, pending]];
    });
  }

  listSuspects(): [Performed, string][] {
    return this.listPending().filter(([attempt]) => {
      const unobservedMs = this.#clock.nowMs() - this.getObservedMs(attempt);
      return this.#statuses.measureUnchangedMs(attempt.key) - unobservedMs > this.#suspectMs;
    });
  }

  /** Returns whether a key has neither settled nor become a suspect. */
  hasUndecidedKey(): boolean {
    return this.listPending().length > this.listSuspects().length;
  }

  /** Returns whether the key may still turn out to violate an assertion. */
  isOpen(attempt: Performed): boolean {
    const { violated, pending } = this.#statuses.get(attempt.key);
    const ageMs = this.#clock.nowMs() - (this.#watched.get(attempt)?.addedMs ?? -Infinity);
    const mayBeLate = attempt.hasLateWork && attempt.isReached && attempt.schedule?.kind !== 'race';
    const isUndecided = pending !== undefined || this.getObservedMs(attempt) === -Infinity;
    return violated === undefined && (isUndecided || (mayBeLate && ageMs < LATE_MS));
  }

  /** Observes the keys that are due, at intervals that grow with their age, and forgets those that have passed. */
  async review(): Promise<void> {
    const due: Performed[] = [];
    for (const [attempt, { addedMs, observedMs }] of this.#watched) {
      if (this.#statuses.get(attempt.key).violated !== undefined) continue;
      const intervalMs = Math.max(MIN_INTERVAL_MS, (observedMs - addedMs) / 4);
      if (!this.isOpen(attempt)) this.#watched.delete(attempt);
      else if (this.#clock.nowMs() - observedMs > Math.min(intervalMs, MAX_INTERVAL_MS))
        due.push(attempt);
    }
    if (due.length > 0) await this.#observe(due);
  }

  async #observe(attempts: readonly Performed[]): Promise<void> {
    const clock = this.#clock;
    const startMs = clock.nowMs();
    const left = attempts.values();
    const work = async (): Promise<void> => {
      for (const attempt of left) {
        if (this.#isCancelled()) return;
        const times = this.#watched.get(attempt);
        const observedMs = clock.nowMs();
        await this.#statuses.inspect(attempt.key);
        if (times !== undefined) times.observedMs = observedMs;
      }
    };
    const observed = Promise.all(Array.from({ length: OBSERVERS }, work));
    await awaitUnless(clock, observed, this.#isCancelled);
    const tookMs = clock.nowMs() - startMs;
    this.#resumeMs = tookMs > SLOW_MS ? clock.nowMs() + tookMs : 0;
  }
}
