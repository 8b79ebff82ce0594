/**
 * Measures how reliably and how soon the test files in `examples/applications` find their bugs with the default
 * settings, and how long the fixed applications take to pass. It needs a build, and Docker with Compose.
 *
 *   --seeds 1..10        the seeds of each bug and of each fixed variant       (default 1..10)
 *   --only lock,orders   only these tests, by the names of their files
 *   --variants bugs      `bugs`, `fixed`, or `random` for the bugs without the schedules of their steps (default all)
 *   --serial             removes the assertions, and runs only the comparison with serial runs
 *   --jobs 1             the number of concurrent runs; more keep the cores busy (default 1)
 *   --store DIR          keeps the runs in this directory
 *
 * The exit code is 1 if a bug is found in fewer than 90% of its ordinary runs, or if a run of a fixed variant is not valid.
 * With `--serial`, a fixed variant may also be unknown because `observe` is blind to its action.
 */
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, dirname, join, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { parseArgs } from 'node:util';
import { execa } from 'execa';
import { installApplications, useLocalImages } from '../examples/applications/applications.case.ts';
import { mapConcurrently } from '../src/base/map-concurrently.ts';
import { quantile } from '../src/base/quantile.ts';
import { findTrace, type Trace } from '../src/checkers/steps/step-events.ts';
import { parseHistory } from '../src/history/read.ts';
import { parseSeeds } from '../src/runner/fuzz-batch.ts';
import type { Plan } from '../src/runner/plan/plan.ts';
import type { Results } from '../src/runner/run/results/results.ts';

interface Variant {
  /** The path of the test file, without `.hermes.ts`. */
  readonly test: string;
  /** The environment variables that are set. */
  readonly fixes: readonly string[];
  /** The assertion that the bug violates. A fixed variant has none. */
  readonly violates?: string;
  readonly kind: 'bugs' | 'random' | 'fixed';
}

interface Outcome {
  readonly name: string;
  /** The duration of a pass, or the time from the start of the run until the bug was reported, at least as a suspect. */
  readonly seconds?: number;
  readonly replays?: Trace['replays'];
}

const BUGS: readonly Omit<Variant, 'kind'>[] = [
  { test: 'seats/seats', fixes: [], violates: 'a seat is sold at most once' },
  { test: 'narrow/carts', fixes: [], violates: 'the total is the sum of the items' },
  { test: 'narrow/moves', fixes: [], violates: 'the books balance' },
  { test: 'narrow/votes', fixes: [], violates: 'no vote counts twice' },
  { test: 'narrow/signups', fixes: [], violates: 'every signup is queued' },
  { test: 'shop/orders', fixes: [], violates: 'a key has at most one order' },
  { test: 'shop/transfers', fixes: [], violates: 'no account is overdrawn' },
  { test: 'lock/lock', fixes: [], violates: 'no increment is lost' },
  { test: 'jobs/jobs', fixes: [], violates: 'no job runs twice' },
  { test: 'jobs/jobs', fixes: ['DEDUPLICATED'], violates: 'every accepted job runs' },
];
const FIXED: readonly Omit<Variant, 'kind'>[] = [
  { test: 'seats/seats', fixes: ['FIXED'] },
  { test: 'narrow/carts', fixes: ['FIXED'] },
  { test: 'narrow/moves', fixes: ['FIXED'] },
  { test: 'narrow/votes', fixes: ['FIXED'] },
  { test: 'narrow/signups', fixes: ['FIXED'] },
  { test: 'shop/orders', fixes: ['FIXED'] },
  { test: 'shop/transfers', fixes: ['FIXED'] },
  { test: 'lock/lock', fixes: ['FENCED'] },
  { test: 'jobs/jobs', fixes: ['DEDUPLICATED', 'REPLICATED'] },
];
const VARIANTS: readonly Variant[] = [
  ...BUGS.map((bug): Variant => ({ ...bug, kind: 'bugs' })),
  ...BUGS.map((bug): Variant => ({ ...bug, kind: 'random' })),
  ...FIXED.map((fixed): Variant => ({ ...fixed, kind: 'fixed' })),
];
const ALL_FIXES = VARIANTS.flatMap(({ fixes }) => fixes);
const LAUNCHER = fileURLToPath(new URL('../bin/run.js', import.meta.url));

const { values: flags } = parseArgs({
  options: {
    seeds: { type: 'string', default: '1..10' },
    only: { type: 'string' },
    variants: { type: 'string', default: 'bugs,random,fixed' },
    serial: { type: 'boolean', default: false },
    jobs: { type: 'string', default: '1' },
    store: { type: 'string' },
  },
});
const seeds = parseSeeds(flags.seeds, 1, 1);
const selected = VARIANTS.filter(
  ({ test, kind, fixes }) =>
    // The bug that remains after a partial fix needs a failover, which the comparison does not cause.
    (!flags.serial || kind === 'fixed' || (kind === 'bugs' && fixes.length === 0)) &&
    (flags.only?.split(',').includes(basename(test)) ?? true) &&
    flags.variants.split(',').includes(kind),
);
if (selected.length === 0) throw new Error('--only and --variants select no test');

/** Resolves with undefined if the run ended without a verdict. */
async function run(
  directory: string,
  { test, fixes, kind }: Variant,
  seed: number,
): Promise<Results | undefined> {
  const store = resolve(flags.store ?? join(directory, 'histories'));
  const env = Object.fromEntries(ALL_FIXES.map((name) => [name, fixes.includes(name) ? '1' : '']));
  const start = (argv: readonly string[]) =>
    execa(process.execPath, [LAUNCHER, ...argv, '--store', store, '--json'], {
      cwd: directory,
      env,
      reject: false,
    });
  const subject = flags.serial
    ? [saveWithoutAssertions(directory, test), '--nemesis', 'steps']
    : [`${test}.hermes.ts`];
  const argv = ['fuzz', ...subject, '--seed', `${seed}`];
  const running =
    kind === 'random'
      ? start(['replay', saveWithoutSteps((await start([...argv, '--print-plan'])).stdout)])
      : start(argv);
  // A replay would continue to its end.
  if (kind === 'random')
    running.stderr.on(
      'data',
      (text) => String(text).includes('invalid since') && running.kill('SIGINT'),
    );
  const { stdout, stderr } = await running;
  const results = JSON.parse(stdout || '{}') as Partial<Results>;
  if (results.valid !== undefined) return results as Results;
  console.error(stdout, stderr);
  return undefined;
}

/** Returns the path of the new file. The test of the seats has no `observe`, and so has its own version without assertions. */
function saveWithoutAssertions(directory: string, test: string): string {
  if (test === 'seats/seats') return 'seats/serial.hermes.ts';
  const file = join(directory, `${test}-serial.hermes.ts`);
  const source = `import test from './${basename(test)}.hermes.ts';
    export default { ...test, always: {}, eventually: {}, sometimes: {} };`;
  if (!existsSync(file)) writeFileSync(file, source);
  return file;
}

/** No flag omits the first phase, so the plan is changed and saved as a run. Returns its directory. */
function saveWithoutSteps(json: string): string {
  const { steps: _, ...plan } = JSON.parse(json) as Plan;
  const directory = mkdtempSync(join(root, 'plan-'));
  writeFileSync(join(directory, 'plan.json'), JSON.stringify(plan));
  writeFileSync(join(directory, 'history.jsonl'), '');
  return directory;
}

/** In the random phase, an `eventually` assertion is violated only once the system has had time to settle. */
function measureSeconds({ steps, onlineViolation, durationMs, files }: Results): number {
  const { events } = parseHistory(readFileSync(files['history'] as string, 'utf8')).history;
  const firstNs = events.find(({ process }) => typeof process === 'number')?.time ?? 0;
  return ((steps?.reportedNs ?? 1e6 * (onlineViolation?.atMs ?? durationMs)) - firstNs) / 1e9;
}

function classify(results: Results | undefined, { violates }: Variant): Outcome {
  if (results === undefined) return { name: 'error' };
  const { differences = [], blind = [] } = results.comparison ?? {};
  if (differences.length > 0) {
    const name = `found ${differences.map(({ subject }) => subject).join(' and ')}`;
    return { name, seconds: measureSeconds(results), replays: differences[0]?.replays };
  }
  if (results.reason === 'nothing-to-check' && blind.length > 0) return { name: 'blind' };
  if (results.valid === 'unknown') return { name: `unknown (${results.reason})` };
  if (results.valid) return { name: 'valid', seconds: results.durationMs / 1000 };
  const anomaly = results.anomalies.find(({ form }) => violates !== undefined && form === violates);
  if (anomaly === undefined) return { name: 'invalid' };
  const { schedule, replays } = findTrace(anomaly) ?? {};
  const name = `found by ${schedule ? 'an experiment' : 'the random phase'}`;
  return { name, seconds: measureSeconds(results), replays };
}

/** Prints each run and a summary, and returns whether the variant met its aim. */
async function measure(directory: string, variant: Variant): Promise<boolean> {
  const { test, fixes, kind } = variant;
  const title = `${[basename(test), ...fixes.map((fix) => `${fix}=1`)].join(' ')} (${kind})`;
  const perform = async (seed: number): Promise<Outcome> => {
    const outcome = classify(await run(directory, variant, seed), variant);
    const after = outcome.seconds === undefined ? '' : ` after ${outcome.seconds.toFixed(1)} s`;
    console.log(`  ${title}, seed ${seed}: ${outcome.name}${after}`);
    return outcome;
  };
  const outcomes: Outcome[] = [];
  for await (const outcome of mapConcurrently(seeds, Number(flags.jobs), perform))
    outcomes.push(outcome);
  const counts = Array.from(
    Map.groupBy(outcomes, ({ name }) => name),
    ([name, { length }]) => `${length} of ${seeds.length} ${name}`,
  );
  const seconds = outcomes
    .filter(({ name }) => (name === 'valid') === (kind === 'fixed'))
    .flatMap((outcome) => outcome.seconds ?? []);
  const summary = [...counts, ...formatSeconds(seconds), ...formatReplays(outcomes)];
  console.log(`${title}: ${summary.join(', ')}`);
  if (kind === 'fixed') return outcomes.every(({ name }) => name === 'valid' || name === 'blind');
  return kind === 'random' || seconds.length >= 0.9 * seeds.length;
}

function formatReplays(outcomes: readonly Outcome[]): string[] {
  const sum = (field: 'runs' | 'failures'): number =>
    outcomes.reduce((total, { replays }) => total + (replays?.[field] ?? 0), 0);
  return sum('runs') === 0 ? [] : [`replayed ${sum('failures')} of ${sum('runs')} times`];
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
    if (existsSync(join(directory, application, 'compose.yaml')))
      await useLocalImages(join(directory, application));
  for (const variant of selected) if (!(await measure(directory, variant))) process.exitCode = 1;
} finally {
  rmSync(root, { recursive: true, force: true });
}
