/**
 * The history variables (ghost state) that the invariants on views and leases need. They are built from protocol events
 * only.
 */
import type { NodeId, NodeRef } from '../../../base/operation.ts';
import type { ProtocolEvent } from '../machine.ts';
import type { View } from '../membership.ts';
import { canonicalText } from '../../codec/canonical.ts';

export interface MembershipGhost {
  /** The installed views, by epoch. */
  readonly views: Map<number, View>;
  /** The views that are known to be chosen, by epoch. */
  readonly chosen: Map<number, View>;
  /** The expiry of each lease grant by the acceptor's clock, keyed by acceptor and grantee. */
  readonly grants: Map<string, number>;
  /** For each incarnation, the expiry of each acceptor's grant by the leaseholder's clock. */
  readonly uses: Map<string, Map<NodeId, number>>;
  /** The first violation of each invariant. */
  readonly broken: Map<string, string>;
}

/** Returns the map key for an incarnation. */
export function refName(ref: NodeRef): string {
  return `${ref.id}/${ref.inc}`;
}

/** Returns the map key for an acceptor's grant to an incarnation. */
export function grantName(acceptor: NodeId, ref: NodeRef): string {
  return `${acceptor}>${refName(ref)}`;
}

/** Records a violation of an invariant, unless an earlier one has already been recorded for it. */
export function recordViolation(g: MembershipGhost, invariant: string, message: string): void {
  if (!g.broken.has(invariant)) g.broken.set(invariant, message);
}

interface GrantUse {
  readonly self: NodeRef;
  readonly from: NodeId;
  readonly untilUs: number;
}

/** Records the time until which an acceptor honours a lease grant, or that the grant was relinquished. */
export function onGrant(g: MembershipGhost, node: NodeId, event: ProtocolEvent): void {
  const { to, untilUs } = event.detail as { to: NodeRef; untilUs: number };
  g.grants.set(grantName(node, to), untilUs);
}

/** Records the time until which a leaseholder relies on an acceptor's grant. */
export function onLease(g: MembershipGhost, _node: NodeId, event: ProtocolEvent): void {
  const { self, from, untilUs } = event.detail as GrantUse;
  const uses = g.uses.get(refName(self)) ?? new Map<NodeId, number>();
  g.uses.set(refName(self), uses.set(from, untilUs));
}

/** Records that an incarnation has permanently stopped serving. */
export function onRetire(g: MembershipGhost, _node: NodeId, event: ProtocolEvent): void {
  g.uses.delete(refName(event.detail as NodeRef));
}

/** Checks invariant M1 when a node installs a view. */
export function onView(g: MembershipGhost, view: View): void {
  const existingView = g.chosen.get(view.epoch) ?? g.views.get(view.epoch);
  if (existingView !== undefined && !sameView(existingView, view))
    recordViolation(g, 'M1', `two views of epoch ${view.epoch}`);
  if (g.chosen.size > 0 && !g.chosen.has(view.epoch))
    recordViolation(g, 'M1', `epoch ${view.epoch} was installed, but never chosen`);
  g.views.set(view.epoch, view);
}

/** An acceptor whose disk was damaged may help to choose a second view for an epoch, which then replaces the first (P-14). */
export function forgetOtherViews({ chosen, views }: MembershipGhost, view: View): void {
  if (sameView(chosen.get(view.epoch) ?? view, view)) return;
  for (const byEpoch of [chosen, views])
    for (const epoch of byEpoch.keys()) if (epoch >= view.epoch) byEpoch.delete(epoch);
}

/** Checks invariants M1 and M3 when a node learns that a view was chosen. */
export function onChosen(g: MembershipGhost, _node: NodeId, event: ProtocolEvent): void {
  const view = event.detail as View;
  const existingView = g.chosen.get(view.epoch);
  if (existingView !== undefined) {
    if (!sameView(existingView, view)) recordViolation(g, 'M1', `two views of epoch ${view.epoch}`);
    return;
  }
  g.chosen.set(view.epoch, view);
  const previousView = g.chosen.get(view.epoch - 1);
  const violation = previousView && checkSuccessor(previousView, view);
  if (violation !== undefined) recordViolation(g, 'M3', `epoch ${view.epoch}: ${violation}`);
}

/** Returns the reason why `view` is not a valid successor of `before` (invariant M3), if there is one. */
function checkSuccessor(before: View, view: View): string | undefined {
  const previousMembers = new Set([...before.full, ...before.shadow].map(refName));
  // A later incarnation counts too, and the invariants on the data check that it has recovered everything.
  if (
    !before.full.some((ref) => view.full.some((kept) => kept.id === ref.id && kept.inc >= ref.inc))
  )
    return 'no full member of the previous view remains';
  for (const ref of [...view.full, ...view.shadow]) {
    if (previousMembers.has(refName(ref))) continue;
    if (ref.inc <= (before.maxInc[ref.id] ?? 0))
      return `the removed incarnation ${refName(ref)} rejoined`;
  }
  for (const [id, inc] of Object.entries(before.maxInc))
    if ((view.maxInc[Number(id)] ?? 0) < inc) return `the highest incarnation of ${id} decreased`;
  for (const [id, gen] of Object.entries(view.gen))
    if (gen < (before.gen[Number(id)] ?? 0)) return `the generation of ${id} decreased`;
  return undefined;
}

function sameView(a: View, b: View): boolean {
  return canonicalText(a) === canonicalText(b);
}
