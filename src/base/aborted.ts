/**
 * Returns a promise that rejects with the signal's reason when the signal is aborted. Dispose of it if the signal lives
 * longer, because its listener retains the result of every race that the promise has joined.
 */
export function aborted(signal: AbortSignal): Promise<never> & Disposable {
  const { promise, reject } = Promise.withResolvers<never>();
  const stop = (): void => reject(signal.reason as Error);
  if (signal.aborted) stop();
  else signal.addEventListener('abort', stop, { once: true });
  return Object.assign(promise, {
    [Symbol.dispose]: () => signal.removeEventListener('abort', stop),
  });
}

/** Waits for `work`, but rejects with the signal's reason as soon as the signal is aborted. */
export async function raceAbort<T>(work: T | Promise<T>, signal: AbortSignal): Promise<T> {
  using stop = aborted(signal);
  return await Promise.race([work, stop]);
}
