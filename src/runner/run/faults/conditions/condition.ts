/** The interface between the executor of faults and the conditions that decide when each fault starts and ends. */
import type { System } from '../../../../cluster/system.ts';
import type { HistoryEvent } from '../../../../history/event.ts';
import type { Access } from '../../../clients/updates.ts';
import type { EndCause, StartCause } from '../fault-record.ts';
import type { FaultState } from '../fault-state.ts';

/**
 * A condition belongs to one fault. It observes the clients' events and the clock, and calls back once when it is met.
 * Only the start condition of a fault that the executor has postponed may call back again.
 */
export interface Condition {
  /** Starts waiting. A start condition gets the time at which its fault is due, and an end condition that of its start. */
  arm?(fromNs: number): void;
  /** A start condition receives events while its fault's `waitsFor` is set, and an end condition while the fault is on. */
  observe?(event: HistoryEvent, access: Access): void;
}

export type Begin = (cause: StartCause) => void;
/** Ends a wait. The cause of a fault's start is that of its last wait. */
export type Proceed = (cause?: StartCause) => void;
export type Heal = (cause: EndCause) => void;

/** The run as a condition sees it. Times are relative to the start of the run. */
export interface ConditionContext {
  readonly system: Pick<
    System,
    | 'nodes'
    | 'nowNs'
    | 'at'
    | 'onMessage'
    | 'onDiskWrite'
    | 'disks'
    | 'leader'
    | 'isLeaderless'
    | 'listLeaders'
    | 'settled'
    | 'awaitReady'
  > &
    Partial<Pick<System, 'status'>>;
  readonly entries: readonly FaultState[];
  /** Whether the system keeps its data in memory, so that a node has the data only if it serves. */
  readonly awaitsCopies: boolean;
  listActive(): FaultState[];
  listCompanions(entry: FaultState): readonly FaultState[];
  /** Leaves out this fault, and continues with the next one of its sequence. */
  skip(entry: FaultState): void;
  /** Makes the clients busy until the fault has been injected. */
  raiseLoad(entry: FaultState): void;
  /** Leaves out this fault and the rest of the episodes. */
  dropEpisodes(entry: FaultState, reason: string): void;
  /** Marks a fault that is due as waiting, so that its start condition receives the clients' events. */
  wait(entry: FaultState, reason: FaultState['waitsFor']): void;
  nowNs(): number;
  /** Sets a timer, which is cancelled when the faults stop. */
  at(ns: number, fn: () => void): void;
  isStopped(): boolean;
  isLoadOver(): boolean;
  /** Returns whether the executor would postpone a fault that started now. */
  mustPostpone(entry: FaultState): boolean;
}

const POLL_NS = 10e6;

/** Returns whether a fault no longer waits to start. */
export function isOver(entry: FaultState, run: ConditionContext): boolean {
  return run.isStopped() || entry.state !== 'planned';
}

/** Calls `done` once `isMet` holds or the time is `limitNs`, unless the fault no longer waits by then. */
export function pollUntil(
  isMet: () => boolean,
  limitNs: number,
  entry: FaultState,
  run: ConditionContext,
  done: (isMet: boolean) => void,
): void {
  if (isOver(entry, run)) return;
  if (isMet() || run.nowNs() >= limitNs) done(isMet());
  else run.at(run.nowNs() + POLL_NS, () => pollUntil(isMet, limitNs, entry, run, done));
}
