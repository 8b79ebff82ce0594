/** Tracks the disk operations that nodes have taken and been crashed at, and aims breakpoints at those that were tried least. */
import type { Random } from '../base/random.ts';
import {
  ANY_SYNC,
  matchesDiskOperation,
  NEW_FILE,
  type DiskTrigger,
  type Breakpoint,
} from './disk-operations.ts';

/** A node is in `recovery` from its restart until shortly after it serves again. */
export const DISK_PHASES = ['running', 'recovery'] as const;
export type DiskPhase = (typeof DISK_PHASES)[number];

export interface CrashCounts {
  readonly seen: number;
  readonly crashed: number;
}

/** The counts of each operation, by phase. */
export type DiskCoverage = Readonly<Record<DiskPhase, Readonly<Record<string, CrashCounts>>>>;

export const NO_DISK_COVERAGE: DiskCoverage = { running: {}, recovery: {} };

/** A breakpoint on a running node accepts even the most common operation after this long. */
export const MAX_BREAKPOINT_DELAY_MS = 1200;
const NEVER_MS = Number.MAX_SAFE_INTEGER;

export function addDiskOperations(
  coverage: DiskCoverage,
  phase: DiskPhase,
  operations: Readonly<Record<string, Partial<CrashCounts>>>,
): DiskCoverage {
  const sums = { ...coverage[phase] };
  for (const [operation, { seen = 0, crashed = 0 }] of Object.entries(operations))
    sums[operation] = {
      seen: seen + (sums[operation]?.seen ?? 0),
      crashed: crashed + (sums[operation]?.crashed ?? 0),
    };
  return { ...coverage, [phase]: sums };
}

export function addDiskCoverage(
  a: DiskCoverage = NO_DISK_COVERAGE,
  b: DiskCoverage = NO_DISK_COVERAGE,
): DiskCoverage {
  return DISK_PHASES.reduce((sum, phase) => addDiskOperations(sum, phase, b[phase]), a);
}

/**
 * Ranks the matching operations by their crashes, and then by their frequency. An operation that was never seen always trips the
 * breakpoint. The operations of a running node recur, so they become eligible in the order of their ranks. Those of a recovery occur
 * once, so the operation of rank n is eligible with probability 1/n, unless the breakpoint is for any sync.
 */
export function aimBreakpoint(
  { inRecovery: _, ...breakpoint }: DiskTrigger,
  coverage: DiskCoverage,
  phase: DiskPhase,
  random: Random,
): Breakpoint {
  if (breakpoint.sameFile) return breakpoint;
  const matching = random
    .shuffle(Object.entries(coverage[phase]))
    .filter(([operation]) => matchesDiskOperation(breakpoint.step, operation));
  if (breakpoint.step === NEW_FILE) {
    const others = matching.filter(([operation]) => operation !== nameNextSegment(coverage));
    const delays = others.map(([operation]) => [operation, MAX_BREAKPOINT_DELAY_MS / 2]);
    return { ...breakpoint, delaysMs: Object.fromEntries(delays) };
  }
  if (phase === 'running')
    return {
      ...breakpoint,
      delaysMs: Object.fromEntries(staggerSteps(matching, MAX_BREAKPOINT_DELAY_MS)),
    };
  const ranked = matching.toSorted(([, a], [, b]) => a.crashed - b.crashed);
  const sync = breakpoint.step === ANY_SYNC ? drawSync(ranked, random) : undefined;
  const delays = ranked.map(([operation], rank) => {
    if (sync !== undefined) return [operation, operation === sync ? 0 : NEVER_MS];
    return [operation, random.chance(1, rank + 1) ? 0 : NEVER_MS];
  });
  return { ...breakpoint, delaysMs: Object.fromEntries(delays) };
}

/** Names the first write to a segment of the log, which is presumably the file that is synced most often. */
function nameNextSegment({ running }: DiskCoverage): string | undefined {
  const syncs = Object.entries(running).filter(([operation]) => operation.startsWith('sync of '));
  const [operation] = syncs.toSorted(([, a], [, b]) => b.seen - a.seen)[0] ?? [];
  return operation?.replace('sync of', 'first write to');
}

/**
 * Returns the delay after which each recurring operation may trip a breakpoint, on a disk or on a connection. The operations that were tried
 * least come first, and of those the rare ones, because the frequent ones will come again.
 */
export function staggerSteps<Step>(
  operations: readonly (readonly [Step, CrashCounts])[],
  maxDelayMs: number,
): [Step, number][] {
  return operations
    .toSorted(([, a], [, b]) => a.crashed - b.crashed || a.seen - b.seen)
    .map(([operation], rank) => [operation, Math.round((maxDelayMs * rank) / operations.length)]);
}

/**
 * Draws the one sync at which a recovery is interrupted. Frequent ones are preferred, because they cover the clients' data,
 * and come so late in a recovery that any other eligible operation would trip the breakpoint first.
 */
function drawSync(
  operations: readonly [string, CrashCounts][],
  random: Random,
): string | undefined {
  const weigh = ({ seen, crashed }: CrashCounts): number => Math.ceil(seen / (1 + crashed));
  let rest = random.below(operations.reduce((sum, [, counts]) => sum + weigh(counts), 0) || 1);
  return operations.find(([, counts]) => (rest -= weigh(counts)) < 0)?.[0];
}
