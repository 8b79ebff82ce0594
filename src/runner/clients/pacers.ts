/** The loads that the pool can run. Each decides when the clients invoke their operations. */
import { EventQueue } from '../../base/event-queue.ts';
import type { NodeName, Op } from '../../base/operation.ts';
import type { Fault } from '../../nemesis/fault.ts';
import type { Burst } from './pacing.ts';
import type { Worker, WorkerPacer } from './worker.ts';

/** Only the fault of an episode is reported as `due`, shortly before it starts. */
export type FaultPhase = 'due' | 'start' | 'stop';

export interface Pacer extends WorkerPacer {
  start(): void;
  stop?(): void;
  /** Replaces the workload's choice of a due client's operation. */
  next?(worker: Worker): Op | 'done';
  /** Returns a key slot that replaces the one from the key distribution, if there is one. */
  pickSlot?(worker: Worker): number | undefined;
  /** Returns whether the workload should choose once more instead of this operation. */
  redraws?(op: Op): boolean;
  /** Called when a fault has been injected into `nodes`, and when it has been healed. */
  onFault?(fault: Fault, nodes: readonly NodeName[], phase: FaultPhase): void;
  onFaultsDone?(): void;
}

/** The pool as a pacer sees it. Times are relative to the start of the pool. */
export interface PacerContext {
  readonly workers: readonly Worker[];
  nowNs(): number;
  /** Sets a timer, which is cancelled when the pool stops. */
  at(ns: number, fn: () => void): void;
  countRemaining(): number;
  stop(): void;
}

/** An operation whose client and time are fixed in advance. */
export interface PlannedOperation extends Op {
  /** The client's index. Client w connects to node w mod n. */
  readonly client: number;
  /** The time since the start of the run. A busy or disconnected client runs the operation as soon as it can. */
  readonly atNs: number;
}

const MIN_TICK_NS = 1e6;
const PROGRESS_TICK_NS = 10e6;

export function runClosedLoop(workers: readonly Worker[]): void {
  for (const worker of workers) worker.due = Number.POSITIVE_INFINITY;
  for (const worker of workers) worker.wake();
}

export function paceAsPlanned(pool: PacerContext, operations: readonly PlannedOperation[]): Pacer {
  const due = pool.workers.map((): Op[] => []);
  return {
    start() {
      for (const { client, atNs, ...op } of operations)
        pool.at(atNs, () => {
          due[client]?.push(op);
          pool.workers[client]?.grant(1);
        });
      if (operations.length === 0) pool.stop();
    },
    next: ({ thread }) => due[thread]?.shift() ?? 'done',
  };
}

/** The operations that remain at `endNs` run back to back. */
export function paceInBursts(
  pool: PacerContext,
  bursts: readonly Burst[],
  endNs: number,
): Pacer & { finish(): void } {
  let hotSlots: readonly number[] = [];
  const begin = (burst: Burst): void => {
    hotSlots = burst.hotSlots;
    for (const [w, worker] of pool.workers.entries()) {
      const count = burst.counts[w] ?? 0;
      const delayNs = burst.delaysNs[w] ?? 0;
      if (delayNs === 0) worker.grant(count);
      else pool.at(burst.atNs + delayNs, () => worker.grant(count));
    }
  };
  const finish = (): void => {
    hotSlots = [];
    runClosedLoop(pool.workers);
  };
  return {
    start() {
      for (const burst of bursts) pool.at(burst.atNs, () => begin(burst));
      pool.at(endNs, finish);
    },
    finish,
    pickSlot: ({ random }) => (hotSlots.length > 0 ? random.pick(hotSlots) : undefined),
  };
}

/** Stretches the bursts over a schedule of unknown length. `measureNs` returns the planned time that it has reached. */
export function paceByProgress(
  pool: PacerContext,
  bursts: readonly Burst[],
  measureNs: () => number,
): Pacer {
  // The queue orders its items by any unit of time.
  const timers = new EventQueue<() => void>();
  const inner = paceInBursts({ ...pool, at: (ns, fn) => timers.push(ns, fn) }, bursts, Infinity);
  let areFaultsDone = false;
  const tick = (): void => {
    if (areFaultsDone) return;
    const nowNs = measureNs();
    while (timers.nextUs() <= nowNs) timers.pop()?.();
    pool.at(pool.nowNs() + PROGRESS_TICK_NS, tick);
  };
  return {
    ...inner,
    start() {
      inner.start();
      tick();
    },
    onFaultsDone() {
      areFaultsDone = true;
      inner.finish();
    },
  };
}

/**
 * Runs at a constant rate. A ticket entitles a client to one operation. On each tick, the tickets that are due go to
 * idle clients in round-robin order.
 */
export function paceAtRate(pool: PacerContext, opsPerSecond: number): Pacer {
  const { workers } = pool;
  const stepNs = Math.max(MIN_TICK_NS, 1e9 / opsPerSecond);
  let issued = 0;
  let tickets = 0;
  let turn = 0;
  const tick = (): void => {
    const elapsedNs = pool.nowNs();
    const due = Math.floor((elapsedNs / 1e9) * opsPerSecond) + 1;
    // At most one unused ticket per client is carried over, so that no backlog of operations builds up during a stall.
    tickets = Math.min(workers.length, tickets + due - issued);
    issued = due;
    for (let tried = 0; tickets > 0 && tried < workers.length; tried++) {
      const worker = workers[turn++ % workers.length] as Worker;
      if (!worker.idle || worker.due > 0) continue;
      tickets -= 1;
      worker.grant(1);
    }
    if (pool.countRemaining() > 0) pool.at(elapsedNs + stepNs, tick);
  };
  return { start: tick };
}
