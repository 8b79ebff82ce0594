/**
 * The default faults for an application and its dependencies. They assume nothing about when a dependency syncs its
 * data, so only the application's own services are killed.
 */
import { joinList } from '../../base/format.ts';
import type { NodeName } from '../../base/operation.ts';
import type { Random } from '../../base/random.ts';
import type { HistoryEvent } from '../../history/event.ts';
import { cut } from '../../nemesis/draw.ts';
import { type Fault, isLongOutage } from '../../nemesis/fault.ts';
import { ON_SCHEDULE } from '../../nemesis/timing.ts';
import { listAimedGroups, listNodes, type NodeGroups } from '../../nemesis/groups.ts';
import type { Plan } from '../../runner/plan/plan.ts';
import type { FaultResult } from '../../runner/run/results/results.ts';

/** A fault without its place in the schedule. `gapMs` is the time that the system gets to recover from it. */
export type Step = Omit<Fault, 'id' | 'atNs'> & { readonly gapMs?: number };

type Group = readonly NodeName[];

interface ApplicationOptions {
  /** The nodes that clients connect to. */
  readonly nodes: Group;
  readonly failoverMs: number | undefined;
  /** Whether the stalls and the repeated pauses are omitted. */
  readonly isBrief: boolean;
  /** The long outages are shortened to this, or omitted if that is no longer than a pause. */
  readonly maxOutageMs: number;
}

/** A stall of this length lines up the requests that arrive during it, but expires nothing. */
const STALL_MS = 300;
const PAUSE_MS = 3000;
const LONG_PAUSE_MS = 10_000;
const DOWN_MS = 500;
/** This outlasts the default timeouts and retries of most clients. */
export const OUTAGE_MS = 10_000;
/** Only a pause that catches an instance inside its critical section exposes anything, so pauses are repeated. */
const PAUSE_ROUNDS = 6;
const MAX_ISOLATED = 3;
/** A member that returns from a partition has to catch up before another one can take over. */
const CATCH_UP_MS = 3000;

/** The faults that are most likely to expose a bug come first. */
export function listApplicationSteps(
  layout: NodeGroups,
  { nodes, failoverMs = 0, isBrief, maxOutageMs }: ApplicationOptions,
  random: Random,
): Step[] {
  const { application = [], data = [], persistent = [] } = layout;
  const groups = listAimedGroups(layout);
  const isOwn = (group: Group): boolean => group.some((node) => application.includes(node));
  const own = groups.filter(isOwn).map((group) => random.shuffle(group));
  const dependencies = groups.filter((group) => !isOwn(group));
  const pauseMs = Math.max(PAUSE_MS, 1.5 * failoverMs);
  const inTurn = (among: readonly Group[], turn: number): NodeName[] =>
    among.map((group) => group[turn % group.length] as NodeName);
  // A pause shows a stale lease only if another instance can take over in the meantime.
  const replicated = own.filter(({ length }) => length > 1);
  const pauseRound = (turn: number): Step[] =>
    inTurn(turn === 1 ? own : replicated, turn).map((node) => pause(node, pauseMs));
  const rounds = Array.from({ length: PAUSE_ROUNDS }, (_, turn) => pauseRound(turn));
  const kills = inTurn(own, 0).map((node) => createStep('kill', node, DOWN_MS));
  const opening = [
    ...inTurn(dependencies, 0).map((node) => pause(node, STALL_MS)),
    ...rounds.slice(0, PAUSE_ROUNDS / 2).flat(),
    ...kills,
    ...rounds.slice(PAUSE_ROUNDS / 2).flat(),
  ];
  // The isolated member keeps its clients, so that it can acknowledge writes that a failover then discards.
  const front = nodes.filter((node) => application.includes(node));
  const isolate = (node: NodeName): Step => {
    const others = layout.groups.flat().filter((other) => other !== node && !front.includes(other));
    const step = createStep('partition', node, Math.max(2 * PAUSE_MS, 2 * failoverMs));
    return { ...step, links: cut([node], others), gapMs: CATCH_UP_MS };
  };
  const toIsolate = (group: Group): Group =>
    group.some((node) => data.includes(node)) ? group.slice(0, MAX_ISOLATED) : [random.pick(group)];
  const outageMs = Math.min(maxOutageMs, Math.max(OUTAGE_MS, 2 * failoverMs));
  return [
    ...(isBrief ? kills : opening),
    ...dependencies
      .filter(({ length }) => length > 1)
      .flatMap(toIsolate)
      .map(isolate),
    ...inTurn(dependencies, 0)
      .filter((node) => persistent.includes(node))
      .map((node) => createStep('restart', node, DOWN_MS)),
    ...dependencies.map((group) => pause(random.pick(group), pauseMs)),
    ...(outageMs > pauseMs ? listOutages(layout, outageMs) : []),
    ...inTurn(own, 1).map((node) => pause(node, Math.max(LONG_PAUSE_MS, 2 * pauseMs))),
  ];
}

/** Names the dependencies whose long outage was not planned, had no effect, was shortened or was followed by no call. */
export function listMissingOutages(
  { services, faults }: Pick<Plan, 'services' | 'faults'>,
  results: readonly FaultResult[],
  events: readonly HistoryEvent[],
): string[] {
  const planned = faults
    .filter((fault) => isLongOutage(fault) && fault.forNs >= OUTAGE_MS * 1e6)
    .map(({ id }) => id);
  // Only the work of a later call shows that a worker has resumed.
  const lastCallMs = (events.findLast(({ type }) => type === 'ok')?.time ?? 0) / 1e6;
  const tested = results
    .filter(({ stopMs }) => stopMs !== null && stopMs < lastCallMs)
    .filter(({ id, bitten, endedBy }) => planned.includes(id) && bitten && endedBy === 'duration')
    .flatMap(({ nodes }) => nodes);
  return (services === undefined ? [] : listDependencies(services))
    .filter((group) => !group.some((node) => tested.includes(node)))
    .map((group) => joinList(group));
}

/** Returns the aimed members of each dependency, including those that hermes did not start unless `--aim` selects others. */
function listDependencies(layout: NodeGroups): Group[] {
  const { groups, aimed, application = [], relayed = [] } = layout;
  if (application.length === 0) return [];
  const started = listAimedGroups(layout).filter(
    (group) => !group.some((node) => application.includes(node)),
  );
  const external = relayed.filter((name) => !listNodes(layout).includes(name));
  const isAimedAtAll = aimed.length === groups.flat().length;
  return [...started, ...(isAimedAtAll ? external.map((address) => [address]) : [])];
}

/** Restarting all members of a replicated dependency could lose data, and restarting one only causes a failover. */
function listOutages(layout: NodeGroups, ms: number): Step[] {
  const { persistent = [], relayed = [] } = layout;
  return listDependencies(layout).flatMap((group) => {
    const node = group[0] as NodeName;
    const restart: Step = { ...createStep('restart', node, ms), end: { type: 'outage' } };
    if (group.length === 1 && persistent.includes(node)) return restart;
    if (!group.some((member) => relayed.includes(member))) return [];
    return { ...restart, kind: 'disconnect', shape: 'relay', nodes: group };
  });
}

function pause(node: NodeName, ms: number): Step {
  return createStep('pause', node, ms);
}

function createStep(kind: Fault['kind'], node: NodeName, ms: number): Step {
  return {
    ...ON_SCHEDULE,
    kind,
    shape: 'one',
    nodes: [node],
    links: [],
    params: {},
    forNs: Math.round(ms * 1e6),
  };
}
