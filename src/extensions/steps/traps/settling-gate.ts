/**
 * Pauses the load between two traps until the background work is done. No job then meets two traps, which could use up its
 * legitimate retries, and no trap repairs what an earlier one has damaged.
 */
import type { HistoryEvent } from '../../../history/event.ts';
import type { RunControls } from '../../../runner/run/run-extension.ts';
import { type Clock, poll } from '../clock.ts';
import type { KeyStatuses } from '../key-statuses.ts';
import type { Services } from '../services.ts';
import type { Tracer } from '../tracer.ts';

export interface GateOptions {
  readonly run: Pick<RunControls, 'load' | 'keys' | 'nowNs'>;
  readonly clock: Clock;
  readonly tracer: Tracer;
  readonly services: Services;
  readonly statuses: KeyStatuses;
  readonly settleMs: number;
  isStopped(): boolean;
}

const POLL_MS = 20;
const MAX_POLL_MS = 1000;
const MAX_WAIT_MS = 120_000;
/** How long failed observations are retried, even if the settling time is shorter. */
const RETRY_MS = 10_000;
/** The timeout of an observation includes its time in the queue, which must therefore stay short. */
const CONCURRENCY = 4;

export class SettlingGate {
  /** The keys that have had a call since they were last seen to have settled. */
  readonly #unsettled = new Set<number>();
  /** When the load was paused, if a key has then had the whole settling time in vain. */
  quietSinceNs: number | undefined;
  readonly #options: GateOptions;
  readonly #keys = new Set<number>();
  #recent = new Set<number>();
  #changedNs = 0;
  #hasTrapFired = false;
  /** If `observe` or an assertion throws for some keys before the first trap, the others may still show a violation. */
  #ignoresErrors = false;

  constructor(options: GateOptions) {
    this.#options = options;
  }

  take({ key }: HistoryEvent): void {
    for (const keys of [this.#keys, this.#unsettled, this.#recent]) keys.add(key as number);
  }

  /** Notes that a trap has fired. Returns the keys with a call since the previous one, or since all keys had settled. */
  takeFiring(): ReadonlySet<number> {
    const recent = this.#recent;
    this.#recent = new Set();
    this.#hasTrapFired = true;
    return recent;
  }

  /** Observes the keys until they have settled. If one does not, the load stays paused. */
  async pass(): Promise<void> {
    const { run, clock, tracer, services, isStopped } = this.#options;
    const resume = run.load.pause();
    // Every call has a timeout.
    await poll(clock, () => tracer.keysInFlight.length === 0, {
      intervalMs: POLL_MS,
      timeoutMs: Infinity,
      isCancelled: isStopped,
    });
    await services.revive();
    const sinceNs = run.nowNs();
    if (!(await this.#awaitKeys(sinceNs))) {
      if (this.#hasTrapFired || this.#hasPendingKey()) {
        this.quietSinceNs = sinceNs;
        return;
      }
      this.#ignoresErrors = true;
      this.#unsettled.clear();
    }
    this.#recent.clear();
    resume();
  }

  /** Returns false if the time is up. */
  async #awaitKeys(sinceNs: number): Promise<boolean> {
    const { run, clock, settleMs, isStopped } = this.#options;
    while (!isStopped()) {
      const waitedMs = (run.nowNs() - sinceNs) / 1e6;
      await this.#observeAll();
      if (this.#unsettled.size === 0) break;
      // Only retired keys are still observed. A change that first shows in the final observations makes the verdict unknown.
      if (waitedMs >= settleMs / 5) for (const key of this.#keys) run.keys.retire(key);
      const limitMs = this.#hasPendingKey() ? settleMs : Math.max(settleMs, RETRY_MS);
      if (waitedMs >= limitMs && !this.#isChanging(waitedMs)) return false;
      await clock.sleep(Math.min(MAX_POLL_MS, POLL_MS + waitedMs / 4));
    }
    return true;
  }

  async #observeAll(): Promise<void> {
    const { statuses, clock, isStopped } = this.#options;
    const keys = [...this.#unsettled].values();
    let progressMs = clock.nowMs();
    const work = async (): Promise<void> => {
      for (const key of keys) {
        if (isStopped() || clock.nowMs() - progressMs > RETRY_MS) return;
        const isObserved = await statuses.observe(key);
        const { pending, hasError, changedNs } = statuses.get(key);
        if (isObserved) progressMs = clock.nowMs();
        this.#changedNs = Math.max(this.#changedNs, changedNs);
        if (pending === undefined && ((isObserved && !hasError) || this.#ignoresErrors))
          this.#unsettled.delete(key);
      }
    };
    await Promise.all(Array.from({ length: CONCURRENCY }, work));
  }

  #hasPendingKey(): boolean {
    const { statuses } = this.#options;
    return [...this.#unsettled].some((key) => statuses.get(key).pending !== undefined);
  }

  /** A system that is still working off a backlog gets more time. */
  #isChanging(waitedMs: number): boolean {
    const { run, settleMs } = this.#options;
    return waitedMs < MAX_WAIT_MS && (run.nowNs() - this.#changedNs) / 1e6 < settleMs / 2;
  }
}
