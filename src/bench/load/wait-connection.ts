/**
 * A Redis connection whose writes complete only once the replicas have them. It sends one WAIT per batch of writes, as
 * a pipelining client would.
 */
import type { ConnectionOptions } from './connection.ts';
import { READ } from './requests.ts';
import { RespConnection } from './resp-connection.ts';

/** The placeholder in the queue of scheduled times that marks a WAIT. */
const WAIT_MARKER = Number.NaN;
const WAIT_TIMEOUT_MS = 1000;

export class WaitConnection extends RespConnection {
  readonly #copies: number;
  readonly #wait: Buffer;
  /** Whether any write has been buffered since the last WAIT. */
  #written = false;
  /** The scheduled times of writes that the primary has acknowledged but WAIT has not confirmed. */
  #unconfirmed: number[] = [];

  constructor(parts: ConnectionOptions, copies: number) {
    super({ ...parts, depth: 2 * parts.depth }, { primaryOnly: true });
    this.#copies = copies;
    const words = ['WAIT', String(copies), String(WAIT_TIMEOUT_MS)];
    this.#wait = Buffer.from(
      `*3\r\n${words.map((word) => `$${word.length}\r\n${word}\r\n`).join('')}`,
    );
  }

  /** Sends a request. A write's scheduled time is stored as a negative number to distinguish it from a read. */
  override send(i: number, tag: number): void {
    const reads = this.requests.kinds[i] === READ;
    super.send(i, reads ? tag : -1 - tag);
    this.#written ||= !reads;
  }

  override flush(): void {
    if (this.#written) {
      this.#written = false;
      this.reserve(this.#wait.length);
      this.put(this.#wait);
      this.track(WAIT_MARKER);
      this.inFlight--; // WAIT is not a client request.
    }
    super.flush();
  }

  protected override report(tag: number, error: string | undefined, number: number): void {
    if (tag >= 0) return super.report(tag, error, number);
    if (tag < 0 && error !== undefined) return super.report(-1 - tag, error, number);
    // This response must not reduce `inFlight`: a write stays in flight until WAIT confirms it, and a WAIT is not
    // counted as a request.
    this.inFlight++;
    if (tag < 0) return void this.#unconfirmed.push(-1 - tag);
    const unconfirmed = this.#unconfirmed;
    this.#unconfirmed = [];
    this.inFlight -= unconfirmed.length;
    const replicationError =
      number < this.#copies ? `only ${number} replicas acknowledged the write in time` : undefined;
    for (const each of unconfirmed) super.report(each, error ?? replicationError, number);
  }

  override *pendingTags(): Generator<number> {
    yield* this.#unconfirmed;
    for (const tag of super.pendingTags()) if (!Number.isNaN(tag)) yield tag < 0 ? -1 - tag : tag;
  }

  protected override reset(): void {
    super.reset();
    this.#unconfirmed = [];
    this.#written = false;
  }
}
