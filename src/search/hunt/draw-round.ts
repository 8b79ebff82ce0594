/**
 * Draws the rounds of a hunt. A round is a list of runs that share a cluster, a seed and the faults of the first run,
 * because a fault costs seconds and another workload costs almost nothing. The draw knows no bug and no system.
 */
import { given } from '../../base/given.ts';
import { random } from '../../base/random.ts';
import type { PlanRequest } from '../../runner/plan/plan-request.ts';
import {
  DISK_CRASHES,
  getKind,
  hasHandovers,
  isScripted,
  namesAny,
  PLAIN,
} from './draw-nemesis.ts';
import {
  canDrawRate,
  drawRequest,
  formatMix,
  listOperations,
  type SearchSpace,
  type WorkloadChoice,
} from './draw-request.ts';

export type Round = readonly [PlanRequest, ...PlanRequest[]];

/** This limit keeps a round below the 100 connections that many servers allow by default. */
const MAX_RUNS = 8;
/** The operations per second of each run but the first. A higher rate would leave processor time for fewer clusters. */
const OTHER_RATE = 10;
const DISK_KINDS = ['power', 'disk', 'corrupt'];

/** Draws a round with the usual load, on the cluster and with the faults that `space` fixes. It is a pure function. */
export function drawUsualRound(seed: number, space: SearchSpace): Round {
  const drawn = drawRequest(seed, space);
  // A handover ends as soon as the first run has served a read and an update, and only that run writes large values.
  const { nemesis = PLAIN } = drawn;
  const isSteered = hasHandovers(nemesis, space) || isScripted(nemesis);
  const [first, ...others]: Round =
    mustRunAlone(drawn, space) && !isScripted(nemesis)
      ? [drawn]
      : drawSharedRound(seed, space, drawn, isSteered);
  const isSingleNode = first.nodes === 1 && namesAny(first.nemesis ?? PLAIN, DISK_CRASHES);
  const favoursReads = isSingleNode && random(seed).split('reads').chance(3, 4);
  return [favoursReads ? favourReads(first, space) : first, ...others];
}

/**
 * Draws a round with as many workloads as may share the cluster and the faults of its first run. If that run `isSteered`,
 * it has a workload whose load can probe the nodes, and its default mix, because a drawn one may have too few reads.
 */
function drawSharedRound(
  seed: number,
  space: SearchSpace,
  drawn: PlanRequest,
  isSteered: boolean,
): Round {
  const workloads = space.workloads.flatMap((each) =>
    each.isSteerable ? { ...each, mix: {} } : [],
  );
  const first = withoutStoreWide(
    isSteered && workloads.length > 0
      ? drawRequest(seed, withFlags({ ...space, workloads }, { races: false }))
      : drawn,
    space,
  );
  if (mustRunAlone(first, space)) return [first];
  const source = random(seed).split('workloads');
  const { timeLimitS = 0, adaptive } = first;
  const others = orderByRarity(source.shuffle(space.workloads))
    .filter(({ name }) => name !== first.workload)
    .map((workload, i): PlanRequest => {
      const load = source.pick([
        { rate: `${OTHER_RATE}` },
        { ops: Math.ceil(OTHER_RATE * timeLimitS) },
      ]);
      const flags = {
        ...given({ timeLimitS, adaptive }),
        concurrency: i < 2 ? '12' : '6',
        ...(canDrawRate(space) && hasFaults([first]) && load),
      };
      const own = withFlags({ ...space, workloads: [workload] }, flags);
      return withoutStoreWide(drawRequest(source.next(), own), space);
    })
    .filter((request) => !mustRunAlone(request, space));
  if (others.length === 0) return [first];
  return [
    { ...first, concurrency: space.fixed.concurrency ?? '6n' },
    ...others.slice(0, MAX_RUNS - 1),
  ];
}

/**
 * A single node has no peer that remembers what it recovered. Only a client can notice that such a write is lost later,
 * by reading its key after each restart and before the next update.
 */
function favourReads(request: PlanRequest, space: SearchSpace): PlanRequest {
  const { mix = {} } = space.workloads.find(({ name }) => name === request.workload) ?? {};
  if (!('read' in mix)) return request;
  const { fixed } = space;
  return {
    ...request,
    keys: fixed.keys ?? 1,
    opsPerKey: fixed.opsPerKey ?? 200,
    mix: fixed.mix ?? formatMix({ ...mix, read: 8 * mix['read'] }),
    ...(canDrawRate(space) && { rate: '80' }),
  };
}

/** Shortens a round to the time that the hunt allows. Adaptive faults are planned for longer, and are stopped instead. */
export function fitTimeLimit(round: Round, space: SearchSpace, limitMs: number): Round {
  const [{ timeLimitS = 0, adaptive }] = round;
  if (hasSingleRuns(space) || space.fixed.timeLimitS !== undefined || adaptive) return round;
  return withRoundFlags(round, { timeLimitS: Math.min(timeLimitS, Math.ceil(limitMs / 1000)) });
}

/**
 * Shortens the faults of a round if the system has always reacted much sooner than its client assumes, which is common
 * if the user configured it. `reactionMs` is its slowest reaction so far. That may not have been a failover, so one round
 * in four keeps the assumed time, and the others keep at least a quarter of it.
 */
export function fitFailover(
  seed: number,
  round: Round,
  space: SearchSpace,
  reactionMs: number,
): Round {
  const failoverS = Math.ceil(Math.max(1.5 * reactionMs, space.failoverMs / 4) / 1000);
  const isAssumed =
    space.nodeCounts.length === 0 &&
    space.fixed.failoverS === undefined &&
    space.fixed.test === undefined;
  const isShorter = reactionMs > 0 && failoverS * 1000 < space.failoverMs;
  if (!isAssumed || !isShorter || random(seed).split('failover').chance(1, 4)) return round;
  return withRoundFlags(round, { failoverS });
}

/** Leaves out the faults that act on a node's disk, unless the user has chosen the faults. */
export function withoutDiskFaults(round: Round, space: SearchSpace): Round {
  const [{ nemesis, mode: name }] = round;
  if (space.fixed.nemesis !== undefined || nemesis === undefined || !hasFaults(round)) return round;
  const faults = inMode(space.workloads, name)[0]?.modes[0]?.faults ?? [];
  const words = nemesis.filter((word) => !DISK_KINDS.includes(getKind(word)));
  // A preset without kinds would draw all of them.
  const hasKinds = words.some((word) => faults.includes(word));
  return withRoundFlags(round, { nemesis: hasKinds ? words : ['sweep', 'kill'] });
}

export function hasFaults([{ nemesis }]: Round): boolean {
  return nemesis?.[0] !== 'none';
}

/** The ending of a suite needs a run that is neither shared nor cut short by adaptive faults. */
export function hasSingleRuns({ simulated, fixed }: SearchSpace): boolean {
  return simulated || fixed.test !== undefined || fixed.suite === true;
}

function withRoundFlags([first, ...others]: Round, flags: PlanRequest): Round {
  return [{ ...first, ...flags }, ...others.map((request) => ({ ...request, ...flags }))];
}

/** Moves the workloads that invoke an operation which no other does to the front. */
function orderByRarity(workloads: readonly WorkloadChoice[]): WorkloadChoice[] {
  const all = workloads.flatMap(({ operations }) => operations);
  const rare = workloads.filter(({ operations }) =>
    operations.some((f) => all.indexOf(f) === all.lastIndexOf(f)),
  );
  return [...new Set([...rare, ...workloads])];
}

function withoutStoreWide(request: PlanRequest, { storeWide, fixed }: SearchSpace): PlanRequest {
  const entries = request.mix
    ?.split(',')
    .filter((entry) => !listOperations(entry).some((f) => storeWide.includes(f)));
  return given({ ...request, mix: fixed.mix ?? (entries?.join() || request.mix) });
}

export function mustRunAlone({ workload, mix }: PlanRequest, space: SearchSpace): boolean {
  const usual = space.workloads.find(({ name }) => name === workload)?.operations;
  const operations = mix === undefined ? usual : listOperations(mix);
  return !space.isolatesRuns || space.storeWide.some((f) => operations?.includes(f));
}

/** Fixes the flags that configure the cluster of a request. */
export function onCluster(
  space: SearchSpace,
  { mode, nodes, args, options, failoverS }: PlanRequest,
): SearchSpace {
  return withFlags(
    { ...space, knobs: {}, fixed: { ...space.fixed, args, options } },
    { mode, nodes, failoverS },
  );
}

/** Fixes further flags, unless the user has given them. */
export function withFlags(space: SearchSpace, flags: PlanRequest): SearchSpace {
  const fixed = { ...flags, ...given(space.fixed) };
  const workloads =
    fixed.mode === undefined ? space.workloads : inMode(space.workloads, fixed.mode);
  return { ...space, fixed, workloads };
}

function inMode(workloads: readonly WorkloadChoice[], mode: string | undefined): WorkloadChoice[] {
  return workloads
    .map((each) => ({ ...each, modes: each.modes.filter(({ name }) => (name ?? mode) === mode) }))
    .filter(({ modes }) => modes.length > 0);
}
