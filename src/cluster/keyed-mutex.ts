/** Serializes asynchronous tasks by key. */
export class KeyedMutex {
  readonly #last = new Map<string, Promise<unknown>>();

  /** Runs `act` after all earlier tasks with this key have settled. */
  run<T>(name: string, act: () => Promise<T>): Promise<T> {
    const previous = this.#last.get(name) ?? Promise.resolve();
    const result = previous.then(act, act);
    this.#last.set(name, result);
    return result;
  }

  /** Discards the queue of a key, so that its next task starts immediately. */
  forget(name: string): void {
    this.#last.delete(name);
  }
}
