/**
 * Draws the rounds of a hunt. A round is a list of runs that share a cluster, a seed and the faults of the first run,
 * because a fault costs seconds and another workload costs almost nothing. The draw knows no bug and no system.
 */
import { given } from '../../base/given.ts';
import { type Random, random } from '../../base/random.ts';
import type { PlanRequest } from '../plan/plan-request.ts';
import { drawRequest, MIN_ROUND_S, type SearchSpace, type WorkloadChoice } from './draw-request.ts';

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
/** The operations per second of each run but the first. */
const OTHER_RATE = 20;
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
  const basic = kinds.map((kind) => {
    const flags = {
      nodes,
      nemesis: ['fitted', kind],
      timeLimitS: Math.max(MIN_ROUND_S, Math.ceil((4 * failoverMs) / 1000)),
    };
    const source = random(seed).split(kind);
    const basicSpace = withFlags({ ...space, knobs: {} }, { ...flags, mode: mode?.name });
    return addWorkloads(
      source,
      withoutStoreWide(drawFirst(source.next(), source, basicSpace), space),
      basicSpace,
    );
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
  return addWorkloads(source, first, space);
}

/** Completes a round with other workloads that have the cluster and the faults of its first run. */
function addWorkloads(source: Random, first: PlanRequest, space: SearchSpace): Round {
  if (mustRunAlone(first, space)) return [first];
  const { nemesis, timeLimitS = 0, adaptive } = first;
  const shared = withFlags(onCluster(space, first), { nemesis, timeLimitS, adaptive });
  const others = orderByRarity(source.shuffle([...shared.workloads]))
    .filter(({ name }) => name !== first.workload)
    .map((workload, i): PlanRequest => {
      const load = source.chance(1, 2)
        ? { rate: `${OTHER_RATE}` }
        : { ops: Math.ceil(OTHER_RATE * timeLimitS) };
      const flags = {
        concurrency: i < 2 ? '12' : '6',
        ...(canDrawLoad(space) && nemesis?.[0] !== 'none' && load),
      };
      const request = drawRequest(
        source.next(),
        withFlags({ ...shared, workloads: [workload] }, flags),
      );
      return withoutStoreWide(request, space);
    })
    .filter((request) => !mustRunAlone(request, space));
  if (others.length === 0) return [first];
  const concurrency = space.fixed.concurrency ?? source.pick(['6', '12', '24']);
  return [{ ...first, concurrency }, ...others.slice(0, MAX_RUNS - 1)];
}

/** Moves the workloads that invoke an operation which no other does to the front. */
function orderByRarity(workloads: readonly WorkloadChoice[]): WorkloadChoice[] {
  const all = workloads.flatMap(({ operations }) => operations);
  const rare = workloads.filter(({ operations }) =>
    operations.some((f) => all.indexOf(f) === all.lastIndexOf(f)),
  );
  return [...new Set([...rare, ...workloads])];
}

function drawFirst(seed: number, source: Random, space: SearchSpace): PlanRequest {
  const { failoverMs, isolatesRuns } = space;
  // The other workloads take part in most rounds, so one that must run alone gets a second chance to be drawn.
  const candidates = Array.from({ length: isolatesRuns ? 2 : 1 }, (_, i) =>
    drawRequest(seed + i, space),
  );
  const request =
    candidates.find((each) => mustRunAlone(each, space)) ?? (candidates[0] as PlanRequest);
  const isFitted = /\b(?:fitted|combined)\b/.test(request.nemesis?.join() ?? '');
  if (!isFitted || failoverMs <= MIN_ADAPTIVE_FAILOVER_MS) return request;
  // Only a steady load shows when the system has reacted.
  const load = canDrawLoad(space) && {
    ops: undefined,
    rate: source.pick(['40', '80']),
  };
  // A node that recovers wrongly may lose a single write, which the next write of that key would hide.
  const keys = request.nemesis?.[0] === 'combined' && {
    opsPerKey: space.fixed.opsPerKey ?? source.pick([2, 4]),
  };
  return given({ ...request, ...load, ...keys, adaptive: true });
}

function withoutStoreWide(request: PlanRequest, { storeWide, fixed }: SearchSpace): PlanRequest {
  const entries = request.mix
    ?.split(',')
    .filter((entry) => !storeWide.includes(operationOf(entry)));
  return given({ ...request, mix: fixed.mix ?? (entries?.join() || request.mix) });
}

function canDrawLoad({ fixed }: SearchSpace): boolean {
  return (fixed.ops ?? fixed.rate) === undefined;
}

function operationOf(mixEntry: string): string {
  return mixEntry.replace(/=.*/, '').trim();
}

function mustRunAlone({ workload, mix }: PlanRequest, space: SearchSpace): boolean {
  const operations =
    mix?.split(',').map(operationOf) ??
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
