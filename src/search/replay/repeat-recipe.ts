/** Repeats a stored recipe with new seeds until it shows its symptom. */
import type { Verdict } from '../../checkers/verdict.ts';
import type { TestSetup } from '../../runner/setup/test-setup.ts';
import type { FuzzResult } from '../../runner/fuzz-types.ts';
import type { Recipe } from '../diagnosis/recipe.ts';
import { hasExcusedCrash, type TrialResult } from '../trials/classify-trial.ts';
import { type RecordOptions, recordTrial } from '../trials/run-trial.ts';
import { runBatch, Sample } from '../trials/run-batch.ts';
import { createTrial } from '../diagnosis/run-recipe.ts';

export interface RepeatOptions extends RecordOptions {
  readonly tries: number;
  /** The first of the consecutive seeds. */
  readonly seed: number;
  readonly onRun: (run: FuzzResult, trial: TrialResult) => void;
}

export interface Repetition {
  /** It is false after any invalid run that `--known` does not accept. It is true only if `tries` runs passed or the symptom is known, and no run had an excused crash. */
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
  const sample = new Sample(recipe);
  const run = async (): Promise<TrialResult> => {
    const trial = createTrial(setup, recipe, seed + runs.length);
    const recorded = await recordTrial(setup, trial, runOptions);
    runs.push(recorded.run);
    onRun(recorded.run, recorded.result);
    return recorded.result;
  };
  await runBatch(
    Array<Sample<Recipe>>(2 * tries).fill(sample),
    { run, width: 1, stop: options.interrupt, retries: false },
    () => sample.failures > 0 || sample.passes === tries,
  );
  options.abort.throwIfAborted();
  // Ctrl-C during the start of a cluster must not discard the earlier runs.
  if (runs.length === 0) options.interrupt.throwIfAborted();
  const { passes, failures } = sample;
  return {
    valid: decideRepetition(runs, passes === tries || failures > 0),
    passes,
    hasSymptom: failures > 0,
    runs,
  };
}

export function decideRepetition(
  runs: readonly FuzzResult[],
  isComplete: boolean,
): Verdict['valid'] {
  if (listInvalid(runs).some(({ results }) => results.known === undefined)) return false;
  return (isComplete && !runs.some(({ verdict }) => hasExcusedCrash(verdict))) || 'unknown';
}

export function listInvalid(runs: readonly FuzzResult[]): FuzzResult[] {
  return runs.filter(({ verdict }) => verdict.valid === false);
}
