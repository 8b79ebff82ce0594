/**
 * Clock faults. `skew` offsets the wall clock. The monotonic clock jumps under `bump`, runs fast or slow under `drift`,
 * and jumps back and forth under `strobe`, within the tolerance of the built-in store's leases. A third-party system
 * gets larger errors, and its monotonic clock must not go backward, so `strobe` affects its wall clock, as in Jepsen.
 */
import type { Random } from '../../base/random.ts';
import { insidePrograms } from '../begin.ts';
import { onRandomNodes } from '../draw.ts';
import type { FaultKindSpec, TargetTraits } from '../kind.ts';
import { isThirdParty } from '../../base/deployment-facts.ts';

/** The maximum clock drift under which leases are safe. */
const MAX_DRIFT_PPM = 2000;
/** The largest jump under which leases are safe. It equals the maximum drift over a lease of 400 ms. */
const MAX_JUMP_MS = 0.8;
/** The smallest clock offset that can be distinguished from the time needed to read the clock. */
const MIN_MEASURABLE_US = 50;

const HOUR_MS = 3_600_000;

const randomSign = (random: Random, x: number): number => (random.chance(1, 2) ? x : -x);
const jumpMs = (random: Random): number => random.between(100, MAX_JUMP_MS * 1000) / 1000;
const skewMs = (random: Random): number =>
  random.chance(1, 2) ? random.between(100, 5000) : random.between(5000, HOUR_MS);

/** Picks 1 to 256 s, evenly across the powers of two, because timeouts and leases span that whole range. */
function externalOffsetMs(random: Random): number {
  const minimumMs = 1000 * 2 ** random.below(8);
  return random.between(minimumMs, 2 * minimumMs);
}

export const clock: FaultKindSpec = {
  needs: 'faultPoints',
  weight: 2,
  common: true,
  outlastsRun: () => true,
  explainExclusion: (target) =>
    distortsWaits(target)
      ? `moving its clock may distort the timed waits of ${target.name}; name the fault to inject it anyway`
      : undefined,
  warning: (target) =>
    isThirdParty(target)
      ? 'clock faults distort timed waits, so a stall in this run says nothing about the system'
      : undefined,
  exclusionWord: 'clock',
  colors: ['#5548b0', '#aaa0ff'],
  costs: () => 'nothing',
  proof: { clockMovedUs: MIN_MEASURABLE_US, wallMovedMs: 1 },
  violates: ({ shape, params: { offsetMs = 0, ratePpm = 0 } }) => {
    if (Math.abs(ratePpm) > MAX_DRIFT_PPM)
      return `drifts a clock by ${ratePpm} ppm, but leases tolerate only ${MAX_DRIFT_PPM}`;
    if (shape !== 'skew' && Math.abs(offsetMs) > MAX_JUMP_MS)
      return `moves a monotonic clock by ${offsetMs} ms at once, but leases tolerate only ${MAX_JUMP_MS}`;
    return undefined;
  },
  begin: insidePrograms,
  shapes: {
    skew: {
      draw: onRandomNodes((random) => ({ offsetMs: randomSign(random, skewMs(random)) })),
      drawExternal: onRandomNodes((random) => ({
        offsetMs: randomSign(random, externalOffsetMs(random)),
      })),
      inside: ({ offsetMs = 1000 }) => ({ clock: 'skew', offsetMs }),
    },
    bump: {
      draw: onRandomNodes((random) => ({ offsetMs: randomSign(random, jumpMs(random)) })),
      drawExternal: onRandomNodes((random) => ({ offsetMs: externalOffsetMs(random) })),
      inside: ({ offsetMs = 0.5 }) => ({ clock: 'jump', offsetMs }),
    },
    drift: {
      draw: onRandomNodes((random) => ({
        ratePpm: randomSign(random, random.between(MAX_DRIFT_PPM / 4, MAX_DRIFT_PPM - 100)),
      })),
      drawExternal: onRandomNodes((random) => ({
        ratePpm: randomSign(random, random.between(50_000, 500_000)),
      })),
      inside: ({ ratePpm = 1000 }) => ({ clock: 'drift', ratePpm }),
    },
    strobe: {
      draw: onRandomNodes((random) => ({
        offsetMs: jumpMs(random),
        periodMs: random.between(20, 250),
      })),
      drawExternal: onRandomNodes((random) => ({
        offsetMs: externalOffsetMs(random),
        periodMs: random.between(20, 1000),
      })),
      inside: ({ offsetMs = 0.5, periodMs = 100 }) => ({ clock: 'strobe', offsetMs, periodMs }),
    },
  },
};

/** A deadline that a process computes from its moved clock is wrong for the kernel, which no real clock error causes. */
export function distortsWaits(target: Omit<TargetTraits, 'name'>): boolean {
  return isThirdParty(target) && target.monotonicJumps !== true;
}
