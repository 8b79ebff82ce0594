/**
 * The failure detector, which tracks heartbeats and the peers that each node reports. Its errors affect only liveness.
 */
import type { NodeId, NodeRef } from '../../../base/operation.ts';
import type { Heartbeat } from './messages.ts';

export interface Peer {
  readonly ref: NodeRef;
  /** The local time of this incarnation's first heartbeat. */
  readonly sinceUs: number;
  /** The local time at which the peer's latest heartbeat arrived, in µs. */
  heardUs: number;
  last: Heartbeat;
  /** The heartbeats that the peer has not answered in time, as the time that they cover. See `link-quality.ts`. */
  backlogUs: number;
  /** The last time at which the link was not steady. */
  disturbedUs: number;
  /** Whether the peer has responded to a heartbeat. Until it has, its own heartbeats count as the responses. */
  responds: boolean;
}

export interface Detector {
  readonly peers: Map<NodeId, Peer>;
  /** The highest known incarnation of each id, including this node's. */
  readonly highestInc: Map<NodeId, number>;
  /** For each non-member, the time since which it has been connected to all members. */
  readonly connectedSinceUs: Map<NodeId, number>;
  /** For each node that was removed, how long it must be connected before it is readmitted. */
  readonly probationUs: Map<NodeId, number>;
  /** For each of those nodes, the time of its latest readmission. */
  readonly admittedUs: Map<NodeId, number>;
  /** The time since which this node has wanted to evict a running member. */
  evictSinceUs: number | null;
}

export function newDetector(): Detector {
  return {
    peers: new Map(),
    highestInc: new Map(),
    connectedSinceUs: new Map(),
    probationUs: new Map(),
    admittedUs: new Map(),
    evictSinceUs: null,
  };
}

/** Records a heartbeat, and returns its sender unless that incarnation has been superseded. */
export function recordHeartbeat(
  d: Detector,
  from: NodeRef,
  message: Heartbeat,
  nowUs: number,
  suspectUs: number,
): Peer | undefined {
  if (from.inc < (d.highestInc.get(from.id) ?? 0)) return undefined;
  if (!isAliveAs(d, from, nowUs, suspectUs)) d.connectedSinceUs.delete(from.id);
  d.highestInc.set(from.id, from.inc);
  const known = d.peers.get(from.id);
  const peer = known?.ref.inc === from.inc ? known : newPeer(from, message, nowUs);
  d.peers.set(from.id, peer);
  peer.heardUs = nowUs;
  peer.last = message;
  return peer;
}

function newPeer(ref: NodeRef, last: Heartbeat, nowUs: number): Peer {
  return {
    ref,
    sinceUs: nowUs,
    heardUs: nowUs,
    last,
    backlogUs: 0,
    disturbedUs: nowUs,
    responds: false,
  };
}

/** Reports whether the node sent a heartbeat within the suspicion timeout. */
export function isAlive(d: Detector, id: NodeId, nowUs: number, suspectUs: number): boolean {
  const peer = d.peers.get(id);
  return peer !== undefined && nowUs - peer.heardUs < suspectUs;
}

/** Reports whether this exact incarnation sent a heartbeat less than `withinUs` ago. */
export function isAliveAs(d: Detector, ref: NodeRef, nowUs: number, withinUs: number): boolean {
  return d.peers.get(ref.id)?.ref.inc === ref.inc && isAlive(d, ref.id, nowUs, withinUs);
}

/** Returns the ids of all live peers in ascending order. */
export function liveIds(d: Detector, nowUs: number, suspectUs: number): NodeId[] {
  return [...d.peers.keys()]
    .filter((id) => isAlive(d, id, nowUs, suspectUs))
    .toSorted((a, b) => a - b);
}

/** Discounts a local pause of `us`, during which this node could not have received heartbeats. */
export function discountPause(d: Detector, us: number, nowUs: number): void {
  for (const peer of d.peers.values()) peer.heardUs = Math.min(nowUs, peer.heardUs + us);
}
