/**
 * Checks linearizability online, and decides when each key is checked. The checks of windows run in the clients'
 * thread, so they share a budget: a slow run is checked after every completion, and a fast one in batches. The budget is derived from
 * the times of the events, so the same history is always checked at the same events.
 */
import type { Value } from '../../base/operation.ts';
import type { HistoryEvent } from '../../history/event.ts';
import type { KeyName, RecordedCall } from '../calls.ts';
import type { ModelName } from '../models/models.ts';
import type { FoundViolation, OnlineCheck, Deferral } from './online-check.ts';
import { OnlineKey } from './online-key.ts';

/** The time of the run that pays for one unit of `OnlineKey.cost`, which takes at most about a microsecond. */
const NS_PER_COST = 50_000;
/** The fixed cost of a check. */
const COST_PER_CHECK = 10;
/** The budget accumulates for at most this long, which bounds a burst of checks. */
const MAX_SAVED_NS = 500_000_000;
/** A key is suspended if it has none of this many consecutive events. */
const SUSPEND_INTERVAL = 4096;

export class OnlineKeys implements OnlineCheck {
  readonly #modelName: ModelName | undefined;
  readonly #initial: Value;
  readonly #keys = new Map<KeyName, OnlineKey>();
  readonly #open = new Map<number | string, RecordedCall>();
  /** The keys with unchecked completions. The one that has waited longest is first. */
  readonly #due = new Set<KeyName>();
  /** The keys that had events in the current interval and in the previous one. */
  #busy = new Set<OnlineKey>();
  #busyBefore = new Set<OnlineKey>();
  #events = 0;
  /** The time up to which earlier checks have used the budget. */
  #spentUntilNs = -Infinity;
  readonly left: Deferral[] = [];
  violation: FoundViolation | undefined;

  constructor(modelName: ModelName | undefined, initial: Value) {
    this.#modelName = modelName;
    this.#initial = initial;
  }

  get waiting(): number {
    let waiting = 0;
    for (const key of this.#keys.values()) waiting += key.waiting;
    return waiting;
  }

  /** `slot` pairs a completion with its invocation. It is needed only if a process has several open operations. */
  take(event: HistoryEvent, slot: number | string = event.process): void {
    if (++this.#events % SUSPEND_INTERVAL === 0) this.#suspendIdleKeys();
    if (event.type === 'invoke') {
      this.#update(event.key, (key) => this.#open.set(slot, key.invoke(event)));
      return;
    }
    const call = this.#open.get(slot);
    if (call === undefined) return;
    this.#open.delete(slot);
    this.#complete(call, event);
    this.#checkWithinBudget(event.time);
  }

  finish(): void {
    for (const name of this.#keys.keys()) this.#update(name, (key) => key.check(true));
  }

  #complete(call: RecordedCall, event: HistoryEvent): void {
    const name = call.invoke.key;
    this.#update(name, (key) => {
      key.complete(call, event);
      if (key.isOverdue) key.check();
      else if (event.type !== 'info') this.#due.add(name);
    });
  }

  #checkWithinBudget(nowNs: number): void {
    this.#spentUntilNs = Math.max(this.#spentUntilNs, nowNs - MAX_SAVED_NS);
    for (const name of this.#due) {
      if (this.#spentUntilNs >= nowNs) return;
      this.#due.delete(name);
      this.#update(name, (key) => {
        this.#spentUntilNs += NS_PER_COST * (COST_PER_CHECK + key.cost);
        key.check();
      });
    }
  }

  /** Applies a step to a key that is still checked, and collects its result. */
  #update(name: KeyName, step: (key: OnlineKey) => void): void {
    const key = this.#keys.getOrInsertComputed(
      name,
      () => new OnlineKey(this.#modelName, this.#initial),
    );
    if (key.isOver) return;
    this.#busy.add(key);
    step(key);
    const { left, culprit } = key;
    if (left !== undefined) this.left.push({ what: 'key', why: left });
    if (culprit !== undefined) this.violation ??= { key: name, invoke: culprit.invoke };
  }

  #suspendIdleKeys(): void {
    for (const key of this.#busyBefore) if (!this.#busy.has(key)) key.suspend();
    this.#busyBefore = this.#busy;
    this.#busy = new Set();
  }
}
