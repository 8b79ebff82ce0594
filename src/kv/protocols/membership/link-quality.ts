/**
 * Rates this node's links by the responses to its heartbeats. A link that is slow, loses messages or keeps failing
 * briefly stops writes as surely as a broken one, although heartbeats still arrive.
 */
import type { NodeId } from '../../../base/operation.ts';
import { type Detector, type Peer, liveIds } from './detector.ts';
import type { MembershipTiming } from './timing.ts';

/** A response cancels more than one heartbeat's backlog, so the backlog grows only if over a third is lost or late. */
const CREDIT = 1.5;
/** The limit of a backlog, relative to the suspicion timeout. A link that recovers is impaired until the excess is gone. */
const MAX_BACKLOG = 1.25;
/** A link with more unanswered heartbeats is not steady. */
const STEADY_HEARTBEATS = 3;

/** Charges every link for the heartbeat that this node is about to send, `lateUs` after it was due. */
export function chargeLinks(
  { peers }: Detector,
  { heartbeatUs, suspectUs }: MembershipTiming,
  lateUs: number,
  nowUs: number,
): void {
  for (const peer of peers.values()) {
    peer.backlogUs = Math.min(peer.backlogUs + heartbeatUs, Math.ceil(MAX_BACKLOG * suspectUs));
    // After a pause of this node, its peers may have closed their connections to it.
    if (peer.backlogUs + lateUs > STEADY_HEARTBEATS * heartbeatUs) peer.disturbedUs = nowUs;
  }
}

/** Credits a link for a response. One that outlasts a lease is useless, and earns nothing. */
export function creditLink(
  peer: Peer,
  { heartbeatUs, leaseUs }: MembershipTiming,
  roundTripUs: number,
  nowUs: number,
): void {
  if (roundTripUs < leaseUs)
    peer.backlogUs = Math.max(0, peer.backlogUs - Math.ceil(CREDIT * heartbeatUs));
  // A node whose links all grow slower must stop being steady well before the first of them is impaired.
  if (roundTripUs >= leaseUs / 2) peer.disturbedUs = nowUs;
}

/** Lists the peers whose heartbeats arrive, but whose link is too slow or too unreliable to replicate over. */
export function listImpaired(d: Detector, nowUs: number, suspectUs: number): NodeId[] {
  return liveIds(d, nowUs, suspectUs).filter(
    (id) => (d.peers.get(id) as Peer).backlogUs > suspectUs,
  );
}

/** Reports whether a peer has responded promptly and without a gap for `stableUs`. */
export function isSteady(d: Detector, id: NodeId, nowUs: number, stableUs: number): boolean {
  const peer = d.peers.get(id);
  return peer !== undefined && nowUs - peer.disturbedUs >= stableUs;
}
