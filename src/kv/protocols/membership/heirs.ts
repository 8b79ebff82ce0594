/** Decides which restarted members return from their logs as *heirs*, instead of copying the data (P-5 to P-7, P-10). */
import type { NodeRef } from '../../../base/operation.ts';
import type { DataLog } from '../data-log.ts';
import { type View, isMember, listMemberIds } from '../membership.ts';
import { majority } from '../paxos/proposer.ts';
import { type Observer, findHeartbeat, isHeard, reportsFlag } from './connectivity.ts';
import type { Peer } from './detector.ts';
import type { Assessment } from './eviction.ts';
import type { Heartbeat } from './messages.ts';

/** The time that the other members get to return after one has, as a multiple of `suspectUs`. */
const RETURN_WAIT = 2;
/** The time that they get if too few copies would remain without them, as a multiple of `stableUs`. */
const COPIES_WAIT = 10;

/** P-5: returns what a durable node announces about its log. Before it knows the first view, any earlier owner may be in that. */
export function describeLog(
  { offers, status }: DataLog,
  self: NodeRef,
  chosen: View,
): Heartbeat['log'] {
  const isOffered = (inc: number): boolean =>
    chosen.epoch === 0 || isMember(chosen, { id: self.id, inc });
  return status.condition === 'intact' && offers.some(isOffered) ? 'offered' : 'durable';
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
  // An heir that is already a member has merely returned, until it has reconciled its log.
  const present = chosen.full.filter((ref) => running.includes(ref) && isHeard(o, ref.id));
  const recovering = present.filter((ref) => reportsFlag(o, ref, 'recovering'));
  const survivors = present.filter((ref) => !recovering.includes(ref));
  const returned = chosen.full
    .filter((ref) => recovering.includes(ref) || findSuccessor(o, ref) !== undefined)
    .filter(({ id }) => findHeartbeat(o, id) !== undefined);
  if (returned.length === 0 || survivors.length >= majority(replicas.length)) return [];
  const heirs = chosen.full.flatMap((member) => findHeir(o, member) ?? []);
  const isSettled = (member: NodeRef): boolean =>
    present.includes(member) ||
    findHeir(o, member) !== undefined ||
    (member.inc < (o.detector.highestInc.get(member.id) ?? 0) && !mayHaveHeir(o, member));
  const missing = chosen.full.filter((member) => !isSettled(member));
  if (missing.length === 0) return heirs;
  const getPeer = ({ id }: NodeRef): Peer | undefined => o.detector.peers.get(id);
  const agesUs = returned.map((ref) => nowUs - (getPeer(ref) as Peer).sinceUs);
  // A member that fails during the recovery may hold the only intact log, so it gets the same time to return.
  const lastHeardUs = Math.max(...missing.map((ref) => getPeer(ref)?.heardUs ?? -Infinity));
  const silenceUs = survivors.length === 0 ? nowUs - lastHeardUs : Infinity;
  if (Math.min(...agesUs, silenceUs) < RETURN_WAIT * timing.suspectUs) return undefined;
  const recorded = listMemberIds(chosen).length + (chosen.evicted?.length ?? 0);
  const lacksCopies =
    survivors.length === 0 && heirs.length + recovering.length < majority(recorded);
  const waitedUs = Math.min(Math.max(...agesUs), silenceUs);
  return lacksCopies && waitedUs < COPIES_WAIT * timing.stableUs ? undefined : heirs;
}

/** Returns the observer as it would be if the heirs had already replaced their predecessors. */
export function assumeHeirs(o: Observer, heirs: readonly NodeRef[]): Observer {
  const full = o.chosen.full.map((member) => heirs.find(({ id }) => id === member.id) ?? member);
  return { ...o, chosen: { ...o.chosen, full } };
}
