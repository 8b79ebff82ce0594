/**
 * Derives cluster state from the nodes' statuses: which nodes have the data, which is the leader, and which a fault may
 * affect.
 */
import { nodeName } from '../base/node-name.ts';
import type { NodeId, NodeName, NodeStatus } from '../base/operation.ts';

/**
 * Returns the nodes that have all data: the full members of the latest reported view that know this view themselves.
 */
export function nodesWithData(statuses: readonly NodeStatus[]): NodeName[] {
  const latest = Math.max(0, ...statuses.map(({ epoch }) => epoch));
  const upToDate = statuses.filter(({ epoch }) => epoch === latest);
  return upToDate
    .filter(
      ({ id, incarnation, state, members, copying }) =>
        (state === 'serving' || state === 'no-lease') &&
        copying?.includes(id) !== true &&
        members.some((ref) => ref.id === id && ref.inc === incarnation),
    )
    .map(({ id }) => nodeName(id));
}

/**
 * Returns the subset of `targets` that can be affected while `survivors` other nodes keep the data. Nodes that another
 * fault kills (`dyingNodes`) do not count as survivors.
 */
export function selectVictims(
  targets: readonly NodeName[],
  survivors: number,
  statuses: readonly NodeStatus[],
  dyingNodes: readonly NodeName[],
): readonly NodeName[] {
  const safeNodes = nodesWithData(statuses).filter((node) => !dyingNodes.includes(node));
  const unaffectedCount = safeNodes.filter((node) => !targets.includes(node)).length;
  const spared = safeNodes
    .filter((node) => targets.includes(node))
    .slice(0, Math.max(0, survivors - unaffectedCount));
  const hasEnoughSurvivors = unaffectedCount + spared.length >= survivors;
  return hasEnoughSurvivors ? targets.filter((node) => !spared.includes(node)) : [];
}

/** Returns the most frequent id, or the lowest on a tie. Returns undefined if there are no ids. */
export function mostFrequentId(ids: readonly (NodeId | null | undefined)[]): NodeId | undefined {
  const votes = new Map<NodeId, number>();
  for (const id of ids)
    if (id !== undefined && id !== null) votes.set(id, (votes.get(id) ?? 0) + 1);
  const [first] = [...votes].sort(([a, x], [b, y]) => y - x || a - b);
  return first?.[0];
}
