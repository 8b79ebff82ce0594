/**
 * The load of a run with episodes. It leaves the handovers to another pacer. During the episodes, it keeps a steady rate,
 * and every client sends its operations back to back from when a fault is due until it has been injected. In a run
 * without handovers, further peaks follow its start and its end, and all of them contend for a few keys.
 */
import type { NodeName, Op, OpName, Outcome } from '../../base/operation.ts';
import type { Random } from '../../base/random.ts';
import type { HistoryEvent } from '../../history/event.ts';
import type { Fault } from '../../nemesis/fault.ts';
import { isInEpisode } from '../../nemesis/timing-access.ts';
import type { KeyPool } from './key-pool.ts';
import type { FaultPhase, Pacer, PacerContext } from './pacers.ts';
import type { Worker } from './worker.ts';

export interface EpisodeSchedule {
  /** The planned end of the last episode, and whether the run ends then however many have occurred. */
  readonly endNs: number;
  readonly hasDeadline: boolean;
  /** The number of sequences, whose faults overlap. */
  readonly sequences: number;
  /** Whether some episodes are scripted. They mostly wait for the system, and so take much longer than planned. */
  readonly hasScripts?: boolean;
}

export interface EpisodeLoadOptions extends EpisodeSchedule {
  readonly handovers: Pacer | undefined;
  readonly keys: KeyPool;
  readonly random: Random;
  /** If set, the load keeps this rate, and has no peaks. */
  readonly opsPerSecond: number | undefined;
  /** The operations of the workload, if the load may choose among them. */
  readonly operations: readonly OpName[] | undefined;
  /** Returns the operation that the workload chooses. */
  readonly generate: (worker: Worker, key: number) => Op | 'wait' | 'done';
}

const TICK_NS = 10e6;
const MAX_OPS_PER_SECOND = 200;
/** The steady rate would spend this share of the remaining operations in the remaining time. The rest is for the peaks. */
const STEADY_SHARE = 0.4;
/** The result of such an update shows that an earlier one took effect twice, whatever has happened in between. */
const CUMULATIVE: readonly OpName[] = ['add', 'append'];
const MAX_DRAWS = 30;
const MAX_HOT_KEYS = 3;

export class EpisodeLoad implements Pacer {
  readonly #pool: PacerContext;
  readonly #options: EpisodeLoadOptions;
  readonly #favoursKeys: boolean;
  /** The keys that are known to get cumulative updates, by slot. */
  readonly #cumulativeKeys = new Map<number, number>();
  #hotSlots: readonly number[] = [];
  #hasBegun = false;
  #isFinishing = false;
  #beganNs = 0;
  #leftNs = 0;
  /** The clients are busy while more than this many operations remain. */
  #busyUntil = Infinity;
  #tickets = 0;
  #turn = 0;

  constructor(pool: PacerContext, options: EpisodeLoadOptions) {
    this.#pool = pool;
    this.#options = options;
    this.#favoursKeys = options.operations?.some((f) => CUMULATIVE.includes(f)) === true;
  }

  get skipsBackoff(): boolean {
    return !this.#hasBegun && this.#options.handovers?.skipsBackoff === true;
  }

  start(): void {
    const { handovers, endNs } = this.#options;
    if (handovers !== undefined) return handovers.start();
    this.#leftNs = endNs;
    this.#begin();
  }

  stop(): void {
    this.#options.handovers?.stop?.();
  }

  onFault(fault: Fault, nodes: readonly NodeName[], phase: FaultPhase): void {
    const { handovers, endNs, hasDeadline } = this.#options;
    if (!isInEpisode(fault)) return handovers?.onFault?.(fault, nodes, phase);
    const reachedNs = hasDeadline && handovers === undefined ? this.#pool.nowNs() : fault.atNs;
    this.#leftNs = Math.max(fault.forNs, endNs - reachedNs);
    if (!this.#hasBegun) this.#begin();
    if (handovers === undefined) this.#raise(fault, 0.5);
    else if (phase === 'due') this.#raise(fault, 1);
    else if (phase === 'start') this.#busyUntil = Infinity;
  }

  onFaultsDone(): void {
    if (!this.#hasBegun) this.#begin();
    this.#isFinishing = this.#options.opsPerSecond === undefined;
  }

  onOutcome(worker: Worker, invocation: HistoryEvent, outcome: Outcome): void {
    if (!this.#hasBegun) this.#options.handovers?.onOutcome?.(worker, invocation, outcome);
    else worker.due = Number(this.#isBusy);
  }

  /** Two slots in three hold only keys with cumulative updates. */
  pickSlot(worker: Worker): number | undefined {
    if (!this.#hasBegun) return this.#options.handovers?.pickSlot?.(worker);
    if (this.#isRaised && this.#hotSlots.length > 0) return worker.random.pick(this.#hotSlots);
    const slot = this.#options.keys.pickSlot(worker.random);
    if (this.#favoursKeys && slot % 3 > 0) this.#findCumulativeKey(worker, slot);
    return slot;
  }

  /** A fault can lose or repeat only the updates that it finds in flight. A peak that outlasts its start also needs reads. */
  redraws({ f }: Op): boolean {
    const isShort = this.#isRaised && this.#hotSlots.length === 0;
    return f === 'read' && isShort && this.#options.operations !== undefined;
  }

  get #isRaised(): boolean {
    return this.#pool.countRemaining() > this.#busyUntil;
  }

  get #isBusy(): boolean {
    return this.#isFinishing || this.#isRaised;
  }

  #begin(): void {
    this.#hasBegun = true;
    this.#beganNs = this.#pool.nowNs();
    this.#options.handovers?.stop?.();
    for (const worker of this.#pool.workers) worker.due = 0;
    this.#tick();
  }

  /** A slow injection must not use up the operations of the later faults. */
  #raise({ forNs }: Fault, part: number): void {
    const { handovers, sequences, opsPerSecond, keys, random } = this.#options;
    if (opsPerSecond !== undefined) return;
    const share = (part * (1 - STEADY_SHARE) * forNs) / (sequences * this.#estimateLeftNs());
    if (handovers === undefined && !this.#isRaised) {
      const length = random.between(1, MAX_HOT_KEYS);
      this.#hotSlots = Array.from({ length }, () => keys.pickSlot(random));
    }
    this.#busyUntil = (1 - share) * this.#pool.countRemaining();
    this.#dispatch();
  }

  /** The longer scripts have taken, the longer they may still take, so a slow system never uses up the operations. */
  #estimateLeftNs(): number {
    const { hasScripts, hasDeadline } = this.#options;
    const spentNs = hasScripts && !hasDeadline ? this.#pool.nowNs() - this.#beganNs : 0;
    return Math.max(1, this.#leftNs, spentNs);
  }

  #tick(): void {
    const pool = this.#pool;
    const affordable = (STEADY_SHARE * pool.countRemaining()) / this.#estimateLeftNs();
    const { opsPerSecond = Math.min(MAX_OPS_PER_SECOND, affordable * 1e9) } = this.#options;
    const earned = (opsPerSecond / 1e9) * TICK_NS;
    this.#tickets = Math.min(this.#tickets, 1) + earned;
    this.#dispatch();
    if (pool.countRemaining() > 0) pool.at(pool.nowNs() + TICK_NS, () => this.#tick());
  }

  #dispatch(): void {
    const { workers } = this.#pool;
    for (let tried = 0; tried < workers.length && (this.#isBusy || this.#tickets >= 1); tried++) {
      const worker = workers[this.#turn++ % workers.length] as Worker;
      if (!worker.idle) continue;
      this.#tickets = Math.max(0, this.#tickets - 1);
      worker.due = 1;
      worker.wake();
    }
  }

  /** Replaces the key in the slot until the workload chooses a cumulative update for it. */
  #findCumulativeKey(worker: Worker, slot: number): void {
    const { keys, generate } = this.#options;
    for (let i = 0; i < MAX_DRAWS && this.#cumulativeKeys.get(slot) !== keys.at(slot); i++) {
      const op = generate(worker, keys.at(slot));
      if (typeof op !== 'object' || op.f === 'read') continue;
      if (CUMULATIVE.includes(op.f)) this.#cumulativeKeys.set(slot, op.key);
      else keys.renew(slot);
    }
  }
}
