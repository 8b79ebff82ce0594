import type { NodeId, NodeRef } from '../../base/operation.ts';
import { type View, isHeir, listMemberIds } from './membership.ts';

/**
 * Builds the successor of `before` with these members. Existing members and their heirs keep their generation, and new
 * ones get the new epoch. The `replicas` that are not among them are recorded as evicted.
 */
export function nextView(
  before: View,
  full: readonly NodeRef[],
  shadow: readonly NodeRef[] = [],
  replicas: readonly NodeId[] = before.evicted ?? [],
): View {
  const epoch = before.epoch + 1;
  const previousIncarnations = new Map(
    [...before.full, ...before.shadow].map((ref) => [ref.id, ref.inc]),
  );
  const gen: Record<NodeId, number> = {};
  const maxInc: Record<NodeId, number> = { ...before.maxInc };
  for (const ref of [...full, ...shadow]) {
    const { id, inc } = ref;
    const stays =
      previousIncarnations.get(id) === inc || (full.includes(ref) && isHeir(before, ref));
    gen[id] = stays ? (before.gen[id] ?? epoch) : epoch;
    maxInc[id] = Math.max(maxInc[id] ?? 0, inc);
  }
  const members = listMemberIds({ full, shadow });
  const evicted = replicas.filter((id) => !members.includes(id));
  const { lastEpoch } = before;
  return {
    epoch,
    full,
    shadow,
    gen,
    maxInc,
    ...(evicted.length > 0 && { evicted }),
    ...(lastEpoch && { lastEpoch }),
  };
}

/** Builds the view of a sweep, in which the members of a view without shadows all start a new generation. */
export function sweepView(before: View): View {
  const view = nextView(before, before.full);
  return { ...view, gen: Object.fromEntries(view.full.map(({ id }) => [id, view.epoch])) };
}
