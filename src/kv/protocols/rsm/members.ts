/**
 * The configuration of a replicated log, which is stored in the log itself. A quorum is a majority of the voters and,
 * under joint consensus, also a majority of the new voters.
 */
import { type Codec, UINT, list, nullable, struct } from '../../codec/codecs.ts';
import { MAX_NODES, nodeName } from '../../../base/node-name.ts';
import type { NodeId } from '../../../base/operation.ts';
import type { Config } from '../machine.ts';

/** A configuration of voters and learners. All ids are in ascending order. */
export interface Members {
  readonly voters: readonly NodeId[];
  /** The new voters during joint consensus, when decisions need a majority of both sets. */
  readonly next: readonly NodeId[] | null;
  /** The learners, which receive all entries but do not vote. */
  readonly learners: readonly NodeId[];
  /** The last completed membership request of each node, so that delayed ones can be ignored. Traces store this name. */
  readonly wishes: readonly ChangeRequestId[];
  /** The number of configuration changes so far. */
  readonly epoch: number;
}

/** Identifies a membership request by its node, that node's incarnation and a sequence number. */
export interface ChangeRequestId {
  readonly who: NodeId;
  readonly life: number;
  readonly number: number;
}

/** Returns the initial configuration. */
export function initialMembers(ids: readonly NodeId[]): Members {
  return { voters: ids, next: null, learners: [], wishes: [], epoch: 0 };
}

/**
 * Returns whether an initial member restarted with an empty disk and has therefore lost its votes. A node that joins
 * later has no votes to lose.
 */
export function hasLostDisk(
  { self, members, acceptors = members }: Config,
  { incarnation, records }: { readonly incarnation: number; readonly records: readonly unknown[] },
): boolean {
  return incarnation !== 1 && records.length === 0 && acceptors.includes(self);
}

export function isMajority({ voters, next }: Members, has: (id: NodeId) => boolean): boolean {
  return isMajorityOf(voters, has) && (next === null || isMajorityOf(next, has));
}

function isMajorityOf(ids: readonly NodeId[], has: (id: NodeId) => boolean): boolean {
  let count = 0;
  for (const id of ids) if (has(id)) count++;
  return count > ids.length / 2;
}

/** Returns the highest value that a quorum has reached, given the value of each node. */
export function quorumValue({ voters, next }: Members, valueOf: (id: NodeId) => number): number {
  const highest = majorityValue(voters, valueOf);
  return next === null ? highest : Math.min(highest, majorityValue(next, valueOf));
}

function majorityValue(ids: readonly NodeId[], valueOf: (id: NodeId) => number): number {
  if (ids.length === 1) return valueOf(ids[0] as NodeId);
  const numbers: number[] = [];
  for (const id of ids) {
    const number = valueOf(id);
    let insertIndex = numbers.length;
    for (; insertIndex > 0 && (numbers[insertIndex - 1] as number) > number; insertIndex--)
      numbers[insertIndex] = numbers[insertIndex - 1] as number;
    numbers[insertIndex] = number;
  }
  return numbers[Math.ceil(ids.length / 2) - 1] ?? 0;
}

export function isVoter({ voters, next }: Members, id: NodeId): boolean {
  return voters.includes(id) || next?.includes(id) === true;
}

export function isMember(members: Members, id: NodeId): boolean {
  return isVoter(members, id) || members.learners.includes(id);
}

/** Returns all voters and learners in ascending order. */
export function allMembers({ voters, next, learners }: Members): readonly NodeId[] {
  return sortedUnique([...voters, ...(next ?? []), ...learners]);
}

export function otherMembers(members: Members, self: NodeId): readonly NodeId[] {
  return allMembers(members).filter((id) => id !== self);
}

export function sortedUnique(ids: readonly NodeId[]): NodeId[] {
  return [...new Set(ids)].toSorted((a, b) => a - b);
}

/**
 * Returns the next configuration on the way to the given voters. Adding or removing one voter takes a single step, and
 * a larger change goes through joint consensus (RF-20).
 */
export function nextConfiguration(
  members: Members,
  voters: readonly NodeId[],
  leaving: readonly NodeId[],
): Members {
  const learners = members.learners.filter((id) => !voters.includes(id) && !leaving.includes(id));
  const addedVoters = voters.filter((id) => !members.voters.includes(id));
  const removedVoters = members.voters.filter((id) => !voters.includes(id));
  if (addedVoters.length + removedVoters.length <= 1) return { ...members, voters, learners };
  return { ...members, next: voters, learners };
}

/** Formats a configuration, for example `n1 n2 n3`, `n1 n2 n3 to n1 n4` or `n1 n2; n3 learns`. */
export function formatMembers({ voters, next, learners }: Members): string {
  const formatIds = (ids: readonly NodeId[]): string => ids.map(nodeName).join(' ');
  const jointSuffix = next === null ? '' : ` to ${formatIds(next)}`;
  return `${formatIds(voters)}${jointSuffix}${learners.length === 0 ? '' : `; ${formatIds(learners)} learns`}`;
}

export const IDS: Codec<readonly NodeId[]> = list(UINT, MAX_NODES);

export const MEMBERS = struct<Members>({
  voters: IDS,
  next: nullable(IDS),
  learners: IDS,
  wishes: list(struct<ChangeRequestId>({ who: UINT, life: UINT, number: UINT }), MAX_NODES),
  epoch: UINT,
});
