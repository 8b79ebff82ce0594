/** The library form of `hermes fuzz`. */
import type { Verdict } from '../../checkers/verdict.ts';
import { DEFAULT_STORE, checkStoreWritable } from '../../history/store.ts';
import { freshSeed } from './fuzz-batch.ts';
import { fuzzRun } from './fuzz-run.ts';
import { compilePatterns } from '../../checkers/analyze/log-patterns.ts';
import type { OptionInputs } from '../options/option.ts';
import { PLAN_OPTIONS, RUN_OPTIONS } from '../options/option-table.ts';
import { readOptions } from '../options/read-options.ts';
import { prepareTest } from '../plan/test-setup.ts';

/** The flags of `hermes fuzz`, in camel case. All of them are optional. */
export interface FuzzOptions
  extends OptionInputs<typeof PLAN_OPTIONS>, OptionInputs<typeof RUN_OPTIONS> {
  /** Aborting this signal cleans up and rejects the promise with the signal's reason. */
  readonly signal?: AbortSignal;
}

/**
 * Starts a system, runs the workload and the faults, checks the history and stops the system. It rejects for problems
 * that the caller can fix, such as an unknown name or missing privileges; a failed run resolves to a verdict.
 */
export async function fuzz(given: FuzzOptions = {}): Promise<{ verdict: Verdict; dir: string }> {
  const request = readOptions(RUN_OPTIONS, { ...given });
  compilePatterns(request.logPatterns);
  const store = request.store ?? DEFAULT_STORE;
  checkStoreWritable(store);
  const setup = await prepareTest(readOptions(PLAN_OPTIONS, { ...given }));
  const seed = request.seed ?? freshSeed();
  const options = {
    store,
    keep: 'never',
    allowMissingFaults: request.allowMissingFaults ?? false,
    stopOnViolation: request.stopOnViolation ?? false,
    logPatterns: request.logPatterns,
    check: { timeLimitS: request.checkTimeLimitS, memoryMb: request.checkMemoryMb },
    interrupt: new AbortController().signal,
    abort: given.signal ?? new AbortController().signal,
  } as const;
  const { verdict, directory } = await fuzzRun(setup, seed, options, {});
  return { verdict, dir: directory.dir };
}
