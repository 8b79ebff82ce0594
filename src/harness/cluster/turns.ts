/** Work that takes turns: for each name, one piece of work at a time. */
export class Turns {
  readonly #last = new Map<string, Promise<unknown>>();

  /** Runs `act` when everything that was asked for before under this name has ended, however it ended. */
  take<T>(name: string, act: () => Promise<T>): Promise<T> {
    const before = this.#last.get(name) ?? Promise.resolve();
    const turn = before.then(act, act);
    this.#last.set(name, turn);
    return turn;
  }

  /** The next work under this name waits for nothing. */
  forget(name: string): void {
    this.#last.delete(name);
  }
}
