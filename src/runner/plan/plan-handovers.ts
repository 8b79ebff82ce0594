/** Decides whether a run hands the majority over, and which faults and load may go with that. */
import { isSimulated, isThirdParty, ownsNodes } from '../../base/deployment-facts.ts';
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
  hasDynamicQuorum,
  isLeaderOnly,
  type PlanContext,
} from './plan-context.ts';
import { planFailover, planFittedFailover } from './plan-failover.ts';
import type { PlanRequest } from './plan-request.ts';
import { planMix, usesTransactions } from './plan-workload.ts';

/** With a smaller share of reads, a handover would mostly wait for the workload to choose one. */
const MIN_READ_SHARE = 0.1;

/** Returns undefined if the run keeps the classic schedule, which heals the network after each fault. */
export function planHandovers(
  request: PlanRequest,
  { context, bugs, nodes }: FaultPlanning,
): HandoverOptions | undefined {
  const { subject, services, capabilities } = context;
  const replicas = services === undefined ? nodes : findReplicas(services);
  const hasOwnFaults = bugs.some(({ run }) => run?.nemesis !== undefined);
  const isPossible = replicas.length >= 3 && capabilities.partition === true;
  if (!isPossible || hasOwnFaults || isClassic(request, context)) return undefined;
  const declared = findModeTarget(request.mode, context).survives?.data;
  const dynamicQuorum = hasDynamicQuorum(request.mode, context);
  // A follower that never serves cannot show that it has copied the data, so it must not be killed repeatedly. The
  // crashes of a durable system also hit the connected majority, which would lose a dynamic quorum.
  const sparesNodes = declared === 'memory' ? isLeaderOnly(request, context) : dynamicQuorum;
  const data = sparesNodes ? undefined : declared;
  const isPlain = request.nemesis === undefined;
  const hasLeases = isThirdParty(subject.target) && !isSimulated(context);
  const canDelay = (capabilities['link:delay'] ?? capabilities.link) === true;
  return {
    replicas,
    bystanders: services?.groups.flat().filter((node) => !replicas.includes(node)) ?? [],
    failoverNs: planFittedFailover(request, context) * 1e6,
    outlastNs: hasLeases
      ? (planFailover(request, context) ?? ASSUMED_FAILOVER_MS.thirdParty) * 1e6
      : 0,
    data,
    dynamicQuorum,
    awaitsRead: hasReads(request, context),
    delaysLinks: isPlain && canDelay && context.regions === undefined,
    crashAll: isPlain && data === 'disk' ? chooseCrash(request, context) : undefined,
  };
}

/** Returns whether hermes may choose between the workload's reads and updates, and retire its keys early. */
export function canSteerLoad(request: PlanRequest, context: PlanContext): boolean {
  const { workload, subject } = context;
  const { opsPerKey } = { ...subject.target.defaults, ...workload.defaults };
  const settings = [request.mix, request.rate, request.opsPerKey, opsPerKey];
  const isFree = settings.every((setting) => setting === undefined) && request.races !== true;
  return isFree && workload.checks.includes('linearizable') && hasReads(request, context);
}

/** Returns whether `--nemesis` is absent, or lists only kinds without shapes, of which one is `partition`. */
export function allowsHandovers(nemesis: PlanRequest['nemesis'] = ['partition']): boolean {
  const words = nemesis.flatMap(splitNemesis).map((word) => word.trim());
  const kinds: readonly string[] = [...FAULT_KINDS, 'packet'];
  return words.includes('partition') && words.every((word) => kinds.includes(word));
}

/** Returns whether a flag or a file of the user depends on faults that have their own times. */
function isClassic(request: PlanRequest, context: PlanContext): boolean {
  const { nemesis, maxOutageS, nemesisIntervalS, nemesisAfter, adaptive } = request;
  const { upgrade, module, extensions, services } = context;
  const settings = [
    maxOutageS,
    nemesisIntervalS,
    nemesisAfter,
    upgrade,
    module,
    services?.kubernetes,
  ];
  return (
    !allowsHandovers(nemesis) ||
    settings.some((setting) => setting !== undefined) ||
    adaptive === true ||
    extensions.some((each) => each.isClassic)
  );
}

/** Returns the largest group of services that presumably store the data. */
function findReplicas(services: NodeGroups): readonly NodeName[] {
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

function chooseCrash(request: PlanRequest, context: PlanContext): HandoverOptions['crashAll'] {
  const { subject, capabilities } = context;
  const mode = findMode(request.mode, context);
  const caveat = mode && findFaultCaveat(mode, { kind: 'kill', shape: 'all' });
  if (caveat !== undefined || !ownsNodes(context) || capabilities.kill !== true) return undefined;
  return !isThirdParty(subject.target) && capabilities.disk === true ? 'disk' : 'kill';
}
