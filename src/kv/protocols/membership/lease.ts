/**
 * Both sides of the lease protocol (rules L-1 … L-7). A grant belongs to one incarnation and is valid in every view
 * that includes it. The leaseholder counts from its request and the grantor from its response, each by its own clock.
 * The grantor waits longer, so that a lease never outlasts the wait as long as clock drift is within the bound.
 */
import type { NodeId, NodeRef } from '../../../base/operation.ts';
import type { View } from '../membership.ts';

/** The maximum relative error of a clock's rate (0.2%). */
export const MAX_DRIFT = 0.002;

/** The margin for clocks with millisecond resolution, in µs. */
const TICK_US = 1000;

/** Returns D′, the time that a grantor must wait for a lease of `leaseUs` to expire (L-4). */
export function holdUs(leaseUs: number): number {
  return Math.ceil((leaseUs * (1 + MAX_DRIFT)) / (1 - MAX_DRIFT)) + 2 * TICK_US;
}

/** Returns the map key for an incarnation, such as `2.7`. */
export function refKey(ref: NodeRef): string {
  return `${ref.id}.${ref.inc}`;
}

/**
 * The leases that an acceptor has granted. They are not persisted, so a restarted acceptor waits until `coldUntilUs`,
 * when all have expired.
 */
export interface Grants {
  /** The local time until which each incarnation's grant may be in use. Only RELINQUISH lowers it. */
  readonly holds: Map<string, number>;
  /** The incarnations that have permanently stopped serving and receive no more grants (L-7). */
  readonly relinquished: Set<string>;
  /**
   * The local time before which a restarted acceptor accepts no view that removes a full member, because it may have
   * granted leases that it has forgotten (L-6).
   */
  coldUntilUs: number;
}

/** Discards expired grants and departed incarnations after a view change. */
export function pruneGrants(grants: Grants, view: View, nowUs: number): void {
  const fullMemberKeys = new Set(view.full.map(refKey));
  for (const [key, untilUs] of grants.holds) if (untilUs <= nowUs) grants.holds.delete(key);
  for (const key of grants.relinquished)
    if (!fullMemberKeys.has(key)) grants.relinquished.delete(key);
}

/** A full member's lease, as built from the acceptors' grants. */
export interface Lease {
  seq: number;
  /** The send times of recent requests, by sequence number. */
  readonly sentAt: Map<number, number>;
  /** The expiry of each acceptor's grant, by the leaseholder's clock. */
  readonly ends: Map<NodeId, number>;
  untilUs: number;
  /** Whether this incarnation has permanently stopped serving (L-7). */
  stopped: boolean;
}

export function newLease(): Lease {
  return { seq: 0, sentAt: new Map(), ends: new Map(), untilUs: 0, stopped: false };
}

/** The number of lease requests whose send times are kept. It exceeds the number sent during one lease. */
const MAX_TRACKED_REQUESTS = 64;

/** Starts a round of lease requests. It must be called *before* the first request is sent (L-1). */
export function newLeaseRequest(lease: Lease, nowUs: number): number {
  lease.seq++;
  lease.sentAt.set(lease.seq, nowUs);
  lease.sentAt.delete(lease.seq - MAX_TRACKED_REQUESTS);
  return lease.seq;
}

/**
 * Records a grant of `leaseUs` for request `seq` (L-3). Returns true if it extended the majority's lease. Only the
 * injected bug M31 passes `countFromUs`, to count from the receipt instead of the request.
 */
export function onGrant(
  lease: Lease,
  from: NodeId,
  seq: number,
  leaseUs: number,
  quorum: number,
  countFromUs?: number,
): boolean {
  const sentUs = lease.sentAt.get(seq);
  if (sentUs === undefined || lease.stopped) return false;
  const end = (countFromUs ?? sentUs) + leaseUs;
  if (end <= (lease.ends.get(from) ?? 0)) return false;
  lease.ends.set(from, end);
  const sorted = [...lease.ends.values()].toSorted((a, b) => b - a);
  const until = sorted[quorum - 1] ?? 0;
  if (until <= lease.untilUs) return false;
  lease.untilUs = until;
  return true;
}

/** Ends the lease permanently, so that grants still in flight are ignored (L-7). */
export function stopLease(lease: Lease): void {
  lease.stopped = true;
  lease.untilUs = 0;
  lease.ends.clear();
}
