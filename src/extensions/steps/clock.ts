/** The only source of time for experiments and triggers, so that tests can run them in virtual time. */
import { sleep } from '../../base/timers.ts';

export interface Clock {
  nowMs(): number;
  sleep(ms: number): Promise<void>;
}

export const REAL_CLOCK: Clock = { nowMs: () => performance.now(), sleep };

interface Polling {
  readonly intervalMs: number;
  readonly timeoutMs: number;
  isCancelled(): boolean;
}

const CANCELLATION_MS = 100;

/** Polls a condition. Returns false if the wait times out or is cancelled, even while a slow check is in progress. */
export async function poll(
  clock: Clock,
  isDone: () => boolean | Promise<boolean>,
  { intervalMs, timeoutMs, isCancelled }: Polling,
): Promise<boolean> {
  const deadlineMs = clock.nowMs() + timeoutMs;
  const isOver = (): boolean => isCancelled() || clock.nowMs() >= deadlineMs;
  while (!(await awaitUnless(clock, isDone(), isOver))) {
    if (isOver()) return false;
    await clock.sleep(Math.min(intervalMs, deadlineMs - clock.nowMs()));
  }
  return true;
}

/** Resolves with the result of `work`, or abandons it and resolves with undefined once the wait is cancelled. */
export async function awaitUnless<T>(
  clock: Clock,
  work: T | Promise<T>,
  isCancelled: () => boolean,
): Promise<T | undefined> {
  if (!(work instanceof Promise)) return work;
  const done = work.then((value: T) => ({ value }));
  for (;;) {
    const result = await Promise.race([done, clock.sleep(CANCELLATION_MS)]);
    if (result !== undefined || isCancelled()) return result?.value;
  }
}
