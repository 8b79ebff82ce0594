/**
 * Decides which members stay in the view (rules V-1 to V-4). The copy of an evicted member becomes outdated, so one that
 * is still running is evicted only if enough copies remain, and only in favour of members with steady links.
 */
import { MAX_NODES } from '../../../base/node-name.ts';
import type { NodeRef } from '../../../base/operation.ts';
import { includesRef } from '../membership.ts';
import { majority } from '../paxos/proposer.ts';
import { findHeaviestClique } from './clique.ts';
import {
  type Observer,
  findHeartbeat,
  isConnected,
  isHeard,
  reachesQuorum,
  reportsFlag,
} from './connectivity.ts';
import { isSteady } from './link-quality.ts';
import { type Census, listConfirmed, takeCensus } from './replicas.ts';

/** How long a node without steady links waits for another to propose an eviction, as a multiple of `stableUs`. */
const UNSTEADY_WAIT = 3;
/** Each criterion of a clique outweighs the next one for any number of nodes. */
const RANK = MAX_NODES + 1;

export interface Assessment extends Census {
  /** The members that may still hold their data. */
  readonly running: readonly NodeRef[];
  /** The best set of running members that could replicate among themselves. */
  readonly clique: readonly NodeRef[];
  /** Whether the clique has fewer copies of the data than a majority of the replicas. */
  readonly lacksCopies: boolean;
  /** The running members outside the clique whose eviction would not endanger the data. */
  readonly dispensable: readonly NodeRef[];
}

export function assessMembers(o: Observer): Assessment {
  const { full, shadow } = o.chosen;
  const { replicas, isInformed } = takeCensus(o);
  const running = [...full, ...shadow].filter((ref) => isRunning(o, ref, isInformed));
  const clique = findClique(o, running);
  const lacksCopies =
    countCopies(o, clique) < majority(replicas.length) && !o.bugs.has('evict-last-copies');
  const isOrHasSource = ({ id }: NodeRef): boolean =>
    running.some((source) => full.includes(source) && isConnected(o, id, source.id));
  // The links of a node that this one does not hear are only assumed to work.
  const isKnown = clique.length > 0 && clique.every(({ id }) => findHeartbeat(o, id) !== undefined);
  const dispensable = running.filter(
    (ref) => isKnown && !clique.includes(ref) && !(lacksCopies && isOrHasSource(ref)),
  );
  return { replicas, isInformed, running, clique, lacksCopies, dispensable };
}

/**
 * V-3: reports whether writes wait for more copies, or copies are certainly lacking. A node that overestimates the
 * replicas would otherwise keep admitting a node that the others evict again.
 */
export function needsReplacements(o: Observer, assessment: Assessment): boolean {
  const { lacksCopies, clique } = assessment;
  if (listWithheld(assessment).length > 0) return true;
  return lacksCopies && countCopies(o, clique) < majority(listConfirmed(o, assessment).length);
}

/** Records since when some member has been dispensable. It must be called on every heartbeat. */
export function trackEviction({ detector, nowUs }: Observer, { dispensable }: Assessment): void {
  detector.evictSinceUs = dispensable.length === 0 ? null : (detector.evictSinceUs ?? nowUs);
}

/** Lists the running members that writes wait for, although V-3 does not allow their eviction. */
export function listWithheld({ running, clique, lacksCopies, dispensable }: Assessment): NodeRef[] {
  if (!lacksCopies || clique.length === 0) return [];
  return running.filter((ref) => !clique.includes(ref) && !dispensable.includes(ref));
}

/** Returns the members of the next view, apart from those that join. */
export function retainMembers(o: Observer, assessment: Assessment): NodeRef[] {
  const { replicas, running, clique, dispensable } = assessment;
  const evicted = mayEvict(o, clique) ? dispensable : [];
  // If all full members want to leave, one stays so that a joining node can still copy from it.
  const sources = clique.filter((ref) => o.chosen.full.includes(ref));
  const source = sources.find((ref) => !reportsFlag(o, ref, 'leaving')) ?? sources[0];
  const leaves = (ref: NodeRef): boolean =>
    source !== undefined && ref !== source && reportsFlag(o, ref, 'leaving');
  let members = running.filter((ref) => !evicted.includes(ref));
  let remaining = replicas.length - evicted.filter(leaves).length;
  // V-3: the last healthy copy may be that of a member that asks to leave.
  for (const leaver of members.filter(leaves)) {
    const others = members.filter((ref) => ref !== leaver);
    const isNeeded = hasCopy(o, leaver) && countCopies(o, others) < majority(remaining - 1);
    if (isNeeded && !o.bugs.has('majority-of-acceptors')) continue;
    members = others;
    remaining--;
  }
  // V-7: a member that is stopping remains a replica.
  for (const member of members.filter((ref) => reportsFlag(o, ref, 'stopping')))
    if (isDispensable(o, member, members, remaining))
      members = members.filter((ref) => ref !== member);
  return members;
}

/** V-7: reports whether a majority of the replicas would remain full members without this one. */
export function mayStop(o: Observer, self: NodeRef): boolean {
  const { replicas, running } = assessMembers(o);
  return isDispensable(o, self, running, replicas.length);
}

function isDispensable(
  o: Observer,
  member: NodeRef,
  members: readonly NodeRef[],
  replicaCount: number,
): boolean {
  const staying = members.filter(
    (ref) =>
      ref.id !== member.id &&
      o.chosen.full.includes(ref) &&
      findHeartbeat(o, ref.id) !== undefined &&
      !reportsFlag(o, ref, 'stopping') &&
      !reportsFlag(o, ref, 'recovering'),
  );
  return !includesRef(o.chosen.full, member) || staying.length >= majority(replicaCount);
}

function countCopies(o: Observer, members: readonly NodeRef[]): number {
  return members.filter((ref) => hasCopy(o, ref)).length;
}

/** Reports whether the member is a full one, or a shadow that may be promoted. */
export function hasCopy(o: Observer, ref: NodeRef): boolean {
  return (
    o.chosen.full.includes(ref) || reportsFlag(o, ref, 'caughtUp') || o.bugs.has('promote-early')
  );
}

/** V-1: a member is running until a later incarnation replaces it, or it is known that no healthy node hears it. */
function isRunning(o: Observer, { id, inc }: NodeRef, isInformed: boolean): boolean {
  const hasRestarted = (o.detector.peers.get(id)?.ref.inc ?? 0) > inc;
  return !hasRestarted && (isHeard(o, id) || !isInformed);
}

/** V-2: prefers more copies, then more members, then more steady ones, and then full members with lower ids. */
function findClique(o: Observer, running: readonly NodeRef[]): NodeRef[] {
  return findHeaviestClique(
    running.filter(({ id }) => reachesQuorum(o, id)),
    {
      weigh: (ref) => (Number(hasCopy(o, ref)) * RANK + 1) * RANK + Number(isTrusted(o, ref)),
      isConnected: (a, b) => isConnected(o, a.id, b.id),
      isRequired: (ref) => o.chosen.full.includes(ref),
    },
  );
}

/**
 * V-4: a node that fails or recovers as a whole loses and regains its links one by one, which resembles a broken link. It
 * is not steady at that time, and neither are its peers as it sees them.
 */
function mayEvict(o: Observer, clique: readonly NodeRef[]): boolean {
  const { detector, nowUs, timing } = o;
  const waitedUs = nowUs - (detector.evictSinceUs ?? nowUs);
  return clique.every((ref) => isTrusted(o, ref)) || waitedUs >= UNSTEADY_WAIT * timing.stableUs;
}

function isTrusted({ detector, nowUs, timing, bugs }: Observer, { id }: NodeRef): boolean {
  return isSteady(detector, id, nowUs, timing.stableUs) || bugs.has('trust-unsteady-member');
}
