import type { NodeName } from '../base/operation.ts';
import type { Fault } from './fault.ts';
import type { NodeGroups } from './groups.ts';
import { KINDS } from './kinds.ts';

/** Removes the excluded services from each fault, and drops the faults that then affect nothing. */
export function applyExclusions(
  faults: readonly Fault[],
  exclusions: NodeGroups['exclusions'],
): readonly Fault[] {
  if (exclusions === undefined) return faults;
  return faults.flatMap((fault) => {
    if (fault.nodes === 'leader' || fault.kind === 'custom') return fault;
    const word = KINDS[fault.kind].exclusionWord ?? 'network';
    const isAllowed = (node: NodeName): boolean => exclusions[node]?.includes(word) !== true;
    const nodes = fault.nodes.filter(isAllowed);
    const links = fault.links.filter((link) => link.every(isAllowed));
    const remaining = fault.links.length > 0 ? links : nodes;
    return remaining.length === 0 ? [] : { ...fault, nodes, links };
  });
}
