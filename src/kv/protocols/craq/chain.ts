/** The chain that a view stands for, and a node's place in it. */
import type { NodeId, NodeRef } from '../../../base/operation.ts';
import type { View } from '../membership.ts';

export interface Chain {
  readonly view: View;
  /** This node is a full member. */
  readonly full: boolean;
  /** From head to last. */
  readonly order: readonly NodeId[];
  readonly head: NodeId;
  /** The last full member. */
  readonly tail: NodeId;
  /** Neighbours of this node; undefined: it is the first, or the last, or waits to be let in. */
  readonly before: NodeId | undefined;
  readonly after: NodeId | undefined;
  /** Members by id. */
  readonly members: readonly (NodeRef | undefined)[];
}

/**
 * CQ-1: whoever came later stands further down, so that a new head has seen all that went to those behind it.
 * Of the shadows the first alone is in the chain: it copies from the tail before it, and the others wait.
 */
export function chainOf(view: View, self: NodeRef): Chain {
  const entered = ({ id }: NodeRef): number => view.gen[id] ?? view.epoch;
  const byEntry = (a: NodeRef, b: NodeRef): number => entered(a) - entered(b) || a.id - b.id;
  const full = view.full.toSorted(byEntry).map(({ id }) => id);
  const order = [
    ...full,
    ...view.shadow
      .toSorted(byEntry)
      .slice(0, 1)
      .map(({ id }) => id),
  ];
  const place = order.indexOf(self.id);
  const members: (NodeRef | undefined)[] = [];
  for (const ref of [...view.full, ...view.shadow]) members[ref.id] = ref;
  return {
    view,
    full: full.includes(self.id),
    order,
    head: full[0] as NodeId,
    tail: full.at(-1) as NodeId,
    before: order[place - 1],
    after: place < 0 ? undefined : order[place + 1],
    members,
  };
}

/** What a node is in the chain, for people. */
export function placeOf({ order, head, tail, full }: Chain, id: NodeId): string {
  if (!full) return order.includes(id) ? 'copying' : 'waiting';
  if (id === head) return head === tail ? 'head and tail' : 'head';
  return id === tail ? 'tail' : 'middle';
}
