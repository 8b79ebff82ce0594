/**
 * Defines a recipe: a short sequence of faults, with the workload and the server settings under which it causes a failure.
 * A *trial* repeats the sequence on a new cluster with a fresh seed, so a recipe does not depend on one lucky run.
 */
import type { NodeName, OpName } from '../../base/operation.ts';
import type { Fault } from '../../nemesis/fault.ts';
import { detach, findEpisode, findWait, isHandover } from '../../nemesis/timing-access.ts';
import type { Plan } from '../../runner/plan/plan.ts';

export interface Recipe {
  /** The failure that a trial must show, as `getSymptom` names it. */
  readonly symptom: string;
  /** The plan of a trial, without its faults. */
  readonly plan: Plan;
  /** The faults in the order in which they started. */
  readonly steps: readonly Step[];
  /**
   * The faults of a run with handovers, which depend on each other and so cannot be repeated one by one. A trial has all
   * of those that are like one of the steps.
   */
  readonly schedule?: readonly Fault[];
  /** The sets of interchangeable nodes. Each repetition moves the faults to the next node of their set. */
  readonly peers: readonly (readonly NodeName[])[];
  /** Whether a killed node must copy the data again before the next fault, because it may not keep it on disk. */
  readonly isVolatile: boolean;
  /** The server settings that the plan sets. Other server arguments may affect the guarantees, so they are never removed. */
  readonly knobs: readonly string[];
  /** The operations of the workload that the evidence did not cite. */
  readonly uncited: readonly OpName[];
  /** Set if the failure was found with payloads, and the recipe does without them. */
  readonly isSizeIrrelevant?: true;
  /** Whether a trial stops at its first violation. It does not if another symptom is known to occur. */
  readonly stopsEarly: boolean;
  readonly logPatterns?: readonly string[];
}

/** A fault with the times at which it occurred in a run. */
export interface Step extends Fault, StepFacts {}

interface StepFacts {
  /** The time that healing took, which includes a restart. */
  readonly healNs: number;
  /** The name of the affected services, if the system has several kinds. */
  readonly role?: string;
  /** Set if the fault lasts for the whole trial instead of being repeated. */
  readonly isBackground?: true;
  /** Set if the fault did not precede the original failure, and was added to make it more likely. */
  readonly isAdded?: true;
}

/** A failed run up to the first violation of one symptom. */
export interface CutRun {
  /** The recipe with every effective fault that preceded the violation. */
  readonly recipe: Recipe;
  /** The ids of the repeated steps, with the one that was nearest to the evidence first. */
  readonly suspects: readonly number[];
  /** The faults that followed the violation. */
  readonly later: readonly Step[];
  /** The signatures of the symptom in this run, starting with that of the first violation. */
  readonly signatures: readonly string[];
}

/** Returns a name such as `kill:one`. */
export function nameShape(fault: Fault): string {
  const { kind, shape } = fault;
  if (isHandover(fault)) return 'handovers';
  if (findWait(fault, 'disk-writes')) return `${kind}:${shape} after a disk write`;
  return kind === 'custom' ? shape : [kind, shape].filter(Boolean).join(':');
}

/** The episodes are another part of a schedule than the handovers, so a recipe may need a shape in only one of them. */
export function nameInPart(fault: Fault): string {
  const episode = findEpisode(fault);
  if (episode?.isScripted) return episode.action;
  return `${nameShape(fault)}${episode === undefined ? '' : ' in episodes'}`;
}

/** Returns the fault of a step, which a trial may repeat on its own. */
export function toFault(step: Step): Fault {
  const facts: Record<keyof StepFacts, undefined> = {
    healNs: undefined,
    role: undefined,
    isBackground: undefined,
    isAdded: undefined,
  };
  return detach({ ...step, ...facts });
}

export function listRepeated(steps: readonly Step[]): Step[] {
  return steps.filter(({ isBackground }) => !isBackground);
}

/** Returns the node that all repeated steps affect alone, if there are several steps and such a node. */
export function findCommonNode(steps: readonly Step[]): NodeName | undefined {
  const [first, ...others] = listRepeated(steps).map(({ nodes }) =>
    nodes !== 'leader' && nodes.length === 1 ? nodes[0] : undefined,
  );
  return others.length > 0 && others.every((node) => node === first) ? first : undefined;
}

/** Returns whether a step starts before the previous one has ended. */
export function overlaps(step: Step, previous: Step | undefined): boolean {
  if (previous === undefined || step.due.type === 'preempting') return false;
  return step.atNs < previous.atNs + previous.forNs;
}

/** Changes the length of a trial, and keeps the rate of its operations. */
export function withDuration(recipe: Recipe, ms: number): Recipe {
  const { plan } = recipe;
  const timeLimitMs = Math.ceil(ms / 1000) * 1000;
  const ops = Math.ceil((plan.ops * timeLimitMs) / plan.timeLimitMs);
  return { ...recipe, plan: { ...plan, timeLimitMs, ops } };
}
