/**
 * Changes a drawn schedule so that it keeps its promises (see `promises.ts`). Where a fault would kill the last node
 * that holds the data, its nodes are drawn again; where no nodes will do, it is left out. Faults that kill nobody
 * stay as they are. Of each kind one fault must have an effect (`sure`): kills leave it nodes that are alive. Pure.
 */
import type { NodeName } from '../../base/operation.ts';
import type { Random } from '../../base/random.ts';
import type { Fault } from './fault.ts';
import { KINDS, shapeOf } from './kinds.ts';
import { brokenBy, isDeadly, reachNs } from './promises.ts';

/** A time at which a fault may begin, and how long it may last. */
export interface Slot {
  readonly atNs: number;
  readonly forNs: number;
}

export interface SettleOptions {
  readonly slots: readonly Slot[];
  /** True: the schedule has no fixed end. */
  readonly open: boolean;
  /** The drawn faults that must have an effect. */
  readonly sure: ReadonlySet<Fault>;
  /** A fault that began so long before its nodes are taken away has had its effect. */
  readonly headNs: number;
}

/** How long a killed node may take until it exchanges messages again. */
const START_NS = 5e9;

/**
 * Returns the faults in order of time. A sure fault that found no nodes moves to another of the `slots`, or behind
 * all others if the schedule has no fixed end (`open`). If there is no such place and its kind would be missing
 * altogether, faults that are not the sure ones of their kinds are left out to make room.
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

/** What a fault has to fit in with. */
interface Plan {
  readonly nodes: readonly NodeName[];
  readonly settled: Fault[];
  readonly sure: ReadonlySet<Fault>;
  readonly headNs: number;
}

/** Settles one of `homeless`, and leaves out faults that are in its way; changes nothing if that is impossible. */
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

/** True: the first fault of a kind that has no sure one. The kind would be missing without it. */
function isLastOfKind(fault: Fault, settled: readonly Fault[], sure: ReadonlySet<Fault>): boolean {
  const own = settled.filter(({ kind }) => kind === fault.kind);
  return own[0] === fault && !own.some((each) => sure.has(each));
}

const NONE: ReadonlySet<Fault> = new Set();

/** The fault, on other nodes if need be, so that no promise is broken; undefined: no nodes will do. */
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
 * True: the fault has no effect, since all of its nodes, or one end of each of its links, are dead or paused
 * meanwhile.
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

/** The fault as drawn, then on other nodes of the same number, then on fewer and fewer. */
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

/** The first of the faults that can begin in one of the places; undefined: none can. */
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
