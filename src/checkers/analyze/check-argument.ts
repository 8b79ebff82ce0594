/** Implements `hermes check`: locates the given histories and checks each one in a worker thread. */
import { availableParallelism } from 'node:os';
import { basename, relative } from 'node:path';
import { given } from '../../base/given.ts';
import { mapConcurrently } from '../../base/map-concurrently.ts';
import { shellQuote } from '../../base/shell-quote.ts';
import { UserError } from '../../base/user-error.ts';
import { findKnownFailures, revealUnknown } from '../known-failures.ts';
import { getDefaultStepLimit } from '../linearizability/frontier/limits.ts';
import type { Unknown } from '../verdict.ts';
import { findJepsenRun } from '../../history/jepsen-run.ts';
import { type Located, locate } from '../../history/store.ts';
import {
  type CheckDocument,
  describeChoices,
  buildDocument,
  rejectInapplicableFlags,
} from './check-document.ts';
import { type CheckLimits, FileChecker, checkFile, timeLimitFor } from './check-in-worker.ts';
import type { CheckJob, CheckResult } from './check-types.ts';
import { restoreMaskedVerdict } from './masked-verdict.ts';
import { addRunFindings } from './run-findings.ts';

export interface CheckOptions extends Omit<CheckJob, 'path'> {
  readonly store: string;
  readonly limits: CheckLimits;
  readonly knownSignatures?: readonly string[];
  /**
   * The flags as the user typed them, each with its value. They are included in the printed command that repeats the
   * check.
   */
  readonly typed?: readonly string[];
}

export interface FileReport {
  readonly located: Located;
  readonly job: CheckJob;
  readonly checked: CheckResult;
  /** The command line that repeats the check. */
  readonly again: string;
  /** The command line that repeats the check with a higher limit, if the check reached a limit. */
  readonly tryLine: string | undefined;
  readonly document: CheckDocument;
  /** The path of the HTML report. */
  readonly page?: string | undefined;
  /** The directory that contains the anomaly diagrams. */
  readonly drawings?: string | undefined;
}

/** The failure to read or check one of several histories. */
export interface FileFailure {
  readonly file: string;
  readonly error: UserError;
}

/** Checks one history in the worker of `checker`, or in a new worker. Throws a `UserError` for invalid input. */
export async function checkArgument(
  argument: string | undefined,
  options: CheckOptions,
  checker?: FileChecker,
): Promise<FileReport> {
  return checkLocated(await locate(argument, options.store), argument, options, checker);
}

/** Checks the history that an argument refers to. */
export async function checkLocated(
  location: Located,
  argument: string | undefined,
  { store: _, limits, typed = [], knownSignatures, ...jobOptions }: CheckOptions,
  checker?: FileChecker,
): Promise<FileReport> {
  const path = location.history;
  const job = { ...jobOptions, path, parts: location.parts, jepsenRun: await findJepsenRun(path) };
  const ofHistory = await (checker === undefined ? checkFile(job, limits) : checker.check(job));
  const { verdict } = ofHistory;
  rejectInapplicableFlags(job, ofHistory, displayPath(path));
  const isHistoryNamed = argument !== undefined && basename(argument) === basename(path);
  const ofRun = await (ofHistory.shown.header.dependsOnSecrets === true
    ? restoreMaskedVerdict(ofHistory, location.run)
    : addRunFindings(ofHistory, location.run, isHistoryNamed));
  const revealed = revealUnknown(ofRun.verdict, knownSignatures);
  const counts = revealed.valid === true && given({ succeeded: ofRun.outcomes?.succeeded });
  const result = { ...ofRun, verdict: { ...revealed, ...counts } };
  const file = location.pipe ?? path;
  const words = (location.parts ?? [file === '/dev/stdin' ? '-' : file]).map(shellQuote);
  const command = `hermes check ${words.join(' ')}`;
  const again = [command, ...typed].join(' ');
  const limitFlag = verdict.valid === 'unknown' ? higherLimitFlag(verdict, job, limits) : undefined;
  const [raisedFlag] = limitFlag?.split(' ') ?? [];
  const otherFlags = typed.filter((flag) => !flag.startsWith(`${raisedFlag} `));
  const tryLine = limitFlag && [command, ...otherFlags, limitFlag].join(' ');
  const document = {
    ...buildDocument(file, result, describeChoices(job, result), listFiles(location)),
    ...given({ known: findKnownFailures(result.verdict, knownSignatures) }),
  };
  return { located: location, job, checked: result, again, tryLine, document };
}

/** Returns the path relative to the working directory if it is inside it. */
export function displayPath(path: string): string {
  const relativePath = relative(process.cwd(), path);
  return relativePath === '' || relativePath.startsWith('..') ? path : relativePath;
}

/** If more than this many histories are given, they are checked in parallel. */
const PARALLEL_THRESHOLD = 4;

/**
 * Locates and checks histories, and yields the reports in argument order. With several histories, a `UserError` is
 * yielded as a `FileFailure` and the remaining ones are still checked. With a single history, the error is thrown.
 */
export async function* checkArguments(
  paths: readonly (string | undefined)[],
  options: CheckOptions,
): AsyncGenerator<FileReport | FileFailure, void> {
  const isParallel = paths.length > PARALLEL_THRESHOLD;
  const { limits } = options;
  const { workers = availableParallelism() } = limits;
  // Parallelize either across histories or across the keys of one history, but not both.
  const limitsPerChecker = isParallel ? { ...limits, workers: 1 } : limits;
  const checkers = Array.from(
    { length: isParallel ? workers : 1 },
    () => new FileChecker(limitsPerChecker, { inlineSmallFiles: !isParallel }),
  );
  const check = (
    argument: string | undefined,
    checkerIndex: number,
  ): Promise<FileReport | FileFailure> =>
    checkArgument(argument, options, checkers[checkerIndex]).catch((error: unknown) => {
      if (paths.length === 1 || !(error instanceof UserError)) throw error;
      const file = argument ?? options.store;
      return { file, error: new UserError(prefixWithPath(error.message, file), error.hint) };
    });
  try {
    yield* mapConcurrently(paths, checkers.length, check);
  } finally {
    await Promise.all(checkers.map((checker) => checker.close()));
  }
}

/**
 * Adds the file's path to the message, because many histories are named `history.edn` and differ only in their
 * directory.
 */
function prefixWithPath(message: string, file: string): string {
  const name = basename(file);
  if (message.startsWith(name)) return `${displayPath(file)}${message.slice(name.length)}`;
  return message.includes(name) ? message : `${displayPath(file)}: ${message}`;
}

/** Returns the flag that raises the limit that was reached. */
function higherLimitFlag(
  { reason, operations }: Unknown,
  job: CheckJob,
  checkLimits: CheckLimits,
): string | undefined {
  const { limits = {} } = job.request;
  const { memoryMb } = checkLimits;
  switch (reason) {
    case 'budget':
      // No key has more operations than the history, and WGL's default is lower than the frontier search's.
      return `--steps ${10 * (limits.steps ?? getDefaultStepLimit(operations))}`;
    case 'time':
      return `--check-time-limit ${10 * (timeLimitFor(job, checkLimits) ?? 60)}`;
    case 'memory':
      return memoryMb === undefined ? '--check-memory 8g' : `--check-memory ${2 * memoryMb}m`;
    default:
      return undefined;
  }
}

export function isFileReport(report: FileReport | FileFailure): report is FileReport {
  return 'document' in report;
}

function listFiles({ history, run }: Located): CheckDocument['files'] {
  if (run === undefined) return { history };
  return { dir: run.dir, history, plan: run.plan, results: run.results };
}
