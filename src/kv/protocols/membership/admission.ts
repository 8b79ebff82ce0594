/** Decides which nodes join the view as shadows (rules V-3 and V-5). */
import type { NodeId, NodeRef } from '../../../base/operation.ts';
import { type View, isMember, listMemberIds } from '../membership.ts';
import {
  type Observer,
  findHeartbeat,
  isConnected,
  isHeard,
  receivesFrom,
  reportsFlag,
} from './connectivity.ts';
import type { Detector, Peer } from './detector.ts';

/** A node that is removed sooner after its admission has its probation doubled. This is a multiple of `stableUs`. */
const SHORT_TENURE = 3;
/** The longest probation, as a multiple of the option `readmitMs`. */
const MAX_PROBATION = 8;

/** Returns the nodes that are connected to all `members` and to each other, and whose probation is over. */
export function admitNodes(o: Observer, members: readonly NodeRef[]): NodeRef[] {
  const admitted: NodeRef[] = [];
  for (const peer of listApplicants(o, members)) {
    const isLinked = [...members, ...admitted].every(({ id }) => mayConnect(o, peer, id));
    if (isLinked && !isOnProbation(o, peer.ref.id)) admitted.push(peer.ref);
  }
  return admitted;
}

/** V-3: while copies are lacking, any node that can copy the data from a full member is admitted at once. */
export function admitReplacements(o: Observer, members: readonly NodeRef[]): NodeRef[] {
  const sources = members.filter((ref) => o.chosen.full.includes(ref));
  return listApplicants(o, members)
    .map(({ ref }) => ref)
    .filter(({ id }) => sources.some((source) => isConnected(o, id, source.id)));
}

/** Lists the new incarnations that ask to join, in the order of their ids. */
function listApplicants(o: Observer, members: readonly NodeRef[]): Peer[] {
  const isApplicant = ({ ref: { id, inc } }: Peer): boolean =>
    findHeartbeat(o, id)?.join === true &&
    inc > (o.chosen.maxInc[id] ?? 0) &&
    !members.some((member) => member.id === id);
  return [...o.detector.peers.values()].filter(isApplicant).toSorted((a, b) => a.ref.id - b.ref.id);
}

/** A node that has just booted cannot list its peers yet, so only one direction of its links is checked. */
function mayConnect(o: Observer, { ref, sinceUs }: Peer, other: NodeId): boolean {
  return o.nowUs - sinceUs < o.timing.stepUs
    ? receivesFrom(o, other, ref.id)
    : isConnected(o, ref.id, other);
}

/** V-5: a removed node must stay connected for some time. A member that restarts after a long tenure is replaced at once. */
function isOnProbation(o: Observer, id: NodeId): boolean {
  const { self, chosen, detector, nowUs, timing, readmitUs } = o;
  if (chosen.maxInc[id] === undefined) return false;
  // A new incarnation does not remember how often it was removed, so it leaves its admission to the others.
  if (listMemberIds(chosen).includes(id))
    return id === self || isShortTenure(detector, id, nowUs, timing.stableUs);
  const probationUs =
    id === self ? MAX_PROBATION * readmitUs : (detector.probationUs.get(id) ?? readmitUs);
  return nowUs - (detector.connectedSinceUs.get(id) ?? nowUs) < probationUs;
}

/** Records since when each other node has been connected to all live members. It must be called on every heartbeat. */
export function trackNonMembers(o: Observer): void {
  const { connectedSinceUs, peers } = o.detector;
  const members = listMemberIds(o.chosen);
  for (const id of peers.keys()) {
    const isLinked =
      !members.includes(id) &&
      findHeartbeat(o, id) !== undefined &&
      members.every((other) => !isHeard(o, other) || isConnected(o, id, other));
    if (!isLinked) connectedSinceUs.delete(id);
    else if (!connectedSinceUs.has(id)) connectedSinceUs.set(id, o.nowUs);
  }
}

/** Sets the probation of the nodes that a new view removes or replaces, because each failed admission stalls the writes. */
export function trackViewChange(o: Observer, after: View): void {
  const { chosen: before, detector, nowUs, timing, readmitUs } = o;
  const { admittedUs, probationUs } = detector;
  for (const ref of listRefsOnlyIn(before, after)) {
    const isRepeated = isShortTenure(detector, ref.id, nowUs, timing.stableUs);
    const doubledUs = isRepeated ? 2 * (probationUs.get(ref.id) ?? 0) : 0;
    const nextUs = Math.min(Math.max(doubledUs, readmitUs), MAX_PROBATION * readmitUs);
    // V-7: a node that has handed over stalled no write.
    probationUs.set(ref.id, reportsFlag(o, ref, 'stopping') ? 0 : nextUs);
  }
  for (const { id } of listRefsOnlyIn(after, before))
    if (probationUs.has(id)) admittedUs.set(id, nowUs);
}

function isShortTenure(d: Detector, id: NodeId, nowUs: number, stableUs: number): boolean {
  return nowUs - (d.admittedUs.get(id) ?? -Infinity) < SHORT_TENURE * stableUs;
}

/** Lists the members of `view` whose incarnation is not in `other`. */
function listRefsOnlyIn(view: View, other: View): NodeRef[] {
  return [...view.full, ...view.shadow].filter((ref) => !isMember(other, ref));
}
