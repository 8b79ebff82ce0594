/**
 * Draws the flags of one run of a hunt from its seed. The draw knows nothing about particular bugs. It relies on swarm
 * testing (Groce et al., ISSTA 2012): each run leaves out some operations and faults and exaggerates others, because a
 * run that has everything rarely repeats any one combination often enough.
 */
import { given } from '../../base/given.ts';
import { type Random, random } from '../../base/random.ts';
import {
  applyServerSettings,
  drawServerSettings,
  type Knobs,
} from '../../runner/plan/plan-server-settings.ts';
import type { PlanRequest } from '../../runner/plan/plan-request.ts';
import type { ServerSetting } from '../../runner/plan/subject.ts';
import {
  DISK_CRASHES,
  drawNemesis,
  EPISODE_PRESETS,
  type FaultSpace,
  hasHandovers,
  isScripted,
  namesAny,
  type ToleratedFaults,
} from './draw-nemesis.ts';
import { drawSuiteRequest } from './draw-suite.ts';
import { drawTestRequest, type TestSpace } from './draw-test.ts';

/** Everything that a hunt may vary, as plain data. */
export interface SearchSpace extends FaultSpace {
  /** The user's flags, which every run keeps. */
  readonly fixed: PlanRequest;
  /** Whether one log orders the updates of all keys. */
  readonly sharedLog: boolean;
  readonly failoverMs: number;
  /** The workload of a plain `hermes fuzz` with the hunt's flags. */
  readonly plainWorkload?: string;
  /** Whether runs may share a cluster, unless they invoke one of the `storeWide` operations. */
  readonly isolatesRuns: boolean;
  readonly storeWide: readonly string[];
  /** The cluster sizes to draw from, with the usual one first and repetitions for weight. It is empty if hermes does not choose the size. */
  readonly nodeCounts: readonly number[];
  readonly workloads: readonly WorkloadChoice[];
  readonly knobs: Knobs;
  /** The workloads of large-value rounds, if the hunt has any. */
  readonly largeValueWorkloads?: readonly WorkloadChoice[];
  /** Whether clients may send as fast as they can for whole rounds. */
  readonly maySaturate?: boolean;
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
  /** Whether the load of the handovers may choose between its reads and updates. */
  readonly isSteerable?: boolean;
  /** The modes whose guarantees the workload can check. A mode without a name needs no `--mode`. */
  readonly modes: readonly ModeChoice[];
}

export interface ModeChoice extends ToleratedFaults {
  readonly name?: string;
  readonly promises: readonly string[];
}

/** The clients per node and the keys of a run. */
const SIZES = {
  simulated: { clients: [1, 2, 4, 4, 8, 8, 16, 16], keys: [1, 2, 4, 10, 30] },
  // Clients of one node may have different roles, and idle ones cost a real system nothing.
  real: { clients: [4, 6, 8], keys: [1, 1, 2, 4, 10, 30] },
} as const;

/** The range of a run's duration in failovers, and its mean rates in operations per second. */
interface Load {
  readonly failovers: readonly [number, number];
  readonly rates: readonly number[];
}

const LOADS: Readonly<Record<'simulated' | 'real', Record<'handovers' | 'others', Load>>> = {
  // A simulated run costs in proportion to its operations and its duration, so many short ones find more.
  simulated: {
    handovers: { failovers: [12, 20], rates: [50, 100] },
    others: { failovers: [4, 6], rates: [20, 50] },
  },
  // A higher rate would leave processor time for fewer clusters.
  real: {
    handovers: { failovers: [20, 28], rates: [80, 160] },
    others: { failovers: [6, 10], rates: [40, 80] },
  },
};
/** A follower that has missed few updates catches up from the log that its leader keeps in memory. */
const SCRIPTED_LOAD: Load = { failovers: [24, 30], rates: [20, 80] };
const SIMULATED_BURST_RATES: readonly number[] = [50, 100];

/** A run sets few, half or all of the server settings. */
const SERVER_SETTING_QUARTERS: readonly number[] = [1, 2, 4, 4];
/** In a shorter round, the clients of several workloads spend most of their time connecting. */
const MIN_SHARED_ROUND_S = 15;
/** A system that fails over faster than this gains nothing from adaptive faults. */
const MIN_ADAPTIVE_FAILOVER_MS = 1000;

/** Returns the flags of the run with this seed. It is a pure function. */
export function drawRequest(seed: number, space: SearchSpace): PlanRequest {
  const source = random(seed).split('hunt');
  const { fixed, simulated, nodeCounts } = space;
  if (space.suiteFaults !== undefined) return drawSuiteRequest(source, fixed, space.suiteFaults);
  if (space.test !== undefined) return drawTestRequest(source, fixed, space.test);
  const workload = drawWorkload(source.split('workload'), space.workloads);
  const mode = drawMode(source.split('mode'), workload.modes, simulated);
  const nemesis = fixed.nemesis ?? drawNemesis(source.split('faults'), mode);
  const mix = fixed.mix ?? drawMix(source.split('mix'), workload.mix);
  const repeatsCrashes = !simulated && namesAny(nemesis, [...DISK_CRASHES, 'combined']);
  const settings = configure(drawSettings(source, space), fixed);
  const { nemesisAfter } = fixed;
  const { clients, keys } = simulated ? SIZES.simulated : SIZES.real;
  const sizes = source.split('sizes');
  const drawn: PlanRequest = {
    mode: mode.name,
    nodes: nodeCounts.length === 0 ? undefined : sizes.pick(nodeCounts),
    workload: workload.name,
    mix,
    keys: sizes.pick<number>(keys),
    // A key that is retired early keeps a lost write or a blocked request visible until the end. Without a shared log, each
    // key also runs the protocol on its own, so more keys give more trials.
    opsPerKey: sizes.pick(
      repeatsCrashes
        ? [2, 4, 4, 10]
        : simulated && !space.sharedLog
          ? [4, 4, 10, 50, 200]
          : [10, 50, 200],
    ),
    maxTxnLength: workload.transactional ? sizes.pick([2, 4, 8]) : undefined,
    concurrency: `${sizes.pick<number>(clients)}n`,
    ...drawLoad(source.split('load'), space, { ...settings, nemesis, nemesisAfter }),
  };
  const words = { nemesis: nemesis.length > 0 ? nemesis : undefined };
  return given({ ...drawn, ...given(fixed), ...settings, ...words });
}

export function drawSettings(source: Random, space: SearchSpace): ServerSetting[] {
  const drawn = drawServerSettings(source.split('knobs'), space.knobs, SERVER_SETTING_QUARTERS);
  // The faults are timed by the failover, so a shorter one gives more of them in the same time.
  const faster = Object.values(space.knobs)
    .filter((values) => !values.some((value) => drawn.includes(value)))
    .flat()
    .find(({ failoverMs = Infinity }) => failoverMs < space.failoverMs);
  return faster && source.split('failover').chance(3, 4) ? [...drawn, faster] : drawn;
}

export function listExtremeSettings({ knobs }: SearchSpace): ServerSetting[] {
  return Object.values(knobs).flatMap((values) => values.slice(0, 1));
}

/** The hunt identifies clusters and the factors of recipes by the request, so the plan must add no server settings to it. */
export function configure(knobs: readonly ServerSetting[], fixed: PlanRequest): PlanRequest {
  return { ...applyServerSettings(knobs, fixed), knobs: false };
}

/** Returns the operations that a `--mix` names. */
export function listOperations(mix: string | undefined): string[] {
  return mix?.split(',').map((entry) => entry.replace(/=.*/, '').trim()) ?? [];
}

/** Returns the argument of `--mix`, or undefined for a workload without weights. */
export function formatMix(mix: WorkloadChoice['mix']): string | undefined {
  const weights = Object.entries(mix).map((entry) => entry.join('='));
  return weights.join() || undefined;
}

export function canDrawRate({ fixed }: SearchSpace): boolean {
  return fixed.ops === undefined && fixed.rate === undefined;
}

/** Draws an operation first, so that one which only a single workload invokes is tested as often as the others. */
export function drawWorkload(source: Random, workloads: readonly WorkloadChoice[]): WorkloadChoice {
  if (workloads.length === 1) return workloads[0] as WorkloadChoice;
  const operation = source.pick([...new Set(workloads.flatMap(({ operations }) => operations))]);
  return source.pick(workloads.filter(({ operations }) => operations.includes(operation)));
}

/** Prefers the modes that promise as much as the first, which is the default and usually has the strongest guarantee. */
export function drawMode(
  source: Random,
  modes: readonly ModeChoice[],
  simulated: boolean,
): ModeChoice {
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

/** Draws the duration and the pace of the load. */
function drawLoad(
  source: Random,
  space: SearchSpace,
  { nemesis = [], nemesisAfter, failoverS = space.failoverMs / 1000 }: PlanRequest,
): PlanRequest {
  const { fixed, simulated, failoverMs, isolatesRuns } = space;
  const handsOver = hasHandovers(nemesis, space) && nemesisAfter === undefined;
  // Racing clients cannot also probe the nodes after a handover.
  const races = (!simulated && source.split('races').chance(1, handsOver ? 4 : 2)) || undefined;
  if (nemesis.includes('none'))
    return { timeLimitS: 5, ...(fixed.rate !== 'max' && { ops: simulated ? 500 : 5000 }), races };
  const usual = LOADS[simulated ? 'simulated' : 'real'][handsOver ? 'handovers' : 'others'];
  const { failovers, rates } = !simulated && isScripted(nemesis) ? SCRIPTED_LOAD : usual;
  const lengthS = Math.ceil(failoverS * source.between(...failovers));
  const { timeLimitS = Math.max(isolatesRuns ? MIN_SHARED_ROUND_S : 0, lengthS) } = fixed;
  const isSlow = !simulated && failoverMs > MIN_ADAPTIVE_FAILOVER_MS;
  const adaptive = (isSlow && namesAny(nemesis, EPISODE_PRESETS)) || undefined;
  if (!canDrawRate(space)) return { timeLimitS, races, adaptive };
  if (simulated && source.chance(1, 3))
    return { timeLimitS, ops: source.pick(SIMULATED_BURST_RATES) * timeLimitS };
  return { timeLimitS, races, adaptive, rate: String(source.pick(rates)) };
}
