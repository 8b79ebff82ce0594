/** Names what the faults of a run are waiting for, so that a long wait does not look like a hang. */
import { joinList } from '../../base/format.ts';
import { KINDS } from '../../nemesis/kinds.ts';
import type { FaultState } from './fault-state.ts';

/** A shorter wait is part of the usual course of a run. */
const NOTICED_NS = 2e9;

const WAITS: Readonly<Partial<Record<NonNullable<FaultState['waits']>, string>>> = {
  settling: 'the system to settle',
  leader: 'a node to report a leader',
};

export function describeWait(current: readonly FaultState[], nowNs: number): string | undefined {
  const events = current.flatMap((entry) => nameAwaited(entry, nowNs - NOTICED_NS) ?? []);
  return events.length === 0 ? undefined : `waiting for ${joinList([...new Set(events)])}`;
}

function nameAwaited(entry: FaultState, beforeNs: number): string | undefined {
  const { fault, state, waits, waitsSinceNs, startNs, endNs } = entry;
  const sinceNs = { planned: waitsSinceNs, starting: startNs, stopping: endNs }[state as string];
  if (sinceNs === undefined || sinceNs > beforeNs) return undefined;
  if (state === 'planned') return waits && WAITS[waits];
  const nodes = entry.nodes.join(', ') || 'a new node';
  if (fault.kind !== 'member')
    return state === 'stopping' && KINDS[fault.kind].restarts ? `${nodes} to restart` : undefined;
  if (fault.shape === 'add') return `${nodes} to join and leave again`;
  const isJoining = (fault.shape === 'join') === (state === 'starting');
  return `${nodes} to ${isJoining ? 'join' : 'leave'}`;
}
