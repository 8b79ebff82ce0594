/** Tracks the observations whose requests the application may still be serving. */
export class PendingObservations {
  readonly #inFlight: number[] = [];
  /** The requests of an observation may reach a dependency long after it has failed, as they do after an outage. */
  readonly #failed = new Set<number>();
  #hasLatestFailed = false;

  async track<T>(key: number, observe: () => Promise<T>): Promise<T> {
    this.#inFlight.push(key);
    try {
      const state = await observe();
      this.#hasLatestFailed = false;
      return state;
    } catch (error) {
      this.#hasLatestFailed = true;
      this.#failed.add(key);
      throw error;
    } finally {
      this.#inFlight.splice(this.#inFlight.indexOf(key), 1);
    }
  }

  /** Returns whether an observation may have caused a request that names these keys. One that names none may belong to any. */
  mayExplain(keys: readonly number[]): boolean {
    if (keys.length === 0) return this.#inFlight.length > 0 || this.#hasLatestFailed;
    return keys.some((key) => this.#inFlight.includes(key) || this.#failed.has(key));
  }
}
