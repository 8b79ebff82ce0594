/**
 * A Redis connection whose writes complete only once the replicas have them. It sends one WAIT per batch of writes, as
 * a pipelining client would.
 */
import type { LineParts } from './line.ts';
import { READ } from './requests.ts';
import { RespLine } from './resp-line.ts';

/** The placeholder in the queue of scheduled times that marks a WAIT. */
const WAITED = Number.NaN;
const WITHIN_MS = 1000;

export class ConfirmedLine extends RespLine {
  readonly #copies: number;
  readonly #wait: Buffer;
  /** Whether any write has been buffered since the last WAIT. */
  #written = false;
  /** The scheduled times of writes that the primary has acknowledged but WAIT has not confirmed. */
  #held: number[] = [];

  constructor(parts: LineParts, copies: number) {
    super({ ...parts, depth: 2 * parts.depth }, true);
    this.#copies = copies;
    const words = ['WAIT', String(copies), String(WITHIN_MS)];
    this.#wait = Buffer.from(
      `*3\r\n${words.map((word) => `$${word.length}\r\n${word}\r\n`).join('')}`,
    );
  }

  /** Sends a request. A write's scheduled time is stored as a negative number to distinguish it from a read. */
  override ask(i: number, due: number): void {
    const reads = this.requests.kinds[i] === READ;
    super.ask(i, reads ? due : -1 - due);
    this.#written ||= !reads;
  }

  override flush(): void {
    if (this.#written) {
      this.#written = false;
      this.room(this.#wait.length);
      this.put(this.#wait);
      this.asked(WAITED);
      this.open--; // WAIT is not a client request.
    }
    super.flush();
  }

  protected override told(due: number, error: string | undefined, number: number): void {
    if (due >= 0) return super.told(due, error, number);
    if (due < 0 && error !== undefined) return super.told(-1 - due, error, number);
    this.open++; // A write stays in flight until WAIT confirms it, and WAIT itself was never counted.
    if (due < 0) return void this.#held.push(-1 - due);
    const held = this.#held;
    this.#held = [];
    this.open -= held.length;
    const missing =
      number < this.#copies ? `only ${number} replicas acknowledged the write in time` : undefined;
    for (const each of held) super.told(each, error ?? missing, number);
  }

  override *waiting(): Generator<number> {
    yield* this.#held;
    for (const due of super.waiting()) if (!Number.isNaN(due)) yield due < 0 ? -1 - due : due;
  }

  protected override forget(): void {
    super.forget();
    this.#held = [];
    this.#written = false;
  }
}
