/** Limits the share of a replica's time that a compaction or a state transfer takes while clients write. */

/** A state transfer pauses for this multiple of its duration. */
const TRANSFER_PAUSE_FACTOR = 4;
/** Shorter pauses are accumulated, because timers have this resolution. */
const MIN_PAUSE_MS = 1;
/** A longer pause could make a peer's request time out. */
const MAX_PAUSE_MS = 25;

export class Pacer {
  readonly #pauseFactor: number;
  #owedMs = 0;

  constructor(pauseFactor: number) {
    this.#pauseFactor = pauseFactor;
  }

  /** Returns the time to wait after a piece of work that competed with writes, which may be 0. */
  charge(workMs: number): number {
    const pauseMs = this.#owedMs + this.#pauseFactor * workMs;
    this.#owedMs = pauseMs < MIN_PAUSE_MS ? pauseMs : 0;
    return pauseMs < MIN_PAUSE_MS ? 0 : Math.min(pauseMs, MAX_PAUSE_MS);
  }
}

/** Applies the messages of a state transfer with pauses. A state machine must tolerate any delay of a message. */
export class PacedQueue<T> {
  readonly #apply: (item: T) => void;
  readonly #countUpdates: () => number;
  readonly #pacer = new Pacer(TRANSFER_PAUSE_FACTOR);
  readonly #items: T[] = [];
  #updateCount = 0;
  #pause: NodeJS.Timeout | undefined;

  /** `countUpdates` returns a number that changes with every write. Without writes, there are no pauses. */
  constructor(apply: (item: T) => void, countUpdates: () => number) {
    this.#apply = apply;
    this.#countUpdates = countUpdates;
  }

  push(item: T): void {
    this.#items.push(item);
    if (this.#pause === undefined) this.#drain();
  }

  clear(): void {
    clearTimeout(this.#pause);
    this.#pause = undefined;
    this.#items.length = 0;
  }

  #drain(): void {
    this.#pause = undefined;
    while (this.#items.length > 0 && this.#pause === undefined) {
      const hasWrites = this.#countUpdates() !== this.#updateCount;
      const startMs = performance.now();
      this.#apply(this.#items.shift() as T);
      this.#updateCount = this.#countUpdates();
      const pauseMs = hasWrites ? this.#pacer.charge(performance.now() - startMs) : 0;
      if (pauseMs > 0) this.#pause = setTimeout(() => this.#drain(), pauseMs);
    }
  }
}
