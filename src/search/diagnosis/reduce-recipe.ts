/** Finds a recipe for one failure, weakens it, and confirms it with new trials and controls. */
import { listStronger } from './candidates.ts';
import { listControls, listWeakenings, MAX_STEPS } from './factors.ts';
import { type Recipe, withDuration } from './recipe.ts';
import { nameSequence } from './recipe-text.ts';
import { type BatchOptions, runBatch, runUntilFailure, Sample } from '../trials/run-batch.ts';

export interface ReductionOptions extends BatchOptions<Recipe> {
  /** The number of trials that a recipe must pass before it is rejected. */
  readonly tries: number;
  /** Returns the time that is left for the diagnosis. */
  readonly getRemainingMs: () => number;
}

/** What is known about a recipe. */
export interface Finding {
  readonly sample: Sample<Recipe>;
  readonly controls: readonly { readonly name: string; readonly sample: Sample<Recipe> }[];
  readonly isConfirmed: boolean;
}

/** One failure would also accept a weaker recipe that fails too rarely to test a fix. */
const FAILURES_TO_ACCEPT = 2;
/** With these numbers, five failures of the recipe and none of a control are significant. */
const CONFIRMING_TRIALS = 9;
const CONTROL_TRIALS = 6;
const MAX_CONTROLS = 3;
/** The trials of a flaky recipe are extended up to this length. */
const MAX_EXTENDED_MS = 30_000;
/** Weakening gets this share of the remaining time, so that the rest can confirm its result. */
const WEAKENING_SHARE = 0.5;

/** Races the candidates of one attempt, and returns the shortest one that failed. */
export async function reproduce(
  candidates: readonly Recipe[],
  options: ReductionOptions,
): Promise<Sample<Recipe> | undefined> {
  const samples = candidates.map((recipe) => new Sample(recipe));
  const rounds = Math.ceil(options.tries / samples.length);
  const failed = await runUntilFailure(
    Array.from({ length: rounds }, () => samples).flat(),
    options,
  );
  return failed.toSorted((a, b) => a.candidate.steps.length - b.candidate.steps.length)[0];
}

/** Returns the weakest recipe that still fails reliably. `onChange` receives each recipe that replaces the previous one. */
export async function weaken(
  first: Sample<Recipe>,
  candidates: readonly Recipe[],
  options: ReductionOptions,
  onChange: (sample: Sample<Recipe>) => void,
): Promise<Sample<Recipe>> {
  const reservedMs = (1 - WEAKENING_SHARE) * options.getRemainingMs();
  let best = first;
  const isLong = (): boolean => best.candidate.steps.length > MAX_STEPS;
  // A long recipe explains little, so shortening it is worth more than confirming it.
  const hasTime = (): boolean =>
    !options.stop.aborted && (isLong() || options.getRemainingMs() > reservedMs);
  const adopt = async (recipe: Recipe): Promise<boolean> => {
    const needed = isLong() ? 1 : FAILURES_TO_ACCEPT;
    const sample = await test(recipe, needed, options);
    if (sample.failures >= needed) onChange((best = sample));
    return best === sample;
  };
  // A weaker recipe could not be distinguished from one that rarely fails, so such a recipe is replaced first.
  if (!isLong())
    for (const recipe of [first.candidate, ...listStronger(first.candidate, candidates)])
      if (!hasTime() || (await adopt(recipe))) break;
  // If a longer recipe replaced the first one, weakening must not return to its faults, which could fail twice by chance.
  const unreliable =
    best.candidate.steps.length > first.candidate.steps.length
      ? nameSequence(first.candidate.steps)
      : undefined;
  const tried = new Set<string>();
  while (hasTime()) {
    const next = listWeakenings(best.candidate).find(
      ({ name, recipe }) => !tried.has(name) && nameSequence(recipe.steps) !== unreliable,
    );
    if (next === undefined) break;
    tried.add(next.name);
    await adopt(next.recipe);
  }
  return best;
}

async function test(
  recipe: Recipe,
  needed: number,
  options: ReductionOptions,
): Promise<Sample<Recipe>> {
  const sample = new Sample(recipe);
  const { tries } = options;
  const batch = Array<Sample<Recipe>>(tries + needed - 1).fill(sample);
  await runBatch(batch, options, () => sample.failures >= needed || sample.passes >= tries);
  return sample;
}

/**
 * Runs a fixed number of new trials, because the counts of the search favour the recipe that it selected. They alternate
 * with the first control, so that a change in the machine's load affects both. The other controls follow, so that they do
 * not delay the confirmation. `onChange` receives the counts as they become known.
 */
export async function confirm(
  best: Sample<Recipe>,
  options: ReductionOptions,
  onChange: (finding: Finding) => void,
): Promise<void> {
  const sample = new Sample(extendIfFlaky(best));
  const all = listControls(sample.candidate)
    .slice(0, MAX_CONTROLS)
    .map(({ name, recipe }) => ({ name, sample: new Sample(recipe) }));
  const controls = all.slice(0, 1);
  const batch = Array.from({ length: CONFIRMING_TRIALS }, (_, i) => [
    sample,
    ...(i < CONTROL_TRIALS ? controls.map((control) => control.sample) : []),
  ]);
  await runBatch(batch.flat(), options, () => {
    // Fewer trials than these would say less than the counts of the search.
    if (sample.tries >= Math.max(best.tries, options.tries))
      onChange({ sample, controls, isConfirmed: false });
    return false;
  });
  if (options.stop.aborted || sample.tries === 0) return;
  const isConfirmed = sample.failures > 0;
  onChange({ sample, controls, isConfirmed });
  for (const [i, control] of all.entries()) {
    if (i === 0 || !isConfirmed) continue;
    await runBatch(Array<Sample<Recipe>>(CONTROL_TRIALS).fill(control.sample), options);
    if (options.stop.aborted) return;
    onChange({ sample, controls: all.slice(0, i + 1), isConfirmed });
  }
}

/** A longer trial repeats the faults more often, which makes a flaky recipe more reliable. */
function extendIfFlaky({ candidate: recipe, passes, failures }: Sample<Recipe>): Recipe {
  const { timeLimitMs } = recipe.plan;
  const isFlaky = passes > 0 || failures < FAILURES_TO_ACCEPT;
  return isFlaky && timeLimitMs < MAX_EXTENDED_MS
    ? withDuration(recipe, Math.min(MAX_EXTENDED_MS, 2 * timeLimitMs))
    : recipe;
}
