/**
 * The pool of clients of a run. It dispatches operations according to the pacing and records invocations and
 * completions. It uses only the system's clock and timers, so it works on real and simulated systems alike.
 */
import type { NodeName, Op, OpName, Outcome } from '../../base/operation.ts';
import { isRefusal } from '../../base/outcomes.ts';
import type { Random } from '../../base/random.ts';
import { TimerSet } from '../../base/timer-set.ts';
import type { Fault } from '../../nemesis/fault.ts';
import { isInEpisode } from '../../nemesis/timing-access.ts';
import type { HistoryEvent } from '../../history/event.ts';
import type { Recorder } from '../../history/recorder.ts';
import { EpisodeLoad, type EpisodeSchedule } from './episode-load.ts';
import { HandoverLoad } from './handover-load.ts';
import type { KeyPool } from './key-pool.ts';
import { LeaderSearch } from './leader-search.ts';
import { OperationBudget } from './operation-budget.ts';
import {
  paceAsPlanned,
  paceAtRate,
  paceByProgress,
  paceInBursts,
  type Pacer,
  type PacerContext,
  type PlannedOperation,
  runClosedLoop,
} from './pacers.ts';
import { type Estimate, type Pacing, planBursts } from './pacing.ts';
import { Races } from './races.ts';
import { type WorkerPool, Worker } from './worker.ts';
import type { Workload } from './workload.ts';
import type { WriteOnceKeys } from './write-once.ts';
import { StalledCalls } from './stalled-calls.ts';
import { Surge } from './surge.ts';
import { type Classify, createClassifier } from './updates.ts';
import type { ClientSystem } from './adapter.ts';

export interface ClientPoolOptions<S = unknown> {
  readonly system: ClientSystem;
  readonly recorder: Pick<Recorder, 'invoke' | 'complete'>;
  readonly workload: Workload<S>;
  readonly state: S;
  readonly keys: KeyPool;
  readonly writeOnce?: WriteOnceKeys | undefined;
  /** The number of keys in use at a time. */
  readonly slots: number;
  /** The number of clients. Client w connects to node w mod n and starts as process w. */
  readonly clients: number;
  readonly ops: number;
  /** If set, the load ends with the faults once it has this many operations. */
  readonly minOps?: number | undefined;
  /** If set, the load continues at a steady rate if it has spent `ops` before the faults have ended. */
  readonly isSustained?: boolean | undefined;
  readonly pacing: Pacing;
  /** How long a client waits for a response. Only the pacing `handovers` needs it. */
  readonly timeoutMs?: number;
  /** Whether only the leader serves, so that the other nodes get few requests. */
  readonly leaderOnly?: boolean | undefined;
  /** Whether several clients periodically update one key at the same moment. */
  readonly races?: boolean | undefined;
  /**
   * Whether the load is arranged to make operations collide with each other and with faults. The quota of a key is then
   * strict. During a fault, it does not count the calls that were not served, nor those that a stalled call may have blocked.
   */
  readonly colliding?: boolean | undefined;
  /** The classifier that also sees the completions, from which it learns the updates of a custom workload. */
  readonly classify?: Classify;
  /** Returns whether a fault is active. */
  readonly isFaulty?: () => boolean;
  /** The fault schedule, around which bursts are planned. */
  readonly faults: readonly Fault[];
  /** The end of the schedule, relative to the first operation. Any remaining operations then run back to back. */
  readonly endNs: number;
  /** The time at which the load is stopped, whatever remains of it. */
  readonly limitNs?: number;
  /** If set, `endNs` is only the expected end, and the load follows this estimate. */
  readonly estimate?: Estimate | undefined;
  /** Whether the pacing `handovers` must spend nearly all operations during the faults. */
  readonly catchesUp?: boolean;
  /** If set, `endNs` is the end of the handovers, which episodes follow with this many of the operations. */
  readonly episodes?: (EpisodeSchedule & { readonly ops: number }) | undefined;
  readonly hasHandovers?: boolean;
  /** Whether the pool chooses between the workload's reads and updates, and replaces keys around faults. */
  readonly isSteered?: boolean | undefined;
  /** The names of the operations in the mix. */
  readonly mixed?: readonly OpName[];
  readonly random: Random;
  /** If `operations` is set, exactly these operations run, in time order, and the workload and pacing are ignored. */
  readonly operations?: readonly PlannedOperation[] | undefined;
  /** Called after each event is recorded. A completion is passed together with its invocation. */
  readonly onEvent?: (event: HistoryEvent, invocation?: HistoryEvent) => void;
  /** Called once, when the pool has finished or was stopped and no operation is in flight. */
  readonly onDone: () => void;
}

const MS = 1e6;
/** Each further key needs a final read on every node. */
const MAX_RENEWED_KEYS = 10;
const SUSTAINED_GAP_NS = 10 * MS;

export class ClientPool<S = unknown> implements WorkerPool {
  readonly system: ClientPoolOptions['system'];
  readonly count: number;
  readonly workers: readonly Worker[];
  readonly pacer: Pacer;
  readonly #options: ClientPoolOptions<S>;
  #startNs = 0;
  /** When the planned load began, which is time 0 for the workload. */
  #workloadStartNs = 0;
  #pauses = 0;
  #remaining: number;
  #isSustained: boolean;
  #probes = 0;
  #inFlight = 0;
  #stopped = false;
  #done = false;
  readonly #timers: TimerSet;
  readonly #races: Races<S> | undefined;
  readonly #surge: Surge;
  readonly #renewals: Random;
  readonly #search: LeaderSearch | undefined;
  readonly #stalled: StalledCalls | undefined;
  #budget: OperationBudget | undefined;

  constructor(options: ClientPoolOptions<S>) {
    this.#options = options;
    this.system = options.system;
    this.#timers = new TimerSet(options.system);
    this.count = options.clients;
    this.#renewals = options.random.split('renewals');
    this.#remaining = options.ops;
    this.#isSustained = options.isSustained === true;
    if (options.leaderOnly === true) this.#search = new LeaderSearch(options.system);
    if (options.colliding === true) this.#stalled = new StalledCalls(options.slots);
    this.#budget = this.#createBudget();
    const { nodes } = options.system;
    this.workers = Array.from({ length: options.clients }, (_, w) => {
      const node = nodes[w % nodes.length] as string;
      return new Worker(
        this,
        w,
        node,
        options.system.session(node, w),
        options.random.split(`client ${w}`),
      );
    });
    this.pacer = this.#createPacer();
    this.#surge = new Surge(options.system, this.workers);
    if (options.races === true && options.operations === undefined)
      this.#races = new Races({
        ...options,
        workers: this.workers,
        random: options.random.split('races'),
        canInvoke: () =>
          !this.#stopped &&
          this.#remaining > 0 &&
          this.#hasBudget() &&
          !this.#surge.active &&
          this.#pauses === 0,
        locate: (worker, key) => this.#locate(worker, key),
        serves: (node) => this.#search?.serves(node) ?? true,
      });
  }

  get suspended(): boolean {
    return this.#pauses > 0 || this.#races?.active === true;
  }

  /** Invokes no operation until the returned function is called. */
  pause(): () => void {
    this.#pauses += 1;
    return () => {
      this.#pauses -= 1;
      for (const worker of this.workers) worker.wake();
    };
  }

  /** Starts the clients, but counts only the operations after `work` as the planned ones. */
  async startEarly(work: () => Promise<void>): Promise<void> {
    const remaining = this.#remaining;
    this.#remaining = Infinity;
    this.#budget = undefined;
    this.start();
    await work();
    this.#remaining = remaining;
    this.#budget = this.#createBudget();
    this.#workloadStartNs = this.system.nowNs();
  }

  onFaultsDone(): void {
    const { ops, minOps = ops } = this.#options;
    this.#remaining -= Math.max(0, ops - minOps);
    this.#isSustained = false;
    this.#budget = undefined;
    this.pacer.onFaultsDone?.();
    this.#checkDone();
  }

  /** Called when a fault has been injected into `nodes`, and when it has been healed. */
  onFault(fault: Fault, nodes: readonly NodeName[], phase: 'start' | 'stop'): void {
    if (phase === 'stop') this.#budget?.onFaultChange();
    if (phase === 'stop') this.#renewKeys(fault);
    this.race();
    this.pacer.onFault?.(fault, nodes, phase);
  }

  /** Invokes one operation on the next idle client, whatever the pacing. Returns false if the load has none to offer. */
  probe(): boolean {
    const { keys, operations } = this.#options;
    if (this.#done || this.isSpent || operations !== undefined) return false;
    const first = this.#probes++ % this.count;
    const isIdle = (worker: Worker): boolean => worker.idle;
    const worker = this.workers.slice(first).find(isIdle) ?? this.workers.find(isIdle);
    if (worker === undefined || this.suspended) return true;
    const op = this.#generate(worker, keys.at(keys.pickSlot(worker.random)));
    if (typeof op !== 'object') return this.#inFlight > 0;
    // The operation must not replace one that the pacer grants later.
    worker.due += 1;
    worker.submit(op);
    return true;
  }

  /** Starts a race now, if the run has races. */
  race(): void {
    this.#races?.start();
  }

  /** Raises the load on these nodes until `stopSurge` is called. */
  startSurge(nodes: readonly NodeName[]): void {
    if (this.#stopped || this.#options.operations !== undefined) return;
    // The surge uses the operations of its fault.
    this.#budget?.onFaultChange();
    this.#races?.cancel();
    this.#surge.start(nodes);
  }

  stopSurge(): void {
    this.#surge.stop();
  }

  /** Starts the clients. The system's current time becomes time 0 of the run. */
  start(): void {
    this.#startNs = this.#workloadStartNs = this.system.nowNs();
    this.pacer.start();
  }

  /**
   * Stops invoking operations. `onDone` is called once all in-flight operations have completed. It is safe to call this
   * more than once.
   */
  stop(): void {
    this.#stopped = true;
    this.#surge.stop();
    this.pacer.stop?.();
    this.#timers.close();
    this.#checkDone();
  }

  /** Closes all sessions. Operations still in flight get no completion. */
  close(): void {
    this.stop();
    for (const worker of this.workers) worker.close();
  }

  next(worker: Worker): Op | 'wait' | 'done' {
    if (this.isSpent) return 'done';
    if (this.#remaining <= 0) {
      worker.due = 0;
      return 'wait';
    }
    if (!this.#hasBudget()) return 'wait';
    if (this.pacer.next !== undefined) return this.pacer.next(worker);
    if (this.#search?.admits(worker.node) === false) return this.#deferToLeader(worker);
    const { keys } = this.#options;
    const slot = this.pacer.pickSlot?.(worker) ?? keys.pickSlot(worker.random);
    // An operation that the fault stalls needs a key with enough quota for others to overtake it.
    if (this.#surge.active) keys.renewIfHalfUsed(slot);
    const op = this.#generate(worker, keys.at(slot));
    const redraws = typeof op === 'object' && this.pacer.redraws?.(op) === true;
    return redraws ? this.#generate(worker, op.key) : op;
  }

  /** The contenders of a race must all update its key. */
  redirect(op: Op): Op {
    const { writeOnce, operations } = this.#options;
    if (operations !== undefined || this.#races?.active === true) return op;
    return writeOnce?.redirect(op) ?? op;
  }

  invoked(worker: Worker, op: Op): HistoryEvent {
    if (this.#remaining === 1 && this.#isSustained) this.#sustain();
    if (this.#remaining > 0) this.#remaining -= 1;
    this.#inFlight += 1;
    this.#budget?.onInvocation(this.system.nowNs());
    this.#options.keys.recordInvocation(op.key);
    const event = this.#options.recorder.invoke(worker.process, op, worker.node);
    this.#search?.invoked(worker.node);
    this.#races?.invoked(event);
    this.#stalled?.invoked(event);
    this.#publish(event);
    return event;
  }

  completed(invocation: HistoryEvent, outcome: Outcome): void {
    const event = this.#options.recorder.complete(invocation, outcome);
    this.#inFlight -= 1;
    this.#updateQuota(invocation, outcome);
    this.#search?.completed(invocation, event);
    this.#races?.completed(invocation, outcome);
    this.#publish(event, invocation);
    this.#checkDone();
  }

  ended(): void {
    this.#checkDone();
  }

  /** Whether the pool will invoke no further operation. */
  get isSpent(): boolean {
    return this.#stopped || (this.#remaining <= 0 && !this.#isSustained);
  }

  #sustain(): void {
    this.#timers.at(this.system.nowNs() + SUSTAINED_GAP_NS, () => {
      this.probe();
      if (this.#isSustained) this.#sustain();
    });
  }

  /** A later update of its key would hide one that the fault has lost. The handovers have a load that does this itself. */
  #renewKeys(fault: Fault): void {
    const { isSteered, hasHandovers, keys, slots, operations } = this.#options;
    if (!isSteered || operations !== undefined || (hasHandovers && !isInEpisode(fault))) return;
    for (let i = 0; i < Math.min(slots, MAX_RENEWED_KEYS); i++)
      if (this.#renewals.chance(1, 2)) keys.renew(keys.pickSlot(this.#renewals));
  }

  /** The other loads follow the faults by themselves. */
  #createBudget(): OperationBudget | undefined {
    const { colliding, operations, ops, faults, limitNs } = this.#options;
    if (colliding !== true || operations !== undefined) return undefined;
    return new OperationBudget(ops, faults, limitNs);
  }

  #hasBudget(): boolean {
    return this.#budget?.allows(this.system.nowNs()) ?? true;
  }

  /** Passes the due operations of a follower's client to its counterpart on the leader, except for one. */
  #deferToLeader(worker: Worker): 'wait' {
    const first = worker.thread - (worker.thread % this.system.nodes.length);
    const counterpart = this.workers.slice(first).find(({ node }) => node === this.#search?.leader);
    if (counterpart !== undefined && Number.isFinite(worker.due)) {
      counterpart.due += worker.due - 1;
      worker.due = 1;
      counterpart.wake();
    }
    return 'wait';
  }

  #locate(worker: Worker, key: number): Parameters<Workload['next']>[1] {
    const { process, thread, node, random } = worker;
    const timeMs = (this.system.nowNs() - this.#workloadStartNs) / MS;
    const seen = worker.seen.get(key);
    return { process, thread, threads: this.count, timeMs, node, key, random, seen };
  }

  #generate(worker: Worker, key: number): Op | 'wait' | 'done' {
    return this.#options.workload.next(this.#options.state, this.#locate(worker, key));
  }

  #updateQuota(invocation: HistoryEvent, outcome: Outcome): void {
    const { keys, colliding } = this.#options;
    const { type } = outcome;
    const key = invocation.key as number;
    // The assertions on a permanent key may describe the whole system, so they must see all operations.
    const isPermanent = colliding === true && keys.remaining(key) === Infinity;
    if (type === 'info' && !isPermanent) keys.unknown(key);
    if (this.#stalled === undefined) return;
    const isFaulty = this.#options.isFaulty?.() === true;
    this.#stalled.completed(invocation, type, isFaulty);
    // Any other refusal uses up the key, or a key that is sold out would stay in use for the whole fault.
    if (
      type === 'fail' &&
      isFaulty &&
      (!isRefusal(outcome) || this.#stalled.hasOvertaken(invocation))
    )
      keys.refund(key);
  }

  #publish(event: HistoryEvent, invocation?: HistoryEvent): void {
    this.#options.workload.update?.(this.#options.state, event);
    this.#options.onEvent?.(event, invocation);
  }

  #createPacer(): Pacer {
    const { operations, pacing, episodes, keys, mixed = [], hasHandovers } = this.#options;
    const isSteered = pacing === 'handovers' || this.#options.isSteered === true;
    const followsHandovers = pacing === 'handovers' || (isSteered && hasHandovers === true);
    const pool: PacerContext = {
      workers: this.workers,
      nowNs: () => this.system.nowNs() - this.#startNs,
      at: (ns, fn) => this.#timers.at(this.#startNs + ns, fn),
      countRemaining: () => this.#remaining,
      stop: () => this.stop(),
    };
    // Operations that were recorded under the handover load keep their times only if their clients do not back off.
    if (operations !== undefined)
      return { ...paceAsPlanned(pool, operations), skipsBackoff: followsHandovers };
    if (pacing === 'max') return { start: () => runClosedLoop(this.workers) };
    const opsPerSecond = typeof pacing === 'object' ? pacing.opsPerSecond : undefined;
    if (opsPerSecond !== undefined && !followsHandovers) return paceAtRate(pool, opsPerSecond);
    const createFirst = (): Pacer =>
      followsHandovers ? this.#createHandoverLoad(pool, opsPerSecond) : this.#createBursts(pool);
    if (episodes === undefined) return createFirst();
    return new EpisodeLoad(pool, {
      ...episodes,
      handovers: hasHandovers ? createFirst() : undefined,
      keys,
      opsPerSecond,
      random: this.#options.random.split('peaks'),
      operations: isSteered ? mixed : undefined,
      generate: (worker, key) => this.#generate(worker, key),
    });
  }

  #createBursts(pool: PacerContext): Pacer {
    const { random, faults, endNs, estimate, ops, slots, keys, episodes } = this.#options;
    const bursts = planBursts(random.split('bursts'), faults, endNs, {
      clients: this.count,
      nodes: this.system.nodes.length,
      ops: ops - (episodes?.ops ?? 0),
      keys: slots,
      isDense: estimate !== undefined,
      pickSlot: keys.pickSlot,
    });
    if (estimate === undefined) return paceInBursts(pool, bursts, episodes?.endNs ?? endNs);
    return paceByProgress(pool, bursts, () => estimate().share * endNs);
  }

  #createHandoverLoad(
    { workers, countRemaining }: PacerContext,
    opsPerSecond: number | undefined,
  ): Pacer {
    const { workload, random, endNs, timeoutMs = 0, ops, episodes } = this.#options;
    const reserved = episodes?.ops ?? 0;
    return new HandoverLoad({
      ...this.#options,
      ops: ops - reserved,
      opsPerSecond,
      workers,
      classify: this.#options.classify ?? createClassifier(workload),
      search: this.#search,
      random: random.split('handovers'),
      lengthNs: Math.max(1, endNs),
      timeoutNs: timeoutMs * MS,
      countRemaining: () => countRemaining() - reserved,
      generate: (worker, key) => this.#generate(worker, key),
    });
  }

  #checkDone(): void {
    const finished = this.isSpent || this.workers.every((worker) => worker.ended);
    if (!finished || this.#inFlight > 0 || this.#done) return;
    this.#done = true;
    this.#options.onDone();
  }
}
