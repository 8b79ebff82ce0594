/**
 * Draws the rounds of a hunt. A round is a list of runs that share a cluster, a seed and the faults of the first run,
 * because a fault costs seconds and another workload costs almost nothing. The draw knows no bug and no system.
 */
import { given } from '../../base/given.ts';
import { type Random, random } from '../../base/random.ts';
import { splitNemesis } from '../../nemesis/nemesis.ts';
import { applyKnobs } from '../../runner/plan/plan-knobs.ts';
import { MAINTENANCE } from '../../nemesis/presets.ts';
import type { PlanRequest } from '../../runner/plan/plan-request.ts';
import type { KnobSetting } from '../../runner/plan/subject.ts';
import {
  drawRequest,
  drawWorkload,
  MIN_ROUND_S,
  type ModeChoice,
  type SearchSpace,
  type WorkloadChoice,
} from './draw-request.ts';
import { listFirstSuiteRequests } from './draw-suite.ts';
import { listFirstTestRequests } from './draw-test.ts';
import { drawHeavyLoad, HEAVY_SIZES, isHeavy } from './heavy-load.ts';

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
/** The operations per second of each run but the first. A higher rate would leave processor time for fewer clusters. */
const OTHER_RATE = 10;
const PLAIN_ROUND_S = 18;
/** The plain round lasts this many failovers, and longer if it must also reach its membership changes. */
const PLAIN_FAILOVERS = 8;
const MEMBER_FAILOVERS = 14;
const PLAIN_FAULTS = ['partition', 'kill', 'pause'];
const BASIC_FAULTS = [...PLAIN_FAULTS, 'power'];
const OPENING_FAULTS = ['kill', 'partition', 'pause'];
const MEMBER_CHANGES = ['sweep', 'member'];
const MIN_OPENING_S = 5;
const DISK_FAULTS = ['power', 'disk', 'corrupt'];
/** Crashes of one node whose disk is slow, so that each recovery finds unsynced data and is followed by another crash. */
const REPEATED_CRASHES = ['combined', 'kill', 'power', 'disk:slow'];
/** A round with disk steps lasts this many failovers, which is enough for several chains of crashes. */
const STEP_FAILOVERS = 8;
const MAX_STEP_ROUND_S = 40;
/** Size matters most when a node recovers its data or catches up. */
const CATCH_UP = ['sweep', 'kill'];
/** A system that fails over faster than this gains nothing from adaptive faults. */
const MIN_ADAPTIVE_FAILOVER_MS = 1000;

/**
 * Returns the first rounds: every workload in every mode at full contention without faults, a plain run, and each basic
 * fault.
 */
export function listFirstRounds(seed: number, space: SearchSpace): Round[] {
  const { fixed, workloads, nodeCounts } = space;
  if (space.suiteFaults !== undefined)
    return listFirstSuiteRequests(fixed, space.suiteFaults).map((request) => [request]);
  if (space.test !== undefined)
    return listFirstTestRequests(fixed, space.test).map((request) => [request]);
  if (hasSingleRuns(space)) return [];
  if (fixed.nemesis?.includes('none') === false) return listPlainRounds(space);
  if (isHeavy(fixed) && space.heavy?.length) return [];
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
  if (fixed.nemesis !== undefined || mode === undefined) return contended;
  const defaults = withFlags(onCluster(space, applyKnobs([], fixed)), { mode: mode.name });
  const steps = (space.steps?.nodeCounts.length ? space.steps.nodeCounts : [undefined])
    .map((count, i) => drawStepRound(seed + i, withFlags(defaults, given({ nodes: count }))))
    .filter((round) => round !== undefined);
  const catchUp = tolerates(mode, CATCH_UP) && { nemesis: CATCH_UP };
  const flags = { ...given({ nodes }), valueBytes: HEAVY_SIZES[0], ...catchUp };
  const heavy = drawHeavyRound(seed, withFlags(defaults, flags));
  const plain = listPlainRounds(space);
  // The first round with faults has the knobs, and otherwise the default settings let the opening reuse a cluster.
  const settings = applyKnobs(plain.length === 0 ? listPlainKnobs(space) : [], fixed);
  const cluster = onCluster(space, { ...settings, ...given({ mode: mode.name, nodes }) });
  const opening = drawOpening(random(seed).split('opening'), cluster, mode);
  const basic = listBasicRounds(random(seed), space, mode, nodes);
  // Unless the plain round changes the membership, the round that does must not wait until the end.
  const isEarly = ([{ nemesis }]: Round): boolean =>
    nemesis === MEMBER_CHANGES && !plain.some(([request]) => allowsMemberChanges(request));
  const faulty = [...plain, ...opening, ...basic.filter(isEarly)];
  // The first cluster must get faults, and only a shared one outlives its first round.
  const first = faulty.toSpliced(space.isolatesRuns ? 0 : 1, 0, ...contended);
  const later = basic.filter((round) => !isEarly(round));
  return [...first, ...steps, ...(heavy ? [heavy] : []), ...later];
}

const allowsHandovers = (nemesis: readonly string[] = ['partition']): boolean =>
  nemesis.flatMap(splitNemesis).includes('partition') && nemesis[0] !== 'sweep';
const allowsMemberChanges = ({ nemesis, membership }: PlanRequest): boolean =>
  membership !== false && nemesis === undefined;

/** Returns the run of `hermes fuzz` with extreme knobs, if it has handovers and the default mode tolerates its faults. */
function listPlainRounds(space: SearchSpace): Round[] {
  const { fixed, workloads, nodeCounts, plainWorkload, failoverMs } = space;
  const workload = workloads.find(({ name }) => name === plainWorkload);
  const [mode] = workload?.modes ?? [];
  const tolerated = PLAIN_FAULTS.filter((kind) => mode?.faults.includes(kind));
  const { nemesis = tolerated.length < PLAIN_FAULTS.length ? tolerated : undefined } = fixed;
  if (mode === undefined || isHeavy(fixed) || !allowsHandovers(nemesis)) return [];
  const nodes = nodeCounts.find((count) => count >= 3) ?? nodeCounts[0];
  const hasChanges = allowsMemberChanges({ ...fixed, nemesis }) && changesMembers(space, mode);
  const failovers = hasChanges ? MEMBER_FAILOVERS : PLAIN_FAILOVERS;
  // The hunt identifies clusters and ingredients by the request, so the plan must not add settings to it.
  const settings = { ...applyKnobs(listPlainKnobs(space), fixed), knobs: false };
  // A round has a fixed budget, so it does not end by coverage. A knob may have shortened the failover.
  const { failoverS = failoverMs / 1000 } = settings;
  const timeLimitS = Math.max(PLAIN_ROUND_S, Math.ceil(failovers * failoverS));
  const plain = { workload: plainWorkload, nemesis, ...settings };
  return [[given({ mode: mode.name, nodes, timeLimitS, ...given(fixed), ...plain })]];
}

function listExtremeKnobs({ knobs }: SearchSpace): KnobSetting[] {
  return Object.values(knobs).flatMap((values) => values.slice(0, 1));
}

/** A plain run tests the system as it is, so it has no knob that selects a variant of the protocol. */
function listPlainKnobs(space: SearchSpace): KnobSetting[] {
  return listExtremeKnobs(space).filter(({ isVariant }) => !isVariant);
}

/** Returns whether the first rounds change the membership, which they do only on a cluster that they have created. */
export function changesMembers({ fixed, nodeCounts }: SearchSpace, mode: ModeChoice): boolean {
  return fixed.membership !== false && nodeCounts.length > 0 && tolerates(mode, MEMBER_CHANGES);
}

/** Shortens the plain round to the time that the hunt allows for a round. The others are short or end adaptively. */
export function fitPlainRound(round: Round, space: SearchSpace, limitMs: number): Round {
  const [{ nemesis, timeLimitS = 0 }] = round;
  const isPlain = !hasSingleRuns(space) && allowsHandovers(nemesis);
  if (!isPlain || space.fixed.timeLimitS !== undefined) return round;
  return withRoundFlags(round, { timeLimitS: Math.min(timeLimitS, Math.ceil(limitMs / 1000)) });
}

export function hasFaults([{ nemesis }]: Round): boolean {
  return nemesis?.[0] !== 'none';
}

/** Draws a short round that exposes all workloads to one kind of fault, and interrupts the maintenance operations. */
function drawOpening(source: Random, space: SearchSpace, mode: ModeChoice): Round[] {
  const kind = OPENING_FAULTS.find((each) => mode.faults.includes(each));
  if (kind === undefined) return [];
  const minS = space.isolatesRuns ? MIN_ROUND_S : MIN_OPENING_S;
  const fixed = withFlags(space, {
    nemesis: ['sweep', kind, ...(space.maintenance?.length ? [MAINTENANCE] : [])],
    timeLimitS: Math.max(minS, Math.ceil((4 * space.failoverMs) / 1000)),
    // A key that is retired early keeps a lost write visible until the final reads.
    opsPerKey: 10,
  });
  const first = withoutStoreWide(drawFirst(source.next(), source, fixed), fixed);
  return [addWorkloads(source, first, fixed)];
}

/**
 * Every knob has its most extreme value in these rounds, because each fault gets only one of them to reach rare code. The
 * repeated crashes also run with the default settings, because frequent snapshots replace what a recovery left unsynced.
 */
function listBasicRounds(
  source: Random,
  space: SearchSpace,
  mode: ModeChoice,
  nodes: number | undefined,
): Round[] {
  const knobs = listExtremeKnobs(space);
  // A user's cluster often reacts sooner than assumed, so a short plan would run out of adaptive faults.
  const failovers = space.nodeCounts.length === 0 ? 12 : 4;
  const configure = (settings: PlanRequest): SearchSpace => {
    const failoverS = settings.failoverS ?? space.failoverMs / 1000;
    const timeLimitS = Math.max(MIN_ROUND_S, Math.ceil(failovers * failoverS));
    return withFlags(onCluster(space, { ...settings, mode: mode.name, nodes }), { timeLimitS });
  };
  const base = configure(applyKnobs(knobs, space.fixed));
  const draw = (cluster: SearchSpace, nemesis: readonly string[]): Round[] => {
    if (!tolerates(mode, nemesis)) return [];
    const fixed = withFlags(cluster, { nemesis });
    const first = withoutStoreWide(drawFirst(source.next(), source, fixed), fixed);
    return [addWorkloads(source, first, fixed)];
  };
  const schedules = [...BASIC_FAULTS.map((kind) => ['sweep', kind]), REPEATED_CRASHES];
  const shared = schedules.flatMap((nemesis) => draw(base, nemesis));
  const alone = base.workloads.flatMap((workload): Round[] => {
    const nemesisAfter = space.storeWide.find((f) => f in workload.mix);
    const nemesis = ['sweep', 'kill'];
    if (nemesisAfter === undefined || !tolerates(mode, nemesis)) return [];
    const mix = Object.entries(workload.mix).map((entry) => entry.join('='));
    const flags = { nemesis, nemesisAfter, mix: mix.join() };
    const fixed = withFlags({ ...base, workloads: [workload] }, flags);
    return [[drawFirst(source.next(), source, fixed)]];
  });
  const defaults = configure(applyKnobs([], space.fixed));
  const crashes = knobs.length > 0 ? draw(defaults, REPEATED_CRASHES) : [];
  const members = changesMembers(space, mode) ? draw(base, MEMBER_CHANGES) : [];
  return [...shared, ...alone, ...crashes, ...members];
}

/** The ending of a suite needs a run that is neither shared nor cut short by adaptive faults. */
function hasSingleRuns({ simulated, fixed }: SearchSpace): boolean {
  return simulated || fixed.test !== undefined || fixed.suite === true;
}

function tolerates({ faults }: ModeChoice, [, ...words]: readonly string[]): boolean {
  return words.every((word) => faults.includes(word.replace(/:.*/, '')));
}

/** Draws a round at random. With `previous`, it keeps the settings of that run's cluster. It is a pure function. */
export function drawRound(seed: number, space: SearchSpace, previous?: PlanRequest): Round {
  if (hasSingleRuns(space)) return [drawRequest(seed, space)];
  const source = random(seed).split('round');
  const wantsHeavy =
    isHeavy(space.fixed) || (previous === undefined && source.split('heavy').chance(1, 5));
  const heavy = wantsHeavy ? drawHeavyRound(seed, space) : undefined;
  if (heavy !== undefined) return heavy;
  const cluster = previous === undefined ? space : onCluster(space, previous);
  const { nemesis } = space.fixed;
  const wantsSteps =
    nemesis === undefined ? source.split('steps').chance(1, 3) : namesSteps(nemesis);
  const steps = wantsSteps ? drawStepRound(seed, cluster) : undefined;
  if (steps !== undefined) return steps;
  const first = focus(source.split('focus'), drawFirst(seed, source, cluster), cluster);
  const round = addWorkloads(source, first, space);
  const mayMaintain =
    space.maintenance?.length && nemesis === undefined && first.nemesis?.[0] !== 'none';
  return mayMaintain && source.split('maintenance').chance(1, 4)
    ? withRoundFlags(round, { nemesis: [...(first.nemesis ?? []), MAINTENANCE] })
    : round;
}

/** Draws a round with large values. It has a single run, which uses the whole budget of data. */
function drawHeavyRound(seed: number, space: SearchSpace): Round | undefined {
  const { workloads } = withFlags({ ...space, workloads: space.heavy ?? [] }, {});
  if (workloads.length === 0) return undefined;
  const source = random(seed).split('heavy round');
  const workload = drawWorkload(source, workloads);
  // Large values cause snapshots and log rotation by themselves, and a knob could make every write copy all the data.
  const cluster = { ...space, workloads: [workload], knobs: {} };
  const request = drawRequest(
    seed,
    withFlags(cluster, drawHeavyLoad(source, workload, space.fixed)),
  );
  if (space.fixed.nemesis !== undefined) return [request];
  const mode = findMode(request, space);
  const schedules = BASIC_FAULTS.map((kind) => ['sweep', kind]).filter((each) =>
    tolerates(mode, each),
  );
  if (space.steps !== undefined && tolerates(mode, CATCH_UP))
    schedules.push(CATCH_UP, ['steps'], ['steps']);
  return [schedules.length === 0 ? request : { ...request, nemesis: source.pick(schedules) }];
}

function namesSteps(nemesis: readonly string[]): boolean {
  return nemesis.flatMap(splitNemesis).includes('steps');
}

/** Draws a round that crashes nodes at their disk steps. Returns undefined if the system or the drawn mode does not allow it. */
function drawStepRound(seed: number, space: SearchSpace): Round | undefined {
  const { steps } = space;
  if (steps === undefined) return undefined;
  const source = random(seed).split('step round');
  // Frequent snapshots replace what a recovery left unsynced, so half of the rounds have the default settings.
  const knobs = source.chance(1, 2) ? space.knobs : {};
  const flags = {
    nemesis: ['steps'],
    // A node that recovers wrongly may lose a single write, which the next write of that key would hide.
    opsPerKey: source.pick([2, 4, 10, 50]),
    // A stalled disk blocks every client that writes, and others must remain to read.
    concurrency: '24',
    ...(canDrawLoad(space) && { rate: source.pick(['20', '40', '80']) }),
  };
  const fixed = withFlags({ ...space, ...steps, knobs }, flags);
  const drawn = withoutStoreWide(drawRequest(seed, fixed), space);
  if (space.fixed.nemesis === undefined && !findMode(drawn, space).faults.includes('kill'))
    return undefined;
  const failoverS = drawn.failoverS ?? space.failoverMs / 1000;
  const lengthS = Math.max(
    MIN_ROUND_S,
    Math.min(MAX_STEP_ROUND_S, Math.ceil(STEP_FAILOVERS * failoverS)),
  );
  const first = { ...drawn, timeLimitS: space.fixed.timeLimitS ?? lengthS };
  const [main, ...others] = addWorkloads(source, first, space);
  return [drawn.nodes === 1 && source.chance(3, 4) ? favourReads(main, space) : main, ...others];
}

/**
 * A single node has no peer that remembers what it recovered. Only a client can notice that such a write is lost later,
 * by reading its key after each restart and before the next update.
 */
function favourReads(request: PlanRequest, space: SearchSpace): PlanRequest {
  const { mix = {} } = space.workloads.find(({ name }) => name === request.workload) ?? {};
  if (!('read' in mix)) return request;
  const weights = Object.entries(mix).map(([f, n]) => `${f}=${f === 'read' ? 8 * n : n}`);
  const { fixed } = space;
  return {
    ...request,
    keys: fixed.keys ?? 1,
    opsPerKey: fixed.opsPerKey ?? 200,
    mix: fixed.mix ?? weights.join(),
    ...(canDrawLoad(space) && { rate: '80' }),
  };
}

/**
 * Half of the time, restricts combined faults to crashes, often with the default settings, and makes faults follow the
 * run's store-wide operation.
 */
function focus(source: Random, request: PlanRequest, space: SearchSpace): PlanRequest {
  if (space.fixed.nemesis !== undefined || request.nemesis?.[0] === 'none' || source.chance(1, 2))
    return request;
  const { args, options, failoverS } = space.fixed;
  const crashes =
    request.nemesis?.[0] === 'combined' && tolerates(findMode(request, space), REPEATED_CRASHES);
  return given({
    nemesisAfter: request.mix
      ?.split(',')
      .map(operationOf)
      .find((f) => space.storeWide.includes(f)),
    ...request,
    ...(crashes && { nemesis: REPEATED_CRASHES }),
    ...(crashes && source.chance(1, 2) && { args, options, failoverS }),
  });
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
  const [style = 'none'] = round[0].nemesis ?? [];
  if (space.fixed.nemesis !== undefined || style === 'none') return round;
  if (style === 'steps') return withRoundFlags(round, { nemesis: ['sweep', 'kill'] });
  const kinds = findMode(round[0], space).faults.filter(
    (kind) => !DISK_FAULTS.includes(kind) && (style !== 'combined' || BASIC_FAULTS.includes(kind)),
  );
  return withRoundFlags(round, { nemesis: [style, ...kinds] });
}

function withRoundFlags([first, ...others]: Round, flags: PlanRequest): Round {
  return [{ ...first, ...flags }, ...others.map((request) => ({ ...request, ...flags }))];
}

function findMode({ mode }: PlanRequest, { workloads }: SearchSpace): ModeChoice {
  return inMode(workloads, mode)[0]?.modes[0] as ModeChoice;
}

/** Completes a round with other workloads that have the cluster and the faults of its first run. */
function addWorkloads(source: Random, first: PlanRequest, space: SearchSpace): Round {
  if (mustRunAlone(first, space)) return [first];
  const { nemesis, timeLimitS = 0, adaptive } = first;
  const keys = ['combined', 'steps'].includes(nemesis?.[0] ?? '') && { opsPerKey: first.opsPerKey };
  const shared = withFlags(onCluster(space, first), { nemesis, timeLimitS, adaptive, ...keys });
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
  const isFitted = /\b(?:fitted|sweep|combined)\b/.test(request.nemesis?.join() ?? '');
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
  return fixed.ops === undefined && fixed.rate === undefined;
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
  const workloads =
    fixed.mode === undefined ? space.workloads : inMode(space.workloads, fixed.mode);
  return { ...space, fixed, workloads };
}

function inMode(workloads: readonly WorkloadChoice[], mode: string | undefined): WorkloadChoice[] {
  return workloads
    .map((each) => ({ ...each, modes: each.modes.filter(({ name }) => (name ?? mode) === mode) }))
    .filter(({ modes }) => modes.length > 0);
}
