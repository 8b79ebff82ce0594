/** Plans the phases of a run from its set of faults. */
import { isSimulated, seesDiskWrites } from '../../base/deployment-facts.ts';
import { given } from '../../base/given.ts';
import type { NodeName, OpName } from '../../base/operation.ts';
import { UserError } from '../../base/user-error.ts';
import { regionTimeScale } from '../../cluster/regions/regions.ts';
import { type Fault, findEpisodesNs, hasDiskTriggers } from '../../nemesis/fault.ts';
import { isCompanion, isInEpisode } from '../../nemesis/timing-access.ts';
import { placeholderNodes } from '../../nemesis/groups.ts';
import { type FaultChoice, parseNemesis } from '../../nemesis/nemesis.ts';
import { drawsAllKinds, RANDOM_UPGRADE } from '../../nemesis/presets.ts';
import { isExcluded } from '../../nemesis/support.ts';
import { DEFAULT_SCHEDULE_NS } from '../../nemesis/schedules/phases.ts';
import { drawSchedule } from '../../nemesis/schedules/pipeline.ts';
import type { UpgradeOptions } from '../../nemesis/schedules/upgrade-schedule.ts';
import { type RequiredFault, requireKinds } from '../requirements/required-faults.ts';
import { listCustomNemeses } from './custom-nemeses.ts';
import { type FaultSet, selectFaults, selectToleratedFaults } from './fault-set.ts';
import { classifyWords, namesOperation, type NemesisWords } from './nemesis-words.ts';
import { listAddedFaults } from './plan-added-faults.ts';
import {
  type DrawnFaults,
  type FaultPlanning,
  nameTimedRun,
  type PlanContext,
} from './plan-context.ts';
import { leaveEpisodeOps, planEpisodes } from './plan-episodes.ts';
import { planFailover } from './plan-failover.ts';
import { planHandovers } from './plan-handovers.ts';
import { planMaintenance } from './plan-maintenance.ts';
import type { PlanRequest } from './plan-request.ts';
import { planDiskCrashes, selectDiskCrashes } from './plan-disk-crashes.ts';
import { usesTransactions } from './plan-workload.ts';

/** The estimated operations per second of one client between faults, on a moderately busy machine. */
const OPS_PER_CLIENT_SECOND = 50;

/** Estimates the duration of the workload in nanoseconds. Returns undefined if the default schedule is long enough. */
function estimateWorkloadNs(
  { ops, rate, timeLimitS }: PlanRequest,
  clients: number,
): number | undefined {
  if (timeLimitS !== undefined) return timeLimitS * 1e9;
  if (ops === undefined) return undefined;
  const perSecond = Number(rate);
  // A load with a rate cannot slow down for the faults.
  if (perSecond > 0) return Math.round((ops / perSecond) * 1e9);
  const seconds = ops / (OPS_PER_CLIENT_SECOND * clients);
  return seconds * 1e9 <= DEFAULT_SCHEDULE_NS ? undefined : Math.round(seconds * 1e9);
}

/** Returns the schedule, and the `--nemesis` arguments that reproduce it. */
export function planNemesis(request: PlanRequest, planning: FaultPlanning): DrawnFaults {
  const { context, random, clients } = planning;
  const words = classifyWords(request.nemesis, context);
  const { preset, kinds, others } = words;
  const upgrade = planUpgrade(others.includes(RANDOM_UPGRADE), request, planning);
  const nodes = context.services ? placeholderNodes(context.services) : planning.nodes;
  const faults = selectFaultSet(words, request, nodes, planning);
  const first = planHandovers(request, planning, words, faults);
  const options = typeof first === 'string' ? undefined : first;
  const second = planEpisodes(request, planning, words, faults, nodes, options);
  const third = planCrashPhase(words, faults, request, context);
  const handovers = options && {
    ...options,
    ...(second.episodes && { hasEpisodes: true, ops: options.ops && leaveEpisodeOps(options.ops) }),
  };
  const drawn = drawSchedule(random, {
    ...second,
    handovers,
    steps: typeof third === 'string' ? undefined : third,
    durationNs: estimateWorkloadNs(request, clients),
    regionScale: regionTimeScale(context.regions),
    nemeses: listCustomNemeses(others, context),
    adaptive: request.adaptive === true,
    after: planTrigger(request, context),
    upgrade,
    maintenance: planMaintenance(words, request, context),
    isMaintenanceNamed: others.some(namesOperation),
  });
  const hasNoTime = handovers && findEpisodesNs(drawn.faults) === undefined;
  const episodes = second.obstacle ?? (hasNoTime && 'they need a longer --time-limit');
  const steps = !hasDiskTriggers(drawn.faults) && third;
  const obstacles = { handovers: first, episodes, 'disk steps': steps };
  const omitted = Object.entries(obstacles).filter(([, each]) => typeof each === 'string');
  const schedule = {
    ...drawn,
    // Handovers draw no shapes, so their run does not miss one that the system lacks, such as `partition:leader`.
    skipped: faults.skipped.filter(({ kind }) => !handovers?.kinds.includes(kind)),
    ...(faults.usable.length > 0 && {
      omittedActions: second.omittedActions,
      omittedPhases: Object.fromEntries(omitted) as Record<string, string>,
    }),
  };
  const isUsual = preset === undefined || preset === 'classic';
  // Another seed would not add the episodes, which include the power loss.
  const remedy = episodes ? `it is part of the episodes, and ${episodes}` : undefined;
  const wanted = [
    ...faults.usable
      .filter(({ swarm }) => isUsual && !swarm)
      .map(({ kind }): RequiredFault => ({ kind, origin: 'default' })),
    ...requirePowerLoss(words, request, nodes, planning).map((required) => ({
      ...required,
      ...given({ remedy }),
    })),
  ];
  const hasOnlyOthers = others.length > 0 && faults.words[0] === 'none';
  return {
    words: [...(preset ? [preset] : []), ...(hasOnlyOthers ? [] : faults.words), ...others],
    schedule,
    required: listRequired(kinds, faults.usable, wanted, drawn.faults),
    ...given({ handovers }),
  };
}

function selectFaultSet(
  { preset, kinds }: NemesisWords,
  request: PlanRequest,
  nodes: readonly NodeName[],
  planning: FaultPlanning,
): FaultSet {
  const { context } = planning;
  if (preset !== 'steps' && !drawsAllKinds(preset))
    return selectFaults(kinds, request, nodes, context);
  const named = parseNemesis(kinds ?? []);
  const selected =
    preset === 'steps'
      ? selectDiskCrashes(named, request, nodes, planning)
      : selectToleratedFaults(request, nodes, context, named);
  return { ...selected, words: kinds ?? [], hasDefaults: false };
}

/** Only a power loss reveals a missing fsync, so a run requires it even if the machine or the time limit leaves it out. */
function requirePowerLoss(
  words: NemesisWords,
  request: PlanRequest,
  nodes: readonly NodeName[],
  planning: FaultPlanning,
): RequiredFault[] {
  const { capabilities, subject } = planning.context;
  const support = capabilities.power;
  const isRuledOut =
    isSimulated(planning.context) ||
    !seesDiskWrites(planning.context) ||
    subject.target.unable?.power;
  if (isRuledOut || words.preset === 'steps') return [];
  const context = { ...planning.context, capabilities: { ...capabilities, power: true as const } };
  const faults = selectFaultSet(words, request, nodes, { ...planning, context });
  // A preset need not draw each of its kinds.
  const choices = [
    ...(support === true ? [] : faults.usable),
    ...listAddedFaults(request, context, faults, nodes),
  ];
  const isWanted = ({ kind, shapes }: FaultChoice): boolean =>
    kind === 'power' && shapes.some((shape) => !isExcluded(capabilities, { kind, shape }));
  if (!choices.some(isWanted)) return [];
  return [{ kind: 'power', origin: 'default', ...(support !== true && { unsupported: support }) }];
}

function planCrashPhase(
  { preset }: NemesisWords,
  { usable }: FaultSet,
  request: PlanRequest,
  context: PlanContext,
): readonly FaultChoice[] | string {
  if (preset === 'steps') return usable;
  const planned = planDiskCrashes(usable, request, context);
  const isOwnChoice = drawsAllKinds(preset) || nameTimedRun(context) !== undefined;
  return isOwnChoice && typeof planned !== 'string' ? 'try --nemesis steps' : planned;
}

/** `words` is undefined for the default faults. Each kind is listed once, with the first origin that applies. */
function listRequired(
  words: readonly string[] | undefined,
  usable: readonly FaultChoice[],
  wanted: readonly RequiredFault[],
  faults: readonly Fault[],
): RequiredFault[] {
  const named = parseNemesis(words ?? []).filter(({ asked }) => asked);
  // A run may end before the companions and episodes that can expire, and then lists their kinds as not tested.
  const certain = faults.filter(
    (fault) => (!isCompanion(fault) && !isInEpisode(fault)) || !fault.deadlineNs,
  );
  const isDrawn = (fault: Fault): boolean =>
    words !== undefined &&
    (!isInEpisode(fault) ||
      fault.kind === 'member' ||
      usable.some(({ kind }) => kind === fault.kind));
  const all = [
    ...named.map(({ kind }): RequiredFault => ({ kind, origin: 'named' })),
    ...requireKinds(certain.filter(isDrawn)),
    ...requireKinds(certain, 'default'),
    ...wanted,
  ];
  return all.filter((each) => each === all.find(({ kind }) => kind === each.kind));
}

/** Returns the operation of `--nemesis-after`. Throws a `UserError` if the workload has no such operation. */
function planTrigger(
  { nemesisAfter: after }: PlanRequest,
  context: PlanContext,
): OpName | undefined {
  if (after === undefined) return undefined;
  const { name, needs, mix } = context.workload;
  const operations = usesTransactions(context.workload, context)
    ? ['txn']
    : [...new Set([...needs, ...Object.keys(mix)])];
  if (operations.includes(after)) return after;
  throw new UserError(
    `--nemesis-after ${after}: the workload ${name} has no such operation.`,
    `Its operations are: ${operations.join(', ')}.`,
  );
}

function planUpgrade(
  isRandom: boolean,
  request: PlanRequest,
  { context, nodes, random }: FaultPlanning,
): UpgradeOptions | undefined {
  if (isRandom && context.upgrade === undefined)
    throw new UserError(
      `--nemesis ${RANDOM_UPGRADE} sets the order of a rolling upgrade.`,
      'Add --upgrade-to.',
    );
  if (context.upgrade === undefined) return undefined;
  return {
    nodes: random.split('upgrade').shuffle(context.upgrade.nodes ?? nodes),
    failoverMs: planFailover(request, context),
    leaderLast: !isRandom && context.subject.target.leader !== undefined,
  };
}
