/** Runs batches of trials, and counts their outcomes for each candidate, which is a recipe or a plan. */
import { setMaxListeners } from 'node:events';
import { mapConcurrently } from '../../base/map-concurrently.ts';
import type { FailedTrial, TrialResult } from './classify-trial.ts';

export interface BatchOptions<T> {
  /** Runs one trial. If `stop` aborts it, it may reject or resolve with null. */
  readonly run: (candidate: T, stop: AbortSignal) => Promise<TrialResult | null>;
  /** The largest number of trials that a batch submits at once. Concurrent batches therefore take turns. */
  readonly width: number;
  readonly stop: AbortSignal;
  /** Whether an inconclusive trial is repeated once, which is the default. */
  readonly retries?: boolean;
}

/** Trials that were inconclusive do not count. */
export interface Counts {
  readonly failures: number;
  readonly tries: number;
}

/** A candidate with the results of its trials. */
export class Sample<T> implements Counts {
  readonly candidate: T;
  readonly failed: FailedTrial[] = [];
  passes = 0;
  inconclusive = 0;

  constructor(candidate: T) {
    this.candidate = candidate;
  }

  get failures(): number {
    return this.failed.length;
  }

  get tries(): number {
    return this.failures + this.passes;
  }
}

/**
 * Runs a trial for each entry. It aborts the rest as soon as `isDone` returns true or a trial rejects, and returns or
 * throws only after their clusters have been removed.
 */
export async function runBatch<T>(
  batch: readonly Sample<T>[],
  { run, width, stop, retries = true }: BatchOptions<T>,
  isDone: () => boolean = () => false,
): Promise<void> {
  const done = new AbortController();
  const error = new AbortController();
  const signal = AbortSignal.any([stop, done.signal, error.signal]);
  setMaxListeners(0, signal);
  const perform = async (sample: Sample<T>, mayRetry = retries): Promise<void> => {
    const result = signal.aborted ? null : await run(sample.candidate, signal);
    if (result === null) return;
    if (result.outcome === 'inconclusive') {
      sample.inconclusive++;
      return mayRetry ? perform(sample, false) : undefined;
    }
    if (result.outcome === 'failed') sample.failed.push(result);
    else sample.passes++;
    if (isDone()) done.abort();
  };
  const onError = (reason: unknown): void => {
    if (!signal.aborted) error.abort(reason);
  };
  for await (const _ of mapConcurrently(batch, width, (each) => perform(each).catch(onError)));
  error.signal.throwIfAborted();
}

/** Runs the batch until a trial fails, and returns the samples that have failed by then. */
export async function runUntilFailure<T>(
  batch: readonly Sample<T>[],
  options: BatchOptions<T>,
): Promise<Sample<T>[]> {
  const listFailed = (): Sample<T>[] => batch.filter(({ failures }) => failures > 0);
  await runBatch(batch, options, () => listFailed().length > 0);
  return listFailed();
}
