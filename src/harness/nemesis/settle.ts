/**
 * Adjusts a generated schedule so that it satisfies the constraints in `constraints.ts`. If a fault would kill the last
 * node that has the data, other nodes are chosen, and if no choice works, the fault is dropped. Faults that kill no
 * node are unchanged. One fault of each kind is guaranteed to take effect (`sure`), so kills must leave some of its
 * nodes alive.
 */
import type { NodeName } from '../../base/operation.ts';
import type { Random } from '../../base/random.ts';
import type { Fault } from './fault.ts';
import { KINDS, shapeOf } from './kinds.ts';
import { brokenBy, isDeadly, reachNs } from './promises.ts';

/** The earliest start and the maximum duration of a fault. */
export interface Slot {
  readonly atNs: number;
  readonly forNs: number;
}

export interface SettleOptions {
  readonly slots: readonly Slot[];
  /** Whether the schedule has no fixed end. */
  readonly open: boolean;
  /** The faults that must take effect. */
  readonly sure: ReadonlySet<Fault>;
  /** A fault that starts this long before its nodes go down is assumed to have taken effect. */
  readonly headNs: number;
}

/** How long a killed node may take to exchange messages again. */
const START_NS = 5e9;

/**
 * Returns the adjusted faults in time order. A guaranteed fault for which no nodes work moves to another slot, or to
 * the end if the schedule is open-ended. If that fails and its kind would be missing entirely, non-guaranteed faults
 * are dropped to make room.
 */
export function settle(
  random: Random,
  drawn: readonly Fault[],
  nodes: readonly NodeName[],
  { slots, open, sure, headNs }: SettleOptions,
): Fault[] {
  const order = [...drawn].sort((a, b) => a.atNs - b.atNs);
  const settled = order.filter((fault) => !isDeadly(fault));
  const plan: Plan = { nodes, settled, sure, headNs };
  const dropped: Fault[] = [];
  for (const [i, fault] of order.filter(isDeadly).entries()) {
    const fitting = fit(random.split(`${fault.kind} victims ${i}`), fault, plan);
    if (fitting === undefined) dropped.push(fault);
    else settled.push(fitting);
  }
  const late = { atNs: Math.max(0, ...settled.map(reachNs)), forNs: Infinity };
  const places = open ? [...slots, late] : slots;
  for (const kind of new Set(dropped.map((fault) => fault.kind))) {
    const homeless = dropped
      .filter((fault) => fault.kind === kind)
      .sort((a, b) => Number(sure.has(b)) - Number(sure.has(a)));
    const left = settled.some((fault) => fault.kind === kind && isDeadly(fault));
    if (left && !homeless.some((fault) => sure.has(fault))) continue;
    const chance = random.split(`${kind} elsewhere`);
    const placed =
      elsewhere(chance, homeless, places, plan) ??
      elsewhere(chance, homeless, places, { ...plan, sure: NONE });
    if (placed !== undefined) settled.push(placed);
    else if (!left) makeRoom(chance, homeless, places, plan);
  }
  return settled.sort((a, b) => a.atNs - b.atNs);
}

/** The schedule so far, with which a new fault must be compatible. */
interface Plan {
  readonly nodes: readonly NodeName[];
  readonly settled: Fault[];
  readonly sure: ReadonlySet<Fault>;
  readonly headNs: number;
}

/**
 * Places one of the unplaced faults by dropping the faults that conflict with it. Changes nothing if that is
 * impossible.
 */
function makeRoom(
  random: Random,
  homeless: readonly Fault[],
  places: readonly Slot[],
  { settled, ...plan }: Plan,
): void {
  const { nodes, sure } = plan;
  const firm = settled.filter((fault) => sure.has(fault) || isLastOfKind(fault, settled, sure));
  const placed = elsewhere(random, homeless, places, { ...plan, settled: firm, sure: NONE });
  if (placed === undefined) return;
  const all = [...firm, placed];
  for (const fault of settled) {
    if (firm.includes(fault)) continue;
    const deadly = [...all, fault].filter(isDeadly);
    if (deadly.every((each) => brokenBy(each, [...all, fault], nodes) === undefined))
      all.push(fault);
  }
  settled.splice(0, settled.length, ...all);
}

/** Returns whether this is the first fault of a kind that has no guaranteed one, so that the kind depends on it. */
function isLastOfKind(fault: Fault, settled: readonly Fault[], sure: ReadonlySet<Fault>): boolean {
  const own = settled.filter(({ kind }) => kind === fault.kind);
  return own[0] === fault && !own.some((each) => sure.has(each));
}

const NONE: ReadonlySet<Fault> = new Set();

/**
 * Returns the fault, moved to other nodes if necessary to satisfy the constraints, or undefined if no choice of nodes
 * works.
 */
function fit(random: Random, fault: Fault, plan: Plan): Fault | undefined {
  const { nodes, settled, sure, headNs } = plan;
  const near = settled.filter(
    (other) => isDeadly(other) && other.atNs < reachNs(fault) && reachNs(other) > fault.atNs,
  );
  return candidates(random, fault, nodes).find(
    (candidate) =>
      !settled.some(
        (other) => sure.has(other) && comesToNothing(other, [...settled, candidate], headNs),
      ) &&
      [candidate, ...near].every(
        (each) => brokenBy(each, [...settled, candidate], nodes) === undefined,
      ),
  );
}

/**
 * Returns whether a fault would have no effect, because all of its nodes, or one end of each of its links, are dead or
 * paused.
 */
function comesToNothing(fault: Fault, others: readonly Fault[], headNs: number): boolean {
  const endNs = fault.atNs + Math.min(fault.forNs, headNs);
  const gone = new Set(
    others.flatMap((other) => {
      const untilNs = other.atNs + other.forNs + (isDeadly(other) ? START_NS : 0);
      const meets = other !== fault && other.atNs < endNs && untilNs > fault.atNs;
      const takes = (isDeadly(other) || KINDS[other.kind].alone) && !shapeOf(other)?.inTurn;
      return meets && takes && other.nodes !== 'leader' ? other.nodes : [];
    }),
  );
  if (fault.links.length > 0) return fault.links.every(([a, b]) => gone.has(a) || gone.has(b));
  if (fault.nodes === 'leader' || fault.nodes.length === 0) return false;
  return fault.nodes.every((node) => gone.has(node));
}

/** Lists the fault as generated, then on other sets of the same size, then on progressively fewer nodes. */
function candidates(random: Random, fault: Fault, nodes: readonly NodeName[]): Fault[] {
  if (fault.nodes === 'leader' || shapeOf(fault)?.inTurn) return [fault];
  const order = random.shuffle(nodes);
  const count = fault.nodes.length;
  const fewest = fault.shape === 'majority' ? Math.floor(nodes.length / 2) + 1 : 1;
  const others = Array.from({ length: count - fewest + 1 }, (_, less) =>
    order.map((_, first) => {
      const drawn = new Set([...order, ...order].slice(first, first + count - less));
      return { ...fault, nodes: nodes.filter((node) => drawn.has(node)) };
    }),
  );
  return [fault, ...others.flat()];
}

/** Returns the first of the faults that fits into one of the slots, if any. */
function elsewhere(
  random: Random,
  homeless: readonly Fault[],
  places: readonly Slot[],
  plan: Plan,
): Fault | undefined {
  for (const fault of homeless) {
    for (const { atNs, forNs } of places) {
      const moved = { ...fault, atNs, forNs: Math.min(fault.forNs, forNs) };
      const fitting = fit(random.split(`at ${atNs}`), moved, plan);
      if (fitting !== undefined) return fitting;
    }
  }
  return undefined;
}
