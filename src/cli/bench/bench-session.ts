/** Runs `hermes bench` from its parsed flags: prints the estimated duration, measures, and cleans up on Ctrl-C. */
import { arch, cpus, loadavg, platform, totalmem } from 'node:os';
import { duration } from '../../base/figures.ts';
import { bench, expectedMs } from '../../bench/bench.ts';
import { cpuGroups } from '../../bench/cpu-limit.ts';
import { crashes, crashesMs } from '../../bench/crash.ts';
import type { BenchDocument } from '../../bench/document.ts';
import { figuresMs, paperFigures } from '../../bench/figures.ts';
import type { Watch } from '../../bench/lab.ts';
import type { Load } from '../../bench/turn.ts';
import { listenToSignals } from '../fuzz/signals.ts';
import { benchPlanOf, figuresPlanOf } from './bench-flags.ts';
import type { BenchFlags } from './flags.ts';

export interface BenchView {
  /** The command line, recorded so that the benchmark can be repeated. */
  readonly command: string;
  readonly tell: (line: string) => void;
}

/** A planned measurement and its estimated duration. */
interface Work {
  readonly ms: number;
  readonly limited: boolean;
  run(watch: Watch): Promise<Partial<Pick<BenchDocument, 'rows' | 'crashes' | 'missing'>>>;
}

export async function benchSession(flags: BenchFlags, view: BenchView): Promise<BenchDocument> {
  const work = await workOf(flags);
  const groups = work.limited ? cpuGroups() : undefined;
  if (typeof groups === 'string') view.tell(`cannot give the replicas equal CPU shares: ${groups}`);
  const about = {
    hermesBench: 1,
    command: view.command,
    at: new Date().toISOString(),
    machine: machineText(),
    loadBefore: Math.round((loadavg()[0] ?? 0) * 10) / 10,
    equalCpu: typeof groups === 'function' || (groups ?? false),
  } as const;
  view.tell(`estimated duration: ${duration(work.ms)}`);
  const makeGroup = typeof groups === 'function' ? groups : undefined;
  using signals = listenToSignals(() => view.tell('cleaning up'));
  const signal = AbortSignal.any([signals.interrupt, signals.abort]);
  const found = await work.run({ signal, tell: view.tell, makeGroup });
  return { ...about, rows: [], crashes: [], ...found };
}

async function workOf(flags: BenchFlags): Promise<Work> {
  if (flags.figures !== undefined) {
    const plan = await figuresPlanOf(flags);
    const limited = plan.load.cores !== undefined;
    return { ms: figuresMs(plan), limited, run: (watch) => paperFigures(plan, watch) };
  }
  const plan = await benchPlanOf(flags);
  const [first] = plan.loads as readonly [Load];
  const limited = first.cores !== undefined;
  if (flags.crash === undefined)
    return {
      ms: expectedMs(plan),
      limited,
      run: async (watch) => ({ rows: await bench(plan, watch) }),
    };
  const crash = {
    subjects: plan.subjects,
    nodes: plan.nodes[0] as number,
    load: flags.time === undefined ? { ...first, measureMs: CRASH_MS } : first,
    rounds: flags.rounds ?? CRASH_ROUNDS,
    victim: flags.crash,
  };
  return {
    ms: crashesMs(crash),
    limited,
    run: async (watch) => ({ crashes: await crashes(crash, watch) }),
  };
}

const CRASH_MS = 8_000;
const CRASH_ROUNDS = 3;

/** Describes this machine. */
function machineText(): string {
  const gb = Math.round(totalmem() / 2 ** 30);
  const model = cpus()[0]?.model ?? 'unknown';
  return `${cpus().length} cores (${model}), ${gb} GB, ${platform()} ${arch()}, Node ${process.versions.node}`;
}
