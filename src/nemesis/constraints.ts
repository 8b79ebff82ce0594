/**
 * Checks that a schedule respects the assumptions that the protocols depend on.
 *
 * Data lives in the members' memory, so at least one full member must have it at all times. A killed node loses its
 * memory, and an evicted node must start from scratch. Both lack the data until they have copied it again. Clock errors
 * must stay within the tolerance of leases, and every fault must end. Only `corrupt` wipes a disk or alters synced data, so
 * the members' votes are safe under any schedule without it.
 *
 * A schedule cannot foresee random events, such as an eviction after too many lost messages. The `survivors` parameter
 * covers those, and is checked when the fault is injected.
 */
import type { NodeName } from '../base/operation.ts';
import type { Injection } from './fault.ts';
import { KINDS, getShapeSpec } from './kinds.ts';
import type { Link } from './selection.ts';

/** How long a node may take to recover all data after the fault that evicted it has ended. */
export const REJOIN_NS = 5e9;
/**
 * A node that is unreachable for less than this time is never evicted, because every failure detection timeout is
 * longer.
 */
const MIN_DETECTION_NS = 350e6;

/** A period during which some nodes may lack a complete copy of the data. */
interface DataGap {
  readonly nodes: readonly NodeName[];
  readonly fromNs: number;
  readonly toNs: number;
}

/** Returns whether the fault kills nodes and thereby destroys their in-memory data. */
export function killsNodes({ kind, shape }: Pick<Injection, 'kind' | 'shape'>): boolean {
  return KINDS[kind].costs(shape) === 'memory';
}

/** Returns a description of the first constraint that the schedule violates, if any. */
export function findViolation(
  faults: readonly Injection[],
  nodes: readonly NodeName[],
): string | undefined {
  for (const fault of faults) {
    const violation = findViolationBy(fault, faults, nodes);
    if (violation !== undefined) return violation;
  }
  return undefined;
}

/** Describes the constraint that `fault` violates in combination with `faults`, which may include it. */
function findViolationBy(
  fault: Injection,
  faults: readonly Injection[],
  nodes: readonly NodeName[],
): string | undefined {
  return neverEnds(fault) ?? exceedsBounds(fault) ?? killsLastCopy(fault, faults, nodes);
}

function neverEnds(fault: Injection): string | undefined {
  return Number.isFinite(fault.forNs) && fault.forNs > 0
    ? undefined
    : `${describeFault(fault)} is never healed`;
}

function exceedsBounds(fault: Injection): string | undefined {
  const violation = KINDS[fault.kind].violates?.(fault);
  return violation && `${describeFault(fault)} ${violation}`;
}

function killsLastCopy(
  fault: Injection,
  faults: readonly Injection[],
  nodes: readonly NodeName[],
): string | undefined {
  if (!killsNodes(fault)) return undefined;
  const endNs = fault.atNs + fault.forNs;
  const overlappingFaults = faults.filter(
    (other) => other !== fault && other.atNs <= endNs && recoveryEndNs(other) > fault.atNs,
  );
  const gaps = overlappingFaults.flatMap((other) => getDataGaps(other, nodes));
  const rollingKills = overlappingFaults.filter(isRolling).length;
  // A rolling kill affects one node at a time, and the leader is not known in advance. Each counts as one arbitrary
  // node.
  const affectsOneNode = isRolling(fault) || fault.nodes === 'leader';
  const victims = affectsOneNode ? [] : fault.nodes;
  const required = 1 + (affectsOneNode ? 1 : 0) + rollingKills;
  const times = [fault.atNs, ...gaps.map(({ fromNs }) => fromNs)];
  for (const atNs of times.filter((time) => time >= fault.atNs && time <= endNs)) {
    const activeGaps = gaps.filter(({ fromNs, toNs }) => fromNs <= atNs && atNs < toNs);
    const nodesWithoutData = new Set([...victims, ...activeGaps.flatMap((gap) => gap.nodes)]);
    const nodesWithData = nodes.filter((node) => !nodesWithoutData.has(node)).length;
    if (nodesWithData < required)
      return `${describeFault(fault)} may kill the last full member: no other node is certain to have the data at that time`;
  }
  return undefined;
}

export const isRolling = (fault: Injection): boolean => getShapeSpec(fault)?.rolling === true;

/** Returns the time until which a fault may keep nodes from having the data. */
function recoveryEndNs(fault: Pick<Injection, 'atNs' | 'forNs'>): number {
  return fault.atNs + fault.forNs + REJOIN_NS;
}

/** Caches the results of `findDataGaps`, which is called with the same faults for every candidate. */
const gapCache = new WeakMap<
  Injection,
  { readonly nodes: readonly NodeName[]; readonly gaps: readonly DataGap[] }
>();

/**
 * Returns which nodes may lack the data because of a fault, and when. Rolling kills are excluded, because
 * `killsLastCopy` counts them itself.
 */
function getDataGaps(fault: Injection, nodes: readonly NodeName[]): readonly DataGap[] {
  const cached = gapCache.get(fault);
  if (cached?.nodes === nodes) return cached.gaps;
  const gaps = findDataGaps(fault, nodes);
  gapCache.set(fault, { nodes, gaps });
  return gaps;
}

function findDataGaps(fault: Injection, nodes: readonly NodeName[]): DataGap[] {
  const { costs, onLink } = KINDS[fault.kind];
  const cost = costs(fault.shape);
  if (isRolling(fault) || cost === 'nothing') return [];
  const toNs = recoveryEndNs(fault);
  if (cost !== 'contact') return [{ nodes: affectedNodes(fault, nodes), fromNs: fault.atNs, toNs }];
  if (fault.forNs < MIN_DETECTION_NS) return [];
  const unreachableNodes =
    onLink === undefined ? affectedNodes(fault, nodes) : evictableNodes(fault, nodes);
  return [{ nodes: unreachableNodes, fromNs: fault.atNs + MIN_DETECTION_NS, toNs }];
}

function affectedNodes(fault: Injection, nodes: readonly NodeName[]): readonly NodeName[] {
  return fault.nodes === 'leader' ? nodes : fault.nodes;
}

/**
 * Returns the nodes that a partition may evict. These are all nodes with a cut link, except those in a fully connected
 * majority that is cut off from the rest in both directions.
 */
function evictableNodes(fault: Injection, nodes: readonly NodeName[]): readonly NodeName[] {
  if (fault.nodes === 'leader' && fault.links.length === 0) return nodes;
  const cut = new Set(fault.links.map((link) => link.join(' ')));
  const isLinkUp = ([a, b]: Link): boolean => !cut.has(`${a} ${b}`);
  const connected = (a: NodeName, b: NodeName): boolean => isLinkUp([a, b]) && isLinkUp([b, a]);
  return nodes.filter((node) => {
    if (nodes.every((other) => connected(node, other))) return false;
    const neighbours = nodes.filter((other) => isLinkUp([node, other]) || isLinkUp([other, node]));
    const inStableMajority =
      neighbours.length > nodes.length / 2 &&
      neighbours.every((a) =>
        nodes.every((b) =>
          neighbours.includes(b) ? connected(a, b) : !isLinkUp([a, b]) && !isLinkUp([b, a]),
        ),
      );
    return !inStableMajority;
  });
}

function describeFault({ kind, shape, atNs, nodes }: Injection): string {
  const name = shape === '' ? kind : `${kind}:${shape}`;
  const subject =
    nodes === 'leader' ? ' of the leader' : nodes.length > 0 ? ` of ${nodes.join(' ')}` : '';
  return `${name}${subject} at ${(atNs / 1e9).toFixed(1)} s`;
}
