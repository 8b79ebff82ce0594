/**
 * Checks a history off the recorder's thread, within limits of time and memory: a check that exceeds
 * them is ended, and the verdict is unknown. Only what a few steps decide is checked at once.
 */
import { statSync } from 'node:fs';
import { availableParallelism, totalmem } from 'node:os';
import { extname } from 'node:path';
import { Worker } from 'node:worker_threads';
import { UserError } from '../../base/user-error.ts';
import type { CheckProgress } from '../linearizable.ts';
import type { Invalid, Unknown } from '../verdict.ts';
import type { Checked, CheckJob } from './checked.ts';
import { KeyHelpers, withHeap } from './key-helpers.ts';
import type { KeyShare } from './key-share.ts';
import type { TeamNews } from './key-team.ts';
import { isPath } from './user-modules.ts';

export interface CheckLimits {
  /** Wall-clock seconds; undefined: none. */
  readonly timeLimitS: number | undefined;
  /** Further seconds for each gigabyte of the file. Default: 0. */
  readonly secondsPerGb?: number | undefined;
  /** Called a few times a second with the progress of the check. */
  readonly onProgress?: ((progress: CheckProgress) => void) | undefined;
  /** Megabytes of heap; undefined: Node's own limit. */
  readonly memoryMb: number | undefined;
  /** Threads that judge the keys of one history, where that pays. Default: as many as there are cores. */
  readonly workers?: number | undefined;
}

/** Messages to the worker. */
export type CheckTask =
  /** `helpers`: how many further threads may help. */
  | { readonly type: 'check'; readonly job: CheckJob; readonly helpers: number }
  | { readonly type: 'news'; readonly news: TeamNews };

/** Messages from the worker. */
export type CheckAnswer =
  | ({ readonly type: 'checked' } & Checked)
  | { readonly type: 'progress'; readonly progress: CheckProgress }
  /** Asks for `count` threads to judge keys of `share`. */
  | { readonly type: 'help'; readonly share: KeyShare; readonly count: number }
  | { readonly type: 'refused'; readonly message: string; readonly hint: string | undefined };

/** A check that broke is `unknown`; throws a `UserError` for what the user can mend (file, model). */
export async function checkFile(job: CheckJob, limits: CheckLimits): Promise<Checked> {
  const checker = new FileChecker(limits);
  try {
    return await checker.check(job);
  } finally {
    await checker.close();
  }
}

/**
 * Checks one file after the other in one worker, which is replaced if it breaks or has to be ended. `soon`: small
 * files are checked without the worker, since starting it takes longer than the check. Default: true.
 */
export class FileChecker {
  readonly #limits: CheckLimits;
  readonly #soon: boolean;
  #worker: Worker | undefined;
  #helpers: KeyHelpers | undefined;

  constructor(limits: CheckLimits, { soon = true } = {}) {
    this.#limits = limits;
    this.#soon = soon;
  }

  /** One call at a time. A check that broke is `unknown`; throws a `UserError` as `checkFile` does. */
  async check(job: CheckJob): Promise<Checked> {
    const answer = this.#soon && isSmall(job) ? await checkHere(job) : undefined;
    return answer ?? this.#checkThere(job);
  }

  async #checkThere(job: CheckJob): Promise<Checked> {
    const worker = (this.#worker ??= startWorker(this.#limits));
    const { workers = availableParallelism(), onProgress } = this.#limits;
    const timeLimitS = secondsFor(job.path, this.#limits);
    const tell = (task: CheckTask): void => worker.postMessage(task);
    let timer: NodeJS.Timeout | undefined;
    let reported: CheckProgress | undefined;
    let found: Invalid | undefined;
    const progress = (): CheckProgress | undefined => {
      const shared = this.#helpers?.progress();
      return shared?.event === undefined ? (reported ?? shared) : shared;
    };
    let usable = false;
    const late = new Promise<Checked>((resolve) => {
      if (timeLimitS === undefined) return;
      timer = setTimeout(() => resolve(tooLate(timeLimitS, progress())), timeLimitS * 1000);
    });
    const answer = new Promise<Checked>((resolve, reject) => {
      worker.on('message', (message: CheckAnswer) => {
        if (message.type === 'progress') {
          reported = message.progress;
          onProgress?.(reported);
          found = reported.found ?? found;
        } else if (message.type === 'help') {
          // Each part of a large history asks anew.
          void this.#endHelpers();
          this.#helpers = new KeyHelpers(message, this.#limits.memoryMb, (news) =>
            tell({ type: 'news', news }),
          );
        } else {
          usable = true;
          if (message.type === 'checked') resolve(message);
          else reject(new UserError(message.message, message.hint));
        }
      });
      worker.once('error', (error: NodeJS.ErrnoException) => resolve(broken(error, progress())));
      worker.once('exit', (code) =>
        resolve(undecided('crashed-check', `The check ended without an answer (code ${code}).`)),
      );
    });
    tell({ type: 'check', job, helpers: workers - 1 });
    try {
      const checked = await Promise.race([answer, late]);
      return usable ? checked : cutShort(checked, found, 1 + (this.#helpers?.count ?? 0));
    } finally {
      clearTimeout(timer);
      for (const event of ['message', 'error', 'exit']) worker.removeAllListeners(event);
      if (usable) await this.#endHelpers();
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

/** Memory for a check where no flag says otherwise: a quarter of the machine's. */
export const MEMORY_MB = Math.floor(totalmem() / 4 / 2 ** 20);

/** Files up to this size, in bytes, are first tried without a worker. */
const SMALL = 1 << 16;
/** How many times smaller gzip makes a history, roughly. */
const PACKED = 8;
/** Steps for each key in such a try: some hundredths of a second. */
const FEW_STEPS = 30_000;

/** Only built-in code may run in this thread: it counts its steps, while a user's code or pattern may never end. */
function isSmall({ path, model, ownCheckers = [], request }: CheckJob): boolean {
  if ((model !== undefined && isPath(model)) || ownCheckers.length > 0) return false;
  if (request.logPatterns !== undefined) return false;
  return sizeOf(path) <= SMALL;
}

/** Approximate size of the uncompressed text, in bytes. */
function sizeOf(path: string): number {
  const size = statSync(path, { throwIfNoEntry: false })?.size ?? 0;
  return size * (path.endsWith('.gz') ? PACKED : 1);
}

/** The limit of time for a file; undefined: none. */
export function secondsFor(
  path: string,
  { timeLimitS, secondsPerGb = 0 }: CheckLimits,
): number | undefined {
  return timeLimitS && timeLimitS + Math.round((sizeOf(path) / 1e9) * secondsPerGb);
}

/** The result, if a few steps are enough for it. Undefined: the file needs a worker, with its limits. */
async function checkHere(job: CheckJob): Promise<Checked | undefined> {
  const { checkJob } = await import('./check-job.ts');
  const { request } = job;
  const steps = Math.min(FEW_STEPS, request.limits?.steps ?? FEW_STEPS);
  const limits = { ...request.limits, steps };
  const checked = await checkJob({ ...job, request: { ...request, limits } });
  const { verdict } = checked;
  const gaveUp = verdict.valid === 'unknown' && GAVE_UP.includes(verdict.reason);
  return gaveUp ? undefined : checked;
}

const GAVE_UP: readonly string[] = [
  'budget',
  'memory',
  'crashed-check',
] satisfies Unknown['reason'][];

function startWorker({ memoryMb }: CheckLimits): Worker {
  const entry = new URL(`./check-worker${extname(import.meta.url)}`, import.meta.url);
  return new Worker(entry, withHeap(memoryMb));
}

function tooLate(timeLimitS: number, progress: CheckProgress | undefined): Checked {
  return undecided(
    'time',
    `The check hit its limit of ${timeLimitS} s.${placeText(progress)} Try a longer time limit, or a run with fewer clients per key (--keys).`,
    placeOf(progress),
  );
}

function broken(error: NodeJS.ErrnoException, progress: CheckProgress | undefined): Checked {
  if (error.code !== 'ERR_WORKER_OUT_OF_MEMORY')
    return undecided('crashed-check', `The check broke: ${error.message}`);
  const { read, oddLine } = progress ?? {};
  if (read !== undefined) {
    const cause =
      oddLine === undefined
        ? ''
        : ` Line ${oddLine} is damaged or of a rare form, so all events were kept, at a kilobyte each.`;
    return undecided(
      'memory',
      `The check ran out of memory after it had read ${Math.floor(100 * read)} % of the file.${cause}`,
    );
  }
  return undecided(
    'memory',
    `The check ran out of memory.${placeText(progress)} Give it more, or use fewer clients per key (--keys).`,
    placeOf(progress),
  );
}

/** Where the check was when it was ended, as a sentence with a space before it. */
function placeText(progress: CheckProgress | undefined): string {
  if (progress?.event === undefined) return '';
  const { key, event, width } = progress;
  const where = key === undefined ? 'The' : `At key ${key} the`;
  return ` ${where} search had not passed the operation of event ${event}, where ${width} were open at once.`;
}

function placeOf(progress: CheckProgress | undefined): Partial<Unknown> {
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

/** The result of a check that was ended, and its number of threads. An anomaly found before stays the verdict. */
function cutShort(
  { verdict, notes, shown }: Checked,
  found: Invalid | undefined,
  workers: number,
): Checked {
  if (found === undefined) return { verdict: { ...verdict, workers }, notes, shown };
  const why = verdict.valid === 'unknown' ? [verdict.why] : [];
  return { verdict: { ...found, workers }, notes: [...notes, ...why], shown };
}

function undecided(reason: Unknown['reason'], why: string, more: Partial<Unknown> = {}): Checked {
  return {
    verdict: { valid: 'unknown', reason, why, checker: 'none', operations: 0, keys: 0, ...more },
    notes: [],
    shown: { header: { hermes: 1 }, events: [], nemesis: [] },
  };
}
