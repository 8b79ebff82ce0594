/**
 * Draws the flags of one run of a hunt from its seed. The draw knows nothing about particular bugs. It relies on swarm
 * testing (Groce et al., ISSTA 2012): each run leaves out some operations and faults and exaggerates others, because a
 * run that has everything rarely repeats any one combination often enough.
 */
import { given } from '../../base/given.ts';
import { type Random, random } from '../../base/random.ts';
import { applyKnobs, drawKnobs, type Knobs } from '../../runner/plan/plan-knobs.ts';
import type { PlanRequest } from '../../runner/plan/plan-request.ts';
import { drawSuiteRequest } from './draw-suite.ts';
import { drawTestRequest, type TestSpace } from './draw-test.ts';

/** Everything that a hunt may vary, as plain data. */
export interface SearchSpace {
  /** The user's flags, which every run keeps. */
  readonly fixed: PlanRequest;
  readonly simulated: boolean;
  /** Whether one log orders the updates of all keys. */
  readonly sharedLog: boolean;
  readonly failoverMs: number;
  /** The workload of a plain `hermes fuzz` with the hunt's flags. */
  readonly plainWorkload?: string;
  /** Whether runs may share a cluster, unless they invoke one of the `storeWide` operations. */
  readonly isolatesRuns: boolean;
  readonly storeWide: readonly string[];
  /** The cluster sizes to draw from, with repetitions for weight. It is empty if hermes does not choose the size. */
  readonly nodeCounts: readonly number[];
  readonly workloads: readonly WorkloadChoice[];
  readonly knobs: Knobs;
  /** The cluster sizes for runs with disk steps, if the system is durable and its disks can be mounted. */
  readonly steps?: Pick<SearchSpace, 'nodeCounts'>;
  /** The maintenance operations that faults may interrupt. */
  readonly maintenance?: readonly string[];
  /** The workloads of heavy rounds, if the hunt has any. */
  readonly heavy?: readonly WorkloadChoice[];
  readonly test?: TestSpace;
  /** The default kinds of faults, if the hunt runs a suite on its own. */
  readonly suiteFaults?: readonly string[];
}

export interface WorkloadChoice {
  /** The argument of `--workload`. */
  readonly name: string;
  /** The operations of the system that the workload invokes. */
  readonly operations: readonly string[];
  /** The default weights of the operations that may be used. */
  readonly mix: Readonly<Record<string, number>>;
  readonly transactional: boolean;
  readonly supportsPayloads?: boolean;
  /** The modes whose guarantees the workload can check. A mode without a name needs no `--mode`. */
  readonly modes: readonly ModeChoice[];
}

export interface ModeChoice {
  readonly name?: string;
  readonly promises: readonly string[];
  /** The kinds of faults that can be injected and that the mode tolerates. */
  readonly faults: readonly string[];
}

/**
 * The range of a run's duration in failovers, its mean rates in operations per second if they are steady or come in
 * bursts, the share of runs with bursts, its clients per node and its keys.
 */
const LOADS = {
  // A simulated run costs in proportion to its operations and its duration, so many short ones find more.
  simulated: {
    failovers: [4, 6],
    steady: [20, 50],
    bursts: [50, 100],
    burstThirds: 1,
    clients: [1, 2, 4, 4, 8, 8, 16, 16],
    keys: [1, 2, 4, 10, 30],
  },
  // Clients of one node may have different roles, and idle ones cost a real system nothing.
  real: {
    failovers: [6, 10],
    steady: [20, 40, 80],
    bursts: [20, 40, 80],
    burstThirds: 2,
    clients: [2, 4, 8],
    keys: [1, 1, 2, 4, 10, 30],
  },
} as const;

/** A run sets few, half or all of the knobs. */
const KNOB_QUARTERS: readonly number[] = [1, 2, 4, 4];

/** In a shorter round, the clients of several workloads spend most of their time connecting. */
export const MIN_ROUND_S = 15;

/** Returns the flags of the run with this seed. It is a pure function. */
export function drawRequest(seed: number, space: SearchSpace): PlanRequest {
  const source = random(seed).split('hunt');
  const { fixed } = space;
  if (space.suiteFaults !== undefined) return drawSuiteRequest(source, fixed, space.suiteFaults);
  if (space.test !== undefined) return drawTestRequest(source, fixed, space.test);
  const workload = drawWorkload(source.split('workload'), space.workloads);
  const mode = drawMode(source.split('mode'), workload.modes, space.simulated);
  const settings = applyKnobs(drawKnobs(source.split('knobs'), space.knobs, KNOB_QUARTERS), fixed);
  // Some bugs need contention rather than faults, and a run without faults is short.
  const hasFaults =
    fixed.nemesis === undefined
      ? mode.faults.length > 0 && source.split('faults').chance(15, 16)
      : !fixed.nemesis.includes('none');
  const load = space.simulated ? LOADS.simulated : LOADS.real;
  const canCombine = !space.simulated && mode.faults.includes('kill');
  const styles = space.simulated
    ? ['fitted']
    : ['fitted', 'sweep', canCombine ? 'combined' : 'fitted'];
  const sizes = source.split('sizes');
  const drawn: PlanRequest = {
    mode: mode.name,
    nodes: space.nodeCounts.length === 0 ? undefined : sizes.pick(space.nodeCounts),
    workload: workload.name,
    mix: drawMix(source.split('mix'), workload.mix),
    keys: sizes.pick<number>(load.keys),
    // A key that is retired early keeps a lost write or a blocked request visible until the end. Without a shared log, each
    // key also runs the protocol on its own, so more keys give more trials.
    opsPerKey: sizes.pick(
      space.simulated && !space.sharedLog ? [4, 4, 10, 50, 200] : [10, 50, 200],
    ),
    maxTxnLength: workload.transactional ? sizes.pick([2, 4, 8]) : undefined,
    concurrency: `${sizes.pick<number>(load.clients)}n`,
    ...drawLoad(source.split('load'), space, hasFaults, settings),
    races: (!space.simulated && source.split('races').chance(1, 2)) || undefined,
    nemesis: [hasFaults ? source.split('style').pick(styles) : 'none'],
  };
  return given({ ...drawn, ...given(fixed), ...settings, knobs: false });
}

/** Draws an operation first, so that one which only a single workload invokes is tested as often as the others. */
export function drawWorkload(source: Random, workloads: readonly WorkloadChoice[]): WorkloadChoice {
  if (workloads.length === 1) return workloads[0] as WorkloadChoice;
  const operation = source.pick([...new Set(workloads.flatMap(({ operations }) => operations))]);
  return source.pick(workloads.filter(({ operations }) => operations.includes(operation)));
}

/** Prefers the modes that promise as much as the first, which is the default and usually has the strongest guarantee. */
function drawMode(source: Random, modes: readonly ModeChoice[], simulated: boolean): ModeChoice {
  const strongest = modes.filter(({ promises }) =>
    modes[0]?.promises.every((name) => promises.includes(name)),
  );
  return source.pick(source.chance(simulated ? 2 : 1, 3) ? strongest : modes);
}

/** Scales each weight or sets it to 0. The most frequent operation always stays, and so does at least one update. */
function drawMix(source: Random, mix: WorkloadChoice['mix']): string | undefined {
  const entries = Object.entries(mix);
  if (entries.length < 2) return undefined;
  const max = Math.max(...Object.values(mix));
  for (;;) {
    const scaled = entries
      .map(
        ([f, weight]) =>
          [f, weight * source.pick(weight === max ? [1, 4] : [0, 0, 1, 4, 16])] as const,
      )
      .filter(([, weight]) => weight > 0);
    if (scaled.some(([f]) => f !== 'read')) return scaled.map((entry) => entry.join('=')).join(',');
  }
}

/** Draws the duration and the rate. Without `--rate`, the operations of a run with faults come in bursts. */
function drawLoad(
  source: Random,
  { fixed, simulated, failoverMs, isolatesRuns }: SearchSpace,
  hasFaults: boolean,
  { failoverS = failoverMs / 1000 }: PlanRequest,
): Pick<PlanRequest, 'timeLimitS' | 'ops' | 'rate'> {
  if (!hasFaults) return { timeLimitS: 5, ops: simulated ? 500 : 5000 };
  const { failovers, steady, bursts, burstThirds } = simulated ? LOADS.simulated : LOADS.real;
  const timeLimitS =
    fixed.timeLimitS ??
    Math.max(
      isolatesRuns ? MIN_ROUND_S : 0,
      Math.ceil(failoverS * source.between(failovers[0], failovers[1])),
    );
  if (fixed.rate !== undefined || fixed.ops !== undefined) return { timeLimitS };
  return source.chance(burstThirds, 3)
    ? { timeLimitS, ops: source.pick(bursts) * timeLimitS }
    : { timeLimitS, rate: String(source.pick(steady)) };
}
