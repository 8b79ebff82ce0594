/** Decides from the record of a call whether it is over or blocked, and what it does after it has returned. It is pure. */
import type { Step } from '../relay/link.ts';
import type { Baseline } from './baselines.ts';
import type { AttributedStep, Call } from './call.ts';

/** The steps that an action takes after it has returned, as through a worker. */
export interface LateWork {
  /** The longest pause before one of them. It is 0 if there are none. */
  readonly gapMs: number;
  readonly lastPoint: string | undefined;
}

/** An attempt either learns the steps of a call, or has yet to reach the step of its experiment, or has disturbed it. */
export type AttemptPhase = 'learning' | 'approaching' | 'disturbed';

/** Background work that begins later than this is left to the triggers. */
export const MAX_GAP_MS = 5000;
/** A call is taken for blocked after this time without progress, in addition to twice its serial duration. */
export const BLOCKED_MS = 1000;
/** This much less suffices if its request may be waiting for a lock of the held transaction, or if it polls. */
const LOCK_WAIT_MS = 60;
/** How long a call is watched for late steps, beyond the pauses that are expected. */
const MARGIN_MS = 400;
/** The late steps of a call are followed for at most this long. */
const MAX_LATE_MS = 10_000;
const SPINS = 3;

/** A call whose outcome is unknown may have started the same work as one that succeeded. */
export function nameLateWork({ action, outcome }: Call): string {
  return `${action} ${outcome?.type === 'fail'}`;
}

/** Returns whether a call has returned, and no further step of it is expected. */
export function isOver(
  call: Call,
  expected: LateWork | undefined,
  phase: AttemptPhase,
  nowMs: number,
  workerPauseMs = 0,
): boolean {
  if (call.outcome === undefined) return false;
  if (expected?.gapMs === 0 || nowMs - call.resumedMs > MAX_LATE_MS) return true;
  const quietMs = nowMs - call.activeMs;
  const last = call.steps.find(({ point }) => point === expected?.lastPoint);
  const mayHaveJob = last === undefined && call.steps.some(({ step }) => step.isDurable);
  if (mayHaveJob && phase !== 'disturbed' && quietMs < workerPauseMs) return false;
  if (expected === undefined) return quietMs > (phase === 'learning' ? MARGIN_MS : LOCK_WAIT_MS);
  // An undisturbed call is watched beyond its last known step, because that is how further steps are discovered.
  if (phase === 'disturbed' && last?.step.unanswered === 0) return true;
  return quietMs > Math.min(MAX_GAP_MS, 2 * expected.gapMs + MARGIN_MS);
}

/** Returns whether a call waits behind the held step of another one, on the same connection. */
export function isQueued({ steps }: Call, held: Step): boolean {
  return steps.at(-1)?.step.link === held.link;
}

/** Returns whether a call cannot proceed until the held step of another one is released. */
export function isBlocked(call: Call, held: Step, baseline: Baseline, nowMs: number): boolean {
  if (isQueued(call, held)) return true;
  if (call.outcome !== undefined) return false;
  const { steps, startMs } = call;
  // A step that the call does not take when it runs alone is a retry, and so no progress.
  const progress = steps.findLastIndex(({ point }) => baseline.points.has(point));
  const last = steps.at(-1)?.step;
  const mayAwaitLock = last !== undefined && last.unanswered > 0 && held.link.inTransaction;
  const isWaiting = mayAwaitLock || isSpinning(steps.slice(progress + 1));
  const stalledMs = nowMs - (steps[progress]?.timeMs ?? startMs);
  return stalledMs > (isWaiting ? LOCK_WAIT_MS : BLOCKED_MS) + 2 * baseline.longMs;
}

/** Omits the late reads that no write follows, such as those of a search indexer, which are not worth a wait. */
export function listRelevantSteps({ steps }: Call): AttributedStep[] {
  return steps.slice(0, steps.findLastIndex(({ isLate, step }) => !isLate || step.isDurable) + 1);
}

/** A worker that has finished before the call returned may be slower the next time, so its steps are included. */
export function listLateSteps(steps: readonly AttributedStep[]): AttributedStep[] {
  const workers = steps.flatMap(({ isPolled, step }) => (isPolled ? step.link.route.from : []));
  return steps.filter(({ isLate, step }) => isLate || workers.includes(step.link.route.from));
}

export function learnLateWork(call: Call, known: LateWork | undefined): LateWork {
  const late = listLateSteps(listRelevantSteps(call));
  if (known !== undefined && late.length === 0) return known;
  // The first call is often slow, so the expected pause falls by up to half with each further one.
  const gapMs = Math.max((known?.gapMs ?? 0) / 2, ...late.map((step) => step.gapMs + 1));
  return { gapMs, lastPoint: late.at(-1)?.point };
}

/** A call that repeats one step with one result is polling a lock. */
function isSpinning(steps: readonly AttributedStep[]): boolean {
  const results = steps
    .slice(-SPINS)
    .map(({ step }) => step.request.shape + step.replies.at(-1)?.text);
  return results.length === SPINS && new Set(results).size === 1;
}
