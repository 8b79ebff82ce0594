/**
 * How the extra delay of packets and messages is distributed. Messages are delayed by the formulas here; for packets
 * the kernel's netem uses tables that are made by the same formulas.
 */
import type { Random } from '../../base/random.ts';

/** In the order of their numbers in `Fault.params.distribution`; 0, `uniform`, is the default. */
export const DISTRIBUTIONS = ['uniform', 'normal', 'pareto'] as const;
export type Distribution = (typeof DISTRIBUTIONS)[number];

/** The distribution with this number; `uniform` where there is none. */
export function distributionOf(param: number | undefined): Distribution {
  return DISTRIBUTIONS[param ?? 0] ?? 'uniform';
}

export interface Delay {
  readonly delayMs: number;
  readonly jitterMs: number;
  readonly distribution: Distribution;
}

/**
 * A delay in ms, never below 0. `uniform`: `delayMs` plus up to `jitterMs`, in whole ms. `normal`: mean
 * `delayMs`, standard deviation `jitterMs`. `pareto`: mean `delayMs`, most of them a little shorter and
 * few much longer, by 4·`jitterMs` at most (exponent 3, as in iproute2's pareto.dist).
 */
export function drawDelayMs(random: Random, { delayMs, jitterMs, distribution }: Delay): number {
  if (distribution === 'uniform') return delayMs + random.below(jitterMs + 1);
  const deviation = distribution === 'normal' ? normal(random) : pareto(random);
  return Math.max(0, delayMs + jitterMs * deviation);
}

/** A random number above 0 and at most 1. */
function unit(random: Random): number {
  return (random.next() + 1) / 2 ** 32;
}

/** Normal distribution with mean 0 and standard deviation 1 (Box and Muller), cut off at ±4 as in netem's table. */
function normal(random: Random): number {
  const radius = Math.sqrt(-2 * Math.log(unit(random)));
  const drawn = radius * Math.cos(2 * Math.PI * unit(random));
  return Math.max(-4, Math.min(4, drawn));
}

/** Pareto distribution with mean 0, from −2/3 to 4. */
function pareto(random: Random): number {
  return Math.min(4, (unit(random) ** (-1 / 3) - 1.5) * (4 / 3));
}
