/** Implements `hermes check`: locates the given histories and checks each one in a worker thread. */
import { availableParallelism } from 'node:os';
import { basename, relative } from 'node:path';
import { inOrder } from '../../base/in-order.ts';
import { shellWord } from '../../base/shell-word.ts';
import { UserError } from '../../base/user-error.ts';
import type { Unknown } from '../verdict.ts';
import { type Located, locate } from '../../history/store.ts';
import { type CheckDocument, choicesOf, documentOf, refuseIdle } from './check-document.ts';
import { type CheckLimits, FileChecker, checkFile, secondsFor } from './check-in-worker.ts';
import type { CheckJob, Checked } from './checked.ts';

export interface CheckOptions extends Omit<CheckJob, 'path'> {
  readonly store: string;
  readonly limits: CheckLimits;
  /** The flags as the user typed them, each with its value. They are repeated in `again`. */
  readonly typed?: readonly string[];
}

export interface FileReport {
  readonly located: Located;
  readonly job: CheckJob;
  readonly checked: Checked;
  /** The command line that repeats the check. */
  readonly again: string;
  /** The same command line with a higher limit, if the check reached a limit. */
  readonly tryLine: string | undefined;
  readonly document: CheckDocument;
  /** The path of the HTML report. */
  readonly page?: string | undefined;
  /** The directory that contains the anomaly diagrams. */
  readonly drawings?: string | undefined;
}

/** The failure to read or check one of several histories. */
export interface Unread {
  readonly file: string;
  readonly error: UserError;
}

/** Checks one history in the worker of `checker`, or in a new worker. Throws a `UserError` for invalid input. */
export async function checkArgument(
  argument: string | undefined,
  { store, limits, typed = [], ...asked }: CheckOptions,
  checker?: FileChecker,
): Promise<FileReport> {
  const located = await locate(argument, store);
  const path = located.history;
  const job = { ...asked, path };
  const checked = await (checker === undefined ? checkFile(job, limits) : checker.check(job));
  const { verdict } = checked;
  refuseIdle(job, checked, shownPath(path));
  const file = located.pipe ?? path;
  const line = `hermes check ${file === '/dev/stdin' ? '-' : shellWord(file)}`;
  const again = [line, ...typed].join(' ');
  const more = verdict.valid === 'unknown' ? moreRoom(verdict.reason, job, limits) : undefined;
  const [raised] = more?.split(' ') ?? [];
  const kept = typed.filter((flag) => !flag.startsWith(`${raised} `));
  const tryLine = more && [line, ...kept, more].join(' ');
  const document = documentOf(file, checked, choicesOf(job, checked), filesOf(located));
  return { located, job, checked, again, tryLine, document };
}

/** Returns the path relative to the working directory if it is inside it. */
export function shownPath(path: string): string {
  const short = relative(process.cwd(), path);
  return short === '' || short.startsWith('..') ? path : short;
}

/** Above this number of histories, they are checked in parallel. */
const FEW = 4;

/**
 * Locates and checks histories, and yields the reports in argument order. With several histories, a `UserError` is
 * yielded as a `FileFailure` and the remaining ones are still checked. With a single history, the error is thrown.
 */
export async function* checkArguments(
  wanted: readonly (string | undefined)[],
  options: CheckOptions,
): AsyncGenerator<FileReport | Unread, void> {
  const several = wanted.length > FEW;
  const { limits } = options;
  const { workers = availableParallelism() } = limits;
  // Parallelize either across histories or across the keys of one history, but not both.
  const each = several ? { ...limits, workers: 1 } : limits;
  const checkers = Array.from(
    { length: several ? workers : 1 },
    () => new FileChecker(each, { soon: !several }),
  );
  const check = (argument: string | undefined, lane: number): Promise<FileReport | Unread> =>
    checkArgument(argument, options, checkers[lane]).catch((error: unknown) => {
      if (wanted.length === 1 || !(error instanceof UserError)) throw error;
      const file = argument ?? options.store;
      return { file, error: new UserError(namingFile(error.message, file), error.hint) };
    });
  try {
    yield* inOrder(wanted, checkers.length, check);
  } finally {
    await Promise.all(checkers.map((checker) => checker.close()));
  }
}

/**
 * Adds the file's path to the message, because many histories are named `history.edn` and differ only in their
 * directory.
 */
function namingFile(message: string, file: string): string {
  const name = basename(file);
  if (message.startsWith(name)) return `${shownPath(file)}${message.slice(name.length)}`;
  return message.includes(name) ? message : `${shownPath(file)}: ${message}`;
}

/** Returns the flag that raises the limit that was reached. */
function moreRoom(
  reason: Unknown['reason'],
  { path, request: { limits = {} } }: CheckJob,
  given: CheckLimits,
): string | undefined {
  const { memoryMb } = given;
  switch (reason) {
    case 'budget':
      return `--steps ${10 * (limits.steps ?? 1_000_000)}`;
    case 'time':
      return `--time-limit ${10 * (secondsFor(path, given) ?? 60)}`;
    case 'memory':
      return memoryMb === undefined ? '--memory 8g' : `--memory ${2 * memoryMb}m`;
    default:
      return undefined;
  }
}

export function isRead(report: FileReport | Unread): report is FileReport {
  return 'document' in report;
}

function filesOf({ history, run }: Located): CheckDocument['files'] {
  if (run === undefined) return { history };
  return { dir: run.dir, history, plan: run.plan, results: run.results };
}
