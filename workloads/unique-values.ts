/**
 * What the register-like workloads share: values that are written once in a run, so that every read
 * names the one operation that it saw, and weights.
 */
import type { Op } from '../src/base/operation.ts';
import type { Random } from '../src/base/random.ts';
import type { WorkloadOptions } from '../src/harness/clients/workload.ts';

/** Between two values of plans that do not ask for short ones: such runs are repeated as they were. */
const STEP = 2 ** 24;

/** State of a workload with unique values. */
export interface Values {
  readonly mix: WorkloadOptions['mix'];
  /** How many were handed out. */
  written: number;
  readonly step: number;
}

export function noValues({ mix, shortValues }: WorkloadOptions): Values {
  return { mix, written: 0, step: shortValues === true ? 1 : STEP };
}

/** A value that no other operation of the run writes: 1, 2, 3, … */
export function freshValue(s: Values): number {
  s.written += 1;
  return s.written * s.step;
}

/** A read, or a write of a fresh value. */
export function readOrWrite(s: Values, key: number, random: Random): Op {
  return drawWeighted(random, s.mix, ['read', 'write']) === 'write'
    ? { f: 'write', key, value: freshValue(s) }
    : { f: 'read', key, value: null };
}

/** One of the names, by its weight in the mix; undefined if all weights are 0. */
export function drawWeighted<T extends string>(
  random: Random,
  mix: WorkloadOptions['mix'],
  names: readonly T[],
): T | undefined {
  const total = names.reduce((sum, name) => sum + (mix[name] ?? 0), 0);
  if (total === 0) return undefined;
  let at = random.below(total);
  return names.find((name) => {
    at -= mix[name] ?? 0;
    return at < 0;
  });
}
