/** Combines the clock faults that are active on a node into the errors of its clocks. */
import type { Injection } from '../../nemesis/fault.ts';
import type { ClockErrors } from './clock-errors.ts';

/** At -1,000,000 ppm the monotonic clock would stop. */
const MIN_RATE_PPM = -900_000;

/** Returns whether a fault affects the monotonic clock. The other shapes affect the wall clock. */
export function isMonotonic({ shape }: Injection): boolean {
  return shape === 'bump' || shape === 'drift';
}

/** Returns the distance by which the faults move the monotonic clock, which only ever jumps forward. */
export function totalBumpMs(faults: readonly Injection[]): number {
  return sum(faults, 'bump', ({ offsetMs = 0 }) => Math.abs(offsetMs));
}

/** `healedBumpMs` is the sum of the bumps that have been healed, which cannot be reverted. */
export function combineFaults(faults: readonly Injection[], healedBumpMs: number): ClockErrors {
  const periodMs = faults.findLast(({ shape }) => shape === 'strobe')?.params['periodMs'];
  const driftPpm = sum(faults, 'drift', ({ ratePpm = 0 }) => ratePpm);
  return {
    wall: {
      offsetMs: sum(faults, 'skew', ({ offsetMs = 0 }) => offsetMs),
      strobeMs: sum(faults, 'strobe', ({ offsetMs = 0 }) => offsetMs),
      ...(periodMs !== undefined && { periodMs }),
    },
    monotonic: {
      offsetMs: healedBumpMs + totalBumpMs(faults),
      ratePpm: Math.max(MIN_RATE_PPM, driftPpm),
    },
  };
}

function sum(
  faults: readonly Injection[],
  shape: string,
  amount: (params: Injection['params']) => number,
): number {
  return faults
    .filter((fault) => fault.shape === shape)
    .reduce((total, { params }) => total + amount(params), 0);
}
