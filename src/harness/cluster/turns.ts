/** Serializes asynchronous tasks by key. */
export class Turns {
  readonly #last = new Map<string, Promise<unknown>>();

  /** Runs `act` after all earlier tasks with this key have settled. */
  take<T>(name: string, act: () => Promise<T>): Promise<T> {
    const before = this.#last.get(name) ?? Promise.resolve();
    const turn = before.then(act, act);
    this.#last.set(name, turn);
    return turn;
  }

  /** Discards the queue of a key, so that its next task starts immediately. */
  forget(name: string): void {
    this.#last.delete(name);
  }
}
