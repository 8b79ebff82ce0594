/**
 * Whose a slot is (PX-10). A change of members counts from `window` slots behind its own on. A leader proposes in a slot
 * only when it has carried out the one that lies so many before it: then it knows whose the slot is.
 */
import type { NodeId } from '../../../base/operation.ts';
import { type Members, ascending, allOf, isMajority, isVoter, reached } from '../rsm/members.ts';
import type { PaxosState } from './state.ts';

/** Slots that may be open at the same time. */
export const WINDOW = 256;

export function windowOf({ config }: PaxosState): number {
  return (config.options['window'] as number | undefined) ?? WINDOW;
}

/** The last slot of the members before the latest change. */
export function turnOf(s: PaxosState): number {
  return s.changed === 0 ? 0 : s.changed + windowOf(s) - 1;
}

/**
 * The slot with which a change is over: whoever has accepted anything there knows that it counts, and has written that
 * down. Those that went are not needed any more.
 */
export function settledAt(s: PaxosState): number {
  return s.changed === 0 ? 0 : turnOf(s) + windowOf(s);
}

export function membersOf(s: PaxosState, slot: number): Members {
  return slot <= turnOf(s) ? s.before : s.members;
}

function isTurning(s: PaxosState): boolean {
  return s.commit < turnOf(s);
}

/** A majority of those whose slots may still be open: during a change, of the members before it and behind it. */
export function isMajorityNow(s: PaxosState, has: (id: NodeId) => boolean): boolean {
  return isMajority(s.members, has) && (!isTurning(s) || isMajority(s.before, has));
}

/** Of numbers by node, the highest that such a majority has reached. */
export function reachedNow(s: PaxosState, of: (id: NodeId) => number): number {
  const behind = reached(s.members, of);
  return isTurning(s) ? Math.min(behind, reached(s.before, of)) : behind;
}

/** The highest slot up to which a majority of its members has accepted everything; `of`: how far a node has. */
export function acceptedTo(s: PaxosState, of: (id: NodeId) => number): number {
  const behind = reached(s.members, of);
  if (!isTurning(s)) return behind;
  const [before, turn] = [reached(s.before, of), turnOf(s)];
  return before < turn ? before : Math.max(turn, behind);
}

export function hasVote(s: PaxosState, id: NodeId): boolean {
  return isVoter(s.members, id) || (isTurning(s) && isVoter(s.before, id));
}

export function othersOf(s: PaxosState): readonly NodeId[] {
  const { before, members, config } = s;
  const all = isTurning(s) ? ascending([...allOf(before), ...allOf(members)]) : allOf(members);
  return all.filter((id) => id !== config.self);
}
