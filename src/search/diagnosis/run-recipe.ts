/** Runs the trials of a recipe, on the builds and the files that the setup has now. */
import { given } from '../../base/given.ts';
import { abortAfter } from '../../base/timers.ts';
import type { TestSetup } from '../../runner/setup/test-setup.ts';
import type { TrialResult } from '../trials/classify-trial.ts';
import { runTrial, type Trial } from '../trials/run-trial.ts';
import { planTrial } from './plan-trial.ts';
import type { Recipe } from './recipe.ts';

/** A trial may take this much longer than its workload to start, recover and be checked. */
const OVERTIME_LIMIT_MS = 600_000;

export function createTrial({ context }: TestSetup, recipe: Recipe, seed: number): Trial {
  const { version, commit, build, target, checkFiles, module } = context;
  const planned = planTrial(recipe, seed);
  const workload = { ...planned.workload, ...given({ sha256: module?.sha256 }) };
  return {
    plan: { ...planned, workload, ...given({ version, commit, build, target, checkFiles }) },
    symptom: recipe.symptom,
    faults: recipe.steps,
    settings: { stopOnViolation: recipe.stopsEarly, logPatterns: recipe.logPatterns },
  };
}

export async function runRecipe(
  setup: TestSetup,
  recipe: Recipe,
  seed: number,
  store: string,
  stop: AbortSignal,
): Promise<TrialResult> {
  const timeout = abortAfter(recipe.plan.timeLimitMs + OVERTIME_LIMIT_MS);
  return runTrial(setup, createTrial(setup, recipe, seed), store, AbortSignal.any([stop, timeout]));
}
