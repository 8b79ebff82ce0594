/**
 * Checks a history in a worker thread under time and memory limits. A check that exceeds a limit is terminated with an
 * unknown verdict. Only small histories are checked in the calling thread.
 */
import { statSync } from 'node:fs';
import { availableParallelism, totalmem } from 'node:os';
import { extname } from 'node:path';
import type { Worker } from 'node:worker_threads';
import { setLongTimeout } from '../../base/timers.ts';
import { plural } from '../../base/format.ts';
import { isPath } from '../../base/modules/user-module.ts';
import { UserError } from '../../base/user-error.ts';
import type { CheckProgress } from '../linearizable.ts';
import { findUndecided, toRemainder } from '../undecided.ts';
import type { Invalid, Unknown } from '../verdict.ts';
import type { CheckResult, CheckJob } from './check-types.ts';
import { KeyHelpers } from './key-helpers.ts';
import type { KeyQueue } from './key-queue.ts';
import type { HelperMessage } from './parallel-keys.ts';
import { initialHeapMb, restoreFlags, startWorker } from './start-worker.ts';

export interface CheckLimits {
  /** The wall-clock limit in seconds, or undefined for no limit. */
  readonly timeLimitS: number | undefined;
  /** Additional seconds allowed per gigabyte of the file. Defaults to 0. */
  readonly secondsPerGb?: number | undefined;
  /** Called a few times a second with the progress of the check. */
  readonly onProgress?: ((progress: CheckProgress) => void) | undefined;
  /** The heap limit in megabytes. Defaults to Node's limit. */
  readonly memoryMb: number | undefined;
  /** The maximum number of threads that check the keys of one history. Defaults to the number of cores. */
  readonly workers?: number | undefined;
}

type JobFiles = Pick<CheckJob, 'path' | 'parts'>;

/** A message from the main thread to the checker worker. */
export type CheckTask =
  /** Starts a check. `helpers` is the number of additional threads that the worker may request. */
  | { readonly type: 'check'; readonly job: CheckJob; readonly helpers: number }
  | { readonly type: 'news'; readonly news: HelperMessage };

/** A message from the checker worker to the main thread. */
export type WorkerMessage =
  | ({ readonly type: 'checked' } & CheckResult)
  | { readonly type: 'progress'; readonly progress: CheckProgress }
  /** Asks the main thread to start `count` helper threads, which check the keys in the queue `share`. */
  | { readonly type: 'help'; readonly share: KeyQueue; readonly count: number }
  | { readonly type: 'refused'; readonly message: string; readonly hint: string | undefined };

/** Checks one file. A crashed check yields `unknown`, and an invalid file or model throws a `UserError`. */
export async function checkFile(job: CheckJob, limits: CheckLimits): Promise<CheckResult> {
  const checker = new FileChecker(limits);
  try {
    return await checker.check(job);
  } finally {
    await checker.close();
  }
}

/**
 * Checks files sequentially in one worker, which is replaced if it crashes or is terminated. With
 * `inlineSmallFiles`, the default, small files are checked in the calling thread, because starting a worker takes
 * longer than the check.
 */
export class FileChecker {
  readonly #limits: CheckLimits;
  readonly #inlineSmallFiles: boolean;
  #worker: Worker | undefined;
  #helpers: KeyHelpers | undefined;

  constructor(limits: CheckLimits, { inlineSmallFiles = true } = {}) {
    this.#limits = limits;
    this.#inlineSmallFiles = inlineSmallFiles;
  }

  /** Checks one file, as `checkFile` does. The previous call must have finished. */
  async check(job: CheckJob): Promise<CheckResult> {
    const result =
      this.#inlineSmallFiles && canCheckInline(job) ? await checkInline(job) : undefined;
    return result ?? this.#checkInWorker(job);
  }

  async #checkInWorker(job: CheckJob): Promise<CheckResult> {
    const worker = (this.#worker ??= startCheckWorker(job, this.#limits));
    const { workers = availableParallelism(), onProgress } = this.#limits;
    const timeLimitS = timeLimitFor(job, this.#limits);
    const send = (task: CheckTask): void => worker.postMessage(task);
    let timer: NodeJS.Timeout | undefined;
    let lastProgress: CheckProgress | undefined;
    let invalidVerdict: Invalid | undefined;
    const progress = (): CheckProgress | undefined => {
      const helperProgress = this.#helpers?.progress();
      return helperProgress?.event === undefined
        ? (lastProgress ?? helperProgress)
        : helperProgress;
    };
    let isWorkerUsable = false;
    const timeout = new Promise<CheckResult>((resolve) => {
      if (timeLimitS === undefined) return;
      timer = setLongTimeout(
        () => resolve(timeoutResult(timeLimitS, progress())),
        timeLimitS * 1000,
      );
    });
    const result = new Promise<CheckResult>((resolve, reject) => {
      worker.on('message', (message: WorkerMessage) => {
        if (message.type === 'progress') {
          lastProgress = message.progress;
          onProgress?.(lastProgress);
          invalidVerdict = lastProgress.found ?? invalidVerdict;
        } else if (message.type === 'help') {
          // A large history is checked one group of keys at a time, so the helper threads of the previous group are
          // stopped first.
          void this.#endHelpers();
          this.#helpers = new KeyHelpers(message, this.#limits.memoryMb, (message) =>
            send({ type: 'news', news: message }),
          );
        } else {
          isWorkerUsable = true;
          if (message.type === 'checked') resolve(message);
          else reject(new UserError(message.message, message.hint));
        }
      });
      worker.once('error', (error: NodeJS.ErrnoException) =>
        resolve(crashResult(error, progress())),
      );
      worker.once('exit', (code) =>
        resolve(
          unknownResult(
            'crashed-check',
            `The checker exited with code ${code} without returning a verdict.`,
          ),
        ),
      );
    });
    send({ type: 'check', job, helpers: workers - 1 });
    try {
      const checkResult = await Promise.race([result, timeout]);
      return isWorkerUsable
        ? checkResult
        : terminatedResult(checkResult, invalidVerdict, 1 + (this.#helpers?.count ?? 0));
    } finally {
      clearTimeout(timer);
      restoreFlags();
      for (const event of ['message', 'error', 'exit']) worker.removeAllListeners(event);
      if (isWorkerUsable) await this.#endHelpers();
      else await this.close();
    }
  }

  async close(): Promise<void> {
    const worker = this.#worker;
    this.#worker = undefined;
    await Promise.all([worker?.terminate(), this.#endHelpers()]);
  }

  async #endHelpers(): Promise<void> {
    const helpers = this.#helpers;
    this.#helpers = undefined;
    await helpers?.end();
  }
}

/** The default memory limit for a check, which is a quarter of the machine's memory. */
export const MEMORY_MB = Math.floor(totalmem() / 4 / 2 ** 20);

/** Files up to this size, in bytes, are first checked without a worker. */
const INLINE_MAX_BYTES = 1 << 16;
/** The approximate gzip compression ratio of a history. */
const GZIP_RATIO = 8;
/** The step limit per key when checking without a worker. It corresponds to tens of milliseconds. */
const INLINE_MAX_STEPS = 30_000;

/**
 * Returns whether a history can be checked in the calling thread, which requires a small file and only built-in code.
 * Built-in code obeys a step limit, whereas custom code or a log pattern may never terminate.
 */
function canCheckInline(job: CheckJob): boolean {
  const { path, model, customCheckers = [], request } = job;
  if ((model !== undefined && isPath(model)) || customCheckers.length > 0) return false;
  if (request.logPatterns !== undefined) return false;
  // The size of a directory, such as an etcd report, says nothing about the history in it.
  const isDirectory = statSync(path, { throwIfNoEntry: false })?.isDirectory() === true;
  return !isDirectory && estimateSize(job) <= INLINE_MAX_BYTES;
}

/** Estimates the uncompressed size of the file in bytes. */
function estimateSize({ path, parts = [path] }: JobFiles): number {
  return parts.reduce((total, part) => {
    const size = statSync(part, { throwIfNoEntry: false })?.size ?? 0;
    return total + size * (part.endsWith('.gz') ? GZIP_RATIO : 1);
  }, 0);
}

/** Returns the time limit for a file in seconds, or undefined if there is none. */
export function timeLimitFor(
  job: JobFiles,
  { timeLimitS, secondsPerGb = 0 }: CheckLimits,
): number | undefined {
  return timeLimitS && timeLimitS + Math.round((estimateSize(job) / 1e9) * secondsPerGb);
}

/** Checks the file in the calling thread under a low step limit. Returns undefined if a worker is needed. */
async function checkInline(job: CheckJob): Promise<CheckResult | undefined> {
  const { checkJob } = await import('./check-job.ts');
  const { request } = job;
  const steps = Math.min(INLINE_MAX_STEPS, request.limits?.steps ?? INLINE_MAX_STEPS);
  const limits = { ...request.limits, steps };
  const checkResult = await checkJob({ ...job, request: { ...request, limits } });
  const { verdict } = checkResult;
  const isInconclusive =
    verdict.valid === 'unknown'
      ? INCONCLUSIVE_REASONS.includes(verdict.reason)
      : verdict.valid && verdict.proved === false;
  return isInconclusive ? undefined : checkResult;
}

const INCONCLUSIVE_REASONS: readonly string[] = [
  'budget',
  'memory',
  'crashed-check',
  'not-proved',
] satisfies Unknown['reason'][];

function startCheckWorker(job: JobFiles, { memoryMb }: CheckLimits): Worker {
  const entry = new URL(`./check-worker${extname(import.meta.url)}`, import.meta.url);
  return startWorker(entry, memoryMb, initialHeapMb(estimateSize(job) / 2 ** 20, memoryMb));
}

function timeoutResult(timeLimitS: number, progress: CheckProgress | undefined): CheckResult {
  return unknownResult(
    'time',
    `The check exceeded its time limit of ${timeLimitS} s.${describeProgress(progress)} Increase the limit, or run the test with fewer clients per key (--keys).`,
    progressDetails(progress),
  );
}

function crashResult(
  error: NodeJS.ErrnoException,
  progress: CheckProgress | undefined,
): CheckResult {
  if (error.code !== 'ERR_WORKER_OUT_OF_MEMORY')
    return unknownResult('crashed-check', `The checker crashed: ${error.message}`);
  const { read, unsupportedLine } = progress ?? {};
  if (read !== undefined) {
    const cause =
      unsupportedLine === undefined
        ? ''
        : ` Line ${unsupportedLine} is corrupt or in an unusual format, so all events were kept in memory at about 1 KB each.`;
    return unknownResult(
      'memory',
      `The check ran out of memory after reading ${Math.floor(100 * read)} % of the file.${cause}`,
    );
  }
  return unknownResult(
    'memory',
    `The check ran out of memory.${describeProgress(progress)} Increase the limit, or use fewer clients per key (--keys).`,
    progressDetails(progress),
  );
}

/** Describes where the search was when it was terminated, as a sentence with a leading space. */
function describeProgress(progress: CheckProgress | undefined): string {
  if (progress?.event === undefined) return '';
  const { key, event, width = 0 } = progress;
  const subject = key === undefined ? 'The' : `On key ${key}, the`;
  return ` ${subject} search was stuck at event ${event}, with ${plural(width, 'concurrent operation')}.`;
}

function progressDetails(progress: CheckProgress | undefined): Partial<Unknown> {
  if (progress === undefined) return {};
  const { done, of, key, event, width } = progress;
  return {
    keys: of,
    detail: {
      decided: done,
      ...(key !== undefined && { key }),
      ...(event !== undefined && { event, width: width ?? 0 }),
    },
  };
}

/** Builds the result of a terminated check. If an anomaly had already been found, the verdict is still invalid. */
function terminatedResult(
  { verdict, notes, shown }: CheckResult,
  invalidVerdict: Invalid | undefined,
  workers: number,
): CheckResult {
  if (invalidVerdict === undefined) return { verdict: { ...verdict, workers }, notes, shown };
  const why = verdict.valid === 'unknown' ? [verdict.why] : [];
  const partial = { ...invalidVerdict, workers, ...toRemainder(findUndecided(verdict)) };
  return { verdict: partial, notes: [...notes, ...why], shown };
}

function unknownResult(
  reason: Unknown['reason'],
  why: string,
  extraFields: Partial<Unknown> = {},
): CheckResult {
  return {
    verdict: {
      valid: 'unknown',
      reason,
      why,
      checker: 'none',
      operations: 0,
      keys: 0,
      ...extraFields,
    },
    notes: [],
    shown: { header: { hermes: 1 }, events: [], nemesis: [] },
  };
}
