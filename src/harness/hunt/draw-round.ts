/**
 * Draws the rounds of a hunt. A round is a list of runs that share a cluster, a seed and the faults of the first run,
 * because a fault costs seconds and another workload costs almost nothing. The draw knows no bug and no system.
 */
import { given } from '../../base/given.ts';
import { type Random, random } from '../../base/random.ts';
import type { PlanRequest } from '../plan/plan-request.ts';
import { drawRequest, type SearchSpace, type WorkloadChoice } from './draw-request.ts';

export type Round = readonly [PlanRequest, ...PlanRequest[]];

/** These limits keep a round below the 100 connections that many servers allow by default. */
const MAX_RUNS = 8;
const MAX_CONTENDED_RUNS = 4;
const CONTENDED = {
  keys: 1,
  opsPerKey: 50,
  concurrency: '10',
  timeLimitS: 2,
  ops: 3000,
  races: true,
};
const BASIC_FAULTS = ['partition', 'kill', 'pause', 'power'];
/** A system that fails over faster than this gains nothing from adaptive faults. */
const MIN_ADAPTIVE_FAILOVER_MS = 1000;

/** Returns the first rounds: every workload in every mode at full contention without faults, and then each basic fault. */
export function listFirstRounds(seed: number, space: SearchSpace): Round[] {
  const { fixed, workloads, nodeCounts, failoverMs } = space;
  if (space.simulated || fixed.nemesis?.includes('none') === false) return [];
  const nodes = nodeCounts.find((count) => count >= 3) ?? nodeCounts[0];
  const modes = new Map(workloads.flatMap((each) => each.modes).map((mode) => [mode.name, mode]));
  const contended = [...modes.keys()].flatMap((mode) => {
    const requests = inMode(workloads, mode).map(({ name }): PlanRequest =>
      given({ mode, nodes, workload: name, ...CONTENDED, nemesis: ['none'], ...given(fixed) }),
    );
    const alone = requests.filter((request) => mustRunAlone(request, space));
    const together = requests.filter((request) => !alone.includes(request));
    const groups = Map.groupBy(together, (_, i) => Math.floor(i / MAX_CONTENDED_RUNS));
    return [...groups.values(), ...alone.map((request) => [request])] as unknown as Round[];
  });
  const [mode] = modes.values();
  const kinds = BASIC_FAULTS.filter(
    (kind) => fixed.nemesis === undefined && mode?.faults.includes(kind),
  );
  const basic = kinds.map((kind, i) => {
    const flags = {
      nodes,
      nemesis: ['fitted', kind],
      timeLimitS: Math.ceil((4 * failoverMs) / 1000),
    };
    return drawRound(seed + i, withFlags({ ...space, knobs: {} }, { ...flags, mode: mode?.name }));
  });
  return [...contended, ...basic];
}

/** Draws a round at random. With `previous`, it keeps the settings of that run's cluster. It is a pure function. */
export function drawRound(seed: number, space: SearchSpace, previous?: PlanRequest): Round {
  if (space.simulated) return [drawRequest(seed, space)];
  const source = random(seed).split('round');
  const first = drawFirst(
    seed,
    source,
    previous === undefined ? space : onCluster(space, previous),
  );
  if (mustRunAlone(first, space)) return [first];
  const { nemesis, timeLimitS, adaptive } = first;
  const shared = withFlags(onCluster(space, first), {
    nemesis,
    timeLimitS,
    adaptive,
    concurrency: '6',
  });
  const others = source
    .shuffle(shared.workloads.filter(({ name }) => name !== first.workload))
    .map((workload) => drawRequest(source.next(), { ...shared, workloads: [workload] }))
    .filter((request) => !mustRunAlone(request, space));
  return [first, ...others.slice(0, MAX_RUNS - 1)];
}

function drawFirst(seed: number, source: Random, space: SearchSpace): PlanRequest {
  const { fixed, failoverMs } = space;
  const request = drawRequest(seed, space);
  const isFitted = /\b(?:fitted|combined)\b/.test(request.nemesis?.join() ?? '');
  if (!isFitted || failoverMs <= MIN_ADAPTIVE_FAILOVER_MS) return request;
  // Only a steady load shows when the system has reacted.
  const load = (fixed.ops ?? fixed.rate) === undefined && {
    ops: undefined,
    rate: source.pick(['40', '80']),
  };
  return given({ ...request, ...load, adaptive: true });
}

function mustRunAlone({ workload, mix }: PlanRequest, space: SearchSpace): boolean {
  const operations =
    mix?.split(',').map((entry) => entry.split('=')[0]?.trim()) ??
    space.workloads.find(({ name }) => name === workload)?.operations;
  return !space.isolatesRuns || space.storeWide.some((f) => operations?.includes(f));
}

/** Fixes the flags that configure the cluster of a request. */
function onCluster(
  space: SearchSpace,
  { mode, nodes, args, options, failoverS }: PlanRequest,
): SearchSpace {
  return withFlags(
    { ...space, knobs: {}, fixed: { ...space.fixed, args, options } },
    { mode, nodes, failoverS },
  );
}

/** Fixes further flags, unless the user has given them. */
function withFlags(space: SearchSpace, flags: PlanRequest): SearchSpace {
  const fixed = { ...flags, ...given(space.fixed) };
  return { ...space, fixed, workloads: inMode(space.workloads, fixed.mode) };
}

function inMode(workloads: readonly WorkloadChoice[], mode: string | undefined): WorkloadChoice[] {
  return workloads
    .map((each) => ({ ...each, modes: each.modes.filter(({ name }) => (name ?? mode) === mode) }))
    .filter(({ modes }) => modes.length > 0);
}
