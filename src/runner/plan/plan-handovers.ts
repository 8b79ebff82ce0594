/** Decides whether a run hands the majority over, and which faults and load may go with that. */
import { given } from '../../base/given.ts';
import {
  isSimulated,
  isThirdParty,
  ownsNodes,
  seesDiskWrites,
} from '../../base/deployment-facts.ts';
import type { NodeName } from '../../base/operation.ts';
import { listDataNodes, type NodeGroups } from '../../nemesis/groups.ts';
import { FAULT_KINDS, findFaultCaveat } from '../../nemesis/kinds.ts';
import { splitNemesis } from '../../nemesis/nemesis.ts';
import { ASSUMED_FAILOVER_MS } from '../../nemesis/schedules/assumed-failover.ts';
import type { HandoverOptions } from '../../nemesis/schedules/handover-schedule.ts';
import {
  type FaultPlanning,
  findMode,
  findModeTarget,
  findDataLocation,
  hasDynamicQuorum,
  isLeaderOnly,
  type PlanContext,
} from './plan-context.ts';
import { planEpisodes, reserveOps } from './plan-episodes.ts';
import { planFailover, planFittedFailover } from './plan-failover.ts';
import type { PlanRequest } from './plan-request.ts';
import { planMix, usesTransactions } from './plan-workload.ts';

/** With a smaller share of reads, a handover would mostly wait for the workload to choose one. */
const MIN_READ_SHARE = 0.1;
/** With `--nemesis`, a third-party system gets each sequence of moves twice, unless its failover takes longer than this. */
const FAST_FAILOVER_MS = 2000;

/** Returns undefined if the run keeps the classic schedule, which heals the network after each fault. */
export function planHandovers(
  request: PlanRequest,
  planning: FaultPlanning,
): HandoverOptions | undefined {
  const { context, bugs, nodes } = planning;
  const { subject, services, capabilities } = context;
  const replicas = findReplicas(nodes, services);
  const isClassic = requestsClassicSchedule(request, context, bugs);
  if (isClassic || replicas.length < 3 || capabilities.partition !== true) return undefined;
  const declared = findDataLocation(request.mode, context);
  const dynamicQuorum = hasDynamicQuorum(request.mode, context);
  // A follower that never serves cannot show that it has copied the data, so it must not be killed repeatedly. The
  // crashes of a durable system also hit the connected majority, which would lose a dynamic quorum.
  const sparesNodes = declared === 'memory' ? isLeaderOnly(request, context) : dynamicQuorum;
  const data = sparesNodes ? undefined : declared;
  const fixedLeader = findModeTarget(request.mode, context).fixedLeader === true;
  const dependsOnMembers = declared === 'memory' || dynamicQuorum || fixedLeader;
  const isPlain = request.nemesis === undefined;
  const hasLeases = isThirdParty(subject.target) && !isSimulated(context);
  const canDelay = (capabilities['link:delay'] ?? capabilities.link) === true;
  const failoverMs = planFittedFailover(request, context);
  const rounds = hasLeases && failoverMs <= FAST_FAILOVER_MS ? 2 : 1;
  const handovers: HandoverOptions = {
    replicas,
    bystanders: services?.groups.flat().filter((node) => !replicas.includes(node)) ?? [],
    failoverNs: failoverMs * 1e6,
    outlastNs: hasLeases
      ? (planFailover(request, context) ?? ASSUMED_FAILOVER_MS.thirdParty) * 1e6
      : 0,
    data,
    dynamicQuorum,
    awaitsRead: hasReads(request, context),
    delaysLinks: isPlain && canDelay && context.regions === undefined,
    crashAll:
      isPlain && (data === 'disk' || subject.recoversAll)
        ? chooseCrash(request, context)
        : undefined,
    membership: mayChangeMembers(request, context)
      ? dependsOnMembers
        ? 'single'
        : 'moves'
      : undefined,
    fixedLeader,
    steersLoad: canSteerLoad(request, context),
    seesWrites: seesDiskWrites(context),
    // At the highest rate, the load cannot wait for the faults.
    rounds: request.timeLimitS === undefined && request.rate !== 'max' ? rounds : undefined,
    ops: request.ops && request.ops - (isPlain ? reserveOps(request.ops) : 0),
  };
  if (!isPlain) return handovers;
  return { ...handovers, episodes: planEpisodes(request, planning, handovers, dependsOnMembers) };
}

/** Returns whether hermes may choose between the workload's reads and updates, and retire its keys early. */
export function canSteerLoad(request: PlanRequest, context: PlanContext): boolean {
  return listClassicLoadFlags(request).length === 0 && isSteerable(context);
}

/** A custom workload may depend on choosing every operation and key itself. */
export function isSteerable(context: PlanContext): boolean {
  const { workload, subject, module } = context;
  const { opsPerKey } = { ...subject.target.defaults, ...workload.defaults };
  const isFree = module === undefined && opsPerKey === undefined;
  return isFree && workload.checks.includes('linearizable') && hasReads({}, context);
}

/** Returns the flags with which the user has chosen the operations or their times. */
export function listClassicLoadFlags({ mix, rate, opsPerKey, races }: PlanRequest): string[] {
  return Object.keys(
    given({
      '--mix': mix,
      '--rate': rate,
      '--ops-per-key': opsPerKey,
      '--races': races || undefined,
    }),
  );
}

/** Returns whether `--nemesis` is absent, or lists only kinds without shapes, of which one is `partition`. */
export function allowsHandovers(nemesis: PlanRequest['nemesis'] = ['partition']): boolean {
  const words = nemesis.flatMap(splitNemesis).map((word) => word.trim());
  const kinds: readonly string[] = [...FAULT_KINDS, 'packet'];
  return words.includes('partition') && words.every((word) => kinds.includes(word));
}

export function requestsClassicSchedule(
  request: PlanRequest,
  context: PlanContext,
  bugs: FaultPlanning['bugs'],
): boolean {
  return (
    listClassicScheduleFlags(request, context, bugs).length > 0 ||
    context.extensions.some((each) => each.isClassic)
  );
}

/** Returns the flags that depend on faults that have their own times. */
export function listClassicScheduleFlags(
  request: PlanRequest,
  { upgrade, services }: PlanContext,
  bugs: FaultPlanning['bugs'],
): string[] {
  const { nemesis, kubernetes, selector, namespace, context } = request;
  const [cluster = 'kubernetes'] = Object.keys(given({ kubernetes, selector, namespace, context }));
  return Object.keys(
    given({
      [`--nemesis ${nemesis?.join(',')}`]: allowsHandovers(nemesis) ? undefined : nemesis,
      '--max-outage': request.maxOutageS,
      '--nemesis-interval': request.nemesisIntervalS,
      '--nemesis-after': request.nemesisAfter,
      '--adaptive': request.adaptive || undefined,
      '--upgrade-to': upgrade,
      '--exact': request.exact || undefined,
      '--suite': request.suite || undefined,
      '--assertions': request.assertions || undefined,
      [`--${cluster}`]: services?.kubernetes,
      '--bug': bugs.find(({ run }) => run?.nemesis !== undefined),
    }),
  );
}

/** Returns the nodes, or else the largest group of services that presumably store the data. */
export function findReplicas(
  nodes: readonly NodeName[],
  services: NodeGroups | undefined,
): readonly NodeName[] {
  if (services === undefined) return nodes;
  const data = listDataNodes(services);
  const groups = services.groups.filter((group) => group.every((node) => data.includes(node)));
  return groups.toSorted((a, b) => b.length - a.length)[0] ?? [];
}

function hasReads(request: PlanRequest, context: PlanContext): boolean {
  const { workload } = context;
  const mix = planMix(request.mix, workload, context);
  const total = Object.values(mix).reduce((sum, weight) => sum + weight, 0);
  return (mix['read'] ?? 0) > MIN_READ_SHARE * total && !usesTransactions(workload, context);
}

/** Returns whether the flags let the handovers change the membership. */
export function allowsMemberChanges({ nemesis, membership, valueBytes }: PlanRequest): boolean {
  // A node may need longer to copy large values than a change may take.
  return membership !== false && nemesis === undefined && !valueBytes;
}

function mayChangeMembers(request: PlanRequest, context: PlanContext): boolean {
  const mode = findMode(request.mode, context);
  const caveat = mode && findFaultCaveat(mode, { kind: 'member', shape: 'leave' });
  const isSupported = context.capabilities.member === true && caveat === undefined;
  return allowsMemberChanges(request) && isSupported && ownsNodes(context);
}

function chooseCrash(request: PlanRequest, context: PlanContext): HandoverOptions['crashAll'] {
  const { subject, capabilities } = context;
  const mode = findMode(request.mode, context);
  const caveat = mode && findFaultCaveat(mode, { kind: 'kill', shape: 'all' });
  if (caveat !== undefined || !ownsNodes(context) || capabilities.kill !== true) return undefined;
  return !isThirdParty(subject.target) && capabilities.disk === true ? 'disk' : 'kill';
}
