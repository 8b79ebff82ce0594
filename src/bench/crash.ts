/** A benchmark of throughput during a node failure. The node is killed under load and restarted later. */
import { duration } from '../base/format.ts';
import type { NodeName } from '../base/operation.ts';
import { Lab, estimateSetupMs, estimateMeasurementMs, type BenchContext } from './lab.ts';
import { STEP_MS } from './load/order.ts';
import { type Spread, computeSpread } from './row.ts';
import type { Store, Victim } from './store.ts';
import type { Durability, Subject } from './subject.ts';
import type { Load } from './turn.ts';

export interface CrashPlan {
  readonly subjects: readonly Subject[];
  readonly nodes: number;
  readonly load: Load;
  readonly rounds: number;
  readonly victim: Victim;
}

export interface Crash {
  readonly store: string;
  readonly durability: Durability;
  readonly nodes: number;
  readonly victim: Victim;
  /** The times at which the node was killed and restarted, in ms since the measurement began. */
  readonly killedMs: number;
  readonly revivedMs: number;
  /** How long throughput stayed below a tenth of its earlier level, in ms. */
  readonly outageMs: Spread;
  /** The responses per second before the kill, and between the outage and the restart. */
  readonly before: number;
  readonly after: number;
  readonly stepMs: number;
  /** The number of responses in each time interval, taken from the round with the median outage. */
  readonly steps: readonly number[];
}

/** The fractions of the measurement period after which the node is killed and restarted. */
const KILL_AT = 0.25;
const RESTART_AT = 0.65;

/** Estimates the duration of the benchmark, in ms. */
export function estimateCrashesMs({ subjects, load, rounds }: CrashPlan): number {
  return rounds * (estimateSetupMs(subjects) + subjects.length * estimateMeasurementMs(load));
}

export function crashes(plan: CrashPlan, context: BenchContext): Promise<readonly Crash[]> {
  const { subjects, nodes, load, rounds, victim } = plan;
  return Lab.with(context, async (lab) => {
    const crashesBySubject = subjects.map((): Crash[] => []);
    for (let round = 1; round <= rounds; round++)
      for (const [i, subject] of subjects.entries())
        crashesBySubject[i]?.push(await measureCrash(lab, subject, nodes, load, victim));
    return crashesBySubject.map(combineRounds);
  });
}

/** Measures one crash on a fresh cluster, because a cluster behaves differently after losing a node. */
export function measureCrash(
  lab: Lab,
  subject: Subject,
  nodes: number,
  baseLoad: Load,
  victim: Victim,
): Promise<Crash> {
  const load = { ...baseLoad, losses: 1 };
  return lab.withStores([subject], nodes, load, async ([store]) => {
    const node = await (store as Store).victim(victim);
    const times = { killedMs: 0, revivedMs: 0 };
    let faultSequence: Promise<void> | undefined;
    const { steps } = await lab.turn(store as Store, load, () => {
      faultSequence = killAndRestart(store as Store, node, load, times);
      faultSequence.catch(() => {});
    });
    await faultSequence;
    const { name, durability } = subject;
    const crash = { ...measureOutage(steps, times), store: name, durability, nodes, victim };
    lab.context.progress(`${name}: outage of ${duration(crash.outageMs.median)}`);
    return crash;
  });
}

async function killAndRestart(
  store: Store,
  node: NodeName,
  { warmMs, measureMs, cores }: Load,
  times: { killedMs: number; revivedMs: number },
): Promise<void> {
  const startMs = performance.now() + warmMs;
  const until = (fraction: number): Promise<void> =>
    new Promise((resolve) =>
      setTimeout(resolve, startMs + fraction * measureMs - performance.now()),
    );
  await until(KILL_AT);
  times.killedMs = performance.now() - startMs;
  await store.kill(node);
  await until(RESTART_AT);
  times.revivedMs = performance.now() - startMs;
  await store.restart(node, cores);
}

type OutageMetrics = Omit<Crash, 'store' | 'durability' | 'nodes' | 'victim'>;

/** Derives the outage and the surrounding throughput from the response counts. */
export function measureOutage(
  steps: readonly number[],
  { killedMs, revivedMs }: Pick<Crash, 'killedMs' | 'revivedMs'>,
): OutageMetrics {
  const killStep = Math.round(killedMs / STEP_MS);
  const restartStep = Math.round(revivedMs / STEP_MS);
  const baselineRate = rate(steps.slice(0, killStep));
  const threshold = (baselineRate * STEP_MS) / 1000 / 10;
  let longest = 0;
  let end = killStep;
  let run = 0;
  for (let step = killStep; step < restartStep; step++) {
    run = (steps[step] as number) < threshold ? run + 1 : 0;
    if (run > longest) [longest, end] = [run, step + 1];
  }
  return {
    killedMs: Math.round(killedMs),
    revivedMs: Math.round(revivedMs),
    outageMs: computeSpread([longest * STEP_MS]),
    before: Math.round(baselineRate),
    after: Math.round(rate(steps.slice(end, restartStep))),
    stepMs: STEP_MS,
    steps,
  };
}

/** The number of measurement intervals per point of a chart. */
const BIN = 5;

export function throughputOverTime({ steps }: Crash): { ms: number; perSecond: number }[] {
  return Array.from({ length: Math.floor(steps.length / BIN) }, (_, bin) => ({
    ms: bin * BIN * STEP_MS,
    perSecond: rate(steps.slice(bin * BIN, (bin + 1) * BIN)),
  }));
}

function rate(steps: readonly number[]): number {
  const responses = steps.reduce((sum, each) => sum + each, 0);
  return (responses * 1000) / (STEP_MS * Math.max(1, steps.length));
}

/** Returns the round with the median outage, together with the range of outages over all rounds. */
export function combineRounds(rounds: readonly Crash[]): Crash {
  const sorted = rounds.toSorted((a, b) => a.outageMs.median - b.outageMs.median);
  const outageMs = computeSpread(rounds.map((each) => each.outageMs.median));
  return { ...(sorted[Math.floor((sorted.length - 1) / 2)] as Crash), outageMs };
}
