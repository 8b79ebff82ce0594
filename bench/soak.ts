/**
 * Runs real clusters many times. `npm run soak` must find nothing in the built-in store or in any installed target, and
 * `npm run soak -- --bugs` must find every injectable bug that real runs can expose. A third-party target runs in its
 * default mode with all faults, and for every even seed all cores are kept busy.
 *
 *   --target NAMES            comma-separated targets; hermes is the built-in store
 *   --runtime process|netns|docker   where the nodes run (default process; auto for third-party targets)
 *   --docker-host URL         the Docker engine to use
 *   --count N --first S       seeds S to S+N−1 (default 50, or 10 for third-party targets, from 1)
 *   --shard I/N               every Nth seed, starting with the Ith (default 1/1)
 *   --nodes N --concurrency C --ops N --nemesis WORDS
 *                             apply to every run; unset values are drawn from the seed
 *   --bugs                    search for every injectable bug that real runs can expose
 *   --findings                count how often each of `hermes findings` reproduces locally
 *   --ext4                    cut the power of ext4 on a loop device instead of FUSE, to cross-check a loss (needs root)
 *   --compose                 run all the examples in examples/compose, which need the packages that they name
 *   --only NAMES              comma-separated bugs or findings, by name or number
 *   --tries N                 seeds per bug or finding (default 5)
 *   --limit S                 timeout per run in seconds (default 600)
 *   --store DIR               directory for the runs; only unexpected ones are kept
 *   --out FILE.json           write results to FILE.json and FILE.md after each run
 *
 * A run that ends without a verdict counts as a failure, and the soak test continues. Clusters use a private state
 * directory. The exit code is 0 if every verdict was as expected, and 1 otherwise.
 */
import { spawnSync } from 'node:child_process';
import { randomInt } from 'node:crypto';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { availableParallelism, tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { Worker } from 'node:worker_threads';
import { random } from '../src/base/random.ts';
import { listBugs } from '../src/kv/bugs/bug-list.ts';
import { runFigure } from '../src/report/charts/throughput-figure.ts';
import { fuzzRun } from '../src/runner/fuzz-run.ts';
import type { FuzzRunOptions, FuzzResult } from '../src/runner/fuzz-types.ts';
import type { PlanRequest } from '../src/runner/plan/plan-request.ts';
import { type ListedTarget, listTargets } from '../src/runner/setup/target-list.ts';
import { prepareTest } from '../src/extensions/extensions.ts';
import { EndedBySignal, listenToSignals } from '../src/cli/fuzz/signals.ts';
import { countFindings } from './findings.ts';
import { soakKinds, soakMarkdown, type SoakRow, formatVerdict } from './soak-table.ts';

const { values: flags } = parseArgs({
  options: {
    target: { type: 'string' },
    runtime: { type: 'string' },
    'docker-host': { type: 'string' },
    count: { type: 'string' },
    first: { type: 'string', default: '1' },
    shard: { type: 'string', default: '1/1' },
    nodes: { type: 'string' },
    concurrency: { type: 'string' },
    ops: { type: 'string' },
    nemesis: { type: 'string' },
    limit: { type: 'string', default: '600' },
    bugs: { type: 'boolean', default: false },
    findings: { type: 'boolean', default: false },
    ext4: { type: 'boolean', default: false },
    compose: { type: 'boolean', default: false },
    only: { type: 'string' },
    tries: { type: 'string', default: '5' },
    store: { type: 'string' },
    out: { type: 'string' },
  },
});

if (flags.ext4) process.env['HERMES_DISK_AGENT'] = join(import.meta.dirname, 'ext4-disk.ts');

// The findings create their own store and state directories, so they run before the soak test's setup.
if (flags.findings) {
  const options = { tries: Number(flags.tries), record: false };
  process.exit((await countFindings(flags.only?.split(',') ?? [], options)) ? 0 : 1);
}

/** Runs some of the tests, and ends the soak test if one fails. */
function runTests(args: readonly string[], variables: Readonly<Record<string, string>> = {}): void {
  const options = { env: { ...process.env, ...variables }, stdio: 'inherit' } as const;
  if (spawnSync('npm', ['run', 'test:all', '--', ...args], options).status !== 0) process.exit(1);
}

const isPlain = process.argv.length === 2;
if (flags.compose || isPlain) runTests(['examples/compose'], { HERMES_EXAMPLES: 'all' });
if (flags.compose) process.exit(0);

// A soak test without arguments also runs the searches that need luck, and the unit tests with a random seed.
if (isPlain) {
  runTests(['--mode', 'soak']);
  const seed = String(randomInt(1e9));
  console.log(`Running the unit tests with HERMES_SEED=${seed}`);
  runTests(['--project', 'unit*'], { HERMES_SEED: seed });
}

const store = flags.store ?? (await mkdtemp(join(tmpdir(), 'hermes-soak-')));
const signals = listenToSignals(() => console.error('Stopping after this run.'));
const fuzzOptions: Omit<FuzzRunOptions, 'abort'> = {
  store,
  keep: 'never',
  allowMissingFaults: false,
  check: { timeLimitS: 300, memoryMb: undefined },
  draw: runFigure,
  interrupt: signals.interrupt,
};
const state = await mkdtemp(join(tmpdir(), 'hermes-soak-'));
process.env['HERMES_STATE'] = state;

const placement = {
  runtime: flags.runtime ?? 'process',
  dockerHost: flags['docker-host'],
} satisfies PlanRequest;

/** Draws the run parameters that were not set by flags from the seed. */
function drawRequest(seed: number): PlanRequest {
  const rng = random(seed).split('soak');
  const nodes = rng.pick([3, 5]);
  const concurrency = rng.pick(['5', '30']);
  const ops = rng.chance(1, 10) ? 50_000 : 2000;
  return {
    ...placement,
    nodes: flags.nodes === undefined ? nodes : Number(flags.nodes),
    concurrency: flags.concurrency ?? concurrency,
    ops: flags.ops === undefined ? ops : Number(flags.ops),
    nemesis: [flags.nemesis ?? 'swarm'],
  };
}

/** Returns the seeds of this shard. */
function seeds(defaultCount: number): number[] {
  const [shard = 1, shards = 1] = flags.shard.split('/').map(Number);
  const all = Array.from(
    { length: Number(flags.count ?? defaultCount) },
    (_, i) => Number(flags.first) + i,
  );
  return all.filter((_, i) => i % shards === shard - 1);
}

/** Runs one seed. A run that times out or fails to start also yields a row; only a signal stops the soak test. */
async function runSeed(
  name: string,
  request: PlanRequest,
  seed: number,
  expectedValid: boolean,
): Promise<SoakRow> {
  const startedAt = performance.now();
  const timeout = AbortSignal.timeout(Number(flags.limit) * 1000);
  const abort = AbortSignal.any([signals.abort, timeout]);
  try {
    const setup = await prepareTest(request);
    const result = await fuzzRun(setup, seed, { ...fuzzOptions, abort }, {});
    const row = buildRow(name, result, expectedValid, (performance.now() - startedAt) / 1000);
    await printRow(row, result);
    return row;
  } catch (error) {
    if (error instanceof EndedBySignal) throw error;
    const why = timeout.aborted ? `timed out after ${flags.limit} s` : (error as Error).message;
    const seconds = (performance.now() - startedAt) / 1000;
    const emptyCounts = { ops: 0, viewChanges: 0, faults: [], skipped: [] };
    const row: SoakRow = { name, seed, good: false, valid: 'error', why, seconds, ...emptyCounts };
    await printRow(row, undefined);
    return row;
  }
}

function buildRow(
  name: string,
  { results }: FuzzResult,
  expectedValid: boolean,
  seconds: number,
): SoakRow {
  const { seed, valid, ops, faults, skipped, epochs, anomalies } = results;
  const [first] = anomalies;
  const unknownReason = valid === 'unknown' ? `${results.reason}: ${results.why}` : '';
  const why =
    first === undefined ? unknownReason : `${first.type} ${first.key ?? ''}: ${first.why}`;
  const viewChanges = epochs === null ? 0 : epochs.last - epochs.first;
  // With a caveat, the check demands more than the vendor promises, so a violation is expected.
  const isExcused = results.caveat !== undefined || isKnownNatsBug(results);
  const isExpected = valid === expectedValid || (valid === false && isExcused);
  return { name, seed, good: isExpected, valid, why, ops, seconds, viewChanges, faults, skipped };
}

/** NATS up to 2.9.20, which includes Debian 12's, loses updates (`hermes findings nats-lost-update`) and stores some twice. */
function isKnownNatsBug({ system, build, anomalies }: FuzzResult['results']): boolean {
  const isAffected = build?.version?.localeCompare('2.9.21', 'en', { numeric: true }) === -1;
  return (
    system === 'nats' &&
    isAffected &&
    anomalies.every(
      ({ type, form }) =>
        type === 'nonlinearizable-updates' || (type === 'divergent' && form !== undefined),
    )
  );
}

async function printRow(row: SoakRow, result: FuzzResult | undefined): Promise<void> {
  const mark = row.good ? '✔' : '✘';
  console.log(
    `${mark} ${row.name.padEnd(34)} seed ${String(row.seed).padEnd(4)} ${formatVerdict(row.valid).padEnd(8)} ${String(row.ops).padStart(6)} ops ${row.seconds.toFixed(1).padStart(6)} s  ${row.why.slice(0, 110)}`,
  );
  if (result === undefined) return;
  if (row.good && (flags.bugs || row.valid === true))
    await rm(result.directory.dir, { recursive: true, force: true });
  else console.log(`  kept: ${result.directory.dir}\n  rerun: ${result.results.again}`);
}

/** Writes the results. It is called after each run so that an interrupted soak test still has output. */
async function write(rows: readonly SoakRow[]): Promise<void> {
  if (flags.out === undefined) return;
  const title = flags.bugs ? 'Injected bugs on real replicas' : 'Soak';
  const { platform, arch, version } = process;
  await writeFile(
    flags.out,
    `${JSON.stringify({ title, platform, arch, node: version, kinds: soakKinds(rows), rows }, null, 2)}\n`,
  );
  await writeFile(`${flags.out.replace(/\.json$/, '')}.md`, soakMarkdown(title, rows));
}

/** Runs the built-in store and every installed target without injected bugs, so every run must be valid. */
async function soak(): Promise<SoakRow[]> {
  const rows: SoakRow[] = [];
  const isSelected = (name: string): boolean => flags.target?.split(',').includes(name) ?? true;
  for (const seed of isSelected('hermes') ? seeds(50) : []) {
    if (signals.interrupt.aborted) break;
    const request = drawRequest(seed);
    const { nodes, concurrency, ops, nemesis } = request;
    const name = `${nodes as number} nodes ${concurrency} clients ${ops} ops ${nemesis?.join()}`;
    rows.push(await runSeed(name, request, seed, true));
    await write(rows);
  }
  for (const target of await listTargets())
    for (const seed of target.path !== null && isSelected(target.name) ? seeds(10) : []) {
      if (signals.interrupt.aborted) return rows;
      rows.push(await soakTarget(target, seed));
      await write(rows);
    }
  return rows;
}

/** These workloads reproduce published etcd anomalies, which `--findings` counts. */
const KNOWN_TO_FAIL: ReadonlySet<string> = new Set(['lock', 'watch']);

async function soakTarget(target: ListedTarget, seed: number): Promise<SoakRow> {
  const workloads = target.workloads.filter((name) => !KNOWN_TO_FAIL.has(name));
  const workload = workloads[(seed - 1) % workloads.length];
  const request: PlanRequest = {
    ...requestFromFlags(),
    ...placement,
    runtime: flags.runtime,
    system: target.name,
    workload,
    nemesis: [flags.nemesis ?? 'all'],
  };
  const isBusy = seed % 2 === 0;
  const spinners = Array.from(
    { length: isBusy ? availableParallelism() : 0 },
    () => new Worker('for (;;);', { eval: true }),
  );
  try {
    return await runSeed(
      `${target.name} ${workload}${isBusy ? ', busy' : ''}`,
      request,
      seed,
      true,
    );
  } finally {
    await Promise.all(spinners.map((spinner) => spinner.terminate()));
  }
}

/** Checks that each injected bug is found within `--tries` seeds. */
async function searchForBugs(): Promise<SoakRow[]> {
  const bugFilters = flags.only?.split(',');
  const bugs = listBugs().filter((bug) =>
    bugFilters === undefined
      ? bug.cannot.real === undefined
      : bugFilters.includes(bug.name) || bugFilters.includes(bug.id),
  );
  const [shard = 1, shards = 1] = flags.shard.split('/').map(Number);
  const first = Number(flags.first);
  const rows: SoakRow[] = [];
  for (const bug of bugs.filter((_, i) => i % shards === shard - 1)) {
    for (let seed = first; seed < first + Number(flags.tries); seed++) {
      if (signals.interrupt.aborted) return rows;
      const request = { ...requestFromFlags(), ...placement, bugs: [bug.name] };
      const row = await runSeed(`${bug.id} ${bug.name}`, request, seed, false);
      rows.push(row);
      await write(rows);
      if (row.good) break;
    }
  }
  return rows;
}

/** Returns the run parameters set by flags. An injected bug supplies its own defaults for the rest. */
function requestFromFlags(): PlanRequest {
  return {
    nodes: flags.nodes === undefined ? undefined : Number(flags.nodes),
    concurrency: flags.concurrency,
    ops: flags.ops === undefined ? undefined : Number(flags.ops),
    nemesis: flags.nemesis === undefined ? undefined : [flags.nemesis],
  };
}

/** Returns the names of the bugs that no run found. */
function listMissedBugs(rows: readonly SoakRow[]): string[] {
  const names = [...new Set(rows.map(({ name }) => name))];
  return names.filter((name) => !rows.some((row) => row.name === name && row.good));
}

try {
  const rows = flags.bugs ? await searchForBugs() : await soak();
  const unexpected = flags.bugs
    ? listMissedBugs(rows)
    : rows
        .filter(({ good: isExpected }) => !isExpected)
        .map(({ name, seed }) => `${name} seed ${seed}`);
  const seconds = rows.reduce((sum, row) => sum + row.seconds, 0);
  console.log(
    `${rows.length} runs, ${(seconds / 60).toFixed(1)} min; ${unexpected.length === 0 ? 'all as expected' : `unexpected: ${unexpected.join(', ')}`}`,
  );
  process.exitCode = unexpected.length === 0 ? 0 : 1;
  if (
    flags.store === undefined &&
    rows.every(({ good: isExpected, valid }) => isExpected && (flags.bugs || valid === true))
  )
    await rm(store, { recursive: true, force: true });
} catch (error) {
  if (!(error instanceof EndedBySignal)) throw error;
  process.exitCode = error.exitCode;
} finally {
  signals[Symbol.dispose]();
  await rm(state, { recursive: true, force: true });
}
