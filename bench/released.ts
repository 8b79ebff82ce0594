/**
 * Measures how soon hunts or default runs without flags find the published bugs of released versions, and checks that the fixed
 * versions do not show them. It uses the installed servers, and those that the user has unpacked.
 *
 *   --releases DIR     has a directory for each version, such as etcd-3.4.3/bin/etcd
 *   --only etcd-10219  the bugs, or the targets whose bugs are searched for          (default: all)
 *   --versions fixed   `faulty`, `fixed`, or both with a comma                       (default: both)
 *   --for 5m           the budget of each hunt, which ends once it has all its bugs  (default 10m)
 *   --runs 2           performs this many default runs instead of each hunt
 *   --seed 7           the seed of each hunt, or of the first default run              (default 1)
 *   --checkout DIR     the built checkout to measure                                 (default: this one)
 *
 * Arguments after `--` are passed to every hunt or run. The exit code is 1 if a fixed version shows its bug, and otherwise 2 if a
 * version is missing. Every other failure is listed with its directory, because it is either another bug or a false alarm.
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { loadavg, tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { parseArgs } from 'node:util';
import { RELEASED_BUGS, type ReleasedBug } from './released/bugs.ts';
import { listReleases, type Release, type Role, selectRelease } from './released/releases.ts';
import { type Failure, hunt, runPlainly, type SearchResult } from './released/searches.ts';
import { ROOT } from './run-hermes.ts';

const { values: flags, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    releases: { type: 'string' },
    only: { type: 'string' },
    versions: { type: 'string', default: 'faulty,fixed' },
    for: { type: 'string', default: '10m' },
    runs: { type: 'string' },
    seed: { type: 'string', default: '1' },
    checkout: { type: 'string', default: ROOT },
  },
});

function parseList<T extends string>(flag: string, text: string, choices: readonly T[]): T[] {
  const items = text.split(',') as T[];
  if (items.every((item) => choices.includes(item))) return items;
  throw new Error(`Invalid --${flag} "${text}": expected some of ${choices.join(', ')}.`);
}

function parseCount(flag: string, text: string): number {
  if (/^[1-9]\d*$/.test(text)) return Number(text);
  throw new Error(`Invalid --${flag} "${text}": expected a positive integer.`);
}

function selectBugs(): readonly ReleasedBug[] {
  if (flags.only === undefined) return RELEASED_BUGS;
  const choices = new Set(RELEASED_BUGS.flatMap(({ name, target }) => [target, name]));
  const names = parseList('only', flags.only, [...choices]);
  return RELEASED_BUGS.filter(({ name, target }) => names.includes(name) || names.includes(target));
}

async function search(release: Release, bugs: readonly ReleasedBug[]): Promise<SearchResult> {
  const { target, version, bin } = release;
  const store = mkdtempSync(join(tmpdir(), `hermes-${target}-${version}-`));
  const args = ['--target', target, '--bin', bin, ...positionals];
  const options = { bugs, args, seed, store, root: resolve(flags.checkout) };
  const result = await (runs === undefined ? hunt(options, flags.for) : runPlainly(options, runs));
  const found = bugs.flatMap((bug) =>
    (result.detections.get(bug) ?? []).map((failure) => formatFailure(bug.name, failure)),
  );
  const lines = [...found, ...result.others.map((failure) => formatFailure('other', failure))];
  if (lines.length === 0) rmSync(store, { recursive: true });
  const load = `load average ${loadavg()[0]?.toFixed(1)}`;
  console.log(
    [`${target} ${version}: ${result.seconds.toFixed(0)} s, ${load}`, ...lines].join('\n'),
  );
  return result;
}

function formatFailure(label: string, { signature, seconds, dir }: Failure): string {
  return `  ${label} after ${seconds.toFixed(0)} s: ${signature}\n    ${dir}`;
}

function formatDetection(failures: readonly Failure[], seconds: number): string {
  const [first] = failures;
  if (first === undefined) return `not in ${seconds.toFixed(0)} s`;
  const failedRuns = new Set(failures.map(({ dir }) => dir)).size;
  const share = runs === undefined ? '' : `, in ${failedRuns} of ${runs} runs`;
  return `after ${first.seconds.toFixed(0)} s${share}`;
}

const seed = parseCount('seed', flags.seed);
const runs = flags.runs === undefined ? undefined : parseCount('runs', flags.runs);
const roles = parseList<Role>('versions', flags.versions, ['faulty', 'fixed']);
const selected = selectBugs();
const releases: Release[] = [];
for (const target of new Set(selected.map((bug) => bug.target)))
  releases.push(...(await listReleases(target, flags.releases)));

const rows = [
  '| Bug | Version | Found | Leader changes per minute and cluster | Other signatures |',
  '| --- | --- | ---: | ---: | ---: |',
];
for (const role of roles) {
  const candidates = selected.filter(({ fixedIn }) => role === 'faulty' || fixedIn.length > 0);
  const byRelease = Map.groupBy(candidates, (bug) => selectRelease(bug, role, releases));
  for (const { name, faulty, fixedIn } of byRelease.get(undefined) ?? []) {
    const version = role === 'faulty' ? faulty : `${fixedIn[0]} or later`;
    rows.push(`| ${name} | ${version} (${role}) | the version is missing | | |`);
    process.exitCode ??= 2;
  }
  for (const [release, bugs] of byRelease) {
    if (release === undefined) continue;
    const { detections, others, seconds, leaderChangeRate } = await search(release, bugs);
    const rate = Number.isFinite(leaderChangeRate) ? leaderChangeRate.toFixed(1) : 'not known';
    const signatures = new Set(others.map(({ signature }) => signature)).size;
    for (const bug of bugs) {
      const failures = detections.get(bug) ?? [];
      if (role === 'fixed' && failures.length > 0) process.exitCode = 1;
      const found = formatDetection(failures, seconds);
      rows.push(
        `| ${bug.name} | ${release.version} (${role}) | ${found} | ${rate} | ${signatures} |`,
      );
    }
  }
}
console.log(`\n${rows.join('\n')}`);
