/** Runs `hermes bench` from its parsed flags: prints the estimated duration, measures, and cleans up on Ctrl-C. */
import { arch, cpus, loadavg, platform, totalmem } from 'node:os';
import { duration } from '../../base/format.ts';
import { UserError } from '../../base/user-error.ts';
import { bench, estimateBenchMs } from '../../bench/bench.ts';
import { cpuGroups } from '../../bench/cpu-limit.ts';
import { crashes, estimateCrashesMs } from '../../bench/crash.ts';
import type { BenchDocument } from '../../bench/document.ts';
import { estimateFiguresMs, paperFigures } from '../../bench/paper-figures.ts';
import type { BenchContext } from '../../bench/lab.ts';
import { simulatePaperFigures } from '../../bench/simulated/simulate-paper-figures.ts';
import type { Load } from '../../bench/turn.ts';
import { estimateWanMs, wanFigures } from '../../bench/wan/wan-figures.ts';
import { listenToSignals } from '../fuzz/signals.ts';
import { buildBenchPlan, buildFiguresPlan } from './bench-flags.ts';
import type { BenchFlags } from './flags.ts';
import { buildWanPlan } from './wan-flags.ts';

export interface BenchView {
  /** The command line, recorded so that the benchmark can be repeated. */
  readonly command: string;
  readonly progress: (line: string) => void;
}

/** A planned measurement and its estimated duration. */
interface Work {
  readonly ms: number;
  readonly limitsCpu: boolean;
  run(
    context: BenchContext,
  ): Promise<Partial<Pick<BenchDocument, 'rows' | 'crashes' | 'simulated' | 'wan' | 'missing'>>>;
}

export async function runBenchSession(flags: BenchFlags, view: BenchView): Promise<BenchDocument> {
  const work = await planWork(flags);
  const groups = work.limitsCpu ? cpuGroups() : undefined;
  if (typeof groups === 'string')
    view.progress(`cannot give the replicas equal CPU shares: ${groups}`);
  const metadata = {
    hermesBench: 1,
    command: view.command,
    at: new Date().toISOString(),
    machine: describeMachine(),
    loadBefore: Math.round((loadavg()[0] ?? 0) * 10) / 10,
    equalCpu: typeof groups === 'function' || (groups ?? false),
  } as const;
  view.progress(`estimated duration: ${duration(work.ms)}`);
  const makeGroup = typeof groups === 'function' ? groups : undefined;
  using signals = listenToSignals(() => view.progress('cleaning up'));
  const signal = AbortSignal.any([signals.interrupt, signals.abort]);
  const measurements = await work.run({ signal, progress: view.progress, makeGroup });
  return { ...metadata, rows: [], crashes: [], ...measurements };
}

async function planWork(flags: BenchFlags): Promise<Work> {
  if (flags.figures === 'wan') {
    const plan = await buildWanPlan(flags);
    return {
      ms: estimateWanMs(plan),
      limitsCpu: false,
      run: (context) => wanFigures(plan, context),
    };
  }
  if (flags.runtime === 'sim')
    throw new UserError(
      '--runtime sim cannot measure throughput, because simulated nodes use no CPU time.',
      'Add --figures wan to measure latency in the simulator, or remove --runtime.',
    );
  if (flags.figures !== undefined) {
    const plan = await buildFiguresPlan(flags);
    const limitsCpu = plan.load.cores !== undefined;
    // The paper has no regions, so such results get the ordinary page and are not compared with it.
    const isComparable = plan.load.regions === undefined;
    return {
      ms: estimateFiguresMs(plan) + (isComparable ? SIMULATION_MS : 0),
      limitsCpu,
      // The simulation ends first, because it would take a core from the replicas.
      run: async (context) => ({
        ...(isComparable && { simulated: await simulatePaperFigures(context) }),
        ...(await paperFigures(plan, context)),
      }),
    };
  }
  const plan = await buildBenchPlan(flags);
  const [first] = plan.loads as readonly [Load];
  const limitsCpu = first.cores !== undefined;
  if (flags.crash === undefined)
    return {
      ms: estimateBenchMs(plan),
      limitsCpu,
      run: async (context) => ({ rows: await bench(plan, context) }),
    };
  const crash = {
    subjects: plan.subjects,
    nodes: plan.nodes[0] as number,
    load: flags.time === undefined ? { ...first, measureMs: CRASH_MS } : first,
    rounds: flags.rounds ?? CRASH_ROUNDS,
    victim: flags.crash,
  };
  return {
    ms: estimateCrashesMs(crash),
    limitsCpu,
    run: async (context) => ({ crashes: await crashes(crash, context) }),
  };
}

const SIMULATION_MS = 60_000;
const CRASH_MS = 8_000;
const CRASH_ROUNDS = 3;

/** Describes this machine. */
function describeMachine(): string {
  const gb = Math.round(totalmem() / 2 ** 30);
  const model = cpus()[0]?.model ?? 'unknown';
  return `${cpus().length} cores (${model}), ${gb} GB, ${platform()} ${arch()}, Node ${process.versions.node}`;
}
