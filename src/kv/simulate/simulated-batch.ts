/**
 * Runs many simulated seeds on all cores and stops at the lowest invalid one, regardless of which worker finishes
 * first. A seed with an unknown verdict does not stop the batch.
 */
import { availableParallelism } from 'node:os';
import { extname } from 'node:path';
import { Worker } from 'node:worker_threads';
import { UserError } from '../../base/user-error.ts';
import { acceptKnown } from '../../checkers/known-failures.ts';
import type { BatchVerdict } from '../../runner/requirements/required-faults.ts';
import type { StopSignals } from '../../runner/run/stop-signals.ts';
import type { WorkerResponse, SimulateJob } from './simulate-worker.ts';
import type { SimulatedSeed } from './simulated-seed.ts';
import { SimulatedSums, type SimulatedTotals } from './simulated-sums.ts';

export interface SimulatedBatchOptions extends SimulateJob, StopSignals {
  /** Whether the batch may be valid even if some fault type had no effect in any seed. */
  readonly allowMissingFaults: boolean;
  /** The number of threads. The default is the number of cores. */
  readonly workers?: number | undefined;
  /** Called after each seed, in seed order. */
  readonly onSeed?: (totals: SimulatedTotals) => void;
}

export interface SimulatedBatch extends BatchVerdict {
  /**
   * The results in seed order, up to the invalid seed that stopped the batch. A large batch keeps only the first
   * thousand and those that are not valid.
   */
  readonly seeds: readonly SimulatedSeed[];
  readonly totals: SimulatedTotals;
  /** The number of faults that took effect, by type. */
  readonly bitten: Readonly<Record<string, number>>;
  /** Whether the batch was interrupted. */
  readonly interrupted: boolean;
}

/** The number of seeds queued per worker, so that no worker is ever idle. */
const QUEUE_DEPTH = 2;

/** Simulates a non-empty range of seeds on worker threads. Throws a `UserError` for problems that the user can fix. */
export async function runSimulatedBatch(
  seeds: readonly number[],
  options: SimulatedBatchOptions,
): Promise<SimulatedBatch> {
  const pool = new WorkerPool(seeds, options);
  try {
    return await pool.run();
  } finally {
    await pool.close();
  }
}

class WorkerPool {
  readonly #seeds: readonly number[];
  readonly #options: SimulatedBatchOptions;
  readonly #workers: Worker[] = [];
  /** The results that are waiting for those of earlier seeds, by index. */
  readonly #buffered = new Map<number, SimulatedSeed>();
  readonly #sums = new SimulatedSums();
  readonly #startedAt = performance.now();
  readonly #end = Promise.withResolvers<void>();
  #next = 0;
  /** The index of the first invalid seed. No later seed is started or counted. */
  #stopAt = Infinity;
  #open = 0;
  /** The number of seeds that have been added to the totals. */
  #counted = 0;

  constructor(seeds: readonly number[], options: SimulatedBatchOptions) {
    this.#seeds = seeds;
    this.#options = options;
  }

  async run(): Promise<SimulatedBatch> {
    const { interrupt, abort, workers = availableParallelism() } = this.#options;
    const onInterrupt = (): void => this.#checkEnd();
    const onAbort = (): void => this.#end.reject(abort.reason);
    interrupt.addEventListener('abort', onInterrupt, { once: true });
    abort.addEventListener('abort', onAbort, { once: true });
    for (let i = 0; i < Math.min(workers, this.#seeds.length); i++) this.#start();
    this.#checkEnd();
    try {
      await this.#end.promise;
    } finally {
      interrupt.removeEventListener('abort', onInterrupt);
      abort.removeEventListener('abort', onAbort);
    }
    return this.#result();
  }

  async close(): Promise<void> {
    await Promise.all(this.#workers.map((worker) => worker.terminate()));
  }

  #start(): void {
    const entry = new URL(`./simulate-worker${extname(import.meta.url)}`, import.meta.url);
    const { request, logPatterns, knownSignatures } = this.#options;
    const workerData: SimulateJob = { request, logPatterns, knownSignatures };
    const worker = new Worker(entry, { workerData });
    this.#workers.push(worker);
    worker.on('message', (response: WorkerResponse) => {
      this.#open--;
      if (response.type === 'refused')
        this.#end.reject(new UserError(response.message, response.hint));
      else this.#take(response.seed);
      this.#dispatch(worker);
      this.#checkEnd();
    });
    worker.on('error', (error) => this.#end.reject(error));
    for (let i = 0; i < QUEUE_DEPTH; i++) this.#dispatch(worker);
  }

  #dispatch(worker: Worker): void {
    if (this.#isExhausted()) return;
    this.#open++;
    worker.postMessage(this.#seeds[this.#next++]);
  }

  #isExhausted(): boolean {
    const { interrupt, abort } = this.#options;
    return (
      this.#next >= Math.min(this.#seeds.length, this.#stopAt) || interrupt.aborted || abort.aborted
    );
  }

  /** Records the result of a seed. Results arrive in any order but are counted in seed order. */
  #take(seed: SimulatedSeed): void {
    const index = seed.seed - (this.#seeds[0] as number);
    this.#buffered.set(index, seed);
    if (acceptKnown(seed).valid === false) this.#stopAt = Math.min(this.#stopAt, index);
    for (;;) {
      const next = this.#buffered.get(this.#counted);
      if (next === undefined || this.#counted > this.#stopAt) break;
      this.#buffered.delete(this.#counted++);
      this.#sums.take(next);
      this.#options.onSeed?.(this.#totals());
    }
  }

  #totals(): SimulatedTotals {
    const wallMs = performance.now() - this.#startedAt;
    return {
      ...this.#sums.totals,
      of: this.#seeds.length,
      wallMs,
      workers: this.#workers.length,
    };
  }

  /**
   * Ends the batch once every seed up to the first invalid one has finished. An interrupt abandons the running seeds,
   * which may take arbitrarily long, unless a later seed is already known to be invalid, because that result must not
   * be lost.
   */
  #checkEnd(): void {
    const isAbandoned = this.#options.interrupt.aborted && this.#stopAt === Infinity;
    const isComplete = this.#isExhausted() && (this.#open === 0 || this.#counted > this.#stopAt);
    if (isAbandoned || isComplete) this.#end.resolve();
  }

  #result(): SimulatedBatch {
    const { kept, effective: effectiveFaults } = this.#sums;
    const interrupted = this.#options.interrupt.aborted;
    return {
      ...this.#sums.overallVerdict(!this.#options.allowMissingFaults),
      seeds: kept,
      bitten: effectiveFaults,
      totals: this.#totals(),
      interrupted,
    };
  }
}
