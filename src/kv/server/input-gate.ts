/** Passes the inputs of clients on, or holds them in order while it is closed. */

export class InputGate<T> {
  readonly #pass: (input: T) => void;
  #held: T[] | undefined;
  #timer: NodeJS.Timeout | undefined;

  constructor(pass: (input: T) => void) {
    this.#pass = pass;
  }

  get isClosed(): boolean {
    return this.#held !== undefined;
  }

  submit(input: T): void {
    if (this.#held === undefined) this.#pass(input);
    else this.#held.push(input);
  }

  close(): void {
    this.#held = [];
  }

  open(): void {
    const held = this.#held ?? [];
    this.discard();
    for (const input of held) this.#pass(input);
  }

  openAfter(ms: number): void {
    if (this.#held !== undefined) this.#timer = setTimeout(() => this.open(), ms);
  }

  discard(): void {
    clearTimeout(this.#timer);
    this.#held = undefined;
  }
}
