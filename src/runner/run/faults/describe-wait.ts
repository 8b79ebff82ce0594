/** Names what the faults of a run are waiting for, so that a long wait does not look like a hang. */
import { KINDS } from '../../../nemesis/kinds.ts';
import type { FaultState } from './fault-state.ts';

/** A shorter wait is part of the usual course of a run. */
const NOTICED_NS = 2e9;

const WAITS: Readonly<Partial<Record<NonNullable<FaultState['waitsFor']>, string>>> = {
  settling: 'the system to settle',
  recovery: 'the system to serve again',
  leader: 'a node to report a leader',
};

export function describeWait(current: readonly FaultState[], nowNs: number): string | undefined {
  const overdue = current.filter((entry) => (findWaitStartNs(entry) ?? nowNs) < nowNs - NOTICED_NS);
  const events = Array.from(Map.groupBy(overdue, nameAwaited)).flatMap(([event, entries]) => {
    if (event === undefined) return [];
    if (entries[0]?.state === 'planned') return event;
    const nodes = new Set(entries.flatMap((entry) => entry.nodes));
    return `${[...nodes].toSorted().join(', ') || 'a new node'} ${event}`;
  });
  return events.length === 0 ? undefined : `waiting for ${events.join(', and for ')}`;
}

function findWaitStartNs({ state, waitsSinceNs, startNs, endNs }: FaultState): number | undefined {
  if (state === 'planned') return waitsSinceNs;
  if (state === 'starting') return startNs;
  return state === 'stopping' ? endNs : undefined;
}

function nameAwaited({ fault, state, waitsFor }: FaultState): string | undefined {
  if (state === 'planned') return waitsFor && WAITS[waitsFor];
  if (fault.kind !== 'member')
    return state === 'stopping' && KINDS[fault.kind].restarts
      ? 'to be ready after a restart'
      : undefined;
  if (fault.shape === 'add') return 'to join and leave again';
  if (fault.shape === 'join') return state === 'starting' ? 'to join' : 'to leave';
  return state === 'starting' ? 'to leave' : 'to rejoin';
}
