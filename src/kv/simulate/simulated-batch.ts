/**
 * Runs many simulated seeds on all cores, up to the first that is invalid: the lowest such seed, whichever worker
 * finished first. A seed without a verdict does not end the batch.
 */
import { availableParallelism } from 'node:os';
import { extname } from 'node:path';
import { Worker } from 'node:worker_threads';
import { UserError } from '../../base/user-error.ts';
import type { Verdict } from '../../checkers/verdict.ts';
import type { Stops } from '../../harness/runner/stops.ts';
import type { SimulateAnswer, SimulateJob } from './simulate-worker.ts';
import type { SimulatedSeed } from './simulated-seed.ts';
import { SimulatedSums, type SimulatedTotals } from './simulated-sums.ts';

export interface SimulatedBatchOptions extends SimulateJob, Stops {
  /** A kind of fault that had no effect in any seed does not make the verdict unknown. */
  readonly allowMissingFaults: boolean;
  /** Threads. Default: as many as the machine has cores. */
  readonly workers?: number | undefined;
  /** Called after each seed, in the order of the seeds. */
  readonly onSeed?: (sofar: SimulatedTotals) => void;
}

export interface SimulatedBatch {
  /** The worst of all seeds. */
  readonly valid: Verdict['valid'];
  /**
   * In the order of the seeds, up to the invalid one that ended the batch. Of very many seeds only the first thousand
   * and those that are not valid are kept.
   */
  readonly seeds: readonly SimulatedSeed[];
  readonly totals: SimulatedTotals;
  /** Faults that had an effect, by kind. */
  readonly bitten: Readonly<Record<string, number>>;
  /** Kinds of which no fault had an effect in any seed, though some were asked for. */
  readonly toothless: readonly string[];
  /** True: the batch was cut short on request. */
  readonly interrupted: boolean;
}

/** Seeds that a worker is given in advance, so that it never waits. */
const AHEAD = 2;

/** `seeds` is a range, not empty. Throws a `UserError` for what a person can mend. */
export async function simulatedBatch(
  seeds: readonly number[],
  options: SimulatedBatchOptions,
): Promise<SimulatedBatch> {
  const pool = new Pool(seeds, options);
  try {
    return await pool.run();
  } finally {
    await pool.close();
  }
}

class Pool {
  readonly #seeds: readonly number[];
  readonly #o: SimulatedBatchOptions;
  readonly #workers: Worker[] = [];
  /** Results that wait for those of earlier seeds, by place. */
  readonly #found = new Map<number, SimulatedSeed>();
  readonly #sums = new SimulatedSums();
  readonly #began = performance.now();
  readonly #end = Promise.withResolvers<void>();
  #next = 0;
  /** Place of the first seed that ends the batch: none after it is begun or counted. */
  #stopAt = Infinity;
  #open = 0;
  /** Seeds whose results are in the sums. */
  #taken = 0;

  constructor(seeds: readonly number[], options: SimulatedBatchOptions) {
    this.#seeds = seeds;
    this.#o = options;
  }

  async run(): Promise<SimulatedBatch> {
    const { interrupt, abort, workers = availableParallelism() } = this.#o;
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
    const { request, logPatterns } = this.#o;
    const workerData: SimulateJob = { request, logPatterns };
    const worker = new Worker(entry, { workerData });
    this.#workers.push(worker);
    worker.on('message', (answer: SimulateAnswer) => {
      this.#open--;
      if (answer.type === 'refused') this.#end.reject(new UserError(answer.message, answer.hint));
      else this.#take(answer.seed);
      this.#give(worker);
      this.#checkEnd();
    });
    worker.on('error', (error) => this.#end.reject(error));
    for (let i = 0; i < AHEAD; i++) this.#give(worker);
  }

  #give(worker: Worker): void {
    if (this.#over()) return;
    this.#open++;
    worker.postMessage(this.#seeds[this.#next++]);
  }

  #over(): boolean {
    const { interrupt, abort } = this.#o;
    return (
      this.#next >= Math.min(this.#seeds.length, this.#stopAt) || interrupt.aborted || abort.aborted
    );
  }

  /** Results come in any order, and are counted in the order of the seeds. */
  #take(seed: SimulatedSeed): void {
    const place = seed.seed - (this.#seeds[0] as number);
    this.#found.set(place, seed);
    if (seed.valid === false) this.#stopAt = Math.min(this.#stopAt, place);
    for (;;) {
      const next = this.#found.get(this.#taken);
      if (next === undefined || this.#taken > this.#stopAt) break;
      this.#found.delete(this.#taken++);
      this.#sums.take(next);
      this.#o.onSeed?.(this.#totals());
    }
  }

  #totals(): SimulatedTotals {
    const wallMs = performance.now() - this.#began;
    return {
      ...this.#sums.totals,
      of: this.#seeds.length,
      wallMs,
      workers: this.#workers.length,
    };
  }

  /**
   * The batch is over when no seed before its end is still running. An interrupt abandons the running seeds, which may
   * take arbitrarily long, unless a later seed is already known to be invalid: that result must not be lost.
   */
  #checkEnd(): void {
    const abandoned = this.#o.interrupt.aborted && this.#stopAt === Infinity;
    const complete = this.#over() && (this.#open === 0 || this.#taken > this.#stopAt);
    if (abandoned || complete) this.#end.resolve();
  }

  #result(): SimulatedBatch {
    const { kept, bitten } = this.#sums;
    const interrupted = this.#o.interrupt.aborted;
    return {
      ...this.#sums.judge(!this.#o.allowMissingFaults && !interrupted),
      seeds: kept,
      bitten,
      totals: this.#totals(),
      interrupted,
    };
  }
}
