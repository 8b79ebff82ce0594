/** Timers for delays that a user chooses. Node fires a timer at once if its delay exceeds 2^31 − 1 ms, about 25 days. */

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
