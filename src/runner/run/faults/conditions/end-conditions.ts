/** The conditions that decide when a fault is healed. The first one that is met applies. */
import { isLongOutage } from '../../../../nemesis/fault.ts';
import { type FaultState, isCrashed } from '../fault-state.ts';
import { awaitRestart, type RestartWait } from './await-restart.ts';
import type { Condition, ConditionContext, End } from './condition.ts';
import type { Reactions } from './reactions.ts';
import { whenFailedOver, whenTakenOver } from './takeover.ts';

/** A handover continues for this long after a crash, so that the last messages of the node arrive. */
const IN_FLIGHT_NS = 40e6;
const ENCLOSED_POLL_NS = 10e6;

/** `handOver` starts the next handover before it heals this one, or the one that the fault accompanies. */
export function createEndConditions(
  entry: FaultState,
  run: ConditionContext,
  reactions: Reactions,
  { heal, handOver }: Record<'heal' | 'handOver', End>,
): Condition[] {
  const { adaptive, handover, afterWrites } = entry.fault;
  if (entry.fault.failoverLimitNs !== undefined) return [whenFailedOver(entry, run, heal)];
  const conditions = [whenElapsed(entry, run, heal)];
  if (afterWrites !== undefined) conditions.push(whenCrashed(entry, run, () => handOver('crash')));
  if (handover?.maxNs !== undefined)
    conditions.push(whenBriefElapsed(entry, run, () => handOver('limit')));
  if (adaptive !== undefined)
    conditions.push(whenReacted(entry, reactions, () => heal('reaction')));
  if (handover !== undefined)
    conditions.push(whenTakenOver(entry, run, () => handOver('takeover')));
  return conditions;
}

/** A fault that starts on schedule also ends on schedule, and any other one keeps its length. */
function whenElapsed(entry: FaultState, run: ConditionContext, heal: End): Condition {
  const arm = (startNs: number): void => {
    const { after, sequence, atNs, forNs, untilLast, handover, adaptive } = entry.fault;
    const isOnSchedule = after === undefined && sequence === undefined && !entry.postponed;
    const cause = handover === undefined && adaptive === undefined ? 'duration' : 'limit';
    if (entry.cutShort) heal(entry.cutShort);
    // The wait for an idle application and a slow shutdown must not shorten an outage.
    else if (isLongOutage(entry.fault)) run.at(run.nowNs() + forNs, () => heal(cause));
    else if (entry.fault.encloses) awaitEnclosed(entry, run, () => heal(cause));
    else if (!untilLast) run.at((isOnSchedule ? atNs : startNs) + forNs, () => heal(cause));
  };
  return { arm };
}

/** The enclosed faults wait for the system, so the planned end of the last one says nothing about its real end. */
function awaitEnclosed(entry: FaultState, run: ConditionContext, heal: () => void): void {
  const { atNs, forNs, sequence } = entry.fault;
  const last = run.entries.findLast(
    ({ fault }) => fault.sequence === sequence && fault.atNs < atNs + forNs,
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
function whenBriefElapsed(entry: FaultState, run: ConditionContext, end: () => void): Condition {
  const wait: RestartWait = {
    isDown: (active) => active.state === 'stopping' && isCrashed(active),
    isOver: () => entry.state !== 'on',
    pollNs: 50e6,
  };
  const arm = (startNs: number): void =>
    awaitRestart(run, wait, (hasWaited) => {
      run.at((hasWaited ? run.nowNs() : startNs) + (entry.fault.handover?.maxNs as number), end);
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
