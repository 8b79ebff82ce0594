/** Decides which restarted members return from their logs as *heirs*, instead of copying the data (P-5 to P-7, P-10). */
import type { NodeRef } from '../../../base/operation.ts';
import type { DataLog } from '../data-log.ts';
import { type View, isMember, listMemberIds } from '../membership.ts';
import { majority } from '../paxos/proposer.ts';
import { type Observer, findHeartbeat, isHeard } from './connectivity.ts';
import type { Peer } from './detector.ts';
import type { Assessment } from './eviction.ts';
import type { Heartbeat } from './messages.ts';

/** The time that the other members get to return after one has, as a multiple of `suspectUs`. */
const RETURN_WAIT = 2;
/** The time that they get if too few copies would remain without them, as a multiple of `stableUs`. */
const COPIES_WAIT = 10;

/** P-5: returns what a durable node announces about its log. Before it knows the first view, any earlier owner may be in that. */
export function describeLog({ offers }: DataLog, self: NodeRef, chosen: View): Heartbeat['log'] {
  const isOffered = (inc: number): boolean =>
    chosen.epoch === 0 || isMember(chosen, { id: self.id, inc });
  return offers.some(isOffered) ? 'offered' : 'durable';
}

/** Returns the durable incarnation that has restarted in place of a member. */
function findSuccessor(o: Observer, { id, inc }: NodeRef): Peer | undefined {
  const peer = o.detector.peers.get(id);
  return peer?.last.log !== undefined && peer.ref.inc > inc ? peer : undefined;
}

/** P-10: reports whether a restarted member offers its log, or may do so once it knows the latest view. */
export function mayHaveHeir(o: Observer, member: NodeRef): boolean {
  const heartbeat = findSuccessor(o, member)?.last;
  return heartbeat?.log === 'offered' || (heartbeat?.epoch ?? Infinity) < o.chosen.epoch;
}

/** Returns the live incarnation that offers the log of a member. An offer refers to the view of its epoch. */
export function findHeir(o: Observer, member: NodeRef): NodeRef | undefined {
  const heartbeat = findHeartbeat(o, member.id);
  const isOffered = heartbeat?.log === 'offered' && heartbeat.epoch === o.chosen.epoch;
  return isOffered ? findSuccessor(o, member)?.ref : undefined;
}

/** P-7: returns the heirs for the next view, or undefined if no view may be proposed yet, because more of them may return. */
export function selectHeirs(o: Observer, { running, replicas }: Assessment): NodeRef[] | undefined {
  const { chosen, nowUs, timing } = o;
  const returned = chosen.full
    .flatMap((member) => findSuccessor(o, member) ?? [])
    .filter(({ ref }) => findHeartbeat(o, ref.id) !== undefined);
  if (returned.length === 0 || !hasDurableQuorum(o)) return [];
  const survivors = chosen.full.filter((ref) => running.includes(ref) && isHeard(o, ref.id));
  if (survivors.length >= majority(replicas.length)) return [];
  const heirs = chosen.full.flatMap((member) => findHeir(o, member) ?? []);
  const isSettled = (member: NodeRef): boolean =>
    survivors.includes(member) ||
    findHeir(o, member) !== undefined ||
    (member.inc < (o.detector.highestInc.get(member.id) ?? 0) && !mayHaveHeir(o, member));
  if (chosen.full.every(isSettled)) return heirs;
  const agesUs = returned.map(({ sinceUs }) => nowUs - sinceUs);
  if (Math.min(...agesUs) < RETURN_WAIT * timing.suspectUs) return undefined;
  const recorded = listMemberIds(chosen).length + (chosen.evicted?.length ?? 0);
  const lacksCopies = survivors.length === 0 && heirs.length < majority(recorded);
  return lacksCopies && Math.max(...agesUs) < COPIES_WAIT * timing.stableUs ? undefined : heirs;
}

/** Only a durable acceptor is known to support heirs, and a view that a minority has accepted would block all others. */
export function hasDurableQuorum(o: Observer): boolean {
  return o.acceptors.filter((id) => findHeartbeat(o, id)?.log !== undefined).length >= o.quorum;
}

/** Returns the observer as it would be if the heirs had already replaced their predecessors. */
export function assumeHeirs(o: Observer, heirs: readonly NodeRef[]): Observer {
  const full = o.chosen.full.map((member) => heirs.find(({ id }) => id === member.id) ?? member);
  return { ...o, chosen: { ...o.chosen, full } };
}
