/** Collects a generator's latencies and response counts during the measurement period. */
import { Histogram } from '../../base/histogram.ts';
import { type LoadReport, STEP_MS } from './order.ts';
import { REQUEST_KINDS } from './requests.ts';
import { getDueMs, getKind } from './tag.ts';

export class LoadStats {
  readonly #latencies = REQUEST_KINDS.map(() => new Histogram());
  readonly #steps: Uint32Array;
  readonly #fromMs: number;
  readonly #toMs: number;
  #responses = 0;
  #failed = 0;
  #error: string | undefined;

  /** The measurement period starts at `fromMs` on the `performance.now` clock and lasts `forMs`. */
  constructor(fromMs: number, forMs: number) {
    this.#fromMs = fromMs;
    this.#toMs = fromMs + forMs;
    this.#steps = new Uint32Array(Math.ceil(forMs / STEP_MS));
  }

  /**
   * Records a response. Throughput counts responses that arrive within the period; latency counts requests that were
   * scheduled within it, however late they complete.
   */
  recordResponse(tag: number, now: number): void {
    this.recordLatency(tag, now);
    if (!this.#isInPeriod(now)) return;
    this.#responses++;
    // Clamp the index, because rounding can place a response at the very end of the period past the last interval.
    const step = Math.min(this.#steps.length - 1, Math.floor((now - this.#fromMs) / STEP_MS));
    this.#steps[step] = (this.#steps[step] as number) + 1;
  }

  /** Records a request's latency so far, which is a lower bound if it never gets a response. */
  recordLatency(tag: number, now: number): void {
    const due = getDueMs(tag);
    if (!this.#isInPeriod(due)) return;
    (this.#latencies[getKind(tag)] as Histogram).add(Math.max(0, Math.round((now - due) * 1e6)));
  }

  failed(error: string, now: number, requests = 1): void {
    if (!this.#isInPeriod(now)) return;
    this.#failed += requests;
    this.#error ??= error;
  }

  report(busy: number): LoadReport {
    return {
      responses: this.#responses,
      failed: this.#failed,
      error: this.#error,
      latencies: this.#latencies,
      steps: this.#steps,
      busy,
    };
  }

  #isInPeriod(ms: number): boolean {
    return ms >= this.#fromMs && ms < this.#toMs;
  }
}
