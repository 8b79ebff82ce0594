/** Decides whether a recipe explains a failure, which means that the run had all of its factors before it failed. */
import { killsNodes } from '../../nemesis/constraints.ts';
import { findCommonNode, listRepeated, type Recipe, type Step } from './recipe.ts';
import { isInternal } from '../trials/symptom.ts';
import { findWait, isHandover } from '../../nemesis/timing-access.ts';
import { summarizeFault } from '../../nemesis/fault-summary.ts';

/** `cut` is the recipe of a failed run with all of its faults. */
export function matchesRecipe(recipe: Recipe, cut: Recipe): boolean {
  const needed = recipe.steps.filter(({ isAdded }) => !isAdded);
  const { name, mix } = cut.plan.workload;
  // Different workloads show the damage of one fault alike, but a race between operations belongs to its workload.
  const hasOperations =
    name === recipe.plan.workload.name
      ? recipe.uncited.every((f) => (mix[f] ?? 0) > 0)
      : needed.length > 0;
  return (
    recipe.symptom === cut.symptom &&
    (recipe.plan.mode?.name === cut.plan.mode?.name || isInternal(recipe.symptom)) &&
    hasOperations &&
    (recipe.plan.workload.payloads === undefined || cut.plan.workload.payloads !== undefined) &&
    recipe.knobs.every((serverSetting) => cut.knobs.includes(serverSetting)) &&
    needed.every((step) => cut.steps.some((other) => covers(other, step))) &&
    containsSequence(cut.steps, listRepeated(needed))
  );
}

function containsSequence(steps: readonly Step[], sequence: readonly Step[]): boolean {
  const contains = (candidates: readonly Step[]): boolean =>
    candidates.reduce((found, step) => found + Number(covers(step, sequence[found])), 0) ===
    sequence.length;
  if (findCommonNode(sequence) === undefined) return contains(steps);
  const nodes = new Set(steps.flatMap((step) => step.nodes));
  return [...nodes].some((node) =>
    contains(steps.filter((step) => [step.nodes].flat().includes(node))),
  );
}

/** Returns whether a fault does at least what the needed one does. For example, a power loss also kills its nodes. */
function covers(step: Step, needed: Step | undefined): boolean {
  if (needed === undefined || step.role !== needed.role) return false;
  if (isHandover(needed)) return isHandover(step);
  const hasKind = step.kind === needed.kind || (needed.kind === 'kill' && killsNodes(step));
  const isWider = needed.kind !== 'custom' && (needed.shape === 'one' || step.shape === 'all');
  return hasKind && (step.shape === needed.shape || isWider) && hasMoment(step, needed);
}

function hasMoment(step: Step, needed: Step): boolean {
  const actual = summarizeFault(step);
  const { atStep, maintenance } = summarizeFault(needed);
  return (
    (!findWait(needed, 'disk-writes') || findWait(step, 'disk-writes') !== undefined) &&
    (atStep === undefined || atStep.step === actual.atStep?.step) &&
    (maintenance === undefined || maintenance === actual.maintenance)
  );
}
