/** The only source of time for schedules and traps, so that tests can run them in virtual time. */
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

/** Polls a condition. Returns false if the wait times out or is cancelled. */
export async function poll(
  clock: Clock,
  isDone: () => boolean | Promise<boolean>,
  { intervalMs, timeoutMs, isCancelled }: Polling,
): Promise<boolean> {
  const deadlineMs = clock.nowMs() + timeoutMs;
  while (!(await isDone())) {
    if (isCancelled() || clock.nowMs() >= deadlineMs) return false;
    await clock.sleep(intervalMs);
  }
  return true;
}
