/**
 * Defines the distributions of packet and message delays. Messages use these formulas directly, and netem uses tables
 * that are generated from the same formulas.
 */
import type { Random } from '../base/random.ts';

/** The distributions, indexed by `Fault.params.distribution`. The default is 0, `uniform`. */
export const DISTRIBUTIONS = ['uniform', 'normal', 'pareto'] as const;
export type Distribution = (typeof DISTRIBUTIONS)[number];

/** Returns the distribution with this number, or `uniform` for an unknown one. */
export function parseDistribution(param: number | undefined): Distribution {
  return DISTRIBUTIONS[param ?? 0] ?? 'uniform';
}

export interface Delay {
  readonly delayMs: number;
  readonly jitterMs: number;
  readonly distribution: Distribution;
}

/**
 * Samples a non-negative delay in milliseconds. `uniform` is `delayMs` plus a whole number up to `jitterMs`. `normal`
 * has mean `delayMs` and standard deviation `jitterMs`. `pareto` has mean `delayMs` and a tail of at most 4·`jitterMs`
 * (exponent 3, as in iproute2's pareto.dist).
 */
export function sampleDelayMs(random: Random, { delayMs, jitterMs, distribution }: Delay): number {
  if (distribution === 'uniform') return delayMs + random.below(jitterMs + 1);
  const deviation = distribution === 'normal' ? sampleNormal(random) : pareto(random);
  return Math.max(0, delayMs + jitterMs * deviation);
}

/** Returns a random number in (0, 1]. */
function unit(random: Random): number {
  return (random.next() + 1) / 2 ** 32;
}

/** Samples the standard normal distribution (Box-Muller), clamped to ±4 like netem's table. */
export function sampleNormal(random: Random): number {
  const radius = Math.sqrt(-2 * Math.log(unit(random)));
  const sample = radius * Math.cos(2 * Math.PI * unit(random));
  return Math.max(-4, Math.min(4, sample));
}

/** Samples a Pareto distribution with mean 0, in the range -2/3 to 4. */
function pareto(random: Random): number {
  return Math.min(4, (unit(random) ** (-1 / 3) - 1.5) * (4 / 3));
}
