/** Turns a recipe and a seed into the plan of one trial. */
import type { NodeName } from '../../base/operation.ts';
import { type Random, random } from '../../base/random.ts';
import { killsNodes, REJOIN_NS } from '../../nemesis/constraints.ts';
import {
  type Fault,
  hasHandovers,
  type Link,
  numberFaults,
  withFixedTimes,
} from '../../nemesis/fault.ts';
import { ON_SCHEDULE, type Part } from '../../nemesis/timing.ts';
import {
  findRecoveryNs,
  findWait,
  isCompanion,
  isInEpisode,
  withSequence,
  withTrigger,
} from '../../nemesis/timing-access.ts';
import type { Plan } from '../../runner/plan/plan.ts';
import { applyExclusions } from '../../nemesis/exclusions.ts';
import {
  listRepeated,
  nameInPart,
  overlaps,
  type Recipe,
  type Step,
  toFault,
  withDuration,
} from './recipe.ts';

/** The clients run alone for this long, so that the first fault finds some data. */
const OPENING_NS = 1e9;
const GAP_NS = 700e6;
/** A fault may wait this long for the system to recover, in addition to its planned times. */
const EXPECTED_WAIT_NS = 1e9;
const FAULTLESS_MS = { min: 5000, max: 60_000 };
const FAULTY_MS = { min: 10_000, max: 30_000 };
/** In a cluster of three, this many repetitions reach every node, and so the leader. */
const REPETITIONS = 3;

/** The time limit ends the trial, because restarts take an unknown time. */
export function planTrial(recipe: Recipe, seed: number): Plan {
  const { plan, steps } = recipe;
  const source = random(seed).split('recipe');
  const endNs = plan.timeLimitMs * 1e6;
  const peers = recipe.peers.map((group) => source.shuffle(group));
  if (recipe.schedule !== undefined) {
    const faults = selectLike(recipe.schedule, steps).map((fault) => rotate(fault, peers, 1));
    return { ...plan, seed, faults };
  }
  const faults: Fault[] = steps
    .filter(({ isBackground }) => isBackground)
    .map((step, i) => withSequence({ ...place(step, true, true), atNs: 0, forNs: endNs }, 2 + i));
  for (let turn = 0, atNs = OPENING_NS; atNs < endNs; turn++) {
    const repetition = layOut(recipe, atNs, source);
    // The next repetition may repair a replica before the comparison at the end of the trial.
    const part: Part | undefined =
      recipe.symptom === 'consistency' ? { type: 'repetition', number: turn + 1 } : undefined;
    for (const fault of repetition.faults) faults.push({ ...rotate(fault, peers, turn), part });
    atNs = repetition.endNs;
  }
  const numbered = numberFaults(faults.filter(({ atNs }) => atNs < endNs));
  return { ...plan, seed, faults: applyExclusions(numbered, plan.services?.exclusions) };
}

/** Replaces the steps, and gives the trial enough time to repeat them. */
export function withSteps(recipe: Recipe, steps: readonly Step[]): Recipe {
  const changed = { ...recipe, steps };
  if (recipe.schedule !== undefined) return changed;
  if (steps.length === 0)
    return withDuration(changed, clamp(2 * recipe.plan.timeLimitMs, FAULTLESS_MS));
  const waitNs = listRepeated(steps).reduce(
    (sum, step) =>
      sum + step.healNs + EXPECTED_WAIT_NS * (findWait(step, 'disk-operation') ? 2 : 1),
    0,
  );
  const onceMs = (layOut(changed, 0, random(0)).endNs + waitNs) / 1e6;
  return withDuration(changed, Math.max(onceMs, clamp(REPETITIONS * onceMs, FAULTY_MS)));
}

/** Returns the faults with the kind and the planned shape of a step. A companion needs the partition that it accompanies. */
function selectLike(schedule: readonly Fault[], steps: readonly Step[]): Fault[] {
  const wanted = schedule.filter(({ id }) => steps.some((step) => step.id === id)).map(nameInPart);
  const hasPartition = (fault: Fault): boolean =>
    isInEpisode(fault) ? wanted.includes('partition:one in episodes') : hasHandovers(steps);
  return schedule.filter(
    (fault) => wanted.includes(nameInPart(fault)) && (!isCompanion(fault) || hasPartition(fault)),
  );
}

/**
 * Plans one repetition, without the idle time between the steps. Consecutive faults form a sequence, in which each waits
 * until the previous one has been healed. Overlapping faults keep their times instead, and so cannot wait for anything.
 */
function layOut(
  { steps: all, isVolatile }: Recipe,
  startNs: number,
  source: Random,
): { readonly faults: Fault[]; readonly endNs: number } {
  const steps = listRepeated(all);
  const isTimed = steps.some((step, i) => overlaps(step, steps[i - 1]));
  const gapNs = isVolatile && steps.some(killsNodes) ? REJOIN_NS : GAP_NS;
  const jitter = (ns: number): number => Math.round((ns * source.between(100, 130)) / 100);
  const faults: Fault[] = [];
  let recordedEndNs = steps[0]?.atNs ?? 0;
  let endNs = startNs;
  for (const [i, step] of steps.entries()) {
    const idleNs = Math.min(step.atNs - recordedEndNs, gapNs);
    if (isTimed) {
      const atNs = endNs + idleNs;
      faults.push(withFixedTimes(toFault(step), atNs, step.forNs));
      endNs = Math.max(endNs, atNs + step.forNs + step.healNs);
    } else {
      const disk = findWait(step, 'disk-operation');
      // The recorded gap before such a fault was the wait for its trigger.
      const isImmediate =
        disk !== undefined ||
        (findWait(step, 'operation') !== undefined && findRecoveryNs(step) === undefined);
      const atNs =
        endNs +
        (isImmediate && (gapNs === GAP_NS || disk?.at.inRecovery)
          ? 0
          : jitter(Math.max(0, idleNs)));
      const forNs = jitter(step.forNs);
      faults.push(
        withSequence({ ...place(step, i === 0, i === steps.length - 1), atNs, forNs }, 1),
      );
      endNs = atNs + forNs;
    }
    recordedEndNs = Math.max(recordedEndNs, step.atNs + step.forNs + step.healNs);
  }
  return { faults, endNs: endNs + jitter(gapNs) };
}

/** A repetition neither preempts the previous one nor leaves a restart unfinished. */
function place(step: Step, isFirst: boolean, isLast: boolean): Fault {
  const fault = isFirst ? onRunningNode(toFault(step)) : toFault(step);
  const { awaitsRestart: _, ...healing } = fault.healing ?? {};
  return isLast
    ? { ...fault, healing: Object.keys(healing).length > 0 ? healing : undefined }
    : fault;
}

function onRunningNode(fault: Fault): Fault {
  const first = fault.due.type === 'preempting' ? { ...fault, due: ON_SCHEDULE.due } : fault;
  const wait = findWait(fault, 'disk-operation');
  if (wait === undefined) return first;
  const { inRecovery: _, ...at } = wait.at;
  return withTrigger(first, { ...wait, at });
}

/** File damage is permanent, so it stays on its nodes. It would otherwise add up to a majority. */
function rotate(fault: Fault, peers: Recipe['peers'], turn: number): Fault {
  if (fault.nodes === 'leader' || fault.kind === 'corrupt') return fault;
  const move = (node: NodeName): NodeName => {
    const group = peers.find((each) => each.includes(node)) ?? [node];
    return group[(group.indexOf(node) + turn) % group.length] as NodeName;
  };
  const links = fault.links.map(([from, to]): Link => [move(from), move(to)]);
  return { ...fault, nodes: fault.nodes.map(move), links };
}

function clamp(ms: number, { min, max }: Readonly<Record<'min' | 'max', number>>): number {
  return Math.min(max, Math.max(min, ms));
}
