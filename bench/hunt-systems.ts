/**
 * Measures `hermes hunt` on real systems: how many pairs of an effective fault and a checked workload it tests per minute,
 * how often the leader of a cluster changes, and how soon it finds the known bugs of NATS 2.9.10, etcd 3.4.23 and
 * ZooKeeper 3.8.0. It exits with 1 if a hunt reports any other violation, which is either a false alarm or an unknown bug.
 *
 *   --only nats,etcd   the systems                                    (default: nats,patroni,etcd,zookeeper)
 *   --seeds 1..3       one hunt for each seed, in sequence            (default 1..3)
 *   --for 5m           the budget of each hunt                        (default: 8 to 30 minutes, by system)
 *   --checkout DIR     the built checkout to measure                  (default: this one)
 *   --patroni FILE     a copy of the example's Compose file to use
 *
 * Arguments after `--` are passed to every hunt.
 */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { glob, mkdtemp, readFile, rm } from 'node:fs/promises';
import { loadavg, tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { parseArgs } from 'node:util';
import { HUNT_FILES, type HuntResult } from '../src/search/hunt/hunt-result.ts';
import { parseSeeds } from '../src/runner/fuzz-batch.ts';

interface Benchmark {
  readonly args: readonly string[];
  readonly budget: string;
  /** The signatures of each known bug. */
  readonly bugs: readonly RegExp[];
  /** The signatures of further defects of this version, which are neither awaited nor false alarms. */
  readonly others?: RegExp;
  /** Whether a hunt ends once it has found them all. */
  readonly endsEarly?: boolean;
}

const root = fileURLToPath(new URL('..', import.meta.url));
const { values: flags, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    only: { type: 'string', default: 'nats,patroni,etcd,zookeeper' },
    seeds: { type: 'string', default: '1..3' },
    for: { type: 'string' },
    checkout: { type: 'string', default: root },
    patroni: { type: 'string', default: join(root, 'examples/compose/patroni/compose.yaml') },
  },
});

const BENCHMARKS: Readonly<Record<string, Benchmark>> = {
  nats: {
    args: ['--target', 'nats'],
    budget: '8m',
    bugs: [/^nonlinearizable-updates: lost update$/],
    // docs/reference/targets.md and docs/reports/nats-rejected-write.md describe these defects.
    // A log whose replicas diverge has the last six signatures at once.
    others:
      /^(?:nonlinearizable-updates|monotonic-reads|unexpected|lost|lost-write|duplicate|inconsistent-offsets|(?:int-)?poll-skip)$/,
  },
  patroni: {
    args: ['--compose', flags.patroni, '--address', 'postgres://postgres@haproxy/postgres'],
    budget: '10m',
    bugs: [],
  },
  etcd: {
    args: ['--target', 'etcd'],
    budget: '30m',
    bugs: [
      /^lost-event: at the start of a watch/,
      /^disordered-event: a progress notification/,
      /^disordered-event: a change/,
      /^different-event/,
    ],
    // docs/reports/etcd-unsynced-log.md describes the first panic. The second follows a defragmentation on a full disk.
    others: /^crash: panic: (?:tocommit|.*nil pointer dereference @ go\.etcd\.io\/bbolt\b)/,
    endsEarly: true,
  },
  // A server with a gap in its log lacks a write, but only the kept run shows whether a kill and a power loss caused the
  // gap. A crash does not count, because 3.8.0 also fails to start if a power loss alone leaves its newest log empty.
  zookeeper: {
    args: ['--target', 'zookeeper'],
    budget: '20m',
    bugs: [/^(?:diverge|nonlinearizable)/],
    others: /^crash: exited with code 1\b/,
    endsEarly: true,
  },
};

async function readResult(store: string): Promise<HuntResult | undefined> {
  for await (const file of glob(join(store, '*', HUNT_FILES.result)))
    return JSON.parse(await readFile(file, 'utf8')) as HuntResult;
  return undefined;
}

/** Returns the seconds until the last of the bugs was found, or infinity. */
function secondsToFind({ bugs }: Benchmark, { groups }: HuntResult): number {
  const times = bugs.map(
    (bug) => groups.find(({ signature }) => bug.test(signature))?.firstMs ?? Infinity,
  );
  return Math.round(Math.max(0, ...times) / 1000);
}

async function hunt(benchmark: Benchmark, seed: number): Promise<HuntResult> {
  const store = await mkdtemp(join(tmpdir(), 'hermes-hunt-'));
  const args = ['--for', flags.for ?? benchmark.budget, '--seed', `${seed}`, '--store', store];
  const child = spawn(
    process.execPath,
    [
      join(flags.checkout, 'bin/run.js'),
      'hunt',
      ...benchmark.args,
      ...args,
      '--no-shrink',
      '--quiet',
      ...positionals,
    ],
    {
      stdio: ['ignore', 'ignore', 'inherit'],
      env: { ...process.env, PGPASSWORD: 'example-password' },
    },
  );
  const exited = once(child, 'exit');
  const loads: number[] = [];
  while ((await Promise.race([exited, sleep(5000)])) === undefined) {
    loads.push(loadavg()[0] ?? 0);
    const partial = benchmark.endsEarly === true && !child.killed && (await readResult(store));
    if (partial && secondsToFind(benchmark, partial) < Infinity) child.kill('SIGINT');
  }
  const result = await readResult(store);
  if (!result?.groups.length) await rm(store, { recursive: true });
  if (result === undefined) throw new Error('the hunt did not start');
  const { system, runs, coverage, groups } = result;
  console.error(
    `${system}, seed ${seed}: ${JSON.stringify(runs)}, ${coverage.faults.effective} effective faults, load average ${median(loads).toFixed(1)}`,
  );
  for (const { signature, status, count, firstMs, examples } of groups)
    console.error(
      `  ${status} ${signature}: ${count} runs, the first after ${Math.round(firstMs / 1000)} s, ${examples[0]?.dir}`,
    );
  return result;
}

function median(values: readonly number[]): number {
  return values.toSorted((a, b) => a - b)[Math.floor(values.length / 2)] ?? NaN;
}

const rows = [
  '| System | Pairs per minute | Leader changes per minute and cluster | Until all known bugs are found | Other violations |',
  '| --- | ---: | ---: | ---: | ---: |',
];
for (const name of flags.only.split(',')) {
  const benchmark = BENCHMARKS[name];
  if (benchmark === undefined)
    throw new Error(`Invalid --only "${name}": expected ${Object.keys(BENCHMARKS).join(', ')}.`);
  const results: HuntResult[] = [];
  for (const seed of parseSeeds(flags.seeds, 1, 1)) results.push(await hunt(benchmark, seed));
  // A result without `exposures` had one workload per fault.
  const pairs = median(
    results.map(
      ({ coverage, durationMs }) =>
        ((coverage.exposures ?? coverage.faults.effective) * 60_000) / durationMs,
    ),
  );
  const changes = median(
    results.map(
      ({ coverage }) => ((coverage.leaderChanges ?? NaN) * 60_000) / (coverage.clusterMs ?? NaN),
    ),
  );
  const seconds = median(results.map((result) => secondsToFind(benchmark, result)));
  const found = seconds === 0 ? 'none known' : seconds === Infinity ? 'not found' : `${seconds} s`;
  const others = results
    .flatMap(({ groups }) => {
      const known = groups.filter(({ signature }) =>
        benchmark.bugs.some((bug) => bug.test(signature)),
      );
      // The other workloads of a round show the same bug under their own signatures.
      return groups.filter(
        ({ examples }) =>
          !examples.every(({ seed }) =>
            known.some((bug) => bug.examples.some((each) => each.seed === seed)),
          ),
      );
    })
    .filter(({ status, signature }) => status !== 'suspect' && !benchmark.others?.test(signature));
  if (others.length > 0) process.exitCode = 1;
  const perCluster = Number.isNaN(changes) ? 'not known' : changes.toFixed(1);
  rows.push(`| ${name} | ${pairs.toFixed(1)} | ${perCluster} | ${found} | ${others.length} |`);
}
console.log(rows.join('\n'));
