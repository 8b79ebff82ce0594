/** Runs batches of trials for the diagnosis of one failure. */
import { setMaxListeners } from 'node:events';
import { mapConcurrently } from '../../base/map-concurrently.ts';
import type { Random } from '../../base/random.ts';
import type { Counts } from '../diagnosis/diagnosis-result.ts';
import type { Recipe } from '../diagnosis/recipe.ts';
import type { FailedTrial, TrialResult } from './run-trial.ts';

/** Resolves with null if `stop` aborted the trial. */
export type TrialRunner = (
  recipe: Recipe,
  seed: number,
  stop: AbortSignal,
) => Promise<TrialResult | null>;

export interface TrialOptions {
  readonly run: TrialRunner;
  readonly seeds: Random;
  /** The largest number of trials that a batch submits at once. Concurrent batches therefore take turns. */
  readonly width: number;
  readonly stop: AbortSignal;
}

/** A recipe with the results of its conclusive trials. */
export class Sample implements Counts {
  readonly recipe: Recipe;
  readonly failed: FailedTrial[] = [];
  passes = 0;

  constructor(recipe: Recipe) {
    this.recipe = recipe;
  }

  get failures(): number {
    return this.failed.length;
  }

  get tries(): number {
    return this.failures + this.passes;
  }
}

/**
 * Runs a trial for each entry, and repeats an inconclusive one once. It aborts the rest as soon as `isDone` returns true,
 * and returns after their clusters have been removed.
 */
export async function runBatch(
  samples: readonly Sample[],
  { run, seeds, width, stop }: TrialOptions,
  isDone: () => boolean,
): Promise<void> {
  const done = new AbortController();
  const signal = AbortSignal.any([stop, done.signal]);
  setMaxListeners(0, signal);
  const perform = async (sample: Sample, mayRetry = true): Promise<void> => {
    const result = signal.aborted ? null : await run(sample.recipe, seeds.next(), signal);
    if (result === null) return;
    if (result.outcome === 'inconclusive') return mayRetry ? perform(sample, false) : undefined;
    if (result.outcome === 'failed') sample.failed.push(result);
    else sample.passes++;
    if (isDone()) done.abort();
  };
  for await (const _ of mapConcurrently(samples, width, (sample) => perform(sample)));
}
