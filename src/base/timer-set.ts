/** Timers on a system's clock that are cancelled together. A timer that has fired is forgotten, so a long run does not accumulate them. */
export class TimerSet {
  readonly #clock: Clock;
  readonly #cancels = new Set<() => void>();
  #isClosed = false;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Calls `fn` at the clock's time `ns`, unless the set is closed by then. */
  at(ns: number, fn: () => void): void {
    if (this.#isClosed) return;
    const cancel = this.#clock.at(ns, () => {
      if (this.#cancels.delete(cancel)) fn();
    });
    this.#cancels.add(cancel);
  }

  /** Cancels the pending timers, and ignores later ones. */
  close(): void {
    this.#isClosed = true;
    for (const cancel of this.#cancels) cancel();
    this.#cancels.clear();
  }
}

interface Clock {
  /** Sets a timer, and returns a function that cancels it. */
  at(ns: number, fn: () => void): () => void;
}
