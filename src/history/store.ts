/**
 * Defines the layout of the store, the directory of recorded runs. Each run is in
 * `<store>/<workload>/<UTC time>-<seed>/`, and both the workload directory and the store have a `latest` link. This
 * module also resolves the arguments that a user can give instead of a history's path.
 */
import { existsSync, mkdtempSync, rmdirSync } from 'node:fs';
import { lstat, mkdir, readdir, readlink, rename, rm, stat, symlink } from 'node:fs/promises';
import { basename, dirname, extname, join, relative, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { errorReason } from '../base/file-error.ts';
import { shellQuote } from '../base/shell-quote.ts';
import { UserError } from '../base/user-error.ts';
import { makePrivateDirectory } from './private-directory.ts';
import { spool } from './spool.ts';
import { findEtcdReport } from './etcd-directory.ts';
import {
  findDirectories,
  siblingHistory,
  jepsenHistory,
  newestFirst,
  isTestFile,
} from './jepsen-store.ts';

/** The default of `--store`, relative to the working directory. */
export const DEFAULT_STORE = 'histories';

/** The names of the files in a run directory. A run does not necessarily have all of them. */
const RUN_FILES = {
  /** The plan holds everything that is needed to repeat the run. */
  plan: 'plan.json',
  /** If only a part of the plan is needed to repeat a failure, this file holds that part. */
  replayPlan: 'replay-plan.json',
  /** The history has one event per line and is appended to during the run. */
  history: 'history.jsonl',
  /** The results file holds the run's verdict and statistics. */
  results: 'results.json',
  /** The events file holds the node samples, membership changes and faults from which the run's diagrams are drawn. */
  events: 'events.jsonl',
  /** A chart of the throughput and the faults over time. */
  throughput: 'throughput.svg',
  /** The HTML report, with the verdict, the evidence and a common timeline. */
  report: 'report.html',
  /** The trace lists the actions of every replica in time order. It is written only with `--trace`. */
  trace: 'trace.jsonl',
  /** This directory holds one log per node, such as `nodes/n1.log`. */
  nodes: 'nodes',
  /** This file records when each line of the nodes' logs appeared. Simulated runs do not need it. */
  logTimes: 'log-times.jsonl',
} as const;

/** The paths of the files of a run. */
export type RunDirectory = { readonly dir: string } & {
  readonly [name in keyof typeof RUN_FILES]: string;
};

export function runDirectory(dir: string): RunDirectory {
  const paths = Object.entries(RUN_FILES).map(([name, file]) => [name, join(dir, file)]);
  return { dir, ...Object.fromEntries(paths) } as RunDirectory;
}

export interface NewRun {
  readonly store: string;
  readonly workload: string;
  readonly seed: number | string;
  /** The wall-clock start time, which names the directory. */
  readonly startedAt: Date;
}

/** Creates the directory of a new run and points the `latest` links to it. Throws a `UserError` on failure. */
export async function createRun(run: NewRun): Promise<RunDirectory> {
  const parent = join(run.store, basename(run.workload).replace(/\.[cm]?[jt]s$/, ''));
  try {
    const directory = await createRunIn(parent, run);
    await updateLatestLink(parent, directory.dir);
    await updateLatestLink(run.store, directory.dir);
    return directory;
  } catch (error) {
    throw storeError(run.store, error);
  }
}

type Naming = Pick<NewRun, 'seed' | 'startedAt'>;

/** Creates the directory of a new run in an existing directory, without touching any `latest` link. */
export async function createRunIn(parent: string, run: Naming): Promise<RunDirectory> {
  const dir = createUniqueDirectory(parent, formatName(run));
  await mkdir(join(dir, 'nodes'));
  return runDirectory(dir);
}

/** Creates the directory of a hunt, which holds its failed runs as a workload's directory does. */
export async function createHuntDirectory(store: string, hunt: Naming): Promise<string> {
  return createUniqueDirectory(store, `hunt-${formatName(hunt)}`);
}

function formatName({ seed, startedAt }: Naming): string {
  return `${startedAt.toISOString().replace(/\.\d+/, '').replaceAll(/[-:]/g, '')}-${seed}`;
}

/**
 * Checks that runs can be created in the store, so that a command fails before it does any work. Leaves no files
 * behind. Throws a `UserError`.
 */
export function checkStoreWritable(store: string): void {
  // The test uses a temporary directory in the nearest existing ancestor. Creating and removing the store itself could
  // disturb a concurrent run.
  let existingAncestor = resolve(store);
  while (!existsSync(existingAncestor) && existingAncestor !== dirname(existingAncestor))
    existingAncestor = dirname(existingAncestor);
  try {
    rmdirSync(mkdtempSync(join(existingAncestor, '.trial-')));
  } catch (error) {
    throw storeError(store, error);
  }
}

function storeError(store: string, error: unknown): UserError {
  return new UserError(
    `cannot create a run directory in ${store}: ${errorReason(error)}.`,
    'Specify another directory with --store.',
  );
}

/** Creates a directory with a unique name. A second run with the same seed in the same second gets the suffix `-2`. */
function createUniqueDirectory(parent: string, name: string): string {
  for (let attempt = 1; ; attempt++) {
    const dir = join(parent, attempt === 1 ? name : `${name}-${attempt}`);
    if (makePrivateDirectory(dir)) return dir;
  }
}

/**
 * Points the `latest` link of a directory to a run. The link is replaced atomically, so readers see either the old or
 * the new target.
 */
export async function updateLatestLink(
  directory: string,
  dir: string,
  name = 'latest',
): Promise<void> {
  const link = join(directory, name);
  // Anything but a link to a run belongs to the user. The newest run is then found by its directory name.
  if ((await lstat(link).catch(() => undefined)) && !(await isLinkToRun(link))) return;
  // The temporary name is random, because concurrent runs can share a process ID, within one process or in different
  // containers.
  const temporary = join(directory, `.${name}-${crypto.randomUUID()}`);
  try {
    await symlink(relative(directory, dir), temporary, 'dir');
    await rename(temporary, link);
  } catch (error) {
    // On file systems without symbolic links, the `latest` link is omitted, and the newest run is found by its
    // directory name.
    await rm(temporary, { force: true });
    if (!['EPERM', 'ENOTSUP'].includes(String((error as NodeJS.ErrnoException).code))) throw error;
  }
}

export async function isLinkToRun(path: string): Promise<boolean> {
  return /^\d{8}T\d{6}/.test(basename(await readlink(path).catch(() => '')));
}

/**
 * The location of the history that a command-line argument refers to. `run` is absent if the history is not in a run
 * directory.
 */
export interface Located {
  /** The path of the history file, or of the report directory of an etcd robustness test. */
  readonly history: string;
  readonly run?: RunDirectory;
  /**
   * The argument as the user gave it, if it names a pipe. `history` is then a temporary copy that exists until the
   * process exits.
   */
  readonly pipe?: string;
  /** The files that hold the clients of one run. `history` is then the first, and `pipe` lists them for display. */
  readonly parts?: readonly string[];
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
  const kind = await fileKind(argument);
  if (kind === 'pipe' || (kind === 'file' && REDIRECTED_FILE.test(argument)))
    return { history: await spool(argument), pipe: argument };
  if (kind === 'directory') await rejectHunt(argument);
  const etcdReport = kind === undefined ? undefined : await findEtcdReport(resolve(argument));
  if (etcdReport !== undefined) return { history: etcdReport };
  const found =
    kind === 'file'
      ? await locateFile(resolve(argument))
      : kind === 'directory'
        ? ((await locateDirectory(resolve(argument))) ??
          (await latestIn(argument)) ??
          (await locateJepsen(resolve(argument))) ??
          (await onlyFileIn(argument)))
        : await locateSeed(argument, store);
  if (found !== undefined) return found;
  if (/^https?:\/\//.test(argument))
    throw new UserError(
      `${argument} is a URL, not a file.`,
      `curl -L ${shellQuote(argument)} | hermes check -`,
    );
  throw new UserError(
    kind === 'directory'
      ? `${argument} contains no history.jsonl, history.edn or run directories.`
      : `cannot find the history ${argument}: no such file or directory, and no run in ${store} has that seed.`,
    'Specify a run directory, a file in it or a seed, or omit the argument to use the latest run.',
  );
}

/** A hunt has no history of its own, and the verdict on one of its runs is not that of the hunt. */
async function rejectHunt(directory: string): Promise<void> {
  if ((await fileKind(join(directory, 'hunt.json'))) !== 'file') return;
  const runs = newestFirst(await runsIn(directory)).map((dir) =>
    join(directory, relative(directory, dir)),
  );
  throw new UserError(
    `${directory} is the directory of a hunt, not of a run.`,
    `Its report is ${join(directory, RUN_FILES.report)}. ${runs.length === 0 ? 'It kept no runs, because a hunt keeps only failed ones.' : `Specify one of its runs, such as ${runs[0]}; hermes runs --store ${shellQuote(directory)} lists them.`}`,
  );
}

/** Matches paths such as `/dev/stdin`, which refer to a redirected file but do not reveal that file's directory. */
const REDIRECTED_FILE = /^\/dev\/(?:stdin|fd\/\d+)$/;

async function locateJepsen(directory: string): Promise<Located | undefined> {
  const history = await jepsenHistory(directory);
  return history === undefined ? undefined : { history };
}

/** Returns the only file in a directory that may be a history. Throws a `UserError` if there are several. */
async function onlyFileIn(directory: string): Promise<Located | undefined> {
  const [only, ...others] = await listHistoryFiles(directory);
  if (only === undefined) return undefined;
  if (others.length === 0) return { history: resolve(directory, only) };
  const ellipsis = others.length > 3 ? ', …' : '';
  const command = `hermes check ${shellQuote(directory).replace(/\/$/, '')}/*${extname(only)}`;
  throw new UserError(
    `${directory} contains several files that may be histories: ${[only, ...others.slice(0, 3)].join(', ')}${ellipsis}.`,
    `Specify one of them, or check all: ${command}\nIf they hold the clients of one run, add --join.`,
  );
}

/** Returns the sorted names of the files in a directory that may be histories. */
export async function listHistoryFiles(directory: string): Promise<string[]> {
  return (await readdir(directory)).filter((name) => HISTORY_FILE.test(name)).sort();
}

const HISTORY_FILE = /^[^.].*\.(?:jsonl|json|edn|log|txt|csv|tsv)(?:\.gz)?$/;

async function locateFile(path: string): Promise<Located | undefined> {
  if (isTestFile(path)) return { history: await siblingHistory(path) };
  if (!Object.values<string>(RUN_FILES).includes(basename(path))) return { history: path };
  return (await locateDirectory(dirname(path))) ?? { history: path };
}

async function locateDirectory(dir: string): Promise<Located | undefined> {
  const run = runDirectory(await resolveLink(dir));
  return (await fileKind(run.history)) === 'file' ? { history: run.history, run } : undefined;
}

/** Resolves a symbolic link, so that `latest` is displayed as the run that it points to. */
async function resolveLink(dir: string): Promise<string> {
  const link = await lstat(dir).catch(() => undefined);
  return link?.isSymbolicLink() === true ? resolve(dirname(dir), await readlink(dir)) : dir;
}

async function locateSeed(argument: string, store: string): Promise<Located | undefined> {
  if (!/^\w+$/.test(argument)) return undefined;
  const seedSuffix = new RegExp(`-${argument}(-\\d+)?$`);
  return locateNewest((await runsIn(store)).filter((dir) => seedSuffix.test(dir)));
}

async function latestIn(directory: string): Promise<Located | undefined> {
  return (
    (await locateDirectory(join(resolve(directory), 'latest'))) ??
    locateNewest(await runsIn(directory))
  );
}

async function locateNewest(dirs: readonly string[]): Promise<Located | undefined> {
  for (const dir of newestFirst(dirs)) {
    const found = await locateDirectory(dir);
    if (found !== undefined) return found;
  }
  return undefined;
}

/**
 * Returns the run directories up to two levels deep. Symbolic links are not followed, because their targets are not
 * part of this store.
 */
export function runsIn(directory: string): Promise<string[]> {
  return findDirectories(/^\d{8}T\d{6}Z-/, directory, false);
}

export async function fileKind(path: string): Promise<'file' | 'directory' | 'pipe' | undefined> {
  const found = await stat(path).catch(() => undefined);
  if (found === undefined) return undefined;
  return found.isFile() ? 'file' : found.isDirectory() ? 'directory' : 'pipe';
}
