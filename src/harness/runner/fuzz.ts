/** The library form of `hermes fuzz`. */
import type { Verdict } from '../../checkers/verdict.ts';
import { DEFAULT_STORE, checkStoreWritable } from '../../history/store.ts';
import { freshSeed } from './fuzz-batch.ts';
import { fuzzRun } from './fuzz-run.ts';
import { compilePatterns } from '../../checkers/analyze/log-patterns.ts';
import type { PlanRequest } from '../plan/plan-request.ts';
import { prepareTest } from '../plan/test-setup.ts';

/** The flags of `hermes fuzz`, in camel case. All of them are optional. */
export interface FuzzOptions extends PlanRequest {
  /** The name of a built-in target, or the path of a user's target. It is an alias of `system`. */
  readonly target?: string | undefined;
  /** The seed, which is part of the run directory's name. The default is random. */
  readonly seed?: number;
  /** The directory for recorded runs. The default is `histories`. */
  readonly store?: string;
  /** Allows a valid verdict even if a kind of fault never took effect. */
  readonly allowMissingFaults?: boolean;
  /** Stops the workload and the faults as soon as the history is invalid. */
  readonly stopOnViolation?: boolean;
  /** Regular expressions that no line of the nodes' logs may match. */
  readonly logPatterns?: readonly string[];
  /** The time limit for the check, in seconds. There is none by default. */
  readonly checkTimeLimitS?: number;
  /** Aborting this signal cleans up and rejects the promise with the signal's reason. */
  readonly signal?: AbortSignal;
}

/**
 * Starts a system, runs the workload and the faults, checks the history and stops the system. It rejects for problems
 * that the caller can fix, such as an unknown name or missing privileges; a failed run resolves to a verdict.
 */
export async function fuzz(request: FuzzOptions = {}): Promise<{ verdict: Verdict; dir: string }> {
  compilePatterns(request.logPatterns);
  const store = request.store ?? DEFAULT_STORE;
  checkStoreWritable(store);
  const setup = await prepareTest({ ...request, system: request.system ?? request.target });
  const seed = request.seed ?? freshSeed();
  const options = {
    store,
    keep: 'never',
    allowMissingFaults: request.allowMissingFaults ?? false,
    stopOnViolation: request.stopOnViolation ?? false,
    logPatterns: request.logPatterns,
    check: { timeLimitS: request.checkTimeLimitS, memoryMb: undefined },
    interrupt: new AbortController().signal,
    abort: request.signal ?? new AbortController().signal,
  } as const;
  const { verdict, directory } = await fuzzRun(setup, seed, options, {});
  return { verdict, dir: directory.dir };
}
