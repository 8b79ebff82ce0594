/** Holds trials until a job is free, and shares the jobs equally among the symptoms that the trials look for. */
import type { TrialResult } from './classify-trial.ts';
import type { JobLimit } from './job-limit.ts';
import type { SoughtFailure } from './symptom.ts';

export interface QueuedTrial<T> {
  readonly candidate: T;
  /** Never rejects, because the outcome goes to the caller of `add`. */
  run(): Promise<void>;
}

export class TrialQueue<T extends SoughtFailure> {
  readonly #waiting = new Set<QueuedTrial<T>>();
  readonly #onAdded: () => void;
  /** The number of trials that have started for each symptom. */
  readonly #started = new Map<string, number>();

  constructor(onAdded: () => void) {
    this.#onAdded = onAdded;
  }

  get isEmpty(): boolean {
    return this.#waiting.size === 0;
  }

  /** Resolves with null if `stop` is aborted while the trial is waiting. */
  add(
    candidate: T,
    stop: AbortSignal,
    run: () => Promise<TrialResult | null>,
  ): Promise<TrialResult | null> {
    const { promise, resolve, reject } = Promise.withResolvers<TrialResult | null>();
    const trial = { candidate, run: () => run().then(resolve, reject) };
    stop.addEventListener('abort', () => this.#waiting.delete(trial) && resolve(null));
    this.#waiting.add(trial);
    this.#onAdded();
    return promise;
  }

  /** Removes the trial that has waited longest, among those of the symptoms that have had the fewest. */
  take(): QueuedTrial<T> | undefined {
    const countStarted = ({ candidate }: QueuedTrial<T>): number =>
      this.#started.get(candidate.symptom) ?? 0;
    const [trial] = [...this.#waiting].toSorted((a, b) => countStarted(a) - countStarted(b));
    if (trial === undefined) return undefined;
    this.#waiting.delete(trial);
    this.#started.set(trial.candidate.symptom, countStarted(trial) + 1);
    return trial;
  }
}

/** Returns a queue that starts its own trials, as many at once as `jobs` allows. */
export function createDrainingQueue<T extends SoughtFailure>(
  jobs: Pick<JobLimit, 'limit' | 'record'>,
): TrialQueue<T> {
  const createdAtMs = performance.now();
  const queue = new TrialQueue<T>(admit);
  let running = 0;
  function admit(): void {
    for (let trial; running < jobs.limit && (trial = queue.take());) void perform(trial);
  }
  async function perform(trial: QueuedTrial<T>): Promise<void> {
    const startMs = performance.now() - createdAtMs;
    running++;
    await trial.run();
    running--;
    const endMs = performance.now() - createdAtMs;
    // Without a backlog, idle processors do not show that the machine can hold more jobs than the limit.
    if (!queue.isEmpty) jobs.record({ startMs, endMs, overloaded: false });
    admit();
  }
  return queue;
}
