/** What one node knows about the links between all nodes, from its own heartbeats and from those of its peers. */
import type { NodeId, NodeRef } from '../../../base/operation.ts';
import type { View } from '../membership.ts';
import { type Detector, isAlive } from './detector.ts';
import type { Heartbeat } from './messages.ts';
import type { MembershipTiming } from './timing.ts';

export interface Observer {
  readonly self: NodeId;
  readonly chosen: View;
  readonly acceptors: readonly NodeId[];
  readonly quorum: number;
  /** It includes this node's own latest heartbeat. */
  readonly detector: Detector;
  readonly nowUs: number;
  readonly timing: MembershipTiming;
  /** The probation of a node whose removal this one has not seen. */
  readonly readmitUs: number;
  readonly bugs: ReadonlySet<string>;
}

/** Returns the latest heartbeat of a node, unless it is suspected. */
export function findHeartbeat(o: Observer, id: NodeId): Heartbeat | undefined {
  const peer = o.detector.peers.get(id);
  return peer !== undefined && o.nowUs - peer.heardUs < o.timing.suspectUs ? peer.last : undefined;
}

export function reportsFlag(
  o: Observer,
  ref: NodeRef,
  flag: 'caughtUp' | 'leaving' | 'stopping' | 'recovering',
): boolean {
  const peer = o.detector.peers.get(ref.id);
  return peer !== undefined && peer.ref.inc === ref.inc && peer.last[flag] === true;
}

/** Reports whether this node or one of its live peers receives heartbeats from `id` (N15). */
export function isHeard(o: Observer, id: NodeId): boolean {
  if (isAlive(o.detector, id, o.nowUs, o.timing.suspectUs)) return true;
  for (const other of o.detector.peers.keys())
    if (findHeartbeat(o, other)?.hears.includes(id) === true) return true;
  return false;
}

/** Reports whether `a` has no complaint about its link to `b`. That is assumed if this node does not hear `a`. */
export function receivesFrom(o: Observer, a: NodeId, b: NodeId): boolean {
  const heartbeat = findHeartbeat(o, a);
  if (heartbeat === undefined) return true;
  const hears = a === o.self ? findHeartbeat(o, b) !== undefined : heartbeat.hears.includes(b);
  return hears && !heartbeat.impaired.includes(b);
}

/** Reports whether the link between two nodes works in both directions, as far as this node knows. */
export function isConnected(o: Observer, a: NodeId, b: NodeId): boolean {
  return a === b || (receivesFrom(o, a, b) && receivesFrom(o, b, a));
}

/** Reports whether a node can obtain a lease. */
export function reachesQuorum(o: Observer, id: NodeId): boolean {
  return o.acceptors.filter((a) => isHeard(o, a) && isConnected(o, id, a)).length >= o.quorum;
}
