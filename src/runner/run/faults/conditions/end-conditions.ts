/** The conditions that decide when a fault is healed. The first one that is met applies. */
import type { Takeover } from '../../../../nemesis/timing.ts';
import { findSequence, findWait, isCompanion } from '../../../../nemesis/timing-access.ts';
import type { EndCause } from '../fault-record.ts';
import { type FaultState, isCrashed } from '../fault-state.ts';
import { awaitRestart, type RestartWait } from './await-restart.ts';
import type { Condition, ConditionContext, Heal } from './condition.ts';
import type { Reactions } from './reactions.ts';
import { awaitProlongation, whenFailedOver, whenTakenOver } from './takeover.ts';

/** A handover continues for this long after a crash, so that the last messages of the node arrive. */
const IN_FLIGHT_NS = 40e6;
const ENCLOSED_POLL_NS = 10e6;
const FIRST_UPDATE: Takeover = { type: 'takeover', updates: 1, minNs: 0, holdNs: 0 };

/** `handOver` starts the next handover before it heals this one, or the one that the fault accompanies. */
export function createEndConditions(
  entry: FaultState,
  run: ConditionContext,
  reactions: Reactions,
  { heal, handOver }: Record<'heal' | 'handOver', Heal>,
): Condition[] {
  const { end, forNs } = entry.fault;
  const elapse = (): void => heal('duration');
  const unlessCutShort = (arm: (startNs: number) => void): Condition => ({
    arm: (startNs) => (entry.cutShort ? heal(entry.cutShort) : arm(startNs)),
  });
  const whenElapsed = (cause: EndCause): Condition =>
    unlessCutShort((startNs) =>
      run.at(findEndNs(entry, startNs), () => awaitProlongation(entry, run, () => heal(cause))),
    );
  switch (end.type) {
    case 'duration':
      // The condition for a takeover only measures it here.
      return end.prolongation && !isCompanion(entry.fault)
        ? [whenElapsed('duration'), whenTakenOver(FIRST_UPDATE, entry, run, () => {})]
        : [whenElapsed('duration')];
    case 'outage':
      // The wait for an idle application and a slow shutdown must not shorten an outage.
      return [unlessCutShort(() => run.at(run.nowNs() + forNs, elapse))];
    case 'enclosed':
      return [unlessCutShort(() => awaitEnclosed(entry, run, elapse))];
    case 'last':
      // The executor cuts the fault short when the others have ended.
      return [unlessCutShort(() => {})];
    case 'crash':
      return [whenElapsed('duration'), whenCrashed(entry, run, () => handOver('crash'))];
    case 'failover':
      return [whenFailedOver(end.limitNs, entry, run, heal)];
    case 'reaction':
      return [whenElapsed('limit'), whenReacted(entry, reactions, () => heal('reaction'))];
    case 'takeover':
      return [
        whenElapsed('limit'),
        whenBriefElapsed(end, entry, run, () => handOver('limit')),
        whenTakenOver(end, entry, run, () => handOver('takeover')),
      ];
  }
}

/** A fault that starts on schedule also ends on schedule, and any other one keeps its length. */
function findEndNs({ fault, postponed }: FaultState, startNs: number): number {
  const isOnSchedule = fault.due.type === 'time' && !findWait(fault, 'operation') && !postponed;
  return (isOnSchedule ? fault.atNs : startNs) + fault.forNs;
}

/** The enclosed faults wait for the system, so the planned end of the last one says nothing about its real end. */
function awaitEnclosed(entry: FaultState, run: ConditionContext, heal: () => void): void {
  const { atNs, forNs } = entry.fault;
  const sequence = findSequence(entry.fault);
  const last = run.entries.findLast(
    ({ fault }) => findSequence(fault) === sequence && fault.atNs < atNs + forNs,
  );
  const { fault = entry.fault } = last ?? {};
  const tailNs = last === entry ? forNs : atNs + forNs - fault.atNs - fault.forNs;
  const poll = (): void => {
    if (last === entry || last?.state === 'off') run.at(run.nowNs() + tailNs, heal);
    else run.at(run.nowNs() + ENCLOSED_POLL_NS, poll);
  };
  poll();
}

/** A node that is still restarting may be needed for the election, so the time counts from when it is back. */
function whenBriefElapsed(
  { maxNs }: Takeover,
  entry: FaultState,
  run: ConditionContext,
  end: () => void,
): Condition {
  if (maxNs === undefined) return {};
  const wait: RestartWait = {
    isDown: (active) => active.state === 'stopping' && isCrashed(active),
    isOver: () => entry.state !== 'on',
    pollNs: 50e6,
  };
  const arm = (startNs: number): void =>
    awaitRestart(run, wait, (hasWaited) => {
      run.at((hasWaited ? run.nowNs() : startNs) + maxNs, end);
    });
  return { arm };
}

/** A disk fault crashes its node only at the next sync, which the clients see as a lost connection. */
function whenCrashed(entry: FaultState, run: ConditionContext, end: () => void): Condition {
  if (entry.fault.kind !== 'disk') return { arm: () => run.at(run.nowNs() + IN_FLIGHT_NS, end) };
  return {
    observe({ node = '', error }) {
      if (entry.nodes.includes(node) && error === 'connection lost') run.at(run.nowNs(), end);
    },
  };
}

function whenReacted(entry: FaultState, reactions: Reactions, heal: () => void): Condition {
  const onReaction = (reactionNs?: number): void => {
    if (entry.state !== 'on') return;
    if (reactionNs !== undefined)
      entry.counters = { ...entry.counters, reactionMs: Math.round(reactionNs / 1e6) };
    heal();
  };
  return { arm: () => reactions.watch(entry.fault, entry.nodes, onReaction) };
}
