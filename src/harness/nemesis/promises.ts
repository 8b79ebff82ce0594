/**
 * Checks that a schedule leaves a protocol what it cannot do without. Pure.
 *
 * Data live in the memory of the members, so at every moment at least one full member has to keep them. A node that
 * dies loses its memory. A node without which the others went on has to start anew. Both lack the data until they
 * have copied them again. Clocks may be off by no more than leases allow for, and every fault has an end. No shape
 * wipes a disk or changes what was synced, so the votes of the members are safe in any schedule.
 *
 * A schedule cannot foresee chance, such as a member that is dropped because too many messages were lost. For that
 * there is the parameter `survivors`, which is checked when the fault begins.
 */
import type { NodeName } from '../../base/operation.ts';
import type { Fault } from './fault.ts';
import { KINDS, shapeOf } from './kinds.ts';
import type { Link } from './strike.ts';

/** How long a node may take to hold all data again, once the fault that ended its membership is over. */
export const REJOIN_NS = 5e9;
/**
 * Shorter than any time-out by which nodes suspect each other: no one goes on without a node that is silent for less.
 */
export const UNNOTICED_NS = 350e6;

/** A period in which nodes may lack the data. */
interface Lack {
  readonly nodes: readonly NodeName[];
  readonly fromNs: number;
  readonly toNs: number;
}

/** True: the fault kills nodes, and the data in their memory are lost. */
export function isDeadly({ kind, shape }: Pick<Fault, 'kind' | 'shape'>): boolean {
  return KINDS[kind].costs(shape) === 'memory';
}

/** Undefined: the schedule keeps all promises. Else the sentence that says which it breaks, and where. */
export function keepsPromises(
  faults: readonly Fault[],
  nodes: readonly NodeName[],
): string | undefined {
  for (const fault of faults) {
    const broken = brokenBy(fault, faults, nodes);
    if (broken !== undefined) return broken;
  }
  return undefined;
}

/** The promise that `fault` breaks when the others of `faults` are on too, in words. `faults` may contain it. */
export function brokenBy(
  fault: Fault,
  faults: readonly Fault[],
  nodes: readonly NodeName[],
): string | undefined {
  return neverEnds(fault) ?? beyondBounds(fault) ?? takesLastMemory(fault, faults, nodes);
}

function neverEnds(fault: Fault): string | undefined {
  return Number.isFinite(fault.forNs) && fault.forNs > 0
    ? undefined
    : `${nameOf(fault)} is never undone`;
}

function beyondBounds(fault: Fault): string | undefined {
  const broken = KINDS[fault.kind].breaks?.(fault);
  return broken && `${nameOf(fault)} ${broken}`;
}

function takesLastMemory(
  fault: Fault,
  faults: readonly Fault[],
  nodes: readonly NodeName[],
): string | undefined {
  if (!isDeadly(fault)) return undefined;
  const endNs = fault.atNs + fault.forNs;
  const near = faults.filter(
    (other) => other !== fault && other.atNs <= endNs && reachNs(other) > fault.atNs,
  );
  const lacks = near.flatMap((other) => lacksOf(other, nodes));
  const rolls = near.filter(isRolling).length;
  // A rolling kill takes one node at a time, and who will lead is not known beforehand: either counts as one node,
  // which may be any.
  const single = isRolling(fault) || fault.nodes === 'leader';
  const struck = single ? [] : fault.nodes;
  const wanted = 1 + (single ? 1 : 0) + rolls;
  const times = [fault.atNs, ...lacks.map(({ fromNs }) => fromNs)];
  for (const atNs of times.filter((time) => time >= fault.atNs && time <= endNs)) {
    const without = lacks.filter(({ fromNs, toNs }) => fromNs <= atNs && atNs < toNs);
    const lacking = new Set([...struck, ...without.flatMap((lack) => lack.nodes)]);
    const left = nodes.filter((node) => !lacking.has(node)).length;
    if (left < wanted)
      return `${nameOf(fault)} may take the memory of the last full member: no other node is sure to hold the data then`;
  }
  return undefined;
}

const isRolling = (fault: Fault): boolean => shapeOf(fault)?.inTurn === true;

/** Until when a fault may keep nodes from holding the data. */
export function reachNs(fault: Pick<Fault, 'atNs' | 'forNs'>): number {
  return fault.atNs + fault.forNs + REJOIN_NS;
}

/** Results of `findLacks`, which is asked about the same faults for every candidate. */
const found = new WeakMap<
  Fault,
  { readonly nodes: readonly NodeName[]; readonly lacks: readonly Lack[] }
>();

/**
 * Which nodes may lack the data because of a fault, and when. Rolling kills are not in it: `takesLastMemory` counts
 * them itself.
 */
function lacksOf(fault: Fault, nodes: readonly NodeName[]): readonly Lack[] {
  const known = found.get(fault);
  if (known?.nodes === nodes) return known.lacks;
  const lacks = findLacks(fault, nodes);
  found.set(fault, { nodes, lacks });
  return lacks;
}

function findLacks(fault: Fault, nodes: readonly NodeName[]): Lack[] {
  const { costs, onLink } = KINDS[fault.kind];
  const cost = costs(fault.shape);
  if (isRolling(fault) || cost === 'nothing') return [];
  const toNs = reachNs(fault);
  if (cost !== 'contact') return [{ nodes: struckBy(fault, nodes), fromNs: fault.atNs, toNs }];
  if (fault.forNs < UNNOTICED_NS) return [];
  const silent = onLink === undefined ? struckBy(fault, nodes) : exposed(fault, nodes);
  return [{ nodes: silent, fromNs: fault.atNs + UNNOTICED_NS, toNs }];
}

function struckBy(fault: Fault, nodes: readonly NodeName[]): readonly NodeName[] {
  return fault.nodes === 'leader' ? nodes : fault.nodes;
}

/**
 * Nodes that may lose their membership by a partition: all with a cut link, except those of a majority whose members
 * all reach each other and that is cut off from the rest in both directions.
 */
function exposed(fault: Fault, nodes: readonly NodeName[]): readonly NodeName[] {
  if (fault.nodes === 'leader' && fault.links.length === 0) return nodes;
  const cut = new Set(fault.links.map((link) => link.join(' ')));
  const open = ([a, b]: Link): boolean => !cut.has(`${a} ${b}`);
  const whole = (a: NodeName, b: NodeName): boolean => open([a, b]) && open([b, a]);
  return nodes.filter((node) => {
    if (nodes.every((other) => whole(node, other))) return false;
    const near = nodes.filter((other) => open([node, other]) || open([other, node]));
    const sound =
      near.length > nodes.length / 2 &&
      near.every((a) =>
        nodes.every((b) => (near.includes(b) ? whole(a, b) : !open([a, b]) && !open([b, a]))),
      );
    return !sound;
  });
}

function nameOf({ kind, shape, atNs, nodes }: Fault): string {
  const name = shape === '' ? kind : `${kind}:${shape}`;
  const whom =
    nodes === 'leader' ? ' of the leader' : nodes.length > 0 ? ` of ${nodes.join(' ')}` : '';
  return `${name}${whom} at ${(atNs / 1e9).toFixed(1)} s`;
}
