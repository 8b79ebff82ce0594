/**
 * Determines the *replicas*: the nodes that have joined the cluster and not left it, whether or not they are members now.
 * The data must survive any faulty minority of them, so the rules of eviction count replicas rather than acceptors.
 *
 * A healthy replica hears all other healthy ones, and any half of the replicas includes one. A replica that such a half
 * does not hear is therefore faulty, and the healthy replicas remain a majority without it. That is how a node that has
 * failed for good stops counting, although no command removes it.
 */
import type { NodeId } from '../../../base/operation.ts';
import { listMemberIds } from '../membership.ts';
import { type Observer, findHeartbeat, isConnected, isHeard } from './connectivity.ts';

export interface Census {
  readonly replicas: readonly NodeId[];
  /** Whether some node that this one hears vouches for each healthy replica, so that a silent one is known to be faulty. */
  readonly isInformed: boolean;
}

export function takeCensus(o: Observer): Census {
  const hasQuorum = countWitnesses(o, o.acceptors) >= o.quorum;
  if (o.bugs.has('majority-of-acceptors')) return { replicas: o.acceptors, isInformed: hasQuorum };
  const { maxInc, evicted = [] } = o.chosen;
  const members = listMemberIds(o.chosen);
  const known = Object.keys(maxInc)
    .map(Number)
    .filter(
      (id) =>
        members.includes(id) || (!isLeaving(o, id) && (evicted.includes(id) || isHeard(o, id))),
    );
  const isInformed = hasQuorum && 2 * countWitnesses(o, known) >= known.length;
  return { replicas: isInformed ? known.filter((id) => isHeard(o, id)) : known, isInformed };
}

/** Omits the replicas that this node knows only through the heartbeats of others, which do not say whether they have left. */
export function listConfirmed(o: Observer, { replicas }: Census): NodeId[] {
  const recorded = listRecorded(o);
  return replicas.filter((id) => recorded.includes(id) || findHeartbeat(o, id) !== undefined);
}

/** Lists the replicas that the next view must record if they are not its members. */
export function listStaying(o: Observer, { replicas }: Census): NodeId[] {
  return replicas.filter((id) => !isLeaving(o, id));
}

/**
 * Reports whether the view records a replica that has since stopped or left, or omits one that has returned. Only a node
 * that hears the latter knows whether it has left.
 */
export function isRecordOutdated(o: Observer, census: Census): boolean {
  const { evicted = [] } = o.chosen;
  const recorded = listRecorded(o);
  const staying = listStaying(o, census);
  const hasReturned = (id: NodeId): boolean =>
    !recorded.includes(id) && findHeartbeat(o, id) !== undefined;
  return (
    census.isInformed &&
    !o.bugs.has('majority-of-acceptors') &&
    (evicted.some((id) => !staying.includes(id)) || staying.some(hasReturned))
  );
}

function listRecorded({ chosen }: Observer): NodeId[] {
  return [...listMemberIds(chosen), ...(chosen.evicted ?? [])];
}

/** Reports whether the node has left or was about to, when this node last heard it. */
function isLeaving({ detector }: Observer, id: NodeId): boolean {
  return detector.peers.get(id)?.last.leaving === true;
}

/** Counts the nodes that are connected to this one, and have had time to hear the others. */
function countWitnesses(o: Observer, ids: readonly NodeId[]): number {
  const { heartbeatUs, suspectUs } = o.timing;
  const isWitness = (id: NodeId): boolean =>
    (findHeartbeat(o, id)?.seq ?? 0) * heartbeatUs >= suspectUs && isConnected(o, o.self, id);
  return ids.filter(isWitness).length;
}
