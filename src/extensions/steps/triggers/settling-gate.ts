/**
 * Pauses the load between two triggers until the background work is done. No job then meets two triggers, which could use up its
 * legitimate retries, and no trigger repairs what an earlier one has damaged.
 */
import { duration } from '../../../base/format.ts';
import type { HistoryEvent } from '../../../history/event.ts';
import type { RunControls } from '../../../runner/run/run-extension.ts';
import { OBSERVERS } from '../../test-file/observation-queue.ts';
import { awaitUnless, type Clock, poll } from '../clock.ts';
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
/** A system that is still draining a backlog gets this long, or twice its settling time. */
const MAX_WAIT_MS = 120_000;
/** How long failed observations are retried, even if the settling time is shorter. */
const RETRY_MS = 10_000;

export class SettlingGate {
  /** The keys that have had a call since they were last seen to have settled, with the time of its latest event. */
  readonly #unsettled = new Map<number, number>();
  /** When the load was paused, if a key has then had the whole settling time without settling. */
  quietSinceNs: number | undefined;
  /** Whether a wait has ended before it showed whether the keys settle. */
  isCutShort = false;
  /** The longest wait after a trigger so far. */
  longestMs = 0;
  activity: string | undefined;
  readonly #options: GateOptions;
  readonly #keys = new Set<number>();
  #recent = new Set<number>();
  #changedNs = 0;
  /** When the latest trigger fired. */
  #firedNs: number | undefined;
  /** If `observe` or an assertion throws for some keys before the first trigger, the others may still show a violation. */
  #ignoresErrors = false;

  constructor(options: GateOptions) {
    this.#options = options;
  }

  take({ key, time }: HistoryEvent): void {
    for (const keys of [this.#keys, this.#recent]) keys.add(key as number);
    this.#unsettled.set(key as number, time);
  }

  /** Notes that a trigger has fired. Returns the keys with a call since the previous one, or since all keys had settled. */
  takeFiring(): ReadonlySet<number> {
    const recent = this.#recent;
    this.#recent = new Set();
    this.#firedNs = this.#options.run.nowNs();
    return recent;
  }

  /** Observes the keys until they have settled, for `leftMs` at most. If one is stuck, the load stays paused. */
  async pass(leftMs: number): Promise<void> {
    const { run, clock, tracer, services, settleMs, isStopped } = this.#options;
    const limitMs = Math.min(leftMs, Math.max(MAX_WAIT_MS, 2 * settleMs));
    const startMs = clock.nowMs();
    const isOver = (): boolean => isStopped() || clock.nowMs() - startMs >= limitMs;
    const resume = run.load.pause();
    this.activity = `waiting up to ${duration(limitMs)} for the keys to settle`;
    await poll(clock, () => tracer.keysInFlight.length === 0, {
      intervalMs: POLL_MS,
      timeoutMs: limitMs,
      isCancelled: isStopped,
    });
    await awaitUnless(clock, services.revive(), isOver);
    const sinceNs = run.nowNs();
    const isStuck = await awaitUnless(clock, this.#awaitKeys(sinceNs, isOver), isOver);
    this.activity = undefined;
    const hasTriggerFired = this.#firedNs !== undefined;
    if (hasTriggerFired) this.longestMs = Math.max(this.longestMs, clock.nowMs() - startMs);
    if (isStuck === true) {
      if (hasTriggerFired || this.#hasPendingKey()) {
        this.quietSinceNs = sinceNs;
        return;
      }
      this.#ignoresErrors = true;
      this.#unsettled.clear();
    }
    this.isCutShort = this.#unsettled.size > 0 && !isStopped();
    this.#recent.clear();
    resume();
  }

  /** Returns whether a key has had the whole settling time without settling. */
  async #awaitKeys(sinceNs: number, isOver: () => boolean): Promise<boolean> {
    const { run, clock, settleMs } = this.#options;
    while (!isOver()) {
      const waitedMs = (run.nowNs() - sinceNs) / 1e6;
      await this.#observeAll(isOver);
      if (this.#unsettled.size === 0 || isOver()) break;
      // Only retired keys are still observed. A change that first shows in the final observations makes the verdict unknown.
      if (waitedMs >= settleMs / 5) for (const key of this.#keys) run.keys.retire(key);
      const limitMs = this.#hasPendingKey() ? settleMs : Math.max(settleMs, RETRY_MS);
      const isChanging = (run.nowNs() - this.#changedNs) / 1e6 < settleMs / 2;
      if (waitedMs >= limitMs && !isChanging) return true;
      await clock.sleep(Math.min(MAX_POLL_MS, POLL_MS + waitedMs / 4));
    }
    return false;
  }

  /** The timeout of an observation includes its time in the queue, so each observer gets one key at a time. */
  async #observeAll(isOver: () => boolean): Promise<void> {
    const { statuses, clock } = this.#options;
    const keys = [...this.#unsettled].values();
    let progressMs = clock.nowMs();
    const work = async (): Promise<void> => {
      for (const [key, calledNs] of keys) {
        if (isOver() || clock.nowMs() - progressMs > RETRY_MS) return;
        const isObserved = this.#hasSettled(key, calledNs) || (await statuses.observe(key));
        const { pending, hasError, changedNs } = statuses.get(key);
        if (isObserved) progressMs = clock.nowMs();
        this.#changedNs = Math.max(this.#changedNs, changedNs);
        if (pending === undefined && ((isObserved && !hasError) || this.#ignoresErrors))
          this.#unsettled.delete(key);
      }
    };
    await Promise.all(Array.from({ length: OBSERVERS }, work));
  }

  /** An experiment or the background observer may already have seen a key settle, after its last call and the last trigger. */
  #hasSettled(key: number, calledNs: number): boolean {
    const { goodNs, changedNs, hasError } = this.#options.statuses.get(key);
    return goodNs === changedNs && !hasError && changedNs > Math.max(calledNs, this.#firedNs ?? 0);
  }

  #hasPendingKey(): boolean {
    const { statuses } = this.#options;
    return [...this.#unsettled.keys()].some((key) => statuses.get(key).pending !== undefined);
  }
}
