/**
 * Builds the fault schedule from a seed and the chosen kinds. The same seed always gives the same faults at the same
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
import { UserError } from '../../base/user-error.ts';
import type { Fault, Nemesis, NemesisOptions, Schedule } from '../fault.ts';
import { type FaultKind, KINDS, getSelector, getShapeSpec } from '../kinds.ts';
import { formatChoice, type FaultChoice } from '../nemesis.ts';
import { enforceConstraints, type Slot } from './enforce-constraints.ts';
import type { Selection } from '../selection.ts';
import { pickSwarm, pickPace, withStrength } from './swarm.ts';

/** For each kind of fault, true if the runtime supports it, or else the reason why not. */
export type FaultSupport = Readonly<Record<FaultKind, true | string>> & {
  /** The reasons why individual shapes of a supported kind are unsupported. */
  readonly [shape: `${FaultKind}:${string}`]: true | string;
};

export interface ScheduleOptions {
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
/** The length that is assumed for the leases and timeouts of a third-party system that states no failover time. */
export const ASSUMED_TIMEOUT_MS = 2500;
const DEFAULT_DURATION_NS = 10.5e9;
const DEFAULT_MIN_FAULTS = 6;
const DEFAULT_MAX_FAULTS = 10;
/** The minimum number of faults in a schedule whose faults each outlast a failover. */
const MIN_LONG_FAULTS = 4;
/** The time after its start by which a fault is assumed to have taken effect. */
const EFFECT_DELAY_NS = 500 * MS;
/** With this many kinds or more, half of the slots go to two kinds. */
const MANY_KINDS = 6;

/**
 * Builds a run's schedule. An unsupported kind causes a `UserError` if it was named explicitly, and is listed in
 * `skipped` if it came from `all`.
 */
export function buildSchedule(
  random: Random,
  mix: readonly FaultChoice[],
  nodes: readonly NodeName[],
  support: FaultSupport,
  options: ScheduleOptions,
): Schedule {
  const { usable: possible, skipped } = partitionBySupport(mix, nodes, support, options);
  const usable = pickSwarm(random, possible);
  const slots = makeSlots(random.split('slots'), options, pickPace(random, usable));
  const outlastsFailover = (options.failoverNs ?? 0) > 0;
  const generated = usable.length === 0 ? [] : assign(random, usable, nodes, slots, options);
  const truncatedFaults = generated.map(({ fault }) => truncateFault(fault, options.durationNs));
  const certain = new Set(truncatedFaults.filter((_, i) => generated[i]?.certain));
  const unconstrainedFaults = truncatedFaults.filter(
    (fault) => options.unknownSystem === true || isUnconstrained(fault, options),
  );
  const constrainedFaults = truncatedFaults.filter((fault) => !unconstrainedFaults.includes(fault));
  const faults = [
    ...unconstrainedFaults,
    ...enforceConstraints(random.split('promises'), constrainedFaults, nodes, {
      slots,
      open: options.durationNs === undefined,
      certain,
      headNs: outlastsFailover ? EFFECT_DELAY_NS : Infinity,
    }),
  ]
    .sort((a, b) => a.atNs - b.atNs)
    .map((fault, i) => ({ ...fault, id: i + 1 }));
  return { faults, skipped: [...skipped, ...unscheduledKinds(usable, faults, nodes, options)] };
}

/** The constraints protect data in memory and the bounds of leases, which faults from outside deliberately ignore. */
function isUnconstrained(fault: Fault, { external }: ScheduleOptions): boolean {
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
  { durationNs }: ScheduleOptions,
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

/** Returns the faults of a user's nemesis, numbered and in time order. */
export function customSchedule(
  nemesis: Nemesis,
  random: Random,
  nodes: readonly NodeName[],
  options: NemesisOptions,
): Fault[] {
  const planned = nemesis.schedule(random.split(`nemesis ${nemesis.name}`), nodes, options);
  return [...planned].sort((a, b) => a.atNs - b.atNs).map((fault, i) => ({ ...fault, id: i + 1 }));
}

/** Multiplies the start and the duration of each fault by `factor`. */
export function stretchFaults(faults: readonly Fault[], factor: number): readonly Fault[] {
  if (factor === 1) return faults;
  const stretch = (ns: number): number => Math.round(ns * factor);
  return faults.map((fault) => ({
    ...fault,
    atNs: stretch(fault.atNs),
    forNs: stretch(fault.forNs),
  }));
}

/** Returns the end of the last fault, relative to the first operation. */
export function scheduleEndNs(faults: readonly Fault[]): number {
  return Math.max(0, ...faults.map((fault) => fault.atNs + fault.forNs));
}

/** Separates the shapes that are possible from the others. Throws a `UserError` if the user named an impossible one. */
export function partitionBySupport(
  mix: readonly FaultChoice[],
  nodes: readonly NodeName[],
  support: FaultSupport,
  { external }: Pick<ScheduleOptions, 'external'>,
): { usable: FaultChoice[]; skipped: Schedule['skipped'] } {
  const usable: FaultChoice[] = [];
  const skipped: { kind: FaultKind; reason: string }[] = [];
  for (const choice of mix) {
    const { kind } = choice;
    const usableShapes = choice.shapes.filter(
      (shape) =>
        unsupportedReason(support, kind, shape) === undefined &&
        getSelector({ kind, shape }, external)?.(DUMMY_RANDOM, nodes) !== undefined,
    );
    const reason =
      support[kind] === true
        ? explainNoShapes(choice, usableShapes, nodes, support)
        : (support[kind] ?? 'the cluster was started by an earlier version of hermes');
    if (reason === undefined) {
      usable.push({ ...choice, shapes: usableShapes });
      skipped.push(...unsupportedShapes(choice, support));
    } else if (choice.asked)
      throw new UserError(
        `--nemesis ${formatChoice(choice)} is not supported here: ${reason}.`,
        supportedKindsHint(support),
      );
    else skipped.push({ kind: choice.kind, reason });
  }
  return { usable, skipped };
}

/** Returns the unsupported shapes of a kind that is otherwise supported, grouped by reason. */
function unsupportedShapes(
  { kind, shapes }: FaultChoice,
  support: FaultSupport,
): Schedule['skipped'] {
  const reasons = new Map<string, string[]>();
  for (const shape of shapes) {
    const reason = unsupportedReason(support, kind, shape);
    if (reason !== undefined) reasons.set(reason, [...(reasons.get(reason) ?? []), shape]);
  }
  return [...reasons].map(([reason, list]) => ({
    kind,
    reason: `${list.join(', ')} not supported: ${reason}`,
  }));
}

/** Returns the reason why a shape of a supported kind is unsupported, if any. */
function unsupportedReason(
  support: FaultSupport,
  kind: FaultKind,
  shape: string,
): string | undefined {
  const entry = support[`${kind}:${shape}`];
  return typeof entry === 'string' ? entry : undefined;
}

function explainNoShapes(
  choice: FaultChoice,
  usableShapes: readonly string[],
  nodes: readonly NodeName[],
  support: FaultSupport,
): string | undefined {
  if (
    usableShapes.length === 0 ||
    (choice.shapesNamed && usableShapes.length < choice.shapes.length)
  ) {
    const missing = choice.shapes.find((shape) => !usableShapes.includes(shape));
    return (
      unsupportedReason(support, choice.kind, missing ?? '') ??
      `${choice.kind}:${missing} is not possible with ${nodes.length} ${nodes.length === 1 ? 'node' : 'nodes'}`
    );
  }
  return undefined;
}

/** A dummy generator for testing whether a shape is possible at all. Its output is discarded. */
const DUMMY_RANDOM: Random = {
  next: () => 0,
  below: () => 0,
  between: (low) => low,
  chance: () => false,
  pick: (items) => items[0] as (typeof items)[number],
  shuffle: (items) => [...items],
  split: () => DUMMY_RANDOM,
  state: () => [0, 0, 0, 0],
};

function supportedKindsHint(support: FaultSupport): string {
  const kinds = Object.entries(support).flatMap(([kind, supported]) =>
    supported === true ? [kind] : [],
  );
  return `Supported faults: ${kinds.length === 0 ? 'none' : kinds.join(', ')}.`;
}

function makeSlots(random: Random, options: ScheduleOptions, pace: number): Slot[] {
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

function isEnough(count: number, atNs: number, forNs: number, options: ScheduleOptions): boolean {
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
  { failoverNs = 0, unknownSystem = false, external }: ScheduleOptions,
): { readonly fault: Fault; readonly certain: boolean }[] {
  const outlastsFailover = failoverNs > 0;
  const minPauseNs =
    external === true ? Math.round(1.2 * (failoverNs || ASSUMED_TIMEOUT_MS * MS)) : 0;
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
