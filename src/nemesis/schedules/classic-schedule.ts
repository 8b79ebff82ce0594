/**
 * Builds the classic schedule from a seed and the chosen kinds. The same seed always gives the same faults at the same
 * times.
 *
 * Time is divided into slots with gaps between them. Each kind uses its own generator to draw a priority for each slot
 * and the fault that it would inject there. A slot goes to the kind with the highest priority. In addition, every kind
 * gets its own highest-priority slot, even if it must share it. Omitting one kind therefore moves no other faults, with
 * two exceptions: a slot that it had alone goes to another kind, and a pause or kill may move because those avoid
 * shared slots. With many kinds, half of the slots go to two kinds.
 *
 * The faults are then adjusted to satisfy the safety constraints (see `enforce-constraints.ts`). Which nodes a kill
 * affects, and whether it happens at all, depends on which other nodes are unavailable at the time.
 */
import type { NodeName } from '../../base/operation.ts';
import type { Random } from '../../base/random.ts';
import { type Fault, type Schedule, sortByStart } from '../fault.ts';
import { KINDS, getSelector, getShapeSpec } from '../kinds.ts';
import type { FaultChoice } from '../nemesis.ts';
import { ASSUMED_FAILOVER_MS } from './assumed-failover.ts';
import { enforceConstraints, type Slot } from './enforce-constraints.ts';
import type { Selection } from '../selection.ts';
import { pickSwarm, pickPace, withStrength } from './swarm.ts';

export interface ClassicOptions {
  /**
   * The time at which the last fault ends, relative to the first operation. The default is 6 to 10 faults in about 12
   * s.
   */
  readonly durationNs: number | undefined;
  /** The mean gap between faults. The default is 0.3 to 1 s. */
  readonly intervalNs: number | undefined;
  /**
   * The time that the system needs to replace a leader. Faults last 1.2 to 2.5 times as long. Without it, they last 0.3
   * to 1.2 s, or 3 s one time in eight.
   */
  readonly failoverNs?: number | undefined;
  /**
   * Whether to drop the assumptions that suit the built-in store: that kills must spare a copy of the data, and that
   * pauses should last about as long as its leases.
   */
  readonly unknownSystem?: boolean;
  /** Whether the system has no fault injection points, so that disk and clock faults come from outside. */
  readonly external?: boolean;
}

const MS = 1e6;
const DEFAULT_DURATION_NS = 10.5e9;
const DEFAULT_MIN_FAULTS = 6;
const DEFAULT_MAX_FAULTS = 10;
/** The minimum number of faults in a schedule whose faults each outlast a failover. */
const MIN_LONG_FAULTS = 4;
/** The time after its start by which a fault is assumed to have taken effect. */
const EFFECT_DELAY_NS = 500 * MS;
/** With this many kinds or more, half of the slots go to two kinds. */
const MANY_KINDS = 6;

/** Returns the faults in time order. Every shape in `choices` must be possible on these nodes. */
export function buildClassicSchedule(
  random: Random,
  choices: readonly FaultChoice[],
  nodes: readonly NodeName[],
  options: ClassicOptions,
): Schedule {
  const usable = pickSwarm(random, choices);
  const slots = makeSlots(random.split('slots'), options, pickPace(random, usable));
  const outlastsFailover = (options.failoverNs ?? 0) > 0;
  const generated = usable.length === 0 ? [] : assign(random, usable, nodes, slots, options);
  const truncatedFaults = generated.map(({ fault }) => truncateFault(fault, options.durationNs));
  const certain = new Set(truncatedFaults.filter((_, i) => generated[i]?.certain));
  const isFree = (fault: Fault): boolean =>
    options.unknownSystem === true || isUnconstrained(fault, options);
  const unconstrainedFaults = truncatedFaults.filter(isFree);
  const constrainedFaults = truncatedFaults.filter((fault) => !isFree(fault));
  const faults = sortByStart([
    ...unconstrainedFaults,
    ...enforceConstraints(random.split('promises'), constrainedFaults, nodes, {
      slots,
      open: options.durationNs === undefined,
      certain,
      headNs: outlastsFailover ? EFFECT_DELAY_NS : Infinity,
    }),
  ]);
  return { faults, skipped: unscheduledKinds(usable, faults, nodes, options) };
}

/** The constraints protect data in memory and the bounds of leases, which faults from outside deliberately ignore. */
function isUnconstrained(fault: Fault, { external }: ClassicOptions): boolean {
  if (getShapeSpec(fault)?.onlyByName) return true;
  const { needs } = KINDS[fault.kind];
  return needs === 'faultPoints'
    ? external === true
    : needs === 'mountedDisks' || needs === 'dataFiles';
}

/** Returns the kinds that were omitted because they would violate a safety constraint at any time. */
function unscheduledKinds(
  usable: readonly FaultChoice[],
  faults: readonly Fault[],
  nodes: readonly NodeName[],
  { durationNs }: ClassicOptions,
): Schedule['skipped'] {
  const unscheduled = usable.filter(({ kind }) => !faults.some((fault) => fault.kind === kind));
  const time = durationNs === undefined ? '' : ` in ${Math.round(durationNs / 1e8) / 10} s`;
  return unscheduled.map(({ kind, shapes }) => ({
    kind,
    reason: `${shapes.join(', ')} could not be scheduled${time} while another of the ${nodes.length} nodes is certain to have the data; use a longer --time-limit, more nodes or fewer kinds`,
  }));
}

function truncateFault(fault: Fault, durationNs: number | undefined): Fault {
  const leftNs = (durationNs ?? Infinity) - fault.atNs;
  return fault.forNs <= leftNs ? fault : { ...fault, forNs: leftNs };
}

function makeSlots(random: Random, options: ClassicOptions, pace: number): Slot[] {
  const slots: Slot[] = [];
  let at = gapNs(random, options.intervalNs) * pace;
  for (;;) {
    const forNs = lengthNs(random, options.failoverNs);
    if (isEnough(slots.length, at, forNs, options)) return slots;
    slots.push({ atNs: at, forNs });
    at += forNs + gapNs(random, options.intervalNs) * pace;
  }
}

function lengthNs(random: Random, failoverNs: number | undefined): number {
  if (failoverNs !== undefined && failoverNs > 0)
    return Math.round((failoverNs * random.between(1200, 2500)) / 1000);
  return random.chance(1, 8) ? 3000 * MS : random.between(300, 1200) * MS;
}

function isEnough(count: number, atNs: number, forNs: number, options: ClassicOptions): boolean {
  if (options.durationNs !== undefined)
    return atNs + forNs > options.durationNs && (count > 0 || atNs > options.durationNs);
  const minFaults = options.failoverNs ? MIN_LONG_FAULTS : DEFAULT_MIN_FAULTS;
  return count >= DEFAULT_MAX_FAULTS || (count >= minFaults && atNs > DEFAULT_DURATION_NS);
}

function gapNs(random: Random, intervalNs: number | undefined): number {
  if (intervalNs === undefined) return random.between(300, 1000) * MS;
  return Math.round((intervalNs * random.between(50, 150)) / 100);
}

function assign(
  random: Random,
  mix: readonly FaultChoice[],
  nodes: readonly NodeName[],
  slots: readonly Slot[],
  { failoverNs = 0, unknownSystem = false, external }: ClassicOptions,
): { readonly fault: Fault; readonly certain: boolean }[] {
  const outlastsFailover = failoverNs > 0;
  const minPauseNs =
    external === true ? Math.round(1.2 * (failoverNs || ASSUMED_FAILOVER_MS.thirdParty * MS)) : 0;
  // The labels of the splits determine every seed's schedule, so they cannot be renamed.
  const priorities = mix.map((choice) =>
    slots.map((_, i) => random.split(`${choice.kind} wish ${i}`).next()),
  );
  const guaranteedSlot = guaranteedSlots(mix, priorities);
  return slots.flatMap((slot, i) => {
    const guaranteed = mix.filter((_, k) => guaranteedSlot[k] === i);
    const byPriority = mix
      .map((choice, k) => ({ choice, priority: priorities[k]?.[i] ?? 0 }))
      .sort((a, b) => b.priority - a.priority)
      .map(({ choice }) => choice);
    const isSharedSlot = mix.length >= MANY_KINDS && random.split(`pair ${i}`).chance(1, 2);
    const topChoices = byPriority.slice(0, isSharedSlot ? 2 : 1);
    const slotChoices =
      guaranteed.length > 0
        ? [
            ...guaranteed,
            ...topChoices.filter((each) => isSharedSlot && !guaranteed.includes(each)).slice(0, 1),
          ]
        : topChoices;
    return slotChoices.flatMap((choice) => {
      const isGuaranteed = guaranteed.includes(choice);
      const rng = random.split(`${choice.kind} ${i}`);
      const shared = outlastsFailover && slotChoices.length > 1 && KINDS[choice.kind].exclusive;
      const times = shared ? delayedSlot(slot) : slot;
      const generated = generateFaults(
        rng,
        isGuaranteed ? withCertainShapes(choice) : choice,
        nodes,
        times,
        external,
      );
      const endNs = times.atNs + times.forNs;
      const faults = unknownSystem
        ? generated.map((fault) => ({ ...fault, forNs: endNs - fault.atNs }))
        : generated;
      return faults.map((fault) => ({
        fault: isGuaranteed ? forceEffect(fault, minPauseNs) : fault,
        certain: isGuaranteed,
      }));
    });
  });
}

/**
 * Returns each kind's guaranteed slot, which is the one with its highest priority. A pause or kill takes its next best
 * slot if another kind has the same one. No write completes while a node is paused, so message faults would have no
 * effect, and a dead node has no connections to break.
 */
function guaranteedSlots(mix: readonly FaultChoice[], priorities: readonly number[][]): number[] {
  const slots = priorities.map((priority) => priority.indexOf(Math.max(...priority)));
  for (const [k, choice] of mix.entries()) {
    if (!KINDS[choice.kind].exclusive) continue;
    const free = (priorities[k] ?? []).map((priority, i) =>
      slots.some((taken, other) => other !== k && taken === i) ? -1 : priority,
    );
    if (Math.max(...free) >= 0) slots[k] = free.indexOf(Math.max(...free));
  }
  return slots;
}

/** Restricts a choice of faults to the shapes that are certain to have an effect, unless there are none. */
function withCertainShapes(choice: FaultChoice): FaultChoice {
  const all = KINDS[choice.kind].shapes;
  const shapes = choice.shapes.filter((shape) => !all[shape]?.mayBeIneffective);
  return shapes.length === 0 ? choice : { ...choice, shapes };
}

/**
 * Makes a pause outlast the system's leases, because most are drawn for those of the built-in store. Makes a disk fault
 * trigger a write immediately instead of waiting for the next one.
 */
function forceEffect(fault: Fault, minPauseNs: number): Fault {
  if (fault.kind === 'pause') return { ...fault, forNs: Math.max(fault.forNs, minPauseNs) };
  return 'atOnce' in fault.params ? { ...fault, params: { ...fault.params, atOnce: 1 } } : fault;
}

/**
 * Delays a fault that takes nodes down until the other faults in its slot have taken effect. Slots are often shared
 * when faults outlast a failover, because there are few of them.
 */
function delayedSlot({ atNs, forNs }: Slot): Slot {
  const headNs = Math.floor(forNs / 5) + EFFECT_DELAY_NS;
  return { atNs: atNs + headNs, forNs: forNs - headNs };
}

/** Generates the faults of one kind in a slot. Each starts within the first fifth of the slot and ends with it. */
function generateFaults(
  random: Random,
  choice: FaultChoice,
  nodes: readonly NodeName[],
  slot: Slot,
  external: boolean | undefined,
): Fault[] {
  const limit = Math.min(KINDS[choice.kind].maxConcurrent ?? 1, choice.shapes.length);
  const chosenShapes = new Set(random.shuffle(choice.shapes).slice(0, random.between(1, limit)));
  const shapes = choice.shapes.filter((shape) => chosenShapes.has(shape));
  const latePermille = shapes.map(() => random.between(0, 200)).sort((a, b) => a - b);
  return shapes.map((shape, i) => {
    const lateNs = Math.floor(slot.forNs / 1000) * (latePermille[i] as number);
    const times = { atNs: slot.atNs + lateNs, forNs: slot.forNs - lateNs };
    const { kind } = choice;
    const rng = random.split(shape);
    const drawn = getSelector({ kind, shape }, external)?.(rng, nodes) as Selection;
    const params = KINDS[kind].usesRandomness
      ? { ...drawn.params, seed: rng.next() }
      : drawn.params;
    return withStrength({ id: 0, kind, shape, ...times, ...drawn, params }, choice.strength);
  });
}
