/** Lists the rounds with which a hunt starts, so that a short one tests every workload and every kind of fault. */
import { given } from '../../base/given.ts';
import { random } from '../../base/random.ts';
import { MAINTENANCE } from '../../nemesis/presets.ts';
import type { PlanRequest } from '../../runner/plan/plan-request.ts';
import type { ServerSetting } from '../../runner/plan/subject.ts';
import {
  DISK_CRASHES,
  REPEATED_CRASHES,
  selectPlain,
  tolerates,
  type Words,
} from './draw-nemesis.ts';
import {
  configure,
  drawRequest,
  listExtremeSettings,
  type ModeChoice,
  type SearchSpace,
} from './draw-request.ts';
import {
  drawLargeValueRound,
  drawSharedRound,
  hasSingleRuns,
  mustRunAlone,
  onCluster,
  type Round,
  withFlags,
} from './draw-round.ts';
import { listFirstSuiteRequests } from './draw-suite.ts';
import { listFirstTestRequests } from './draw-test.ts';
import { LARGE_VALUE_SIZES, hasLargeValues } from './large-value-load.ts';

/** This limit keeps a round below the 100 connections that many servers allow by default. */
const MAX_CONTENDED_RUNS = 4;
const CONTENDED = {
  keys: 1,
  opsPerKey: 50,
  concurrency: '10',
  timeLimitS: 2,
  ops: 3000,
  races: true,
  nemesis: ['none'],
};
/** The plain round lasts this many failovers, which is enough for its membership changes and some episodes. */
const PLAIN_FAILOVERS = 16;
const MIN_PLAIN_S = 18;
/** With a longer failover, a round has no time for an episode of every kind after its handovers. */
const MAX_FAST_FAILOVER_MS = 3000;
/** The round with every kind of fault lasts this many failovers, of which its episodes get at least half. */
const ALL_KINDS_FAILOVERS = 30;
const KILLS: Words = ['sweep', 'kill'];

export function listFirstRounds(seed: number, space: SearchSpace): Round[] {
  const { fixed, suiteFaults, test } = space;
  if (suiteFaults) return listFirstSuiteRequests(fixed, suiteFaults).map((request) => [request]);
  if (test) return listFirstTestRequests(fixed, test).map((request) => [request]);
  if (hasSingleRuns(space) || (hasLargeValues(fixed) && space.largeValueWorkloads?.length))
    return [];
  if (fixed.nemesis?.includes('none') === false) return listPlainRounds(space);
  const all = space.workloads.flatMap((each) => each.modes);
  const [mode, ...others] = new Map(all.map((each) => [each.name, each])).values();
  if (fixed.nemesis !== undefined || !mode?.faults.length)
    return listContendedRounds(space, Infinity);
  const faulty = [...listPlainRounds(space), ...listFaultRounds(seed, space, mode, others)];
  // The first cluster must get faults, and only a shared one outlives its first round.
  return faulty.toSpliced(space.isolatesRuns ? 0 : 1, 0, ...listContendedRounds(space, 1));
}

/** Returns rounds without faults, in which the clients race on one key, for the first modes of each workload. */
function listContendedRounds(space: SearchSpace, modeCount: number): Round[] {
  const { fixed, workloads, nodeCounts } = space;
  const flags = { nodes: nodeCounts[0], ...CONTENDED, ...given(fixed), ...configure([], fixed) };
  const requests = workloads.flatMap(({ name: workload, modes }) =>
    modes
      .slice(0, modeCount)
      .map(({ name }): PlanRequest => given({ mode: name, workload, ...flags })),
  );
  const alone = requests.filter((request) => mustRunAlone(request, space));
  const byMode = Map.groupBy(
    requests.filter((request) => !alone.includes(request)),
    ({ mode }) => mode,
  );
  const groups = [...byMode.values()].flatMap((same) => [
    ...Map.groupBy(same, (_, i) => Math.floor(i / MAX_CONTENDED_RUNS)).values(),
  ]);
  return [...groups, ...alone.map((request) => [request])] as unknown as Round[];
}

/** Returns the run of `hermes fuzz` with extreme server settings. It has the cluster to itself, which its final partitions need. */
function listPlainRounds(space: SearchSpace): Round[] {
  const { fixed, workloads, plainWorkload: workload } = space;
  const mode = workloads.find(({ name }) => name === workload)?.modes[0];
  if (!mode?.faults.length) return [];
  const words = fixed.nemesis ?? selectPlain(mode);
  // A default run tests the system as it is, so it has no server setting that selects a variant of the protocol.
  const settings = configure(
    listExtremeSettings(space).filter(({ isVariant }) => !isVariant),
    fixed,
  );
  // A round has a fixed budget, so it does not end by coverage. A server setting may have shortened the failover.
  const { failoverS = space.failoverMs / 1000 } = settings;
  const timeLimitS = Math.max(MIN_PLAIN_S, Math.ceil(PLAIN_FAILOVERS * failoverS));
  const plain = { workload, nemesis: words.length > 0 ? words : undefined, ...settings };
  return [
    [given({ mode: mode.name, nodes: space.nodeCounts[0], timeLimitS, ...given(fixed), ...plain })],
  ];
}

/**
 * Most of these rounds have the most extreme value of every server setting, to reach rare code. The crashes also run with the
 * default settings, because frequent snapshots replace what a recovery left unsynced.
 */
function listFaultRounds(
  seed: number,
  space: SearchSpace,
  mode: ModeChoice,
  otherModes: readonly ModeChoice[],
): Round[] {
  const seeds = random(seed);
  const withServerSettings = (
    serverSettings: readonly ServerSetting[],
    nodes = space.nodeCounts[0],
  ): SearchSpace =>
    onCluster(space, {
      ...configure(serverSettings, space.fixed),
      ...given({ mode: mode.name, nodes }),
    });
  const extreme = withServerSettings(listExtremeSettings(space));
  const draw = (cluster: SearchSpace, nemesis: Words): Round[] => [
    drawSharedRound(seeds.next(), withFlags(cluster, { nemesis }), true),
  ];
  const kinds = [...mode.faults, ...(space.maintenance?.length ? [MAINTENANCE] : [])];
  const isFast = space.hasHandovers && space.failoverMs <= MAX_FAST_FAILOVER_MS;
  const timeLimitS = Math.max(
    MIN_PLAIN_S,
    Math.ceil((ALL_KINDS_FAILOVERS * space.failoverMs) / 1000),
  );
  const aimed = extreme.workloads.flatMap((workload): Round[] => {
    const nemesisAfter = space.storeWide.find((f) => f in workload.mix);
    if (nemesisAfter === undefined || !tolerates(mode, KILLS, space)) return [];
    const mix = Object.entries(workload.mix).map((entry) => entry.join('='));
    const flags = { nemesis: KILLS, nemesisAfter, mix: mix.join() };
    return [[drawRequest(seeds.next(), withFlags({ ...extreme, workloads: [workload] }, flags))]];
  });
  // Two followers can lag only in a cluster of five.
  const largest = withServerSettings(listExtremeSettings(space), space.nodeCounts.at(-1));
  const scripted = (mode.scripted ?? []).flatMap((words) =>
    draw(words.includes('restart') ? largest : extreme, words),
  );
  const stepSizes = space.steps?.nodeCounts.length ? space.steps.nodeCounts : [undefined];
  const steps = tolerates(mode, DISK_CRASHES, space) ? stepSizes : [];
  const crashes =
    Object.keys(space.knobs).length > 0 ? [withServerSettings([]), extreme] : [extreme];
  const large = { valueBytes: LARGE_VALUE_SIZES[0], nemesis: selectPlain(mode) };
  const largeValueWorkloads = drawLargeValueRound(
    seeds.next(),
    withFlags(withServerSettings([]), large),
  );
  return [
    ...(isFast
      ? draw(withFlags(extreme, { timeLimitS }), kinds)
      : draw(extreme, ['sweep', ...kinds])),
    ...scripted,
    ...aimed,
    ...steps.flatMap((nodes) => draw(withServerSettings([], nodes), DISK_CRASHES)),
    ...(tolerates(mode, REPEATED_CRASHES, space) ? crashes : []).flatMap((each) =>
      draw(each, REPEATED_CRASHES),
    ),
    ...(largeValueWorkloads ? [largeValueWorkloads] : []),
    ...otherModes.flatMap((each) => draw(withFlags(space, { mode: each.name }), selectPlain(each))),
  ];
}
