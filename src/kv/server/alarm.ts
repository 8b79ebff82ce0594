/** One timer of Node for all timers of the machine: it rings when the first of them may be due. */
export class Alarm {
  readonly #ring: () => void;
  #timeout: NodeJS.Timeout | undefined;
  #dueUs = Infinity;

  constructor(ring: () => void) {
    this.#ring = ring;
  }

  /** Rings at `dueUs`, which is `inMs()` from now, unless it is already set to ring earlier. */
  set(dueUs: number, inMs: () => number): void {
    if (dueUs >= this.#dueUs) return;
    this.clear();
    this.#dueUs = dueUs;
    this.#timeout = setTimeout(
      () => {
        this.#dueUs = Infinity;
        this.#ring();
      },
      Math.max(1, Math.ceil(inMs())),
    );
  }

  clear(): void {
    clearTimeout(this.#timeout);
    this.#dueUs = Infinity;
  }
}
