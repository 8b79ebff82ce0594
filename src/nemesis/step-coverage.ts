/** Tracks the disk steps that nodes have taken and been crashed at, and aims traps at those that were tried least. */
import type { Random } from '../base/random.ts';
import { ANY_SYNC, matchesStep, NEW_FILE, type StepTrigger, type Trap } from './disk-steps.ts';

/** A node is in `recovery` from its restart until shortly after it serves again. */
export const STEP_PHASES = ['running', 'recovery'] as const;
export type StepPhase = (typeof STEP_PHASES)[number];

export interface StepCounts {
  readonly seen: number;
  readonly crashed: number;
}

/** The counts of each step, by phase. */
export type StepCoverage = Readonly<Record<StepPhase, Readonly<Record<string, StepCounts>>>>;

export const NO_STEPS: StepCoverage = { running: {}, recovery: {} };

/** A trap on a running node accepts even the most common step after this long. */
export const MAX_STEP_DELAY_MS = 1200;
const NEVER_MS = Number.MAX_SAFE_INTEGER;

export function addSteps(
  coverage: StepCoverage,
  phase: StepPhase,
  steps: Readonly<Record<string, Partial<StepCounts>>>,
): StepCoverage {
  const sums = { ...coverage[phase] };
  for (const [step, { seen = 0, crashed = 0 }] of Object.entries(steps))
    sums[step] = {
      seen: seen + (sums[step]?.seen ?? 0),
      crashed: crashed + (sums[step]?.crashed ?? 0),
    };
  return { ...coverage, [phase]: sums };
}

export function addStepCoverage(
  a: StepCoverage = NO_STEPS,
  b: StepCoverage = NO_STEPS,
): StepCoverage {
  return STEP_PHASES.reduce((sum, phase) => addSteps(sum, phase, b[phase]), a);
}

/**
 * Ranks the matching steps by their crashes, and then by their frequency. A step that was never seen always trips the
 * trap. The steps of a running node recur, so they become eligible in the order of their ranks. Those of a recovery occur
 * once, so the step of rank n is eligible with probability 1/n, unless the trap is for any sync.
 */
export function aimTrap(
  { inRecovery: _, ...trap }: StepTrigger,
  coverage: StepCoverage,
  phase: StepPhase,
  random: Random,
): Trap {
  if (trap.sameFile) return trap;
  const matching = random
    .shuffle(Object.entries(coverage[phase]))
    .filter(([step]) => matchesStep(trap.step, step));
  if (trap.step === NEW_FILE) {
    const others = matching.filter(([step]) => step !== nameNextSegment(coverage));
    const delays = others.map(([step]) => [step, MAX_STEP_DELAY_MS / 2]);
    return { ...trap, delaysMs: Object.fromEntries(delays) };
  }
  if (phase === 'running')
    return { ...trap, delaysMs: Object.fromEntries(staggerSteps(matching, MAX_STEP_DELAY_MS)) };
  const ranked = matching.toSorted(([, a], [, b]) => a.crashed - b.crashed);
  const sync = trap.step === ANY_SYNC ? drawSync(ranked, random) : undefined;
  const delays = ranked.map(([step], rank) => {
    if (sync !== undefined) return [step, step === sync ? 0 : NEVER_MS];
    return [step, random.chance(1, rank + 1) ? 0 : NEVER_MS];
  });
  return { ...trap, delaysMs: Object.fromEntries(delays) };
}

/** Names the first write to a segment of the log, which is presumably the file that is synced most often. */
function nameNextSegment({ running }: StepCoverage): string | undefined {
  const syncs = Object.entries(running).filter(([step]) => step.startsWith('sync of '));
  const [step] = syncs.toSorted(([, a], [, b]) => b.seen - a.seen)[0] ?? [];
  return step?.replace('sync of', 'first write to');
}

/**
 * Returns the delay after which each recurring step may trip a trap, on a disk or on a connection. The steps that were tried
 * least come first, and of those the rare ones, because the frequent ones will come again.
 */
export function staggerSteps<Step>(
  steps: readonly (readonly [Step, StepCounts])[],
  maxDelayMs: number,
): [Step, number][] {
  return steps
    .toSorted(([, a], [, b]) => a.crashed - b.crashed || a.seen - b.seen)
    .map(([step], rank) => [step, Math.round((maxDelayMs * rank) / steps.length)]);
}

/**
 * Draws the one sync at which a recovery is interrupted. Frequent ones are preferred, because they cover the clients' data,
 * and come so late in a recovery that any other eligible step would trip the trap first.
 */
function drawSync(steps: readonly [string, StepCounts][], random: Random): string | undefined {
  const weigh = ({ seen, crashed }: StepCounts): number => Math.ceil(seen / (1 + crashed));
  let rest = random.below(steps.reduce((sum, [, counts]) => sum + weigh(counts), 0) || 1);
  return steps.find(([, counts]) => (rest -= weigh(counts)) < 0)?.[0];
}
