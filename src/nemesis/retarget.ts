/** Moves a fault to a node that is known only at run time. */
import type { NodeName } from '../base/operation.ts';
import type { Injection, Link } from './fault.ts';

/**
 * Swaps `target` with the fault's first node, or with the source of its first link. The fault keeps its shape, so a
 * minority stays a minority. It is unchanged if it has neither, or if it is aimed at the leader.
 */
export function retarget<F extends Injection>(fault: F, target: NodeName): F {
  const { nodes, links } = fault;
  const first = nodes[0] ?? links[0]?.[0];
  if (nodes === 'leader' || first === undefined) return fault;
  const swap = (node: NodeName): NodeName =>
    node === first ? target : node === target ? first : node;
  return {
    ...fault,
    nodes: nodes.map(swap),
    links: links.map(([from, to]): Link => [swap(from), swap(to)]),
  };
}
