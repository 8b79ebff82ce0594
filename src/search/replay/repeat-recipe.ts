/** Repeats a stored recipe with new seeds until it shows its symptom. */
import type { Verdict } from '../../checkers/verdict.ts';
import type { TestSetup } from '../../runner/setup/test-setup.ts';
import type { FuzzResult } from '../../runner/fuzz-types.ts';
import type { Recipe } from '../diagnosis/recipe.ts';
import {
  classifyTrial,
  type RecipeRunOptions,
  runRecipe,
  type TrialResult,
} from '../trials/run-trial.ts';

export interface RepeatOptions extends RecipeRunOptions {
  readonly tries: number;
  /** The first of the consecutive seeds. */
  readonly seed: number;
  readonly onRun: (run: FuzzResult, trial: TrialResult) => void;
}

export interface Repetition {
  /** It is false after any invalid run, and true only if `tries` runs were conclusive and passed. */
  readonly valid: Verdict['valid'];
  /** The number of conclusive runs without the recipe's symptom. They may have had other anomalies. */
  readonly passes: number;
  /** Whether the last run showed the recipe's own symptom. */
  readonly hasSymptom: boolean;
  readonly runs: readonly FuzzResult[];
}

/**
 * An inconclusive run is replaced, up to as many times as there are tries. Another failure does not end the repetition,
 * because it does not say whether the recipe's own failure has been fixed.
 */
export async function repeatRecipe(
  setup: TestSetup,
  recipe: Recipe,
  options: RepeatOptions,
): Promise<Repetition> {
  const { tries, seed, onRun, ...runOptions } = options;
  const runs: FuzzResult[] = [];
  let passes = 0;
  while (
    passes < tries &&
    runs.length < 2 * tries &&
    !(options.interrupt.aborted && runs.length > 0)
  ) {
    const run = await runRecipe(setup, recipe, seed + runs.length, runOptions).catch(
      (error: unknown) => {
        // Ctrl-C during the start of a cluster must not discard the earlier runs.
        if (error !== options.interrupt.reason || runs.length === 0) throw error;
      },
    );
    if (run === undefined) break;
    const trial = classifyTrial(recipe, run);
    runs.push(run);
    onRun(run, trial);
    if (trial.outcome === 'failed') return { valid: false, passes, hasSymptom: true, runs };
    if (trial.outcome === 'passed') passes++;
  }
  const valid = listInvalid(runs).length === 0 && (passes === tries || 'unknown');
  return { valid, passes, hasSymptom: false, runs };
}

export function listInvalid(runs: readonly FuzzResult[]): FuzzResult[] {
  return runs.filter(({ verdict }) => verdict.valid === false);
}
