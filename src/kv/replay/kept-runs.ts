/** The runs in a store: lists them with their results, and removes them. */
import { lstat, readdir, rm, rmdir, stat } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import { UserError } from '../../base/user-error.ts';
import { locate, pointLatest, runFolder, runsIn } from '../../history/store.ts';
import type { Plan } from '../../harness/plan/plan.ts';
import type { Results } from '../../harness/runner/results.ts';
import { readDocument } from '../../harness/runner/read-run.ts';

export interface KeptRun {
  readonly dir: string;
  /** ISO 8601, UTC. */
  readonly startedAt: string;
  readonly workload: string;
  readonly seed: number | null;
  /** `hermes with read-while-invalid, 3 nodes, netns`. */
  readonly what: string;
  /** Kinds of faults that were planned. */
  readonly faults: readonly string[];
  /** Null: it was never judged. */
  readonly valid: boolean | 'unknown' | null;
  readonly ops: number | null;
  readonly bytes: number;
  /** True: it has no results yet, and something was written within the last minute. */
  readonly goesOn: boolean;
  /** What is wrong with the folder; absent: nothing. */
  readonly broken?: string;
}

export interface Wanted {
  readonly verdict?: 'valid' | 'invalid' | 'unknown' | 'unjudged' | undefined;
  readonly workload?: string | undefined;
}

/** The newest runs that fit, and whether there are more. */
export async function findKept(
  store: string,
  { limit, ...wanted }: Wanted & { readonly limit: number },
): Promise<{ runs: KeptRun[]; more: boolean }> {
  const runs: KeptRun[] = [];
  for (const dir of await runFolders(store)) {
    const run = await readKept(dir);
    if (!fits(run, wanted)) continue;
    if (runs.length === limit) return { runs, more: true };
    runs.push(run);
  }
  return { runs, more: false };
}

export interface Unwanted extends Wanted {
  /** How many of the newest runs that fit are kept. */
  readonly keep?: number | undefined;
  /** `30m`, `12h`, `7d`, `4w`. */
  readonly olderThan?: string | undefined;
}

/**
 * The runs to remove: those that are named, or all that meet every condition. Runs that still go on are never
 * removed. Throws a `UserError` where nothing is said, or a name stands for no run of the store.
 */
export async function chooseKept(
  store: string,
  named: readonly string[],
  { keep, olderThan, ...wanted }: Unwanted,
): Promise<KeptRun[]> {
  const nothing = [keep, olderThan, ...Object.values(wanted)].every((wish) => wish === undefined);
  if (named.length > 0 && !nothing)
    throw new UserError('runs by name and by --flags at once.', 'Leave one of them out.');
  if (named.length === 0 && nothing)
    throw new UserError(
      'which runs?',
      'Name them, or say --older-than 7d, --keep 10 or --verdict valid; hermes runs lists them.',
    );
  const before = Date.now() - (olderThan === undefined ? 0 : ageMs(olderThan));
  const dirs = named.length > 0 ? await namedFolders(store, named) : await runFolders(store);
  const runs = await Promise.all(dirs.map((dir) => readKept(dir)));
  return runs
    .filter((run) => fits(run, wanted) && Date.parse(run.startedAt) <= before)
    .slice(keep ?? 0)
    .filter((run) => !run.goesOn);
}

async function namedFolders(store: string, names: readonly string[]): Promise<string[]> {
  const kept = await runFolders(store);
  const dirs = new Set<string>();
  for (const name of names) {
    const { run } = await locate(name, store);
    if (run === undefined || !kept.includes(run.dir))
      throw new UserError(`${name} is no run in ${store}.`, 'hermes runs lists them.');
    dirs.add(run.dir);
  }
  return [...dirs];
}

const UNITS_MS = { m: 60e3, h: 3600e3, d: 86_400e3, w: 604_800e3 };

function ageMs(text: string): number {
  const [, amount, unit] = /^(\d+)([mhdw])$/.exec(text) ?? [];
  if (unit !== undefined) return Number(amount) * UNITS_MS[unit as keyof typeof UNITS_MS];
  throw new UserError(`--older-than ${text} is no time.`, 'Examples: 30m, 12h, 7d, 4w.');
}

function fits({ valid, workload }: KeptRun, wanted: Wanted): boolean {
  const verdict = { true: 'valid', false: 'invalid', unknown: 'unknown', null: 'unjudged' };
  return (
    (wanted.verdict ?? verdict[`${valid}`]) === verdict[`${valid}`] &&
    (wanted.workload ?? workload) === workload
  );
}

/** Folders of all runs, the newest first. */
async function runFolders(store: string): Promise<string[]> {
  return (await runsIn(store)).toSorted((a, b) => (basename(a) < basename(b) ? 1 : -1));
}

/** When a run began, by its folder: `20261222T201357Z-2`; Jepsen's have a zone: `20260303T100000.000+0100`. */
function startOf(dir: string): Date {
  const [, day = '', time = '', zone = 'Z'] =
    /^(\d{8})T(\d{6})(?:\.\d+)?([+-]\d{4})?/.exec(basename(dir)) ?? [];
  const iso = `${day.replace(/(....)(..)/, '$1-$2-')}T${time.replace(/(..)(..)/, '$1:$2:')}${zone.replace(/(..)$/, ':$1')}`;
  const began = new Date(iso);
  return Number.isNaN(began.getTime()) ? new Date(0) : began;
}

const STILL_MS = 60_000;

/** What the folder of a run tells. A damaged folder is listed with what can still be read. */
export async function readKept(dir: string): Promise<KeptRun> {
  const files = runFolder(dir);
  const [plan, results, { bytes, changedMs, names }] = await Promise.all([
    readDocument<Partial<Plan>>(files.plan),
    readDocument<Partial<Results>>(files.results),
    sizeOf(dir),
  ]);
  const seed = plan?.seed ?? Number(/Z-(\d+)/.exec(basename(dir))?.[1] ?? Number.NaN);
  const broken = brokenPart(names, { 'plan.json': plan, 'results.json': results });
  return {
    dir,
    startedAt: startOf(dir).toISOString(),
    workload: plan?.workload?.name ?? basename(dirname(dir)),
    seed: Number.isNaN(seed) ? null : seed,
    what: plan === undefined ? '' : whatRan(plan),
    faults: [...new Set((plan?.faults ?? []).map(({ kind }) => kind))],
    valid: results?.valid ?? null,
    ops: results?.ops ?? null,
    bytes,
    goesOn: results === undefined && broken === undefined && Date.now() - changedMs < STILL_MS,
    ...(broken !== undefined && { broken }),
  };
}

/** Names a file that is there and cannot be read, or the lack of a history. */
function brokenPart(
  names: readonly string[],
  documents: Readonly<Record<string, object | undefined>>,
): string | undefined {
  const torn = Object.keys(documents).find(
    (name) => names.includes(name) && documents[name] === undefined,
  );
  if (torn !== undefined) return `${torn} breaks off`;
  return names.includes('history.jsonl') || names.includes('plan.json')
    ? undefined
    : 'there is no history in it';
}

function whatRan({ system = '?', bugs = [], nodes = [], runtime = '?' }: Partial<Plan>): string {
  const planted = bugs.length === 0 ? '' : ` with ${bugs.join(', ')}`;
  return `${system}${planted}, ${nodes.length} nodes, ${runtime}`;
}

async function sizeOf(
  dir: string,
): Promise<{ bytes: number; changedMs: number; names: readonly string[] }> {
  const entries = await readdir(dir, { recursive: true }).catch(() => []);
  const found = await Promise.all(
    entries.map((name) => lstat(join(dir, name)).catch(() => undefined)),
  );
  return {
    bytes: found.reduce((sum, file) => sum + (file?.isFile() === true ? file.size : 0), 0),
    changedMs: Math.max(0, ...found.map((file) => file?.mtimeMs ?? 0)),
    names: entries,
  };
}

/** Removes the folders of runs, and points `latest` to the newest that is left. */
export async function removeRuns(store: string, dirs: readonly string[]): Promise<void> {
  for (const dir of dirs) await rm(dir, { recursive: true, force: true });
  for (const folder of new Set([...dirs.map((dir) => dirname(dir)), store])) {
    if ((await stat(join(folder, 'latest')).catch(() => undefined)) !== undefined) continue;
    const [newest] = await runFolders(folder);
    if (newest !== undefined) await pointLatest(folder, newest);
    else {
      await rm(join(folder, 'latest'), { force: true });
      if (folder !== store) await rmdir(folder).catch(() => undefined);
    }
  }
}
