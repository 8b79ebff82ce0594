/** Welch's t-test for the means of two small samples with unequal variances. */

/** Returns the two-tailed p-value, or undefined if a sample has fewer than two values and thus no variance estimate. */
export function welchPValue(a: readonly number[], b: readonly number[]): number | undefined {
  if (a.length < 2 || b.length < 2) return undefined;
  const [first, second] = [a, b].map(computeMoments) as [Moments, Moments];
  const variance = first.error + second.error;
  if (variance === 0) return first.mean === second.mean ? 1 : 0;
  const t = Math.abs(first.mean - second.mean) / Math.sqrt(variance);
  const degreesOfFreedom =
    variance ** 2 / (first.error ** 2 / (a.length - 1) + second.error ** 2 / (b.length - 1));
  return twoTailedProbability(t, degreesOfFreedom);
}

interface Moments {
  readonly mean: number;
  /** The variance of the mean. */
  readonly error: number;
}

function computeMoments(values: readonly number[]): Moments {
  const mean = values.reduce((sum, x) => sum + x, 0) / values.length;
  const squares = values.reduce((sum, x) => sum + (x - mean) ** 2, 0);
  return { mean, error: squares / (values.length - 1) / values.length };
}

/**
 * Returns the two-tailed probability of Student's t-distribution beyond `t`. Substituting t = √ν · tan θ turns the
 * density into a power of the cosine, which Simpson's rule integrates accurately.
 */
export function twoTailedProbability(t: number, degreesOfFreedom: number): number {
  const end = Math.PI / 2;
  const area = (from: number): number =>
    simpson((x) => Math.cos(x) ** (degreesOfFreedom - 1), from, end);
  return area(Math.atan(t / Math.sqrt(degreesOfFreedom))) / area(0);
}

const STEPS = 2000;

function simpson(f: (x: number) => number, from: number, to: number): number {
  const step = (to - from) / STEPS;
  let sum = f(from) + f(to);
  for (let i = 1; i < STEPS; i++) sum += f(from + i * step) * (i % 2 === 0 ? 2 : 4);
  return (sum * step) / 3;
}
