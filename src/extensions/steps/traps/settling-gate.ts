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

export class SettlingGate {
  /** The keys that have had a call since they were last seen to have settled. */
  readonly #unsettled = new Set<number>();
  /** When the load was paused, if a key has then had the whole settling time in vain. */
  quietSinceNs: number | undefined;
  readonly #options: GateOptions;
  #recent = new Set<number>();
  #changedNs = 0;

  constructor(options: GateOptions) {
    this.#options = options;
  }

  take({ key }: HistoryEvent): void {
    this.#unsettled.add(key as number);
    this.#recent.add(key as number);
  }

  /** Returns the keys that have had a call since the previous time, or since all keys had settled. */
  takeRecent(): ReadonlySet<number> {
    const recent = this.#recent;
    this.#recent = new Set();
    return recent;
  }

  /** Observes the keys until they have settled. If one does not, the load stays paused. */
  async pass(): Promise<void> {
    const { run, clock, tracer, services, settleMs, isStopped } = this.#options;
    const resume = run.load.pause();
    // Every call has a timeout.
    await poll(clock, () => tracer.keysInFlight.length === 0, {
      intervalMs: POLL_MS,
      timeoutMs: Infinity,
      isCancelled: isStopped,
    });
    await services.revive();
    const sinceNs = run.nowNs();
    while (!isStopped()) {
      await this.#observe();
      if (this.#unsettled.size === 0) break;
      const waitedMs = (run.nowNs() - sinceNs) / 1e6;
      if (waitedMs >= settleMs && !this.#isChanging(waitedMs)) {
        this.quietSinceNs = sinceNs;
        return;
      }
      await clock.sleep(Math.min(MAX_POLL_MS, POLL_MS + waitedMs / 4));
    }
    this.#recent.clear();
    resume();
  }

  async #observe(): Promise<void> {
    const { statuses } = this.#options;
    const observations = Array.from(this.#unsettled, async (key) => {
      const isObserved = await statuses.observe(key);
      const { pending, changedNs } = statuses.get(key);
      this.#changedNs = Math.max(this.#changedNs, changedNs);
      if (isObserved && pending === undefined) this.#unsettled.delete(key);
    });
    await Promise.all(observations);
  }

  /** A system that is still working off a backlog gets more time. */
  #isChanging(waitedMs: number): boolean {
    const { run, settleMs } = this.#options;
    return waitedMs < MAX_WAIT_MS && (run.nowNs() - this.#changedNs) / 1e6 < settleMs / 2;
  }
}
