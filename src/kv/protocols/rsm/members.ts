/**
 * Who decides about a log: a majority of its members, and while several change at once, of the new ones too. They are
 * named by entries of the log itself.
 */
import { type Form, UINT, list, nullable, struct } from '../../codec/forms.ts';
import { MAX_NODES, nodeName } from '../../../base/node-name.ts';
import type { NodeId } from '../../../base/operation.ts';
import type { Config } from '../machine.ts';

/** Who has a vote, and who only listens. Ids ascend. */
export interface Members {
  readonly voters: readonly NodeId[];
  /** The voters to come, while several change at once: then a majority of both decides. */
  readonly next: readonly NodeId[] | null;
  /** They get all entries, and have no vote. */
  readonly learners: readonly NodeId[];
  /** The last wishes that came true, by node: an earlier one that comes late is none any more. */
  readonly wishes: readonly WishNumber[];
  /** Changes so far. */
  readonly epoch: number;
}

/** Who wished for something, in which life, and a number that grows within it. */
export interface WishNumber {
  readonly who: NodeId;
  readonly life: number;
  readonly number: number;
}

/** The members of the start. */
export function founders(ids: readonly NodeId[]): Members {
  return { voters: ids, next: null, learners: [], wishes: [], epoch: 0 };
}

/**
 * Its disk is empty, and it was there from the start: it has forgotten what it promised. Whoever comes later has promised
 * nothing.
 */
export function hasForgotten(
  { self, members, acceptors = members }: Config,
  { incarnation, records }: { readonly incarnation: number; readonly records: readonly unknown[] },
): boolean {
  return incarnation !== 1 && records.length === 0 && acceptors.includes(self);
}

export function isMajority({ voters, next }: Members, has: (id: NodeId) => boolean): boolean {
  return isMost(voters, has) && (next === null || isMost(next, has));
}

function isMost(ids: readonly NodeId[], has: (id: NodeId) => boolean): boolean {
  let count = 0;
  for (const id of ids) if (has(id)) count++;
  return count > ids.length / 2;
}

/** Of numbers by member, the highest that a majority has reached. */
export function reached({ voters, next }: Members, of: (id: NodeId) => number): number {
  const highest = reachedByMost(voters, of);
  return next === null ? highest : Math.min(highest, reachedByMost(next, of));
}

function reachedByMost(ids: readonly NodeId[], of: (id: NodeId) => number): number {
  if (ids.length === 1) return of(ids[0] as NodeId);
  const numbers: number[] = [];
  for (const id of ids) {
    const number = of(id);
    let at = numbers.length;
    for (; at > 0 && (numbers[at - 1] as number) > number; at--)
      numbers[at] = numbers[at - 1] as number;
    numbers[at] = number;
  }
  return numbers[Math.ceil(ids.length / 2) - 1] ?? 0;
}

export function isVoter({ voters, next }: Members, id: NodeId): boolean {
  return voters.includes(id) || next?.includes(id) === true;
}

export function isMember(members: Members, id: NodeId): boolean {
  return isVoter(members, id) || members.learners.includes(id);
}

/** All that get entries, ascending. */
export function allOf({ voters, next, learners }: Members): readonly NodeId[] {
  return ascending([...voters, ...(next ?? []), ...learners]);
}

export function othersOf(members: Members, self: NodeId): readonly NodeId[] {
  return allOf(members).filter((id) => id !== self);
}

export function ascending(ids: readonly NodeId[]): NodeId[] {
  return [...new Set(ids)].toSorted((a, b) => a - b);
}

/** One voter more or less is one step; more of them take two, and majorities of both in between (RF-20). */
export function changeTo(
  members: Members,
  voters: readonly NodeId[],
  gone: readonly NodeId[],
): Members {
  const learners = members.learners.filter((id) => !voters.includes(id) && !gone.includes(id));
  const came = voters.filter((id) => !members.voters.includes(id));
  const went = members.voters.filter((id) => !voters.includes(id));
  if (came.length + went.length <= 1) return { ...members, voters, learners };
  return { ...members, next: voters, learners };
}

/** `n1 n2 n3`, `n1 n2 n3 to n1 n4`, `n1 n2; n3 learns`. */
export function showMembers({ voters, next, learners }: Members): string {
  const named = (ids: readonly NodeId[]): string => ids.map(nodeName).join(' ');
  const coming = next === null ? '' : ` to ${named(next)}`;
  return `${named(voters)}${coming}${learners.length === 0 ? '' : `; ${named(learners)} learns`}`;
}

export const IDS: Form<readonly NodeId[]> = list(UINT, MAX_NODES);

export const MEMBERS = struct<Members>({
  voters: IDS,
  next: nullable(IDS),
  learners: IDS,
  wishes: list(struct<WishNumber>({ who: UINT, life: UINT, number: UINT }), MAX_NODES),
  epoch: UINT,
});
