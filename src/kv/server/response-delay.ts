/**
 * Delays the first replies to a deep pipeline until the rest are ready. A client sends as many new requests as it has
 * received replies, so every partial write would split its later batches too, and each part costs four system calls.
 */

/** A connection with fewer unanswered requests is assumed to be limited by latency. */
export const MIN_DELAYED_PIPELINE = 8;
export const MAX_DELAY_MS = 20;

export class ResponseDelay {
  readonly #onTimeout: () => void;
  #timer: NodeJS.Timeout | undefined;
  /** The number of requests whose replies have been written. */
  #written = 0;
  /** The number of replies at which the current delay ends. Requests that arrive during a delay do not extend it. */
  #until: number | undefined;

  constructor(onTimeout: () => void) {
    this.#onTimeout = onTimeout;
  }

  /** Returns whether to write now, given the total numbers of encoded replies and of requests that are worth waiting for. */
  mayWrite(replies: number, requests: number): boolean {
    if (this.#until === undefined && replies < requests) this.#begin(requests);
    if (replies < Math.min(requests, this.#until ?? 0)) return false;
    this.#written = replies;
    this.#until = undefined;
    return true;
  }

  #begin(requests: number): void {
    if (requests - this.#written < MIN_DELAYED_PIPELINE) return;
    this.#until = requests;
    this.#timer = this.#timer?.refresh() ?? setTimeout(() => this.#expire(), MAX_DELAY_MS).unref();
  }

  #expire(): void {
    if (this.#until === undefined) return;
    this.#until = 0;
    this.#onTimeout();
  }
}
