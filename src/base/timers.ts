/** Timeouts, polling and retries in real time. Code that also runs in the simulator waits on the system's clock instead. */

/** Node fires a timer at once if its delay exceeds this, which is about 25 days. */
const MAX_DELAY_MS = 2 ** 31 - 1;

/** Like `setTimeout`, but for any delay. `clearTimeout` cancels it. */
export function setLongTimeout(callback: () => void, ms: number): NodeJS.Timeout {
  if (!(ms > MAX_DELAY_MS)) return setTimeout(callback, ms);
  const total = Math.min(ms, Number.MAX_SAFE_INTEGER);
  let periods = Math.ceil(total / MAX_DELAY_MS);
  const timer = setInterval(
    () => {
      if (--periods > 0) return;
      clearInterval(timer);
      callback();
    },
    Math.ceil(total / periods),
  );
  return timer;
}

/** Like `AbortSignal.timeout`, but for any delay. The signal is already aborted if the delay is not positive. */
export function abortAfter(ms: number): AbortSignal {
  const controller = new AbortController();
  const abort = (): void =>
    controller.abort(new DOMException('The operation was aborted due to timeout', 'TimeoutError'));
  if (ms <= 0) abort();
  else setLongTimeout(abort, ms).unref();
  return controller.signal;
}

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

export function sleep(ms: number): Promise<void> {
  return new Promise((resolve) => setLongTimeout(resolve, ms));
}

interface Polling {
  readonly intervalMs: number;
  /** If set, the interval grows to this value, so that a slow node is not flooded with requests. */
  readonly maxIntervalMs?: number;
  /** The time after which the next failed check is the last one. */
  readonly timeoutMs?: number;
  /** If this returns true after a failed check, that check is the last one. */
  readonly isCancelled?: () => boolean;
  /** No check starts after this signal has been aborted. */
  readonly signal?: AbortSignal;
}

/** Polls a condition. Returns false if the wait times out, is cancelled or is aborted. */
export async function waitUntil(
  isDone: () => boolean | Promise<boolean>,
  { intervalMs, maxIntervalMs = intervalMs, timeoutMs = Infinity, isCancelled, signal }: Polling,
): Promise<boolean> {
  const deadline = performance.now() + timeoutMs;
  for (let ms = intervalMs; signal?.aborted !== true; ms = Math.min(maxIntervalMs, ms * 1.2)) {
    if (await isDone()) return true;
    if (isCancelled?.() === true || performance.now() >= deadline) break;
    await sleep(ms);
  }
  return false;
}

/** Repeats an attempt until it succeeds. Rejects with its error if that is final, or if the signal has been aborted. */
export async function retry<T>(
  attempt: () => Promise<T>,
  isFinal: (error: unknown) => boolean,
  { intervalMs, signal }: Pick<Polling, 'intervalMs' | 'signal'>,
): Promise<T> {
  for (;;) {
    try {
      return await attempt();
    } catch (error) {
      if (isFinal(error)) throw error;
      await sleep(intervalMs);
      if (signal?.aborted) throw error;
    }
  }
}
