/** Passes the inputs of clients on, or holds them in order while it is closed. */

export class InputGate<T> {
  readonly #pass: (input: T) => void;
  #held: T[] | undefined;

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
    this.#held = undefined;
    for (const input of held) this.#pass(input);
  }
}
