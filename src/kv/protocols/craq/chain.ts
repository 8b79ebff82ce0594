/** The chain that a view defines, and this node's position in it. */
import type { NodeId, NodeRef } from '../../../base/operation.ts';
import type { View } from '../membership.ts';

export interface Chain {
  readonly view: View;
  /** Whether this node is a full member, rather than a shadow replica that is still copying data. */
  readonly full: boolean;
  /** The node ids in chain order, starting at the head. */
  readonly order: readonly NodeId[];
  readonly head: NodeId;
  /** The tail of the chain, which is its last full member. */
  readonly tail: NodeId;
  /**
   * The predecessor and successor of this node. They are undefined at the ends of the chain, and for a joining node
   * that is not yet in the chain.
   */
  readonly before: NodeId | undefined;
  readonly after: NodeId | undefined;
  /** The members, indexed by id. */
  readonly members: readonly (NodeRef | undefined)[];
}

/**
 * Builds the chain for a view (CQ-1). Nodes are ordered by the epoch in which they joined, so a new head has seen every
 * update that its successors have. Only one joining node (shadow) at a time is in the chain, where it copies from the
 * tail.
 */
export function buildChain(view: View, self: NodeRef): Chain {
  const full = orderByJoin(view, view.full);
  const order = [...full, ...orderByJoin(view, view.shadow).slice(0, 1)];
  const position = order.indexOf(self.id);
  const members: (NodeRef | undefined)[] = [];
  for (const ref of [...view.full, ...view.shadow]) members[ref.id] = ref;
  return {
    view,
    full: full.includes(self.id),
    order,
    head: full[0] as NodeId,
    tail: full.at(-1) as NodeId,
    before: order[position - 1],
    after: position < 0 ? undefined : order[position + 1],
    members,
  };
}

export function orderByJoin(view: View, refs: readonly NodeRef[]): NodeId[] {
  const joinEpoch = (id: NodeId): number => view.gen[id] ?? view.epoch;
  return refs.map(({ id }) => id).toSorted((a, b) => joinEpoch(a) - joinEpoch(b) || a - b);
}

/** Returns the display name of a node's role in the chain. */
export function describeRole({ order, head, tail, full }: Chain, id: NodeId): string {
  if (!full) return order.includes(id) ? 'copying' : 'waiting';
  if (id === head) return head === tail ? 'head and tail' : 'head';
  return id === tail ? 'tail' : 'middle';
}
