/**
 * Makes updates race (`--races`). Independent clients rarely expect the same current value, because each has seen a
 * different one. A race therefore suspends the ordinary operations until the state of a key is known, and then lets
 * several clients update it at the same moment.
 */
import type { NodeName, Outcome, Value } from '../../base/operation.ts';
import type { Random } from '../../base/random.ts';
import type { HistoryEvent } from '../../history/event.ts';
import type { System } from '../../cluster/system.ts';
import type { KeyPool } from './key-pool.ts';
import { observedValue, type Worker } from './worker.ts';
import type { Workload } from './workload.ts';

export interface RacesOptions<S> {
  readonly system: Pick<System, 'nowNs' | 'at'>;
  readonly workload: Workload<S>;
  readonly state: S;
  readonly keys: KeyPool;
  readonly workers: readonly Worker[];
  readonly random: Random;
  /** Returns whether the run may still invoke an operation. */
  readonly canInvoke: () => boolean;
  /** Returns the context in which the workload chooses a client's operation on a key. */
  readonly locate: (worker: Worker, key: number) => Parameters<Workload['next']>[1];
  /** Returns whether the node's clients can contend, which those of a follower that refuses them cannot. */
  readonly serves: (node: NodeName) => boolean;
  /** Whether races are frequent, often use a fresh key, and stay within the quota of their key. */
  readonly colliding?: boolean | undefined;
  readonly isFaulty?: () => boolean;
}

/** The mean number of ordinary operations per client between two races. */
const OPS_BETWEEN_RACES = 4;
const OPS_BETWEEN_COLLIDING_RACES = 1;
const MAX_ROUNDS = 3;
/** A colliding run begins with this many races in a row. */
const OPENING_RACES = 20;
/** A fault can make every contender indeterminate, and each of those enlarges the checker's search. */
const MAX_CONTENDERS = 5;
/** An operation that takes longer is presumably blocked by a fault, so the race proceeds without its client. */
const MAX_WAIT_NS = 200e6;

export class Races<S> {
  readonly #options: RacesOptions<S>;
  /** The last value that any client observed, by key. */
  readonly #seen = new Map<number, Value>();
  /** The invocations that the next round waits for. */
  readonly #pending = new Set<HistoryEvent>();
  #key = 0;
  #roundsLeft = 0;
  #openingLeft: number;
  #cancelRound: (() => void) | undefined;

  constructor(options: RacesOptions<S>) {
    this.#options = options;
    this.#openingLeft = options.colliding === true ? OPENING_RACES : 0;
  }

  /** Whether a race is in progress, during which clients must not invoke ordinary operations. */
  get active(): boolean {
    return this.#cancelRound !== undefined;
  }

  /** Starts a race, on a random key by default, unless one is in progress. */
  start(key?: number): void {
    if (this.active || !this.#options.canInvoke()) return;
    this.#key = key ?? this.#pickKey();
    this.#roundsLeft = this.#options.random.between(1, MAX_ROUNDS);
    this.#scheduleRound();
  }

  /** Ends the race in progress, so that all clients are free for a surge. */
  cancel(): void {
    this.#cancelRound?.();
    this.#cancelRound = undefined;
    this.#openingLeft = 0;
  }

  invoked(invocation: HistoryEvent): void {
    this.#pending.add(invocation);
  }

  completed(invocation: HistoryEvent, outcome: Outcome): void {
    const { random, workers, colliding } = this.#options;
    const key = invocation.key as number;
    const value = observedValue({ ...invocation, key }, outcome);
    if (value !== undefined) this.#seen.set(key, value);
    const wasLast = this.#pending.delete(invocation) && this.#pending.size === 0;
    if (this.active) return wasLast ? this.#scheduleRound() : undefined;
    const between = colliding === true ? OPS_BETWEEN_COLLIDING_RACES : OPS_BETWEEN_RACES;
    if (invocation.f === 'delete' && outcome.type === 'ok' && random.chance(1, 2)) this.start(key);
    else if (random.chance(1, between * workers.length)) this.start();
  }

  #pickKey(): number {
    const { keys, random, workload, colliding, isFaulty } = this.#options;
    const slot = keys.pickSlot(random);
    // The fault may have stalled an operation on this key, which other clients must then get the chance to overtake.
    if (colliding === true && isFaulty?.() === true) return keys.at(slot);
    // Many systems create a key by a different code path than they update it.
    if (workload.race !== undefined && random.chance(1, colliding === true ? 2 : 6))
      keys.renew(slot);
    return keys.at(slot);
  }

  /** Even a round that is due uses a timer, because a client becomes idle only after it has reported its completion. */
  #scheduleRound(): void {
    const { system } = this.#options;
    this.#cancelRound?.();
    const waitNs = this.#pending.size === 0 ? 0 : MAX_WAIT_NS;
    this.#cancelRound = system.at(system.nowNs() + waitNs, () => this.#runRound());
  }

  #runRound(): void {
    this.#pending.clear();
    const contenders = this.#roundsLeft-- > 0 ? this.#pickContenders() : [];
    if (contenders.length < 2) {
      this.#cancelRound = undefined;
      if (this.#openingLeft-- > 0) this.start();
      for (const worker of this.#options.workers) worker.wake();
      return;
    }
    const seen = this.#seen.get(this.#key);
    for (const worker of contenders) if (this.#options.canInvoke()) this.#contend(worker, seen);
    this.#scheduleRound();
  }

  /** Picks idle clients on as many different nodes as possible. */
  #pickContenders(): Worker[] {
    const { random, workers, keys, colliding, serves } = this.#options;
    const limit = colliding === true ? keys.remaining(this.#key) : Infinity;
    const idle = random.shuffle(workers.filter((worker) => worker.idle && serves(worker.node)));
    const onePerNode = new Map(idle.map((worker) => [worker.node, worker])).values();
    return [...new Set([...onePerNode, ...idle])].slice(
      0,
      Math.min(limit, random.between(2, MAX_CONTENDERS)),
    );
  }

  #contend(worker: Worker, seen: Value | undefined): void {
    const { workload, state, locate } = this.#options;
    const at = locate(worker, this.#key);
    const op = workload.race?.(state, { ...at, seen }) ?? workload.next(state, at);
    if (typeof op === 'object') worker.submit(op);
  }
}
