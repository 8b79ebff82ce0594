/**
 * The schedule of an open loop, in which requests become due regardless of earlier responses. Requests are due at
 * ticks, and a late tick counts toward their latency. Node's timers have at best millisecond resolution, so a dedicated
 * thread sleeps until each tick.
 */
import { extname } from 'node:path';
import { Worker } from 'node:worker_threads';

/** The minimum interval between two batches of scheduled requests, in ms. */
const TICK_MS = 0.5;

/**
 * The parameters of the timer thread that paces an open-loop load. Times come from `process.hrtime`, which threads
 * share.
 */
export interface TickOptions {
  readonly firstNs: bigint;
  readonly everyMs: number;
  /** Set to 1 while a tick message is pending. Sending more would keep a busy generator from reading responses. */
  readonly pending: Int32Array;
}

/** Returns the number of requests that are due within `ms` of the start. */
export type DueRequestCount = (ms: number) => number;

/** Returns an evenly spaced schedule of `rate` requests per second. */
export function steadyPace(rate: number): Pace {
  return new Pace((ms) => Math.floor((ms * rate) / 1000 + 1e-6), 1000 / rate);
}

/** Returns a schedule that repeats the recorded timestamps. */
export function recordedPace(times: Float64Array): Pace {
  const round = (times.at(-1) ?? 0) + TICK_MS;
  let next = 0;
  let rounds = 0;
  return new Pace((ms) => {
    while (rounds * round + (times[next] as number) <= ms)
      if (++next === times.length) [next, rounds] = [0, rounds + 1];
    return rounds * times.length + next;
  });
}

export class Pace {
  /** Resolves when the timer thread has sent its first tick. */
  readonly ready: Promise<void>;
  readonly #dueBy: DueRequestCount;
  readonly #everyMs: number;
  /** The time of the first tick on the `performance.now` clock. */
  readonly #firstMs: number;
  readonly #worker: Worker;
  readonly #pending = new Int32Array(new SharedArrayBuffer(4));
  #due: (ms: number) => void = () => {};
  #began = Number.POSITIVE_INFINITY;
  #ticks = 0;
  #dispatched = 0;

  constructor(dueBy: DueRequestCount, everyMs = TICK_MS) {
    this.#dueBy = dueBy;
    this.#everyMs = Math.max(TICK_MS, everyMs);
    this.#firstMs = performance.now();
    const ticks: TickOptions = {
      firstNs: process.hrtime.bigint(),
      everyMs: this.#everyMs,
      pending: this.#pending,
    };
    const entry = new URL(`./ticks${extname(import.meta.url)}`, import.meta.url);
    this.#worker = new Worker(entry, { workerData: ticks });
    this.ready = new Promise((resolve) => this.#worker.once('message', () => resolve()));
  }

  /**
   * From the next tick on, calls `due` with each request's scheduled time on the `performance.now` clock, and calls
   * `onBatchEnd` after each batch.
   */
  begin(due: (ms: number) => void, onBatchEnd: () => void): void {
    const elapsedTicks = Math.ceil((performance.now() - this.#firstMs) / this.#everyMs);
    this.#began = this.#firstMs + elapsedTicks * this.#everyMs;
    this.#due = due;
    Atomics.store(this.#pending, 0, 0);
    this.#worker.on('message', () => {
      Atomics.store(this.#pending, 0, 0);
      this.#dispatch();
      onBatchEnd();
    });
  }

  /** Dispatches the requests that are already due and stops the thread. */
  stop(): void {
    this.#dispatch();
    void this.#worker.terminate();
  }

  #dispatch(): void {
    const now = performance.now();
    for (;;) {
      const tickTimeMs = this.#began + this.#ticks * this.#everyMs;
      if (tickTimeMs > now) return;
      this.#ticks++;
      const total = this.#dueBy(this.#ticks * this.#everyMs);
      for (; this.#dispatched < total; this.#dispatched++) this.#due(tickTimeMs);
    }
  }
}
