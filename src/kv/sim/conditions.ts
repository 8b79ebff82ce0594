/**
 * The baseline conditions of a simulated run: the latencies of messages, fsyncs and process starts, and the clock
 * errors. They are part of the plan and are derived from its seed.
 */
import type { Random } from '../../base/random.ts';
import type { Span, SimConditions } from '../../runner/plan/sim-conditions.ts';

/** The maximum baseline clock drift in ppm. Clock faults keep this margin from the protocols' drift bound. */
const MAX_PPM = 90;
/** The first timers of all protocols are overdue by then, so each node gets a phase of its own. */
const BOOT_US: Span = [50_000, 50_000];

/**
 * Draws conditions that range from a fast local network and disk to slow ones with high variance. Most `fitted` runs
 * have no deadlines, because a deadline turns a request that is blocked forever into an ordinary timeout.
 */
export function drawConditions(random: Random, nodes: number, fitted = false): SimConditions {
  const stream = (label: string): Random => random.split(label);
  const link = stream('link');
  const client = stream('client');
  const fsync = stream('fsync');
  const start = stream('start');
  const boot = stream('boot');
  const clocks = stream('clocks');
  return {
    link: {
      us: [link.pick([20, 50, 200, 800, 4000]), link.pick([50, 300, 2000, 15_000])],
      slow: [link.pick([0, 1, 5]), 100],
      slowFactor: link.pick([5, 30]),
    },
    limits: { batchBytes: 2048, messageBytes: 6144 },
    clientUs: [client.pick([20, 100, 500]), client.pick([20, 200])],
    fsyncUs: [fsync.pick([100, 1000, 5000]), fsync.pick([100, 2000, 10_000])],
    startMs: [start.pick([20, 100]), start.pick([50, 200])],
    bootUs: Array.from({ length: nodes }, () => drawSpan(boot, BOOT_US)),
    clocks: Array.from({ length: nodes }, () => ({
      offsetUs: clocks.below(1_000_000_000),
      ppm: clocks.between(-MAX_PPM, MAX_PPM),
    })),
    ...(fitted && stream('deadlines').chance(3, 4) && { deadlines: false }),
  };
}

/** Draws a uniformly random integer from the range `[from, from + over)`. */
export function drawSpan(random: Random, [from, over]: Span): number {
  return over === 0 ? from : from + random.below(over);
}
