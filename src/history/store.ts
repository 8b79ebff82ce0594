/**
 * Defines the layout of the store, `<store>/<workload>/<UTC time>-<seed>/`, with a `latest` link in the workload
 * directory and in the store. Also resolves the arguments that a user can give instead of a path.
 */
import { randomUUID } from 'node:crypto';
import { existsSync, mkdtempSync, rmdirSync } from 'node:fs';
import { lstat, mkdir, readdir, readlink, rename, rm, stat, symlink } from 'node:fs/promises';
import { basename, dirname, extname, join, relative, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { reasonOf } from '../base/file-error.ts';
import { shellWord } from '../base/shell-word.ts';
import { UserError } from '../base/user-error.ts';
import { makeFolder } from './make-folder.ts';
import { spool } from './spool.ts';
import {
  foldersNamed,
  historyBeside,
  jepsenHistory,
  newestFirst,
  standsForTest,
} from './jepsen-store.ts';

/** The default of `--store`, relative to the working directory. */
export const DEFAULT_STORE = 'histories';

/** The contents of a run directory. Not all of them have to exist. */
const FILES = {
  /** Everything that is needed to repeat the run. */
  plan: 'plan.json',
  /** The authoritative record, with one event per line, appended during the run. */
  history: 'history.jsonl',
  /** The verdict and the statistics. */
  results: 'results.json',
  /** The node samples, view changes and faults from which diagrams are drawn. */
  events: 'events.jsonl',
  /** A chart of the throughput and the faults over time. */
  throughput: 'throughput.svg',
  /** The HTML report, with the verdict, the evidence and a common timeline. */
  report: 'report.html',
  /** The actions of every replica in time order, written with `--trace`. */
  trace: 'trace.jsonl',
  /** One log per node, such as `nodes/n1.log`. */
  nodes: 'nodes',
} as const;

/** The paths of the files of a run. */
export type RunFolder = { readonly dir: string } & {
  readonly [name in keyof typeof FILES]: string;
};

export function runFolder(dir: string): RunFolder {
  const paths = Object.entries(FILES).map(([name, file]) => [name, join(dir, file)]);
  return { dir, ...Object.fromEntries(paths) } as RunFolder;
}

export interface NewRun {
  readonly store: string;
  readonly workload: string;
  readonly seed: number | string;
  /** The wall-clock start time, which names the directory. */
  readonly startedAt: Date;
}

/** Creates the directory of a new run and points the `latest` links to it. Throws a `UserError` on failure. */
export async function createRun(run: NewRun): Promise<RunFolder> {
  const parent = join(run.store, basename(run.workload).replace(/\.[cm]?[jt]s$/, ''));
  const stamp = run.startedAt.toISOString().replace(/\.\d+/, '').replaceAll(/[-:]/g, '');
  try {
    makeFolder(parent);
    const dir = await freshFolder(parent, `${stamp}-${run.seed}`);
    await mkdir(join(dir, 'nodes'));
    await pointLatest(parent, dir);
    await pointLatest(run.store, dir);
    return runFolder(dir);
  } catch (error) {
    throw noRoomFor(run.store, error);
  }
}

/**
 * Checks that runs can be created in the store, so that a command fails before it does any work. Leaves no files
 * behind. Throws a `UserError`.
 */
export function expectStore(store: string): void {
  // The store itself is not created and removed again, because a concurrent run may have begun to use it.
  let existing = resolve(store);
  while (!existsSync(existing) && existing !== dirname(existing)) existing = dirname(existing);
  try {
    rmdirSync(mkdtempSync(join(existing, '.trial-')));
  } catch (error) {
    throw noRoomFor(store, error);
  }
}

function noRoomFor(store: string, error: unknown): UserError {
  return new UserError(
    `cannot create a run directory in ${store}: ${reasonOf(error)}.`,
    'Specify another directory with --store.',
  );
}

/** Creates a directory with a unique name. A second run with the same seed in the same second gets the suffix `-2`. */
async function freshFolder(parent: string, name: string): Promise<string> {
  for (let copy = 1; ; copy++) {
    const dir = join(parent, copy === 1 ? name : `${name}-${copy}`);
    try {
      await mkdir(dir);
      return dir;
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== 'EEXIST' || copy === 1000) throw error;
    }
  }
}

/**
 * Points the `latest` link of a directory to a run. The link is replaced atomically, so readers see either the old or
 * the new target.
 */
export async function pointLatest(folder: string, dir: string, name = 'latest'): Promise<void> {
  const link = join(folder, name);
  // Concurrent runs can share a process id: within one process, or in different containers.
  const fresh = join(folder, `.${name}-${randomUUID()}`);
  try {
    await symlink(relative(folder, dir), fresh, 'dir');
    await rename(fresh, link);
  } catch (error) {
    // The link is optional: if links are not supported, the newest directory is found by name.
    await rm(fresh, { force: true });
    if (!['EPERM', 'ENOTSUP', 'EISDIR'].includes(String((error as NodeJS.ErrnoException).code)))
      throw error;
  }
}

/** The resolved form of a HISTORY or RUN argument. `run` is absent for a standalone history file. */
export interface Located {
  /** The path of the history file. */
  readonly history: string;
  readonly run?: RunFolder;
  /** The original argument, if it is a pipe. `history` is then a temporary file that exists until the process exits. */
  readonly pipe?: string;
}

/**
 * Resolves an argument to a history. The argument can be a run directory, a file in it, any history file, a directory
 * of runs (meaning its latest run) or a seed. Without an argument, the latest run in the store is used. Throws a
 * `UserError` that says what was searched.
 */
export async function locate(
  argument: string | undefined,
  store: string = DEFAULT_STORE,
): Promise<Located> {
  if (argument === undefined) {
    const found = await latestIn(store);
    if (found !== undefined) return found;
    throw new UserError(
      `there are no runs in ${store} yet.`,
      'Create one with hermes fuzz, specify another directory with --store, or use - to read standard input.',
    );
  }
  if (argument === '-') return locate('/dev/stdin', store);
  if (argument.startsWith('file://')) return locate(fileURLToPath(argument), store);
  const kind = await kindOf(argument);
  if (kind === 'pipe' || (kind === 'file' && STREAM.test(argument)))
    return { history: await spool(argument), pipe: argument };
  const found =
    kind === 'file'
      ? await locateFile(resolve(argument))
      : kind === 'directory'
        ? ((await locateFolder(resolve(argument))) ??
          (await latestIn(argument)) ??
          (await locateJepsen(resolve(argument))) ??
          (await onlyFileIn(argument)))
        : await locateSeed(argument, store);
  if (found !== undefined) return found;
  if (/^https?:\/\//.test(argument))
    throw new UserError(
      `${argument} is a URL, not a file.`,
      `curl -L ${shellWord(argument)} | hermes check -`,
    );
  throw new UserError(
    kind === 'directory'
      ? `${argument} contains no history.jsonl, history.edn or run directories.`
      : `cannot find the history ${argument}: no such file or directory, and no run in ${store} has that seed.`,
    'Specify a run directory, a file in it or a seed, or omit the argument to use the latest run.',
  );
}

/** Matches the paths of redirected files, whose parent is not the directory of the actual file. */
const STREAM = /^\/dev\/(?:stdin|fd\/\d+)$/;

async function locateJepsen(folder: string): Promise<Located | undefined> {
  const history = await jepsenHistory(folder);
  return history === undefined ? undefined : { history };
}

/** Returns the only file in a directory that may be a history. Throws a `UserError` if there are several. */
async function onlyFileIn(folder: string): Promise<Located | undefined> {
  const names = (await readdir(folder)).filter((name) => A_HISTORY.test(name));
  const [only, ...others] = names.toSorted();
  if (only === undefined) return undefined;
  if (others.length === 0) return { history: resolve(folder, only) };
  const more = others.length > 3 ? ', …' : '';
  throw new UserError(
    `${folder} contains several files that may be histories: ${[only, ...others.slice(0, 3)].join(', ')}${more}.`,
    `Specify one of them, or check all: hermes check ${shellWord(folder).replace(/\/$/, '')}/*${extname(only)}`,
  );
}

const A_HISTORY = /^[^.].*\.(?:jsonl|json|edn|log|txt|csv|tsv)(?:\.gz)?$/;

async function locateFile(path: string): Promise<Located | undefined> {
  if (standsForTest(path)) return { history: await historyBeside(path) };
  if (!Object.values<string>(FILES).includes(basename(path))) return { history: path };
  return (await locateFolder(dirname(path))) ?? { history: path };
}

async function locateFolder(dir: string): Promise<Located | undefined> {
  const run = runFolder(await throughLink(dir));
  return (await kindOf(run.history)) === 'file' ? { history: run.history, run } : undefined;
}

/** Resolves a link, so that `latest` is displayed as the run that it points to. */
async function throughLink(dir: string): Promise<string> {
  const link = await lstat(dir).catch(() => undefined);
  return link?.isSymbolicLink() === true ? resolve(dirname(dir), await readlink(dir)) : dir;
}

async function locateSeed(argument: string, store: string): Promise<Located | undefined> {
  if (!/^\w+$/.test(argument)) return undefined;
  const named = new RegExp(`-${argument}(-\\d+)?$`);
  return newest((await runsIn(store)).filter((dir) => named.test(dir)));
}

async function latestIn(folder: string): Promise<Located | undefined> {
  return (await locateFolder(join(resolve(folder), 'latest'))) ?? newest(await runsIn(folder));
}

async function newest(dirs: readonly string[]): Promise<Located | undefined> {
  for (const dir of newestFirst(dirs)) {
    const found = await locateFolder(dir);
    if (found !== undefined) return found;
  }
  return undefined;
}

/**
 * Returns the run directories up to two levels deep. Symbolic links are not followed, because their targets are not
 * part of this store.
 */
export function runsIn(folder: string): Promise<string[]> {
  return foldersNamed(/^\d{8}T\d{6}Z-/, folder, false);
}

async function kindOf(path: string): Promise<'file' | 'directory' | 'pipe' | undefined> {
  const found = await stat(path).catch(() => undefined);
  if (found === undefined) return undefined;
  return found.isFile() ? 'file' : found.isDirectory() ? 'directory' : 'pipe';
}
