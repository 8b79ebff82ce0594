/** Tracks the observations whose requests the application may still be serving. */
export class PendingObservations {
  readonly #inFlight: number[] = [];
  /** The application may serve an observation long after it has timed out. */
  readonly #timedOut = new Set<number>();
  #hasLatestTimedOut = false;

  /** The signal aborts when the observation times out. */
  track<T>(key: number, signal: AbortSignal, observe: () => Promise<T>): Promise<T> {
    this.#inFlight.push(key);
    return observe().finally(() => {
      this.#inFlight.splice(this.#inFlight.indexOf(key), 1);
      this.#hasLatestTimedOut = signal.aborted;
      if (signal.aborted) this.#timedOut.add(key);
    });
  }

  /** Returns whether an observation may have caused a request that names these keys. One that names none may belong to any. */
  mayExplain(keys: readonly number[]): boolean {
    if (keys.length === 0) return this.#inFlight.length > 0 || this.#hasLatestTimedOut;
    return keys.some((key) => this.#inFlight.includes(key) || this.#timedOut.has(key));
  }
}
