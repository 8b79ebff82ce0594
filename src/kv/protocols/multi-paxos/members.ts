/**
 * Determines the configuration of each slot (PX-10). A change takes effect `window` slots after its own. A leader
 * proposes into a slot only after applying the slot `window` before it, so it always knows the slot's configuration.
 */
import type { NodeId } from '../../../base/operation.ts';
import { type Members, ascending, allOf, isMajority, isVoter, reached } from '../rsm/members.ts';
import type { PaxosState } from './state.ts';

/** The maximum number of slots in flight. */
export const WINDOW = 256;

export function windowOf({ config }: PaxosState): number {
  return (config.options['window'] as number | undefined) ?? WINDOW;
}

/** Returns the last slot that the previous configuration governs. */
export function turnOf(s: PaxosState): number {
  return s.changed === 0 ? 0 : s.changed + windowOf(s) - 1;
}

/**
 * Returns the slot at which a change is complete. Any node that has accepted a value there has persisted the new
 * configuration, so the removed members are no longer needed.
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

/**
 * Checks for a majority in every configuration with open slots, which during a change means both the old and the new
 * one.
 */
export function isMajorityNow(s: PaxosState, has: (id: NodeId) => boolean): boolean {
  return isMajority(s.members, has) && (!isTurning(s) || isMajority(s.before, has));
}

/** Returns the highest value that such a majority has reached, given the value of each node. */
export function reachedNow(s: PaxosState, of: (id: NodeId) => number): number {
  const behind = reached(s.members, of);
  return isTurning(s) ? Math.min(behind, reached(s.before, of)) : behind;
}

/**
 * Returns the highest slot up to which every slot was accepted by a majority of its configuration, given each node's
 * progress.
 */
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
