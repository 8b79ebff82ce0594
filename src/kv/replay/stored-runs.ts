/** Lists the runs in a store with their results, and removes them. */
import { existsSync } from 'node:fs';
import { lstat, readdir, rm, rmdir, stat } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import { parseDuration } from '../../base/parse-duration.ts';
import { UserError } from '../../base/user-error.ts';
import { newestFirst } from '../../history/jepsen-store.ts';
import {
  isLinkToRun,
  locate,
  updateLatestLink,
  runDirectory,
  runsIn,
} from '../../history/store.ts';
import type { Plan } from '../../runner/plan/plan.ts';
import { nameSystem } from '../../runner/plan/system-name.ts';
import { readPlan, readResults } from '../../runner/run/results/read-run.ts';

export interface StoredRunSummary {
  readonly dir: string;
  /** The start time in ISO 8601 format, in UTC. */
  readonly startedAt: string;
  readonly workload: string;
  readonly seed: number | null;
  /** A description of the run, such as `hermes protocol with read-while-invalid, 3 nodes, netns`. */
  readonly what: string;
  /** The kinds of faults that started, or those that were planned if the run has no results. */
  readonly faults: readonly string[];
  /** The verdict, or null if the run was never checked. */
  readonly valid: boolean | 'unknown' | null;
  /** Set if the run is a weak pass. */
  readonly weak?: true;
  readonly ops: number | null;
  readonly bytes: number;
  /** Whether the run is in progress: it has no results yet and was written to within the last minute. */
  readonly goesOn: boolean;
  /** A description of the damage to the run directory, if any. */
  readonly broken?: string;
}

export interface RunFilter {
  /** The verdict that a run must have. */
  readonly verdict?: 'valid' | 'invalid' | 'unknown' | 'unchecked' | undefined;
  readonly workload?: string | undefined;
}

/** Returns the newest matching runs, and whether there are more. */
export async function listStoredRuns(
  store: string,
  { limit, ...filter }: RunFilter & { readonly limit: number },
): Promise<{ runs: StoredRunSummary[]; more: boolean }> {
  const runs: StoredRunSummary[] = [];
  for (const dir of await listRunDirectories(store)) {
    if (!(await matchesFilter(dir, filter))) continue;
    if (runs.length === limit) return { runs, more: true };
    runs.push(await summarizeStoredRun(dir));
  }
  return { runs, more: false };
}

export interface RemovalFilter extends RunFilter {
  /** The number of newest matching runs to keep. */
  readonly keep?: number | undefined;
  /** The minimum age, such as `30m`, `12h`, `7d` or `4w`. */
  readonly olderThan?: string | undefined;
}

/**
 * Selects the runs to remove: the named ones, or all that match every filter. Runs in progress are never selected.
 * Throws a `UserError` if nothing is specified or a name is not a run in the store.
 */
export async function selectRunsToRemove(
  store: string,
  named: readonly string[],
  { keep, olderThan, ...filter }: RemovalFilter,
): Promise<StoredRunSummary[]> {
  const hasNoFilter = [keep, olderThan, ...Object.values(filter)].every(
    (value) => value === undefined,
  );
  if (named.length > 0 && !hasNoFilter)
    throw new UserError(
      'Cannot select runs both by name and by filter.',
      'Use either run names or flags.',
    );
  if (named.length === 0 && hasNoFilter)
    throw new UserError(
      'No runs specified.',
      'Name the runs or use a filter such as --older-than 7d, --keep 10 or --verdict valid. Run hermes runs to list them.',
    );
  const cutoffMs = Date.now() - (olderThan === undefined ? 0 : parseAgeMs(olderThan));
  const dirs =
    named.length > 0 ? await resolveRunNames(store, named) : await listRunDirectories(store);
  const runs: StoredRunSummary[] = [];
  for (const dir of dirs)
    if (await matchesFilter(dir, filter)) runs.push(await summarizeStoredRun(dir));
  return runs
    .filter((run) => Date.parse(run.startedAt) <= cutoffMs)
    .slice(keep ?? 0)
    .filter((run) => !run.goesOn);
}

async function resolveRunNames(store: string, names: readonly string[]): Promise<string[]> {
  const storedDirs = await listRunDirectories(store);
  const dirs = new Set<string>();
  for (const name of names) {
    const { run } = await locate(name, store);
    if (run === undefined || !storedDirs.includes(run.dir))
      throw new UserError(
        `${name} is not a run in ${store}.`,
        'Run hermes runs to list the stored runs.',
      );
    dirs.add(run.dir);
  }
  return [...dirs];
}

function parseAgeMs(text: string): number {
  // A user who means months by `6M` must not lose the runs that are six minutes old.
  const ms = text.includes('M') ? undefined : parseDuration(text);
  if (ms !== undefined) return ms;
  throw new UserError(
    `Invalid --older-than "${text}": expected a duration.`,
    'Examples: 30m, 12h, 7d, 4w.',
  );
}

/** Reads only the documents that the filter needs, because a summary also measures the whole directory. */
async function matchesFilter(dir: string, { verdict, workload }: RunFilter): Promise<boolean> {
  const files = runDirectory(dir);
  if (workload !== undefined && nameWorkload(dir, await readPlan(files.plan)) !== workload)
    return false;
  if (verdict === undefined) return true;
  const valid = (await readResults(files.results))?.valid ?? null;
  const names = { true: 'valid', false: 'invalid', unknown: 'unknown', null: 'unchecked' };
  return names[`${valid}`] === verdict;
}

function nameWorkload(dir: string, plan: Partial<Plan> | undefined): string {
  return plan?.workload?.name ?? basename(dirname(dir));
}

/** Returns the directories of all runs, newest first. Other programs also name directories after the time. */
async function listRunDirectories(store: string): Promise<string[]> {
  const runs = (await runsIn(store))
    .map(runDirectory)
    .filter(({ plan, history }) => existsSync(plan) || existsSync(history));
  return newestFirst(runs.map(({ dir }) => dir));
}

/** Parses the start time from a directory name such as `20261222T201357Z-2`, or Jepsen's `20260303T100000.000+0100`. */
function parseStartTime(dir: string): Date {
  const [, day = '', time = '', zone = 'Z'] =
    /^(\d{8})T(\d{6})(?:\.\d+)?([+-]\d{4})?/.exec(basename(dir)) ?? [];
  const iso = `${day.replace(/(....)(..)/, '$1-$2-')}T${time.replace(/(..)(..)/, '$1:$2:')}${zone.replace(/(..)$/, ':$1')}`;
  const startedAt = new Date(iso);
  return Number.isNaN(startedAt.getTime()) ? new Date(0) : startedAt;
}

const IN_PROGRESS_MS = 60_000;
const RECORDED = /^(?:nodes\b|plan\.json$|\w+\.jsonl$)/;

/** Summarizes a run directory. A damaged directory is reported with whatever can still be read. */
export async function summarizeStoredRun(dir: string): Promise<StoredRunSummary> {
  const files = runDirectory(dir);
  const [plan, results, { bytes, changedMs, names }] = await Promise.all([
    readPlan(files.plan),
    readResults(files.results),
    measureDirectory(dir),
  ]);
  const seed = plan?.seed ?? Number(/Z-(\d+)/.exec(basename(dir))?.[1] ?? Number.NaN);
  const damage = describeDamage(names, { 'plan.json': plan, 'results.json': results });
  const faults = results?.faults?.filter(({ startMs }) => startMs !== null) ?? plan?.faults ?? [];
  return {
    dir,
    startedAt: parseStartTime(dir).toISOString(),
    workload: nameWorkload(dir, plan),
    seed: Number.isNaN(seed) ? null : seed,
    what: plan === undefined ? '' : describePlan(plan),
    faults: [...new Set(faults.map(({ kind }) => kind))],
    valid: results?.valid ?? null,
    ...(results?.weak === true && { weak: true }),
    ops: results?.ops ?? null,
    bytes,
    goesOn:
      results === undefined && damage === undefined && Date.now() - changedMs < IN_PROGRESS_MS,
    ...(damage !== undefined && { broken: damage }),
  };
}

/** Describes an unreadable file or a missing history, if there is one. */
function describeDamage(
  names: readonly string[],
  documents: Readonly<Record<string, object | undefined>>,
): string | undefined {
  const truncatedFile = Object.keys(documents).find(
    (name) => names.includes(name) && documents[name] === undefined,
  );
  if (truncatedFile !== undefined) return `${truncatedFile} is truncated`;
  return names.includes('history.jsonl') || names.includes('plan.json')
    ? undefined
    : 'the history is missing';
}

function describePlan({
  system = '?',
  protocol = '',
  bugs = [],
  nodes = [],
  runtime = '?',
}: Partial<Plan>): string {
  const bugSuffix = bugs.length === 0 ? '' : ` with ${bugs.join(', ')}`;
  return `${nameSystem({ system, protocol })}${bugSuffix}, ${nodes.length} nodes, ${runtime}`;
}

async function measureDirectory(
  dir: string,
): Promise<{ bytes: number; changedMs: number; names: readonly string[] }> {
  const entries = await readdir(dir, { recursive: true }).catch(() => []);
  const stats = await Promise.all(
    entries.map((name) => lstat(join(dir, name)).catch(() => undefined)),
  );
  return {
    bytes: stats.reduce((sum, file) => sum + (file?.isFile() === true ? file.size : 0), 0),
    // A report that is written later is no sign that the run continues.
    changedMs: Math.max(
      0,
      ...stats.map((file, i) => (RECORDED.test(entries[i] as string) && file?.mtimeMs) || 0),
    ),
    names: entries,
  };
}

/** Removes run directories and points `latest` at the newest remaining run. */
export async function removeRuns(store: string, dirs: readonly string[]): Promise<void> {
  for (const dir of dirs) await rm(dir, { recursive: true, force: true });
  for (const directory of new Set([...dirs.map((dir) => dirname(dir)), store])) {
    if ((await stat(join(directory, 'latest')).catch(() => undefined)) !== undefined) continue;
    const [newest] = await listRunDirectories(directory);
    if (newest !== undefined) await updateLatestLink(directory, newest);
    else {
      const link = join(directory, 'latest');
      if (await isLinkToRun(link)) await rm(link, { force: true });
      if (directory !== store) await rmdir(directory).catch(() => undefined);
    }
  }
}
