/** Reads what the assertions have said about each key from the history, which has an event for every change. */
import type { FailedAssert, RecordedObservation } from '../../checkers/assertions/observations.ts';
import type { RunControls } from '../../runner/run/run-extension.ts';
import type { TestMonitor } from '../test-file/test-monitor.ts';
import type { Test } from '../test-file/test.ts';

export interface KeyStatus {
  /** The first `always` assertion that has been false for the key, or the place of a failed assert. */
  readonly violated?: string | undefined;
  readonly violatedNs?: number | undefined;
  /** The first `eventually` assertion that is false now. */
  readonly pending?: string | undefined;
  /** Whether an `eventually` assertion throws now, as it may on a state that background work has yet to create. */
  readonly hasError?: boolean;
  /** Since when an assertion has been false. */
  readonly failedNs?: number | undefined;
  /** When all assertions last held. */
  readonly goodNs?: number | undefined;
  /** When the state last changed. */
  readonly changedNs: number;
}

export type KeyState = 'violated' | 'pending' | 'settled';

const UNOBSERVED: KeyStatus = { changedNs: 0 };
const OBSERVE_ATTEMPTS = 4;

export class KeyStatuses {
  readonly #run: RunControls;
  readonly #monitor: Pick<TestMonitor, 'inspect'>;
  readonly #eventually: readonly string[];
  readonly #statuses = new Map<unknown, KeyStatus>();
  #eventsRead = 0;

  constructor(run: RunControls, monitor: Pick<TestMonitor, 'inspect'>, { eventually = {} }: Test) {
    this.#run = run;
    this.#monitor = monitor;
    this.#eventually = Object.keys(eventually);
  }

  /** Whether the test says when the background work on a key is done. */
  get hasEventually(): boolean {
    return this.#eventually.length > 0;
  }

  /** Observes a key once. Resolves with false if that has failed. */
  observe(key: number): Promise<boolean> {
    return this.#monitor.inspect(key);
  }

  /** Observes a key, with retries. */
  async inspect(key: number): Promise<KeyState> {
    for (let attempt = 0; attempt < OBSERVE_ATTEMPTS; attempt++)
      if ((await this.observe(key)) || this.#run.isEndingEarly()) break;
    const { violated, pending } = this.get(key);
    if (violated !== undefined) return 'violated';
    return pending === undefined ? 'settled' : 'pending';
  }

  get(key: number): KeyStatus {
    this.#readNewEvents();
    return this.#statuses.get(key) ?? UNOBSERVED;
  }

  measureUnchangedMs(key: number): number {
    return (this.#run.nowNs() - this.get(key).changedNs) / 1e6;
  }

  #readNewEvents(): void {
    const { observer = [] } = this.#run.recorder.history;
    for (const { f, key, time, value } of observer.slice(this.#eventsRead)) {
      if (f !== 'observe' && f !== 'failed-assert') continue;
      const earlier = this.#statuses.get(key) ?? UNOBSERVED;
      const names =
        f === 'observe' ? (value as RecordedObservation).violated : [(value as FailedAssert).place];
      const violated = earlier.violated ?? names.find((name) => !this.#eventually.includes(name));
      const pending = names.find((name) => this.#eventually.includes(name));
      const { errors = {} } = value as Partial<RecordedObservation>;
      const isGood = violated === undefined && pending === undefined;
      this.#statuses.set(key, {
        violated,
        violatedNs: violated === undefined ? undefined : (earlier.violatedNs ?? time),
        pending,
        hasError: this.#eventually.some((name) => Object.hasOwn(errors, name)),
        failedNs: isGood ? undefined : (earlier.failedNs ?? time),
        goodNs: isGood ? time : earlier.goodNs,
        changedNs: time,
      });
    }
    this.#eventsRead = observer.length;
  }
}
