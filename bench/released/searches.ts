/** Searches one release for its bugs, with a hunt or with default runs, and lists the failures. */
import { globSync, readFileSync, rmSync } from 'node:fs';
import { basename, join } from 'node:path';
import { getSignature } from '../../src/checkers/signature.ts';
import type { Results } from '../../src/runner/run/results/results.ts';
import type { FailureGroup, HuntResult } from '../../src/search/hunt/hunt-result.ts';
import { readHunt, startHermes, watch } from '../run-hermes.ts';
import type { ReleasedBug } from './bugs.ts';

export interface Search {
  readonly bugs: readonly ReleasedBug[];
  /** The flags that select the release, and those of the user. */
  readonly args: readonly string[];
  readonly seed: number;
  readonly store: string;
  /** The built checkout. */
  readonly root: string;
}

export interface Failure {
  readonly signature: string;
  /** The directory of a run that shows it. */
  readonly dir: string;
  /** The time from the start of the search to the end of that run. */
  readonly seconds: number;
}

export interface SearchResult {
  /** The failures that show each bug, with the earliest first. */
  readonly detections: ReadonlyMap<ReleasedBug, readonly Failure[]>;
  readonly others: readonly Failure[];
  readonly seconds: number;
  /** The leader changes per minute and cluster, or NaN if the system reports no leader. */
  readonly leaderChangeRate: number;
}

/** A log that quotes large values may not fit into a string. */
const MAX_LOG_BYTES = 2 ** 27;

function isShownBy({ signature, isInLogs }: ReleasedBug, failure: Failure): boolean {
  return signature.test(failure.signature) && (isInLogs?.(readLogs(failure.dir)) ?? true);
}

function readLogs(dir: string): Map<string, string> {
  const files = globSync(join(dir, 'nodes/*.log'));
  const readEnd = (file: string): string =>
    readFileSync(file).subarray(-MAX_LOG_BYTES).toString('latin1');
  return new Map(files.map((file) => [basename(file, '.log'), readEnd(file)]));
}

function listOthers(failures: readonly Failure[], bugs: readonly ReleasedBug[]): Failure[] {
  return failures.filter((failure) => !bugs.some((bug) => isShownBy(bug, failure)));
}

/** The hunt ends as soon as it has shown all of the bugs. */
export async function hunt(
  { bugs, args, seed, store, root }: Search,
  budget: string,
): Promise<SearchResult> {
  const flags = ['--for', budget, '--seed', `${seed}`, '--store', store, '--no-shrink'];
  const command = startHermes(['hunt', ...args, ...flags], { cwd: store, root });
  const detections = new Map<ReleasedBug, Failure>();
  await watch(command, async () => {
    const result = await readHunt(store);
    for (const bug of bugs) {
      const failure = detections.has(bug) ? undefined : result && findDetection(bug, result);
      if (failure !== undefined) detections.set(bug, failure);
    }
    return detections.size === bugs.length;
  });
  const result = await readHunt(store);
  if (result === undefined) throw new Error(`The hunt did not start: ${(await command).stdout}`);
  const { leaderChanges, clusterMs = NaN } = result.coverage;
  return {
    detections: new Map(Array.from(detections, ([bug, failure]) => [bug, [failure]])),
    others: listOthers(result.groups.flatMap(listExamples), bugs),
    seconds: result.durationMs / 1000,
    leaderChangeRate: ((leaderChanges ?? NaN) * 60_000) / clusterMs,
  };
}

/** A hunt records only the time of a group's first run, so a later example gets the time at which the result was saved. */
function findDetection(bug: ReleasedBug, { groups, durationMs }: HuntResult): Failure | undefined {
  const detections = groups.flatMap((group) => {
    const examples = listExamples(group);
    const shown = examples.filter((failure) => isShownBy(bug, failure));
    return shown.length === examples.length
      ? shown
      : shown.map((failure) => ({ ...failure, seconds: durationMs / 1000 }));
  });
  return detections.toSorted((a, b) => a.seconds - b.seconds)[0];
}

function listExamples({ signature, firstMs, examples }: FailureGroup): Failure[] {
  return examples.map(({ dir }) => ({ signature, dir, seconds: firstMs / 1000 }));
}

/** Performs the runs with consecutive seeds, and deletes those that pass. */
export async function runPlainly(
  { bugs, args, seed, store, root }: Search,
  runs: number,
): Promise<SearchResult> {
  const startMs = performance.now();
  const failures: Failure[] = [];
  let leaderChanges = 0;
  let clusterMs = 0;
  for (let i = 0; i < runs; i++) {
    const flags = ['--seed', `${seed + i}`, '--store', store];
    const { stdout } = await startHermes(['fuzz', ...args, ...flags], { cwd: store, root });
    const results = JSON.parse(stdout || '{}') as Partial<Results>;
    const dir = results.files?.['dir'];
    const seconds = (performance.now() - startMs) / 1000;
    if (dir === undefined) {
      failures.push({ signature: `error: ${stdout.replaceAll(/\s+/g, ' ')}`, dir: store, seconds });
      continue;
    }
    const signatures = new Set(results.anomalies?.map(getSignature));
    if (results.reason !== undefined) signatures.add(results.reason);
    for (const signature of signatures) failures.push({ signature, dir, seconds });
    if (results.valid === true) rmSync(dir, { recursive: true });
    leaderChanges += results.leaderChanges ?? NaN;
    clusterMs += results.durationMs ?? NaN;
  }
  return {
    detections: new Map(bugs.map((bug) => [bug, failures.filter((each) => isShownBy(bug, each))])),
    others: listOthers(failures, bugs),
    seconds: (performance.now() - startMs) / 1000,
    leaderChangeRate: (leaderChanges * 60_000) / clusterMs,
  };
}
