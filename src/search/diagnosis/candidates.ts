/** Proposes the recipes that may reproduce a failure, and makes them more likely to fail. */
import { hasDiskTriggers } from '../../nemesis/fault.ts';
import { findRecoveryNs } from '../../nemesis/timing-access.ts';
import { MAX_STEPS } from './factors.ts';
import { matchesRecipe } from './match-recipe.ts';
import { withSteps } from './plan-trial.ts';
import {
  type CutRun,
  findCommonNode,
  listRepeated,
  type Recipe,
  type Step,
  withDuration,
} from './recipe.ts';
import { nameSequence } from './recipe-text.ts';

/** The number of single faults, and of pairs, that one attempt tries. */
const MAX_SUSPECTS = 3;
/** The number of longer candidates that may replace one that rarely fails. */
const MAX_LONGER = 2;
const LOAD_FACTOR = 3;
/** The clients of several trials share one machine, so the load is not raised beyond this rate. */
const MAX_OPS_PER_SECOND = 300;

/**
 * Returns the candidates of an attempt, with the most promising first: single faults, adjacent pairs, no faults and all of
 * them. Crashes at disk operations are tried in their chains instead. The second attempt has more load. Later ones also last
 * longer, and add a fault that followed the violation.
 */
export function listCandidates({ recipe, suspects, later }: CutRun, attempt: number): Recipe[] {
  const steps = listRepeated(recipe.steps);
  // Handovers are tried alone and with all other faults, of which weakening then removes the unnecessary ones.
  if (recipe.schedule !== undefined)
    return selectDistinct([steps, [...recipe.steps], []]).map((list) =>
      amplify(withSteps(recipe, list), attempt),
    );
  const background = recipe.steps.filter(({ isBackground }) => isBackground);
  const positions = suspects.map((id) => steps.findIndex((step) => step.id === id));
  const singles = selectDistinct(positions.map((i) => steps.slice(i, i + 1)));
  const pairs = selectDistinct(
    positions
      .flatMap((i) => [steps.slice(Math.max(0, i - 1), i + 1), steps.slice(i, i + 2)])
      .filter(({ length }) => length === 2)
      // Two faults of one node are the most likely to interact, through the state that the first leaves there.
      .toSorted((a, b) => Number(hasCommonNode(b)) - Number(hasCommonNode(a))),
  );
  const [nearest = []] = singles;
  const added = attempt < 2 ? [] : selectDistinct(later.map((step) => append(nearest, step)));
  const alternating = singles.flatMap((single, i) => [single, ...pairs.slice(i, i + 1)]);
  const chains = selectDistinct(positions.map((i) => findChain(steps, i)));
  const short = hasDiskTriggers(steps)
    ? [...chains, ...added]
    : [...alternating, ...pairs.slice(singles.length), ...added];
  const lists = [...short, ...(steps.length > 2 || short.length === 0 ? [steps] : [])]
    .map((list) => [...background, ...list])
    .toSpliced(hasDiskTriggers(steps) ? Infinity : 2, 0, ...(recipe.steps.length > 0 ? [[]] : []));
  return lists.map((list) => amplify(withSteps(recipe, list), attempt));
}

/** Returns the recipes that may fail more often than this one: with more load, with another fault, or for longer. */
export function listStronger(recipe: Recipe, candidates: readonly Recipe[]): Recipe[] {
  const longer = candidates
    .filter(({ steps }) => steps.length > recipe.steps.length && steps.length <= MAX_STEPS)
    .filter((candidate) => matchesRecipe(recipe, candidate));
  return [amplify(recipe, 1), ...longer.slice(0, MAX_LONGER), amplify(recipe, 2)];
}

/** Level 1 raises the load, and level 2 also doubles the duration. */
function amplify(recipe: Recipe, level: number): Recipe {
  if (level === 0) return recipe;
  const { plan } = recipe;
  const { pacing } = plan.clients;
  const rate = (plan.ops * 1000) / plan.timeLimitMs;
  // The rate of a run with payloads is what bounds its data.
  const isFixed = pacing === 'max' || plan.workload.payloads !== undefined;
  const factor = isFixed ? 1 : Math.max(1, Math.min(LOAD_FACTOR, MAX_OPS_PER_SECOND / rate));
  const clients = {
    ...plan.clients,
    pacing:
      typeof pacing === 'object'
        ? { opsPerSecond: Math.round(pacing.opsPerSecond * factor) }
        : pacing,
  };
  const loaded = { ...recipe, plan: { ...plan, clients, ops: Math.ceil(plan.ops * factor) } };
  return level === 1 ? loaded : withDuration(loaded, 2 * plan.timeLimitMs);
}

/** Returns the consecutive crashes of one node that include the fault at this position. */
function findChain(steps: readonly Step[], position: number): Step[] {
  // Only the first crash of a chain waits for the cluster to recover.
  const isFirst = (step: Step): boolean => findRecoveryNs(step) !== undefined;
  const start = steps.findLastIndex((step, i) => i <= position && isFirst(step));
  const end = steps.findIndex((step, i) => i > position && isFirst(step));
  return steps.slice(Math.max(0, start), end < 0 ? undefined : end);
}

function append(steps: readonly Step[], step: Step): Step[] {
  const endNs = Math.max(0, ...steps.map(({ atNs, forNs, healNs }) => atNs + forNs + healNs));
  return [...steps, { ...step, atNs: endNs, isAdded: true }];
}

function hasCommonNode(steps: readonly Step[]): boolean {
  return findCommonNode(steps) !== undefined;
}

function selectDistinct(lists: readonly Step[][]): Step[][] {
  const names = lists.map(nameSequence);
  return lists.filter((_, i) => names.indexOf(names[i] as string) === i).slice(0, MAX_SUSPECTS);
}
