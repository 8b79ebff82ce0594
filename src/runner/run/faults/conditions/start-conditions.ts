/** Builds the condition that decides when a fault that is due is injected. It passes the fault's waits in their order. */
import type { Activity, Due, Wait } from '../../../../nemesis/timing.ts';
import { findWait } from '../../../../nemesis/timing-access.ts';
import type { FaultMoments } from '../fault-moments.ts';
import type { StartCause } from '../fault-record.ts';
import type { FaultState } from '../fault-state.ts';
import {
  type Begin,
  type Condition,
  type ConditionContext,
  isOver,
  type Proceed,
} from './condition.ts';
import { whenWritten } from './disk-writes.ts';
import {
  whenFollower,
  whenLagging,
  whenLeaderFound,
  whenRecovered,
  whenSettled,
} from './preconditions.ts';
import type { Reactions } from './reactions.ts';
import { whenElected } from './takeover.ts';
import { whenBusy, whenDiskOperation, whenEvent } from './triggers.ts';

/** How long before a fault is due its maintenance operation starts. */
const MAINTENANCE_LEAD_NS = 300e6;

/** The cause of a start for which no wait has reported one. */
const DUE_CAUSES: Readonly<Record<Due['type'], StartCause>> = {
  time: 'time',
  after: 'sequence',
  preempting: 'sequence',
  with: 'companion',
};

export function createStartCondition(
  entry: FaultState,
  run: ConditionContext,
  moments: FaultMoments,
  reactions: Reactions,
  begin: Begin,
): Condition {
  const { due, waits, during = [] } = entry.fault;
  let current: Condition | undefined;
  const enter = (index: number, fromNs: number, cause = DUE_CAUSES[due.type]): void => {
    const wait = waits[index];
    if (wait === undefined) return begin(cause);
    const condition = createWait(wait, entry, run, moments, reactions, (met) => {
      // A wait that has been passed may still have a timer. The last one may call again if the fault was postponed.
      if (current === condition || index === waits.length - 1) enter(index + 1, run.nowNs(), met);
    });
    current = condition;
    condition.arm?.(fromNs);
  };
  return {
    arm(dueNs) {
      for (const activity of during) startActivity(activity, entry, run, moments, dueNs);
      // The writes count from the injection of the handover, so no timer may come in between.
      if (waits[0]?.type === 'disk-writes' && dueNs <= run.nowNs()) enter(0, dueNs);
      else run.at(dueNs, () => enter(0, dueNs));
    },
    observe: (event, access) => current?.observe?.(event, access),
  };
}

function createWait(
  wait: Wait,
  entry: FaultState,
  run: ConditionContext,
  moments: FaultMoments,
  reactions: Reactions,
  proceed: Proceed,
): Condition {
  switch (wait.type) {
    case 'lagging':
      return whenLagging(entry, run, proceed);
    case 'settled':
      return whenSettled(wait, entry, run, proceed);
    case 'recovered':
      return whenRecovered(wait, entry, run, reactions, proceed);
    case 'leader':
      return whenLeaderFound(wait, entry, run, proceed);
    case 'follower':
      return whenFollower(entry, run, proceed);
    case 'busy':
      return whenBusy(wait, entry, run, reactions, proceed);
    case 'operation':
    case 'message':
      return whenEvent(wait, entry, run, proceed);
    case 'disk-operation':
      return whenDiskOperation(wait, entry, run, moments, proceed);
    case 'disk-writes':
      return whenWritten(wait, entry, run, () => proceed('writes'));
    case 'takeover':
      return whenElected(entry, run, proceed);
  }
}

function startActivity(
  { type }: Activity,
  entry: FaultState,
  run: ConditionContext,
  moments: FaultMoments,
  dueNs: number,
): void {
  switch (type) {
    case 'large-values':
      // `BulkLoad` follows the faults itself, because each of the runs that share a cluster has its own.
      return;
    case 'maintenance':
      // The wait for a disk operation starts the maintenance itself, because it must see a call before it sets its breakpoint.
      if (findWait(entry.fault, 'disk-operation') !== undefined) return;
      return run.at(dueNs - MAINTENANCE_LEAD_NS, () => {
        void moments.maintain(entry, () => endsMaintenance(entry, run));
      });
    default:
      return type satisfies never;
  }
}

/** A node keeps running with a failed disk, so its operation continues until that is healed. */
function endsMaintenance(entry: FaultState, run: ConditionContext): boolean {
  if (entry.fault.kind !== 'disk') return isOver(entry, run);
  return run.isStopped() || entry.state === 'stopping' || entry.state === 'off';
}
