import { setLongTimeout } from '../base/timers.ts';

/** Resolves with the result of `work`, or rejects with `createError()` after `ms` milliseconds. */
export function withTimeout<T>(ms: number, work: Promise<T>, createError: () => Error): Promise<T> {
  return new Promise((resolve, reject) => {
    const timer = setLongTimeout(() => reject(createError()), ms);
    void work.then(resolve, reject).finally(() => clearTimeout(timer));
  });
}

/** Resolves when `work` settles, or after `ms` milliseconds. */
export function waitAtMost(ms: number, work: Promise<unknown>): Promise<unknown> {
  return withTimeout(ms, work, () => new Error('timeout')).catch(() => {});
}
