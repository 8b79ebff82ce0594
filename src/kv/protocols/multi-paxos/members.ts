/**
 * Determines the configuration of each slot (PX-10). A change takes effect `window` slots after its own. A leader
 * proposes into a slot only after applying the slot `window` before it, so it always knows the slot's configuration.
 */
import type { NodeId } from '../../../base/operation.ts';
import {
  type Members,
  sortedUnique,
  allMembers,
  isMajority,
  isVoter,
  quorumValue,
} from '../rsm/members.ts';
import type { PaxosState } from './state.ts';

/** The maximum number of slots in flight. */
export const WINDOW = 256;

export function getWindow({ config }: PaxosState): number {
  return (config.options['window'] as number | undefined) ?? WINDOW;
}

/** Returns the last slot that the previous configuration governs. */
export function lastOldConfigSlot(s: PaxosState): number {
  return s.changed === 0 ? 0 : s.changed + getWindow(s) - 1;
}

/**
 * Returns the slot at which a change is complete. Any node that has accepted a value there can recover the new
 * configuration, so the removed members are no longer needed.
 */
export function settledAt(s: PaxosState): number {
  return s.changed === 0 ? 0 : lastOldConfigSlot(s) + getWindow(s);
}

export function configurationAt(s: PaxosState, slot: number): Members {
  return slot <= lastOldConfigSlot(s) ? s.before : s.members;
}

function isReconfiguring(s: PaxosState): boolean {
  return s.commit < lastOldConfigSlot(s);
}

/**
 * Returns whether the nodes that satisfy `has` form a majority in every configuration with undecided slots. During a
 * change, that means both the old and the new configuration.
 */
export function hasActiveQuorum(s: PaxosState, has: (id: NodeId) => boolean): boolean {
  return isMajority(s.members, has) && (!isReconfiguring(s) || isMajority(s.before, has));
}

/** Returns the highest value of `progress` that a majority of every active configuration has reached. */
export function activeQuorumValue(s: PaxosState, progress: (id: NodeId) => number): number {
  const newConfigValue = quorumValue(s.members, progress);
  return isReconfiguring(s)
    ? Math.min(newConfigValue, quorumValue(s.before, progress))
    : newConfigValue;
}

/**
 * Returns the highest slot up to which every slot was accepted by a majority of its configuration, given each node's
 * progress.
 */
export function acceptedTo(s: PaxosState, progress: (id: NodeId) => number): number {
  const newConfigValue = quorumValue(s.members, progress);
  if (!isReconfiguring(s)) return newConfigValue;
  const before = quorumValue(s.before, progress);
  const lastOldSlot = lastOldConfigSlot(s);
  return before < lastOldSlot ? before : Math.max(lastOldSlot, newConfigValue);
}

export function isActiveVoter(s: PaxosState, id: NodeId): boolean {
  return isVoter(s.members, id) || (isReconfiguring(s) && isVoter(s.before, id));
}

export function otherMembers(s: PaxosState): readonly NodeId[] {
  const { before, members, config } = s;
  const memberIds = isReconfiguring(s)
    ? sortedUnique([...allMembers(before), ...allMembers(members)])
    : allMembers(members);
  return memberIds.filter((id) => id !== config.self);
}
