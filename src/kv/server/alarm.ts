/** A single Node.js timer for all timers of the state machine. It fires when the earliest of them may be due. */
export class Alarm {
  readonly #callback: () => void;
  #timeout: NodeJS.Timeout | undefined;
  #dueUs = Infinity;

  constructor(callback: () => void) {
    this.#callback = callback;
  }

  /** Schedules the alarm for `dueUs`, which is `inMs()` from now, unless it is already set for an earlier time. */
  set(dueUs: number, inMs: () => number): void {
    if (dueUs >= this.#dueUs) return;
    this.clear();
    this.#dueUs = dueUs;
    this.#timeout = setTimeout(
      () => {
        this.#dueUs = Infinity;
        this.#callback();
      },
      Math.max(1, Math.ceil(inMs())),
    );
  }

  clear(): void {
    clearTimeout(this.#timeout);
    this.#dueUs = Infinity;
  }
}
