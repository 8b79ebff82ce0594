/** The conditions that decide when a fault is healed. The first one that is met applies. */
import type { FaultState } from '../fault-state.ts';
import type { Condition, ConditionContext } from './condition.ts';
import type { Reactions } from './reactions.ts';
import { whenTakenOver } from './takeover.ts';

/** `handOver` starts the next handover before it heals this one. */
export function createEndConditions(
  entry: FaultState,
  run: ConditionContext,
  reactions: Reactions,
  { heal, handOver }: Record<'heal' | 'handOver', () => void>,
): Condition[] {
  const { adaptive, handover } = entry.fault;
  const conditions = [whenElapsed(entry, run, heal)];
  if (adaptive !== undefined) conditions.push(whenReacted(entry, reactions, heal));
  if (handover !== undefined) conditions.push(whenTakenOver(entry, run, handOver));
  return conditions;
}

/** A fault that starts on schedule also ends on schedule, and any other one keeps its length. */
function whenElapsed(entry: FaultState, run: ConditionContext, heal: () => void): Condition {
  const arm = (startNs: number): void => {
    const { after, sequence, atNs, forNs } = entry.fault;
    const isOnSchedule = after === undefined && sequence === undefined && !entry.postponed;
    if (entry.cutShort) heal();
    else run.at((isOnSchedule ? atNs : startNs) + forNs, heal);
  };
  return { arm };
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
