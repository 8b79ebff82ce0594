/** Decides whether a run hands the majority over, and which faults and load may go with that. */
import {
  isSimulated,
  isThirdParty,
  ownsNodes,
  seesDiskWrites,
} from '../../base/deployment-facts.ts';
import type { NodeName } from '../../base/operation.ts';
import { killsNodes, REJOIN_NS } from '../../nemesis/constraints.ts';
import { listDataNodes, type NodeGroups } from '../../nemesis/groups.ts';
import { type FaultKind, findFaultCaveat } from '../../nemesis/kinds.ts';
import { allowsShape } from '../../nemesis/nemesis.ts';
import { ASSUMED_FAILOVER_MS } from '../../nemesis/schedules/assumed-failover.ts';
import {
  type HandoverOptions,
  listHandoverKinds,
} from '../../nemesis/schedules/handover-schedule.ts';
import { isExcluded } from '../../nemesis/support.ts';
import type { FaultSet } from './fault-set.ts';
import type { NemesisWords } from './nemesis-words.ts';
import {
  declaresDurability,
  dependsOnMembers,
  type FaultPlanning,
  findMode,
  findDataLocation,
  findModeTarget,
  hasDynamicQuorum,
  isLeaderOnly,
  keepsPlannedTimes,
  nameTimedRun,
  type PlanContext,
} from './plan-context.ts';
import { planFailover, planTimeUnit } from './plan-failover.ts';
import type { PlanRequest } from './plan-request.ts';
import { planMix, usesTransactions } from './plan-workload.ts';

/** A smaller load suffices only for the handovers or for the episodes. */
export const MIN_OPS_FOR_BOTH = 2000;
/** With a smaller share of reads, a handover would mostly wait for the workload to choose one. */
const MIN_READ_SHARE = 0.1;
/** Without episodes, a third-party system gets each handover script twice, unless its failover takes longer than this. */
const FAST_FAILOVER_MS = 2000;

/** Returns the options of the handovers, or their obstacle. */
export function planHandovers(
  request: PlanRequest,
  { context, nodes }: FaultPlanning,
  words: NemesisWords,
  faults: FaultSet,
): HandoverOptions | string {
  const { subject, services, capabilities } = context;
  const replicas = findReplicas(nodes, services);
  if (replicas.length < 3) return 'they need three replicas';
  const obstacle = findObstacle(request, context, words, faults);
  if (obstacle !== undefined) return obstacle;
  const declared = findDataLocation(request.mode, context);
  const dynamicQuorum = hasDynamicQuorum(request.mode, context);
  // A follower that never serves cannot show that it has copied the data, so it must not be killed repeatedly. The
  // crashes of a durable system also hit the connected majority, which would lose a dynamic quorum.
  const sparesNodes = declared === 'memory' ? isLeaderOnly(request, context) : dynamicQuorum;
  const data = sparesNodes ? undefined : declared;
  // The handovers choose their own shapes, so they leave a kind to the episodes if the user has chosen its shapes.
  const isBare = (name: FaultKind): boolean =>
    faults.usable.some(({ kind, shapesNamed }) => kind === name && !shapesNamed);
  const has = (name: FaultKind): boolean =>
    faults.usable.some(({ kind }) => kind === name) ? isBare(name) : faults.hasDefaults;
  const hasLeases = isThirdParty(subject.target) && !isSimulated(context);
  const canDelay = (capabilities['link:delay'] ?? capabilities.link) === true;
  const losesUnsynced = has('disk') && !isThirdParty(subject.target) && capabilities.disk === true;
  const crashesAll =
    (data === 'disk' || subject.recoversAll) &&
    isBare('kill') &&
    allowsShape(faults.usable, { kind: 'kill', shape: 'all' });
  const failoverMs = planTimeUnit(request, context);
  const rounds = hasLeases && failoverMs <= FAST_FAILOVER_MS ? 2 : 1;
  // The power losses of the handovers affect all nodes, so the episodes get those of a system that tolerates only smaller ones.
  const losesPower = allowsShape(faults.usable, { kind: 'power', shape: 'all' });
  const kinds = listHandoverKinds(data).filter(
    (kind) => isBare(kind) && (kind !== 'power' || losesPower),
  );
  const others = faults.usable.filter(({ kind }) => !kinds.includes(kind));
  const awaitsRejoin =
    data === undefined &&
    !declaresDurability(request.mode, context) &&
    others.some(({ kind, shapes }) => shapes.some((shape) => killsNodes({ kind, shape })));
  const shortage = findShortage(request, context, others.length, awaitsRejoin);
  if (shortage !== undefined) return shortage;
  return {
    kinds,
    replicas,
    bystanders: services?.groups.flat().filter((node) => !replicas.includes(node)) ?? [],
    failoverNs: failoverMs * 1e6,
    outlastNs: hasLeases
      ? (planFailover(request, context) ?? ASSUMED_FAILOVER_MS.thirdParty) * 1e6
      : 0,
    isProlonged: hasLeases && findModeTarget(request.mode, context).fixedLeader !== true,
    data,
    dynamicQuorum,
    awaitsRead: hasReads(request, context),
    delaysLinks: has('link') && canDelay && context.regions === undefined,
    crashAll: crashesAll ? (losesUnsynced ? 'disk' : 'kill') : undefined,
    changesMembers:
      has('member') &&
      explainNoMemberChanges(request, context) === undefined &&
      !dependsOnMembers(request.mode, context),
    steersLoad: canSteerLoad(request, context),
    seesWrites: seesDiskWrites(context),
    // At the highest rate, the load cannot wait for the faults.
    rounds: request.timeLimitS === undefined && request.rate !== 'max' ? rounds : undefined,
    ops: request.ops,
  };
}

function findObstacle(
  { nemesisIntervalS, nemesisAfter }: PlanRequest,
  context: PlanContext,
  { preset, kinds = [], others }: NemesisWords,
  { usable }: FaultSet,
): string | undefined {
  const timedRun = nameTimedRun(context);
  if (timedRun !== undefined) return `not in ${timedRun}`;
  if (context.capabilities.partition !== true) return 'they need partitions';
  if (isExcluded(context.capabilities, { kind: 'partition', shape: 'majority' }))
    return 'they need partition:majority';
  const word = preset ?? others.find((each) => context.nemeses.has(each));
  if (word !== undefined) return `not with --nemesis ${word}`;
  if (kinds.includes('swarm') && !kinds.includes('all')) return 'not with --nemesis swarm';
  // One handover follows the other without a gap, and without waiting for a particular operation.
  if (nemesisIntervalS !== undefined) return 'not with --nemesis-interval';
  if (nemesisAfter !== undefined) return 'not with --nemesis-after';
  const partition = usable.find(({ kind }) => kind === 'partition');
  return partition?.shapesNamed === false ? undefined : 'they need partition in --nemesis';
}

/** Each of the `others` kinds must take effect in an episode, which the handovers must not leave without time or load. */
function findShortage(
  request: PlanRequest,
  context: PlanContext,
  others: number,
  awaitsRejoin: boolean,
): string | undefined {
  const { timeLimitS, ops = MIN_OPS_FOR_BOTH, mode } = request;
  if (others === 0) return undefined;
  if (timeLimitS === undefined)
    return ops < MIN_OPS_FOR_BOTH
      ? `beside the other faults, they need --ops ${MIN_OPS_FOR_BOTH}`
      : undefined;
  // Such a system settles before each fault.
  const failovers = others * (dependsOnMembers(mode, context) ? 2 : 0.5);
  const failoverMs = planTimeUnit(request, context);
  // The episodes get at most half of the time, and a kill may first wait for the nodes to copy the data.
  const rejoinMs = awaitsRejoin ? 2 * (REJOIN_NS / 1e6 + others * failoverMs) : 0;
  const isShort = timeLimitS * 1000 < failovers * failoverMs + rejoinMs;
  return isShort ? 'beside the other faults, they need a longer --time-limit' : undefined;
}

/** Returns whether hermes may choose between the workload's reads and updates, and retire its keys early. */
export function canSteerLoad(request: PlanRequest, context: PlanContext): boolean {
  const { workload, subject, module } = context;
  const { opsPerKey } = { ...subject.target.defaults, ...workload.defaults };
  // A custom workload may depend on choosing every operation and key itself.
  const isFree = module === undefined && opsPerKey === undefined && !keepsPlannedTimes(context);
  const waits = request.rate !== 'max' && request.races !== true;
  return isFree && waits && workload.checks.includes('linearizable') && hasReads(request, context);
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
  // The default mix must not be validated here, because the system may support only the one that the user gave.
  const mix = request.mix === undefined ? workload.mix : planMix(request.mix, workload, context);
  const total = Object.values(mix).reduce((sum, weight) => sum + weight, 0);
  return (mix['read'] ?? 0) > MIN_READ_SHARE * total && !usesTransactions(workload, context);
}

/** Returns the reason why the membership changes only if the user names that, if there is one. */
export function explainNoMemberChanges(
  { mode: name, membership, valueBytes }: PlanRequest,
  context: PlanContext,
): string | undefined {
  if (membership === false) return 'it is turned off by --no-membership';
  // A node may need longer to copy large values than a change may take.
  if (valueBytes) return 'it is turned off by --value-size';
  if (!ownsNodes(context)) return 'needs nodes that the run starts';
  if (context.capabilities.member !== true) return context.capabilities.member;
  const mode = findMode(name, context);
  const caveat = mode && findFaultCaveat(mode, { kind: 'member', shape: 'leave' });
  return caveat && 'this mode does not tolerate it';
}
