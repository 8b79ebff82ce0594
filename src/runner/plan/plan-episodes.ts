/** Decides which faults the declarations of a target permit in its episodes, and how many operations they get. */
import { isSimulated, isThirdParty, ownsNodes } from '../../base/deployment-facts.ts';
import { given } from '../../base/given.ts';
import type { NodeName, OpName } from '../../base/operation.ts';
import { findEpisodesNs, hasHandovers, scheduleEndNs } from '../../nemesis/fault.ts';
import { isInEpisode } from '../../nemesis/timing-access.ts';
import { allowsShape, type FaultChoice, parseNemesis } from '../../nemesis/nemesis.ts';
import { drawsAllKinds, selectVariation } from '../../nemesis/presets.ts';
import { ASSUMED_FAILOVER_MS } from '../../nemesis/schedules/assumed-failover.ts';
import type { EpisodeOptions } from '../../nemesis/schedules/episode-options.ts';
import { RESTART } from '../../nemesis/schedules/episode-schedule.ts';
import { CATCH_UP } from '../../nemesis/schedules/episode-scripts.ts';
import { type HandoverOptions, planSettleNs } from '../../nemesis/schedules/handover-schedule.ts';
import type { Phases } from '../../nemesis/schedules/phases.ts';
import { partitionBySupport } from '../../nemesis/support.ts';
import { isReadName } from '../clients/updates.ts';
import type { FaultSet } from './fault-set.ts';
import type { NemesisWords } from './nemesis-words.ts';
import {
  declaresDurability,
  dependsOnMembers,
  type FaultPlanning,
  findDataLocation,
  findModeTarget,
  hasDynamicQuorum,
  keepsPlannedTimes,
  type PlanContext,
} from './plan-context.ts';
import {
  listAddedFaults,
  mayFailSyncs,
  planDamage,
  planScriptOptions,
} from './plan-added-faults.ts';
import { planFailover, planTimeUnit } from './plan-failover.ts';
import { listOwnMaintenance } from './plan-maintenance.ts';
import { explainNoMemberChanges, findReplicas, MIN_OPS_FOR_BOTH } from './plan-handovers.ts';
import { requirePositive } from './plan-numbers.ts';
import { planInitialCheck } from './plan-phases.ts';
import type { PlanRequest } from './plan-request.ts';
import { planMix, usedOperations, usesTransactions } from './plan-workload.ts';
import type { Plan } from './plan.ts';

export interface PlannedEpisodes extends Pick<Phases, 'system' | 'episodes'> {
  readonly obstacle: string | undefined;
  readonly omittedActions: Readonly<Record<string, string>>;
}

/** Without a time limit, the episodes get a third of the operations, up to this number. */
const MAX_EPISODE_OPS = 6000;
/** The updates whose effect a read can confirm. */
const READABLE_UPDATES: readonly string[] = ['write', 'cas', 'getset', 'add', 'append'];
/** A system whose data or quorum depends on its members tolerates these kinds only on one node at a time. */
const QUORUM_KINDS: readonly string[] = ['partition', 'pause', 'kill', 'member'];
const ONE_NODE_SHAPES: readonly string[] = ['one', 'leave', 'join'];

export function planEpisodes(
  request: PlanRequest,
  planning: FaultPlanning,
  { preset }: NemesisWords,
  faults: FaultSet,
  nodes: readonly NodeName[],
  handovers: HandoverOptions | undefined,
): PlannedEpisodes {
  const { context } = planning;
  const { services, subject, capabilities } = context;
  const { mode, nemesisAfter, nemesisIntervalS: intervalS } = request;
  const replicas = findReplicas(planning.nodes, services);
  const hasOtherGroups = services?.aimed.some((node) => !replicas.includes(node)) === true;
  const settlesSlowly = handovers
    ? dependsOnMembers(mode, context)
    : hasDynamicQuorum(mode, context);
  const omittedActions = listOmittedActions(request, planning, faults, handovers, hasOtherGroups);
  const hasMembers = faults.usable.some(({ kind }) => kind === 'member');
  const addsMembers = handovers && faults.hasDefaults && !hasMembers && !omittedActions['member'];
  const added = partitionBySupport(
    listAddedFaults(request, context, faults, nodes),
    nodes,
    capabilities,
    isThirdParty(subject.target),
  );
  for (const { kind, reason } of added.skipped) omittedActions[kind] = reason;
  const members = addsMembers ? listMemberChanges(omittedActions) : [];
  const choices = [...faults.usable, ...members, ...added.usable]
    .filter(({ kind, shapesNamed }) => shapesNamed || omittedActions[kind] === undefined)
    .flatMap((choice) =>
      settlesSlowly && !drawsAllKinds(preset) ? restrict(choice, handovers) : choice,
    );
  const reserved = faults.usable
    .filter(({ kind }) => hasOtherGroups || !handovers?.kinds.includes(kind))
    .map(({ kind }) => kind);
  const isTooSmall =
    handovers && reserved.length === 0 && (request.ops ?? MIN_OPS_FOR_BOTH) < MIN_OPS_FOR_BOTH;
  const external = isThirdParty(subject.target);
  const real = !isSimulated(context);
  const durable = declaresDurability(mode, context);
  const isTimed = keepsPlannedTimes(context);
  const failoverNs = planTimeUnit(request, context) * 1e6;
  const outlastMs =
    planFailover(request, context) ?? (external ? ASSUMED_FAILOVER_MS.thirdParty : 0);
  const mayLoseData = !durable && (!services || findDataLocation(mode, context) === 'memory');
  const isSwarm = faults.usable.some(({ swarm }) => swarm);
  const followsHandovers = handovers !== undefined;
  const variation = selectVariation(preset, {
    external,
    real,
    isSwarm,
    followsHandovers,
    settlesSlowly,
    isTimed,
  });
  const scripts = drawsAllKinds(preset)
    ? `not with --nemesis ${preset}`
    : planScriptOptions(request, context, choices);
  if (typeof scripts === 'string') omittedActions[CATCH_UP] = scripts;
  const system: EpisodeOptions = {
    variation,
    nodes,
    services,
    endpoints: planning.nodes,
    leaders: subject.target.leader === undefined ? [] : replicas,
    hasLeader: services === undefined && typeof capabilities['kill:leader'] !== 'string',
    fixedLeader: findModeTarget(mode, context).fixedLeader === true,
    failoverNs,
    // One of the handovers is long enough.
    outlastNs: followsHandovers || drawsAllKinds(preset) ? 0 : outlastMs * 1e6,
    intervalNs:
      intervalS === undefined ? undefined : requirePositive('--nemesis-interval', intervalS) * 1e9,
    durable,
    external,
    // After handovers, each fault waits until every node serves again.
    needsRejoinTime: mayLoseData && (external || isTimed) && handovers?.data !== 'memory',
    settleNs: settlesSlowly ? planSettleNs(failoverNs) : undefined,
    isSerial: intervalS !== undefined || nemesisAfter !== undefined,
    isTimed,
    restarts: omittedActions[RESTART] === undefined && !drawsAllKinds(preset),
    damage: variation.hasBackground && planDamage(request, context, faults, nodes),
    failsSyncs: mayFailSyncs(request, context, faults),
    scripts: typeof scripts === 'string' ? undefined : scripts,
    maintenance: listOwnMaintenance(request, context),
    triggers: listTriggers(request, context),
    // With --nemesis-after, every fault waits for that operation instead of a message.
    messageTypes:
      variation.disturbsMessages && !real && nemesisAfter === undefined
        ? subject.simulator?.classifyMessages()
        : undefined,
  };
  if (isTooSmall)
    return { system, omittedActions, obstacle: `they need --ops ${MIN_OPS_FOR_BOTH}` };
  if (preset === 'steps') return { system, omittedActions, obstacle: 'not with --nemesis steps' };
  const isBrief = settlesSlowly && !hasOtherGroups;
  const episodes = { choices, needsAll: !drawsAllKinds(preset), reserved, isBrief };
  return { system, episodes, omittedActions, obstacle: undefined };
}

/** A replacement kills its node, so it needs a run whose episodes may kill. */
function listMemberChanges(omittedActions: Readonly<Record<string, string>>): FaultChoice[] {
  return parseNemesis(['member']).map((choice) => ({
    ...choice,
    shapes: choice.shapes.filter((shape) => shape !== 'replace' || !('kill' in omittedActions)),
  }));
}

/** A system that is slow to settle does not repeat the faults of links that have accompanied its handovers. */
function restrict(choice: FaultChoice, handovers: HandoverOptions | undefined): FaultChoice[] {
  const { kind, shapes, shapesNamed } = choice;
  if (!QUORUM_KINDS.includes(kind)) return handovers?.kinds.includes(kind) ? [] : [choice];
  const single = shapes.filter((shape) => ONE_NODE_SHAPES.includes(shape));
  return [shapesNamed || single.length === 0 ? choice : { ...choice, shapes: single }];
}

function listOmittedActions(
  request: PlanRequest,
  planning: FaultPlanning,
  { usable, hasDefaults }: FaultSet,
  handovers: HandoverOptions | undefined,
  hasOtherGroups: boolean,
): Record<string, string> {
  const { context } = planning;
  const kills = handovers?.kinds.includes('kill') === true && !hasOtherGroups;
  const wantsMembers = handovers && hasDefaults && !usable.some(({ kind }) => kind === 'member');
  const mayCrashAll = ownsNodes(context) && allowsShape(usable, { kind: 'kill', shape: 'all' });
  return given({
    kill: kills && handovers.data === undefined ? explainNoKills(request, context) : undefined,
    member: wantsMembers ? explainNoMemberChanges(request, context) : undefined,
    [RESTART]:
      mayCrashAll && !hasDynamicQuorum(request.mode, context)
        ? explainKeptSettings(request, planning)
        : 'not all nodes may crash at once',
  }) as Record<string, string>;
}

/** Returns the operations that the handovers leave to the episodes. */
export function countEpisodeOps({ ops, faults }: Pick<Plan, 'ops' | 'faults'>): number {
  const fromNs = findEpisodesNs(faults);
  if (fromNs === undefined) return 0;
  if (!hasHandovers(faults)) return ops;
  const fillsTime = faults.some((fault) => isInEpisode(fault) && fault.deadlineNs !== undefined);
  if (fillsTime) return Math.floor(ops * (1 - fromNs / scheduleEndNs(faults)));
  return ops - leaveEpisodeOps(ops);
}

/** Returns the total of which `countEpisodeOps` leaves the handovers their operations. */
export function addEpisodeOps(handoverOps: number): number {
  return handoverOps + Math.min(Math.floor(handoverOps / 2), MAX_EPISODE_OPS);
}

/** Returns the operations of `--ops` that the handovers may spend if episodes follow them. */
export function leaveEpisodeOps(ops: number): number {
  return ops - Math.min(Math.floor(ops / 3), MAX_EPISODE_OPS);
}

/** Returns the least frequent updates, because a fault follows a frequent operation closely without waiting for it. */
function listTriggers(request: PlanRequest, context: PlanContext): OpName[] {
  const { workload } = context;
  const mix = planMix(request.mix, workload, context);
  const operations = usedOperations(workload, mix, usesTransactions(workload, context));
  const updates = operations.filter((f) => !isReadName(f));
  const least = Math.min(...updates.map((f) => mix[f] ?? Infinity));
  return updates.filter((f) => (mix[f] ?? Infinity) === least);
}

function explainNoKills({ mode }: PlanRequest, context: PlanContext): string {
  if (hasDynamicQuorum(mode, context)) return 'the quorum follows the membership';
  return findDataLocation(mode, context) === 'memory'
    ? 'a follower cannot show that it has copied the data'
    : 'the target does not declare where it keeps its data';
}

function explainKeptSettings(
  request: PlanRequest,
  { context, temporaryKnobs = [] }: FaultPlanning,
): string | undefined {
  if (temporaryKnobs.length === 0) return 'no server setting can change during a run';
  if (isSimulated(context)) return 'simulated nodes keep their settings';
  if (context.subject.trustedClient) return undefined;
  const mix = planMix(request.mix, context.workload, context);
  const { operations = [] } = planInitialCheck(request, context, mix, 1).initialCheck ?? {};
  const canRead =
    operations.includes('read') && operations.some((f) => READABLE_UPDATES.includes(f));
  if (canRead || operations.includes('txn')) return context.defaultsProblem;
  return 'the workload cannot show that the data survives a change of the settings';
}
