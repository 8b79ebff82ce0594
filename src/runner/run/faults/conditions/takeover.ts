/** The conditions that are met when the nodes that a fault has spared have taken over. */
import type { HistoryEvent } from '../../../../history/event.ts';
import type { FaultReport } from '../../../../nemesis/fault.ts';
import type { Takeover } from '../../../../nemesis/timing.ts';
import { findProlongation, isCompanion } from '../../../../nemesis/timing-access.ts';
import type { FaultState } from '../fault-state.ts';
import type { Begin, Condition, ConditionContext, Heal } from './condition.ts';

/** A handover continues for this long after its last update, so that reads of it reach the nodes that are cut off. */
const LAST_READS_NS = 3e6;
const POLL_NS = 10e6;
/** A fault that outlasts the takeover lasts this many times as long as the takeover took. */
const OUTLAST_FACTOR = 1.5;

/** Returns the end condition of a handover. */
export function whenTakenOver(
  takeover: Takeover,
  entry: FaultState,
  run: ConditionContext,
  end: () => void,
): Condition {
  // A handover always lists its nodes, instead of asking for the leader.
  const connected = run.system.nodes.filter((node) => !entry.nodes.includes(node));
  /** The connected nodes that must still serve an operation. */
  const silent = new Set(takeover.awaitsCopies ? connected : []);
  /** The processes whose current operation was invoked after the injection. */
  const invoked = new Set<HistoryEvent['process']>();
  let updates = 0;
  let hasRead = takeover.awaitsRead !== true;
  // Behind a proxy, a response does not show which side has served it.
  let servesCutOff = connected.length === run.system.nodes.length;
  let takeoverNs = Infinity;
  let isMet = false;
  const check = (elapsedNs: number): void => {
    if (updates > 0 && hasRead && takeoverNs === Infinity) {
      takeoverNs = elapsedNs;
      entry.counters = { takeoverMs: Math.round(elapsedNs / 1e6), ...entry.counters };
    }
    const isLate = elapsedNs - takeoverNs >= (takeover.updatesNs ?? Infinity);
    const hasUpdates = updates >= takeover.updates || isLate;
    // If the old leader may have acknowledged every update, the other nodes get the time to replace it.
    const holdNs = servesCutOff ? takeover.holdNs : 0;
    const outlastNs = takeover.prolongation?.outlasts ? OUTLAST_FACTOR * takeoverNs : 0;
    const minNs = Math.max(takeover.minNs, holdNs, outlastNs);
    isMet = hasRead && hasUpdates && silent.size === 0 && elapsedNs >= minNs;
    if (isMet) run.at(run.nowNs() + LAST_READS_NS, end);
  };
  return {
    observe({ type, process, node = '' }, access) {
      if (type === 'invoke') invoked.add(process);
      if (isMet || type === 'invoke' || !invoked.delete(process) || type !== 'ok') return;
      // The nodes of an episode's fault are known only once it has found the leader.
      const cutOff = entry.nodes;
      servesCutOff ||= cutOff.includes(node) && access === 'update';
      if (servesCutOff || cutOff.includes(node)) entry.servedCutOff = true;
      if (cutOff.includes(node)) return;
      silent.delete(node);
      if (access === 'update') updates += 1;
      else hasRead = true;
      check(run.nowNs() - (entry.startNs as number));
    },
  };
}

/** Calls `done` once a fault whose planned time is over needs no further prolongation. */
export function awaitProlongation(
  entry: FaultState,
  run: ConditionContext,
  done: () => void,
): void {
  const prolongation = findProlongation(entry.fault);
  if (prolongation === undefined) return done();
  const isProlonged = ({ fault }: FaultState): boolean =>
    findProlongation(fault) !== undefined && !isCompanion(fault);
  const hasFailedBefore = run.entries.some(
    (each) => isProlonged(each) && each.endNs !== undefined && !('takeoverMs' in each.counters),
  );
  const mustLast = (): boolean => {
    if (isCompanion(entry.fault)) return run.listActive().some(isProlonged);
    const { takeoverMs } = entry.counters;
    const lengthNs =
      takeoverMs === undefined ? prolongation.limitNs : OUTLAST_FACTOR * takeoverMs * 1e6;
    // Only a client's update can show a takeover.
    const isFutile = hasFailedBefore || run.isLoadOver() || entry.error !== undefined;
    return !isFutile && run.nowNs() < (entry.startNs as number) + lengthNs;
  };
  const poll = (): void => {
    if (entry.state === 'on' && mustLast()) run.at(run.nowNs() + POLL_NS, poll);
    else done();
  };
  poll();
}

/** Returns the end condition of a fault that tests the failover. Reads do not count, because leases may outlast a leader. */
export function whenFailedOver(
  limitNs: number,
  entry: FaultState,
  run: ConditionContext,
  heal: Heal,
): Condition {
  const invoked = new Set<HistoryEvent['process']>();
  return {
    arm() {
      const { cutShort, error } = entry;
      if (cutShort !== undefined || error !== undefined) heal(cutShort ?? 'stop');
      else run.at(run.nowNs() + limitNs, () => heal('limit'));
    },
    observe({ type, process, node = '' }, access) {
      if (entry.nodes.includes(node)) return;
      if (type === 'invoke') invoked.add(process);
      if (type === 'invoke' && access !== 'read')
        entry.counters = {
          ...entry.counters,
          updatesSent: (entry.counters['updatesSent'] ?? 0) + 1,
        };
      if (access === 'update' && invoked.has(process)) run.at(run.nowNs(), () => heal('takeover'));
    },
  };
}

/** Returns the start condition of a companion that needs a leader among the connected nodes. */
export function whenElected(entry: FaultState, run: ConditionContext, begin: Begin): Condition {
  const isElecting = ({ fault, state, counters }: FaultState): boolean =>
    fault.end.type === 'takeover' && state === 'on' && !('takeoverMs' in counters);
  const poll = (): void => {
    if (entry.cutShort) begin('timeout');
    else if (!run.listActive().some(isElecting)) begin('takeover');
    else run.at(run.nowNs() + POLL_NS, poll);
  };
  return { arm: poll };
}

/** Counts the handovers after which an update and a read succeeded. */
export function countHandovers(
  faults: readonly Pick<FaultReport, 'bitten' | 'counters'>[],
): number {
  return faults.filter(({ bitten, counters }) => bitten && 'takeoverMs' in counters).length;
}
