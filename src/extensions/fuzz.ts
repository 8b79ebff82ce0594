/** The library form of `hermes fuzz`. */
import { UserError } from '../base/user-error.ts';
import type { Checker, Model, NondeterministicModel } from '../checkers/checker.ts';
import type { Verdict } from '../checkers/verdict.ts';
import { DEFAULT_STORE, checkStoreWritable } from '../history/store.ts';
import { freshSeed } from '../runner/fuzz-batch.ts';
import { fuzzRun } from '../runner/fuzz-run.ts';
import { compilePatterns } from '../checkers/analyze/log-patterns.ts';
import type { Workload } from '../runner/clients/workload.ts';
import type { Nemesis } from '../nemesis/custom-schedule.ts';
import {
  describeObjects,
  extractObjects,
  listObjectFlags,
} from '../runner/options/given-objects.ts';
import type { OptionInputs } from '../runner/options/option.ts';
import { PLAN_OPTIONS, RUN_OPTIONS } from '../runner/options/option-table.ts';
import { readOptions } from '../runner/options/read-options.ts';
import { prepareTest } from './extensions.ts';
import type { Target } from '../cluster/target.ts';
import { adoptTest, type LoadedTest } from './test-file/load-test.ts';
import type { Test } from './test-file/test.ts';
import { passOnUserErrors } from './test-file/user-code.ts';
import type { TestRequest } from './test-file/extension.ts';

type OneOrMore<T> = T | readonly T[];

/** These options also accept an object in place of its file. Such a run cannot be replayed or shrunk. */
interface ObjectOptions {
  readonly target?: string | Target<unknown> | undefined;
  readonly workload?: string | Workload<unknown, unknown> | undefined;
  readonly nemesis?: OneOrMore<string | Nemesis> | undefined;
  readonly checker?: OneOrMore<string | Checker<unknown>> | undefined;
  readonly model?:
    | string
    | Model<unknown, unknown>
    | NondeterministicModel<unknown, unknown>
    | undefined;
}

/** The flags of `hermes fuzz`, in camel case. All of them are optional. */
export interface FuzzOptions
  extends
    ObjectOptions,
    Omit<OptionInputs<typeof PLAN_OPTIONS>, keyof ObjectOptions>,
    OptionInputs<typeof RUN_OPTIONS> {
  /** Aborting this signal cleans up and rejects the promise with the signal's reason. */
  readonly signal?: AbortSignal;
}

interface FuzzResult {
  readonly verdict: Verdict;
  /** The directory of the run, which holds its history, logs and report. */
  readonly dir: string;
}

/**
 * Starts a system, runs the workload and the faults, checks the history and stops the system. It rejects for problems
 * that the caller can fix, such as an unknown name or missing privileges; a failed run resolves to a verdict. The first
 * argument is a test or options, and `overrides` takes precedence over it.
 */
export async function fuzz(
  subject: Test | FuzzOptions = {},
  overrides: FuzzOptions = {},
): Promise<FuzzResult> {
  if (!('actions' in subject)) return fuzzOnce({ ...subject, ...overrides }, undefined);
  const test = await adoptTest(subject);
  return passOnUserErrors(() => fuzzOnce(overrides, test));
}

async function fuzzOnce(given: FuzzOptions, test: LoadedTest | undefined): Promise<FuzzResult> {
  const request = { ...test?.options, ...readOptions(RUN_OPTIONS, { ...given }) };
  compilePatterns(request.logPatterns);
  const store = request.store ?? DEFAULT_STORE;
  checkStoreWritable(store);
  const setup = await prepareTest(readRequest(given, test));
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

function readRequest(given: FuzzOptions, test: LoadedTest | undefined): TestRequest {
  const unsaved = test?.module === undefined ? test?.value : undefined;
  const { options, objects } = extractObjects({ ...given }, unsaved);
  const request = { ...test?.options, ...readOptions(PLAN_OPTIONS, options), loadedTest: test };
  if (objects !== undefined && request.exact === true)
    throw new UserError(
      `the guest of an exact run can load only files, but ${describeObjects(listObjectFlags(objects))}.`,
      'Move each object to a file, and give its path.',
    );
  return { ...request, objects };
}
