/**
 * Compares the cost of Docker with that of network namespaces: the time to start and remove a cluster of five Raft nodes,
 * and to inject and heal each kind of fault of a default run. The two runtimes take turns, and the times are medians.
 *
 *     npm run build && node bench/runtimes.ts [--rounds 5] [--runs 3]
 *
 * The time to heal includes the wait until all nodes respond. `--runs` adds that many seeds of whole runs: a plain one of Hermes and of
 * Raft, and the README's run on a running cluster.
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { quantile } from '../src/base/quantile.ts';
import { sleep } from '../src/base/timers.ts';
import { buildFault, injectFault } from '../src/cluster/supervisor/faults.ts';
import { withSupervisor } from '../src/cluster/supervisor/with-supervisor.ts';
import { restoreTarget } from '../src/cluster/target/restore-target.ts';
import type { Target } from '../src/cluster/target.ts';
import { untilReady, untilResponds } from '../src/cluster/until-ready.ts';
import { aligned } from '../src/report/text.ts';
import { startHermes } from './run-hermes.ts';

const RUNTIMES = ['docker', 'netns'] as const;
const FAULTS = [
  'partition:majority',
  'link:delay',
  'messages:lose',
  'disconnect:all',
  'pause:minority',
  'kill:minority',
  'disk:lose-unsynced',
];
/** How long each fault stays active, and how long its nodes may take to recover. */
const ACTIVE_MS = 500;
const RECOVERY_MS = 60_000;

const { values: flags } = parseArgs({
  options: { rounds: { type: 'string', default: '5' }, runs: { type: 'string', default: '0' } },
});
const cwd = mkdtempSync(join(tmpdir(), 'hermes-runtimes-'));
const cluster = `bench-${process.pid}`;
/** The samples by row and runtime. */
const samples = new Map<string, Map<string, number[]>>();

function record(row: string, runtime: string, value: number): void {
  const byRuntime = samples.getOrInsertComputed(row, () => new Map<string, number[]>());
  byRuntime.getOrInsertComputed(runtime, (): number[] => []).push(value);
}

async function time<T>(row: string, runtime: string, work: () => Promise<T>): Promise<T> {
  const began = performance.now();
  const result = await work();
  record(`${row}, ms`, runtime, performance.now() - began);
  return result;
}

async function hermes(command: string): Promise<Record<string, unknown>> {
  const { stdout } = await startHermes(command.split(' '), { cwd });
  const result = JSON.parse(stdout) as Record<string, unknown>;
  if ('error' in result) throw new Error(`${command} failed: ${stdout}`);
  return result;
}

function measureFaults(runtime: string, seed: number): Promise<void> {
  return withSupervisor(cluster, async (supervisor, { nodes, target: spec }) => {
    const target = (await restoreTarget(spec)) as Target;
    const names = nodes.map(({ name }) => name);
    const forAll = (until: typeof untilResponds): Promise<unknown> =>
      Promise.all(nodes.map((node) => until(target, node, AbortSignal.timeout(RECOVERY_MS))));
    for (const text of FAULTS) {
      const fault = buildFault({ text, nodes: [], params: {}, seed }, names);
      const { id } = await time(`inject ${text}`, runtime, () => injectFault(supervisor, fault));
      await sleep(ACTIVE_MS);
      await time(`heal ${text}`, runtime, async () => {
        const { error } = await supervisor.call('undo', { id });
        if (error !== undefined) throw new Error(error);
        await forAll(untilResponds);
      });
      await forAll(untilReady);
    }
  });
}

async function measureRun(row: string, runtime: string, command: string): Promise<void> {
  const { valid, handovers } = await time(row, runtime, () => hermes(`fuzz ${command}`));
  if (valid !== true) throw new Error(`fuzz ${command} is not valid`);
  record(`${row}, handovers`, runtime, Number(handovers));
}

async function measureRuns(runtime: string, seed: number): Promise<void> {
  for (const protocol of ['hermes', 'raft']) {
    const command = `--protocol ${protocol} --runtime ${runtime} --seed ${seed}`;
    await measureRun(`fuzz --protocol ${protocol}`, runtime, command);
  }
  await hermes(`cluster up --name ${cluster} --nodes 3 --runtime ${runtime}`);
  const command = `--cluster ${cluster} --concurrency 10 --ops 2000 --seed ${seed}`;
  await measureRun('fuzz --cluster', runtime, command);
  await hermes(`cluster down --name ${cluster}`);
}

try {
  // The first start is not counted, because it may build the image.
  await hermes(`cluster up --name ${cluster} --nodes 1 --runtime docker`);
  await hermes(`cluster down --name ${cluster}`);
  for (let seed = 1; seed <= Number(flags.rounds); seed++)
    for (const runtime of RUNTIMES) {
      const up = `cluster up --name ${cluster} --protocol raft --nodes 5 --runtime ${runtime}`;
      await time('cluster up', runtime, () => hermes(up));
      await measureFaults(runtime, seed);
      await time('cluster down', runtime, () => hermes(`cluster down --name ${cluster}`));
    }
  for (let seed = 1; seed <= Number(flags.runs); seed++)
    for (const runtime of RUNTIMES) await measureRuns(runtime, seed);
  const table = [...samples].map(([row, byRuntime]) => {
    const sorted = RUNTIMES.map((runtime) => byRuntime.get(runtime)?.toSorted((a, b) => a - b));
    const [docker = 0, netns = 0] = sorted.map((each) => quantile(each ?? [], 0.5) ?? 0);
    return [row, docker.toFixed(0), netns.toFixed(0), (docker / netns).toFixed(2)];
  });
  console.log(aligned([['', ...RUNTIMES, 'ratio'], ...table], [1, 2, 3]).join('\n'));
} catch (error) {
  await hermes(`cluster down --name ${cluster}`).catch(() => {});
  throw error;
} finally {
  rmSync(cwd, { recursive: true });
}
