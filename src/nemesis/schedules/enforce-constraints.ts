/**
 * Adjusts a generated schedule so that it satisfies the constraints in `constraints.ts`. If a fault would kill the last
 * node that has the data, other nodes are chosen, and if no choice works, the fault is dropped. Faults that kill no
 * node are unchanged. One fault of each kind is guaranteed to take effect (`certain`), so kills must leave some of its
 * nodes alive.
 */
import { getOrCreate } from '../../base/get-or-create.ts';
import type { NodeName } from '../../base/operation.ts';
import type { Random } from '../../base/random.ts';
import { type Fault, sortByStart } from '../fault.ts';
import { KINDS, getShapeSpec } from '../kinds.ts';
import { findViolationBy, killsNodes, recoveryEndNs, REJOIN_NS } from '../constraints.ts';

/** The earliest start and the maximum duration of a fault. */
export interface Slot {
  readonly atNs: number;
  readonly forNs: number;
}

export interface EnforceOptions {
  readonly slots: readonly Slot[];
  /** Whether the schedule has no fixed duration, so that faults may be appended to it. */
  readonly open: boolean;
  /** The faults that must take effect. */
  readonly certain: ReadonlySet<Fault>;
  /** A fault that starts this long before its nodes go down is assumed to have taken effect. */
  readonly headNs: number;
}

/** How long a killed node may take after its restart to exchange messages again. */
const START_NS = 5e9;

/**
 * Returns the adjusted faults in time order. A guaranteed fault for which no nodes work moves to another slot, or to
 * the end if the schedule is open-ended. If that fails and its kind would be missing entirely, non-guaranteed faults
 * are dropped to make room.
 */
export function enforceConstraints(
  random: Random,
  generated: readonly Fault[],
  nodes: readonly NodeName[],
  { slots, open, certain, headNs }: EnforceOptions,
): Fault[] {
  const order = sortByStart(generated);
  const settled = order.filter((fault) => !killsNodes(fault));
  const plan: Plan = { nodes, settled, certain, headNs };
  const dropped: Fault[] = [];
  const neighbors = new Neighbors(order, settled);
  for (const [i, fault] of order.filter(killsNodes).entries()) {
    const nearby = { ...plan, settled: neighbors.list([fault, ...certain]) };
    const adjustedFault = fit(random.split(`${fault.kind} victims ${i}`), fault, nearby);
    if (adjustedFault === undefined) dropped.push(fault);
    else {
      settled.push(adjustedFault);
      neighbors.add(adjustedFault);
    }
  }
  const endNs = settled.reduce((ns, fault) => Math.max(ns, recoveryEndNs(fault)), 0);
  const endSlot = { atNs: endNs, forNs: Infinity };
  const candidateSlots = open ? [...slots, endSlot] : slots;
  for (const kind of new Set(dropped.map((fault) => fault.kind))) {
    const unplaced = dropped
      .filter((fault) => fault.kind === kind)
      .sort((a, b) => Number(certain.has(b)) - Number(certain.has(a)));
    const kindIsScheduled = settled.some((fault) => fault.kind === kind && killsNodes(fault));
    if (kindIsScheduled && !unplaced.some((fault) => certain.has(fault))) continue;
    const rng = random.split(`${kind} elsewhere`);
    const placed =
      relocate(rng, unplaced, candidateSlots, plan) ??
      relocate(rng, unplaced, candidateSlots, { ...plan, certain: NO_FAULTS });
    if (placed !== undefined) settled.push(placed);
    else if (!kindIsScheduled) displaceOthers(rng, unplaced, candidateSlots, plan);
  }
  return sortByStart(settled);
}

/** Groups the settled faults by their start, because a long schedule has too many to compare each kill with all. */
class Neighbors {
  /** The greatest distance between the starts of two faults that both overlap a third, including their recovery. */
  readonly #reachNs: number;
  readonly #groups = new Map<number, Fault[]>();

  constructor(all: readonly Fault[], settled: readonly Fault[]) {
    const longestNs = all.reduce((ns, { forNs }) => Math.max(ns, forNs), 0);
    this.#reachNs = 2 * (longestNs + Math.max(REJOIN_NS, START_NS));
    for (const fault of settled) this.add(fault);
  }

  add(fault: Fault): void {
    getOrCreate(this.#groups, this.#locate(fault), () => []).push(fault);
  }

  /** Returns at least the settled faults that can constrain one of these. */
  list(faults: readonly Fault[]): Fault[] {
    const groups = faults.flatMap((fault) => [-1, 0, 1].map((step) => this.#locate(fault) + step));
    return [...new Set(groups)].flatMap((group) => this.#groups.get(group) ?? []);
  }

  #locate({ atNs }: Fault): number {
    return Math.floor(atNs / this.#reachNs);
  }
}

/** The schedule so far, with which a new fault must be compatible. */
interface Plan {
  readonly nodes: readonly NodeName[];
  readonly settled: Fault[];
  readonly certain: ReadonlySet<Fault>;
  readonly headNs: number;
}

/**
 * Places one of the unplaced faults by dropping the faults that conflict with it. Changes nothing if that is
 * impossible.
 */
function displaceOthers(
  random: Random,
  unplaced: readonly Fault[],
  candidateSlots: readonly Slot[],
  { settled, ...plan }: Plan,
): void {
  const { nodes, certain } = plan;
  const requiredFaults = settled.filter(
    (fault) => certain.has(fault) || isLastOfKind(fault, settled, certain),
  );
  const placed = relocate(random, unplaced, candidateSlots, {
    ...plan,
    settled: requiredFaults,
    certain: NO_FAULTS,
  });
  if (placed === undefined) return;
  const all = [...requiredFaults, placed];
  for (const fault of settled) {
    if (requiredFaults.includes(fault)) continue;
    const kills = [...all, fault].filter(killsNodes);
    if (kills.every((each) => findViolationBy(each, [...all, fault], nodes) === undefined))
      all.push(fault);
  }
  settled.splice(0, settled.length, ...all);
}

/**
 * Returns whether dropping this fault could remove its kind from the schedule: it is the first fault of a kind that has
 * no guaranteed fault.
 */
function isLastOfKind(
  fault: Fault,
  settled: readonly Fault[],
  certain: ReadonlySet<Fault>,
): boolean {
  const sameKind = settled.filter(({ kind }) => kind === fault.kind);
  return sameKind[0] === fault && !sameKind.some((each) => certain.has(each));
}

const NO_FAULTS: ReadonlySet<Fault> = new Set();

/**
 * Returns the fault, moved to other nodes if necessary to satisfy the constraints, or undefined if no choice of nodes
 * works.
 */
function fit(random: Random, fault: Fault, plan: Plan): Fault | undefined {
  const { nodes, settled, certain, headNs } = plan;
  const overlappingKills = settled.filter(
    (other) =>
      killsNodes(other) && other.atNs < recoveryEndNs(fault) && recoveryEndNs(other) > fault.atNs,
  );
  return candidates(random, fault, nodes).find(
    (candidate) =>
      !settled.some(
        (other) => certain.has(other) && isMasked(other, [...settled, candidate], headNs),
      ) &&
      [candidate, ...overlappingKills].every(
        (each) => findViolationBy(each, [...settled, candidate], nodes) === undefined,
      ),
  );
}

/**
 * Returns whether a fault would have no effect, because all of its nodes, or one end of each of its links, are dead or
 * paused.
 */
function isMasked(fault: Fault, others: readonly Fault[], headNs: number): boolean {
  const endNs = fault.atNs + Math.min(fault.forNs, headNs);
  const downNodes = new Set(
    others.flatMap((other) => {
      const untilNs = other.atNs + other.forNs + (killsNodes(other) ? START_NS : 0);
      const overlaps = other !== fault && other.atNs < endNs && untilNs > fault.atNs;
      const takesDown =
        (killsNodes(other) || KINDS[other.kind].exclusive) && !getShapeSpec(other)?.rolling;
      return overlaps && takesDown && other.nodes !== 'leader' ? other.nodes : [];
    }),
  );
  if (fault.links.length > 0)
    return fault.links.every(([a, b]) => downNodes.has(a) || downNodes.has(b));
  if (fault.nodes === 'leader' || fault.nodes.length === 0) return false;
  return fault.nodes.every((node) => downNodes.has(node));
}

/**
 * Returns the variants of a fault to try: the original, then the same fault on other sets of nodes of the same size,
 * then on progressively fewer nodes.
 */
function candidates(random: Random, fault: Fault, nodes: readonly NodeName[]): Fault[] {
  if (fault.nodes === 'leader' || getShapeSpec(fault)?.rolling) return [fault];
  const order = random.shuffle(nodes);
  const count = fault.nodes.length;
  const minNodes = fault.shape === 'majority' ? Math.floor(nodes.length / 2) + 1 : 1;
  const others = Array.from({ length: count - minNodes + 1 }, (_, reduction) =>
    order.map((_, first) => {
      const nodeSet = new Set([...order, ...order].slice(first, first + count - reduction));
      return { ...fault, nodes: nodes.filter((node) => nodeSet.has(node)) };
    }),
  );
  return [fault, ...others.flat()];
}

/** Returns the first of the faults that fits into one of the slots, if any. */
function relocate(
  random: Random,
  unplaced: readonly Fault[],
  candidateSlots: readonly Slot[],
  plan: Plan,
): Fault | undefined {
  for (const fault of unplaced) {
    for (const { atNs, forNs } of candidateSlots) {
      const movedFault = { ...fault, atNs, forNs: Math.min(fault.forNs, forNs) };
      const adjustedFault = fit(random.split(`at ${atNs}`), movedFault, plan);
      if (adjustedFault !== undefined) return adjustedFault;
    }
  }
  return undefined;
}
