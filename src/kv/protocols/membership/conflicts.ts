/**
 * Detects views that contradict each other (P-14). Paxos prevents that, unless an acceptor's log was rolled back and a
 * recovery then went on without any member that knew the latest view.
 */
import type { NodeRef } from '../../../base/operation.ts';
import { toView } from '../../table/key-table.ts';
import { type View, isMember, printView } from '../membership.ts';
import { RowHash } from '../transfer/row-hash.ts';
import type { MembershipMessage } from './messages.ts';
import type { MembershipStep } from './state.ts';

const hashes = new WeakMap<View, number>();

/** A heartbeat carries this hash, so that two views of the same epoch are noticed. */
export function hashView(view: View): number {
  return hashes.getOrInsertComputed(view, () => {
    const hash = new RowHash();
    hash.begin(toView(printView(view, true)));
    return hash.position;
  });
}

/** Adds to a proposed view the epoch in which the incarnations that it removes were last members. */
export function recordRemovals(before: View, view: View): View {
  const removed = [...before.full, ...before.shadow].filter((ref) => !isMember(view, ref));
  if (removed.length === 0) return view;
  const epochs = Object.fromEntries(removed.map(({ id }) => [id, before.epoch]));
  return { ...view, lastEpoch: { ...view.lastEpoch, ...epochs } };
}

/** Reports whether two views cannot belong to one sequence. */
export function areConflicting(a: View, b: View): boolean {
  if (a.epoch === b.epoch) return hashView(a) !== hashView(b);
  const [earlier, later] = a.epoch < b.epoch ? [a, b] : [b, a];
  return [...earlier.full, ...earlier.shadow].some(
    (ref) =>
      (later.maxInc[ref.id] ?? 0) < ref.inc ||
      (!isMember(later, ref) && (later.lastEpoch?.[ref.id] ?? Infinity) < earlier.epoch),
  );
}

/** Reports whether a message must be ignored because its sender has a conflicting view. The sender receives this one in response. */
export function isFromConflictingPeer(
  { s, out }: MembershipStep,
  from: NodeRef,
  m: MembershipMessage,
): boolean {
  const { chosen, conflicts } = s;
  const isKnown = conflicts.get(from.id) === from.inc;
  const isConflict =
    m.kind === 'DECIDE'
      ? areConflicting(chosen, m.view)
      : m.kind === 'HB' &&
        m.epoch === chosen.epoch &&
        (m.viewHash ?? hashView(chosen)) !== hashView(chosen);
  if (!isKnown && !isConflict) {
    if (from.inc > (conflicts.get(from.id) ?? Infinity)) conflicts.delete(from.id);
    return false;
  }
  if (!isKnown) {
    conflicts.set(from.id, from.inc);
    s.detector.peers.delete(from.id);
    out.event({ type: 'view-conflicts', detail: { nodes: [from.id], view: chosen } });
  }
  if (!isKnown || m.kind === 'HB') out.send(from.id, { kind: 'DECIDE', view: chosen }, 0);
  return true;
}
