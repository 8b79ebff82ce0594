/** The statistics behind the claims about a recipe. */
import type { Counts } from '../trials/run-batch.ts';

const SIGNIFICANCE = 0.05;

/** Returns whether a recipe fails significantly more often than its control, by a one-sided Fisher's exact test. */
export function failsMoreOften(recipe: Counts, control: Counts): boolean {
  const failures = recipe.failures + control.failures;
  let ways = 0;
  for (let k = recipe.failures; k <= failures; k++)
    ways += choose(recipe.tries, k) * choose(control.tries, failures - k);
  return ways / choose(recipe.tries + control.tries, failures) < SIGNIFICANCE;
}

/**
 * Returns the probability that this many new trials all pass although nothing was fixed. The counts only estimate the
 * failure rate, so it averages over all rates, with a uniform prior.
 */
export function estimateMissProbability({ failures, tries }: Counts, passes: number): number {
  let probability = 1;
  for (let i = 0; i < passes; i++) probability *= (tries - failures + 1 + i) / (tries + 2 + i);
  return probability;
}

function choose(n: number, k: number): number {
  let ways = 1;
  for (let i = 0; i < k; i++) ways *= Math.max(0, n - i) / (i + 1);
  return ways;
}
