/** Decides how long to keep observing after the last fault. */
import type { Settlement } from '../../checkers/assertions/observations.ts';
import { requireDuration } from './define-test.ts';
import type { Test } from './test.ts';

/** What is known after a round in which every key was observed. Times are relative to the end of the faults and the load. */
export interface Round {
  /** When the round began, which is how long every key has had at least. */
  readonly waitedMs: number;
  /** When a change of a state was last observed, or 0 if none was. */
  readonly changedMs: number;
  /** Whether an `eventually` assertion does not hold yet. */
  readonly isPending: boolean;
  /** How much longer than the settling time the background work may take, because an outage has just ended. */
  readonly extraMs?: number;
}

const DEFAULT_SETTLE_MS = 60_000;
const QUIET_MS = 3000;
/** Without a declared `settle`, hermes waits for this long at most while the system works off a backlog. */
const MAX_WAIT_MS = 300_000;

export function getDeclaredSettleMs({ settle }: Pick<Test, 'settle'>): number | undefined {
  return settle === undefined ? undefined : requireDuration(settle, 'settle');
}

export function getSettleMs(test: Pick<Test, 'settle'>): number {
  return getDeclaredSettleMs(test) ?? DEFAULT_SETTLE_MS;
}

/** Returns the outcome, or undefined if another round is needed. `declaredMs` is the test's `settle`. */
export function decideSettlement(
  { waitedMs, changedMs, isPending, extraMs = 0 }: Round,
  declaredMs: number | undefined,
): Settlement['outcome'] | undefined {
  const settleMs = declaredMs ?? DEFAULT_SETTLE_MS;
  // A duplicate can be late too, so a declared time is waited out even if everything already holds.
  if (waitedMs < (isPending ? settleMs + extraMs : (declaredMs ?? 0))) return undefined;
  // An accusation needs a longer silence than a pass, because a slow system may only be between two steps.
  const quietMs = isPending ? settleMs / 3 : Math.min(QUIET_MS, settleMs / 3);
  if (waitedMs - changedMs >= quietMs) return 'settled';
  const limitMs =
    declaredMs === undefined ? MAX_WAIT_MS : declaredMs + extraMs + (isPending ? 0 : 2 * quietMs);
  // A slow round notices a change late, so a state in which everything holds counts as changing only if this round saw that.
  return waitedMs >= limitMs && (isPending || changedMs >= waitedMs) ? 'changing' : undefined;
}
