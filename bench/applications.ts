/**
 * Measures how reliably and how soon the test files in `examples/applications` find their bugs with the default
 * settings, and counts the verdicts on the fixed applications. It needs a build, and Docker with Compose.
 *
 *   --seeds 1..10        the seeds of each bug and of each fixed variant       (default 1..10)
 *   --only lock,orders   only these tests: orders, transfers, lock or jobs
 *   --variants bugs      only the bugs, or only the `fixed` variants           (default bugs,fixed)
 *   --store DIR          keeps the runs in this directory
 *
 * The exit code is 1 if a bug is found in fewer than 90% of its runs, or if a run of a fixed variant is not valid.
 */
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, dirname, join, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { parseArgs } from 'node:util';
import { execa } from 'execa';
import { installApplications, useLocalImages } from '../examples/applications/applications.case.ts';
import { quantile } from '../src/base/quantile.ts';
import { parseSeeds } from '../src/runner/fuzz-batch.ts';
import type { Results } from '../src/runner/run/results.ts';
import { parseHistory } from '../src/history/read.ts';

interface Variant {
  /** The path of the test file, without `.hermes.ts`. */
  readonly test: string;
  /** The environment variables that are set. */
  readonly fixes: readonly string[];
  /** The assertion that the bug violates. A fixed variant has none. */
  readonly violates?: string;
}

const VARIANTS: readonly Variant[] = [
  { test: 'shop/orders', fixes: [], violates: 'a key has at most one order' },
  { test: 'shop/transfers', fixes: [], violates: 'no account is overdrawn' },
  { test: 'lock/lock', fixes: [], violates: 'no increment is lost' },
  { test: 'jobs/jobs', fixes: [], violates: 'no job runs twice' },
  { test: 'jobs/jobs', fixes: ['DEDUPLICATED'], violates: 'every accepted job runs' },
  { test: 'shop/orders', fixes: ['FIXED'] },
  { test: 'shop/transfers', fixes: ['FIXED'] },
  { test: 'lock/lock', fixes: ['FENCED'] },
  { test: 'jobs/jobs', fixes: ['DEDUPLICATED', 'REPLICATED'] },
];
const ALL_FIXES = VARIANTS.flatMap(({ fixes }) => fixes);
const LAUNCHER = fileURLToPath(new URL('../bin/run.js', import.meta.url));

const { values: flags } = parseArgs({
  options: {
    seeds: { type: 'string', default: '1..10' },
    only: { type: 'string' },
    variants: { type: 'string', default: 'bugs,fixed' },
    store: { type: 'string' },
  },
});
const seeds = parseSeeds(flags.seeds, 1, 1);
const selected = VARIANTS.filter(
  ({ test, violates }) =>
    (flags.only?.split(',').includes(basename(test)) ?? true) &&
    flags.variants.split(',').includes(violates === undefined ? 'fixed' : 'bugs'),
);
if (selected.length === 0) throw new Error('--only and --variants select no test');

/** Resolves with undefined if the run ended without a verdict. */
async function run(
  directory: string,
  { test, fixes }: Variant,
  seed: number,
): Promise<Results | undefined> {
  const store = resolve(flags.store ?? join(directory, 'histories'));
  const argv = [LAUNCHER, 'fuzz', `${test}.hermes.ts`, '--seed', `${seed}`, '--store', store];
  const env = Object.fromEntries(ALL_FIXES.map((name) => [name, fixes.includes(name) ? '1' : '']));
  const options = { cwd: directory, env, reject: false };
  const { stdout, stderr } = await execa(process.execPath, [...argv, '--json'], options);
  const results = JSON.parse(stdout || '{}') as Partial<Results>;
  if (results.valid !== undefined) return results as Results;
  console.error(stdout, stderr);
  return undefined;
}

/** An `eventually` assertion is violated only at the end of the run, when the system has had time to settle. */
function measureSeconds({ seen, durationMs, files }: Results): number {
  const { events } = parseHistory(readFileSync(files['history'] as string, 'utf8')).history;
  const firstNs = events.find(({ process }) => typeof process === 'number')?.time ?? 0;
  return ((seen?.atMs ?? durationMs) - firstNs / 1e6) / 1000;
}

function classify(results: Results | undefined, { violates }: Variant): string {
  if (results === undefined) return 'error';
  if (results.valid === 'unknown') return `unknown (${results.reason})`;
  if (results.valid) return 'valid';
  const isFound = violates !== undefined && results.anomalies.some(({ form }) => form === violates);
  return isFound ? 'found' : 'invalid';
}

/** Prints each run and a summary, and returns whether the variant met its aim. */
async function measure(directory: string, variant: Variant): Promise<boolean> {
  const name = [basename(variant.test), ...variant.fixes.map((fix) => `${fix}=1`)].join(' ');
  const outcomes: string[] = [];
  const seconds: number[] = [];
  for (const seed of seeds) {
    const results = await run(directory, variant, seed);
    const outcome = classify(results, variant);
    const elapsed = outcome === 'found' ? measureSeconds(results as Results) : undefined;
    outcomes.push(outcome);
    if (elapsed !== undefined) seconds.push(elapsed);
    const after = elapsed === undefined ? '' : ` after ${elapsed.toFixed(1)} s`;
    console.log(`  ${name}, seed ${seed}: ${outcome}${after}`);
  }
  const counts = Array.from(
    Map.groupBy(outcomes, String),
    ([outcome, { length }]) => `${length} of ${seeds.length} ${outcome}`,
  );
  console.log(`${name}: ${[...counts, ...formatSeconds(seconds)].join(', ')}`);
  if (variant.violates === undefined) return outcomes.every((outcome) => outcome === 'valid');
  return seconds.length >= 0.9 * seeds.length;
}

function formatSeconds(seconds: readonly number[]): string[] {
  if (seconds.length === 0) return [];
  const sorted = seconds.toSorted((a, b) => a - b);
  const [least, median, most] = [0, 0.5, 1].map((q) => quantile(sorted, q)?.toFixed(1));
  return [`median ${median} s (${least} to ${most})`];
}

const root = mkdtempSync(join(tmpdir(), 'hermes-applications-'));
process.env['HERMES_STATE'] = join(root, 'state');
try {
  const directory = installApplications(root);
  for (const application of new Set(selected.map(({ test }) => dirname(test))))
    await useLocalImages(join(directory, application));
  for (const variant of selected) if (!(await measure(directory, variant))) process.exitCode = 1;
} finally {
  rmSync(root, { recursive: true, force: true });
}
