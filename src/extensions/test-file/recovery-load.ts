/** Decides from the calls of the load which instances serve, for a test that allows no calls outside its history. */
import type { HistoryEvent } from '../../history/event.ts';
import { isUnavailability } from './call-errors.ts';

interface Instance {
  /** When the latest call that it has served began. */
  servedNs: number;
  /** For each action that has succeeded, when its latest call ended, if that call found the instance unavailable. */
  readonly failedNs: Map<string, number | undefined>;
}

/** A generator that has not invoked an action for this long is assumed to be done with it. */
const IDLE_NS = 5e9;

export class RecoveryLoad {
  readonly #instances = new Map<unknown, Instance>();
  #remaining: number;
  #inFlight = 0;
  #latestNs = 0;

  constructor(operations: number) {
    this.#remaining = operations;
  }

  take(event: HistoryEvent, invocation: HistoryEvent): void {
    this.#latestNs = event.time;
    this.#inFlight += event === invocation ? 1 : -1;
    if (event === invocation) return;
    this.#remaining -= 1;
    const { f, node, time } = invocation;
    const instance = this.#instances.getOrInsertComputed(node, () => ({
      servedNs: -Infinity,
      failedNs: new Map(),
    }));
    const isServed = event.error !== 'timeout' && !isUnavailability(new Error(event.error));
    if (isServed) instance.servedNs = Math.max(instance.servedNs, time);
    if (event.type === 'ok' || instance.failedNs.has(f))
      instance.failedNs.set(f, isServed ? undefined : event.time);
  }

  hasEnded(nowNs: number): boolean {
    return this.#remaining <= 0 || (this.#inFlight === 0 && nowNs - this.#latestNs > IDLE_NS);
  }

  /** An action that needs no dependency must not hide another one that keeps failing. */
  countServing(sinceNs: number): number {
    const isServing = ({ servedNs, failedNs }: Instance): boolean =>
      servedNs >= sinceNs &&
      [...failedNs.values()].every((ns) => ns === undefined || servedNs - ns > IDLE_NS);
    return [...this.#instances.values()].filter(isServing).length;
  }
}
