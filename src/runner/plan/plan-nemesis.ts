/** Plans the fault schedule from `--nemesis`, from the injected bugs' needs, or from the defaults. */
import type { OpName } from '../../base/operation.ts';
import { UserError } from '../../base/user-error.ts';
import { regionTimeScale } from '../../cluster/regions/regions.ts';
import { placeholderNodes } from '../../nemesis/groups.ts';
import { type FaultChoice, parseNemesis, splitNemesis } from '../../nemesis/nemesis.ts';
import {
  DEFAULT_SCHEDULE_NS,
  type GeneratorName,
  type GeneratorOptions,
  NAMED_GENERATORS,
} from '../../nemesis/schedules/generators.ts';
import { drawSchedule } from '../../nemesis/schedules/pipeline.ts';
import type { UpgradeOptions } from '../../nemesis/schedules/upgrade-schedule.ts';
import { selectDefaultFaults } from './default-faults.ts';
import { selectFittedFaults } from './fitted-faults.ts';
import {
  declaresDurability,
  type DrawnFaults,
  type FaultPlanning,
  type PlanContext,
} from './plan-context.ts';
import { planFailover, planFittedFailover } from './plan-failover.ts';
import { planHandovers } from './plan-handovers.ts';
import { requirePositive } from './plan-numbers.ts';
import { isReadName } from '../clients/updates.ts';
import type { PlanRequest } from './plan-request.ts';
import { planMix, usedOperations, usesTransactions } from './plan-workload.ts';
import { selectStepFaults } from './step-faults.ts';
import {
  holdsUserData,
  isSimulated,
  isThirdParty,
  ownsNodes,
} from '../../base/deployment-facts.ts';
import type { Fault } from '../../nemesis/fault.ts';
import { type OwedFault, oweKinds } from '../obligations/owed-faults.ts';

/** The word in `--nemesis` with which the leader may be upgraded before its followers. */
const RANDOM_UPGRADE = 'upgrade:random';

/** The word in `--nemesis` with which faults interrupt maintenance operations. `steps` implies it. */
export const MAINTENANCE = 'maintenance';

/** The word in `--nemesis` that selects the schedule without handovers, and its load. */
export const CLASSIC = 'classic';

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
  const seconds = ops / (perSecond > 0 ? perSecond : OPS_PER_CLIENT_SECOND * clients);
  return seconds * 1e9 <= DEFAULT_SCHEDULE_NS ? undefined : Math.round(seconds * 1e9);
}

/** Returns the schedule, and the `--nemesis` arguments that reproduce it. */
export function planNemesis(request: PlanRequest, planning: FaultPlanning): DrawnFaults {
  const { context, random } = planning;
  const { generator, kinds, others } = classifyWords(request.nemesis, context);
  const upgrade = planUpgrade(others.includes(RANDOM_UPGRADE), request, planning);
  const options = planGeneratorOptions(generator, request, planning);
  const nodes = context.services ? placeholderNodes(context.services) : planning.nodes;
  const handovers = planHandovers(request, planning);
  // The kinds that accompany handovers need no time of their own, so even a short run keeps them all.
  const fitting = handovers === undefined ? options : { ...options, durationNs: undefined };
  const { words, wanted, ...selected } =
    generator === 'classic' || kinds === undefined
      ? selectDefaultFaults(kinds, request, nodes, planning, fitting)
      : {
          ...(generator === 'steps'
            ? selectStepFaults(parseNemesis(kinds), request, nodes, context, random)
            : selectFittedFaults(parseNemesis(kinds), request, nodes, context)),
          words: [generator, ...kinds],
          wanted: [],
        };
  const schedule = drawSchedule(random, planning.nodes, {
    ...options,
    ...selected,
    generator: handovers === undefined ? generator : 'handovers',
    handovers,
    nemeses: others.flatMap((word) => context.nemeses.get(word) ?? []),
    adaptive: request.adaptive === true,
    after: planTrigger(request, context),
    upgrade,
    maintenance: planMaintenance(others.includes(MAINTENANCE), generator, context),
  });
  const hasOnlyOthers = others.length > 0 && words[0] === 'none';
  const owed = listOwed(kinds, wanted, schedule.faults);
  return { words: [...(hasOnlyOthers ? [] : words), ...others], schedule, owed };
}

/** `words` is undefined for the default faults. Each kind is listed once, with the first origin that applies. */
function listOwed(
  words: readonly string[] | undefined,
  wanted: readonly FaultChoice[],
  faults: readonly Fault[],
): OwedFault[] {
  const named = parseNemesis(words ?? []).filter(({ asked }) => asked);
  // A run may end before the companions and episodes that can expire, and then lists their kinds as not tested.
  const certain = faults.filter(
    ({ accompanies, episode, deadlineNs }) => (!accompanies && !episode) || !deadlineNs,
  );
  const all = [
    ...named.map(({ kind }): OwedFault => ({ kind, origin: 'named' })),
    ...oweKinds(certain, words === undefined ? 'default' : 'drawn'),
    ...wanted.map(({ kind }): OwedFault => ({ kind, origin: 'default' })),
  ];
  return all.filter((each) => each === all.find(({ kind }) => kind === each.kind));
}

/** Returns whether `--nemesis` is absent, or has only words that modify the default faults. */
export function usesDefaultFaults(texts: PlanRequest['nemesis'] = []): boolean {
  return texts.flatMap(splitNemesis).every((word) => word === MAINTENANCE || word === CLASSIC);
}

/** Separates the generator, its kinds of faults, and the other words: the user's nemeses and the modifiers of a schedule. */
function classifyWords(
  texts: PlanRequest['nemesis'],
  { nemeses }: PlanContext,
): { generator: GeneratorName; kinds: string[] | undefined; others: string[] } {
  if (texts === undefined) return { generator: 'classic', kinds: undefined, others: [] };
  const words = texts.flatMap((text) => (nemeses.has(text) ? [text] : splitNemesis(text)));
  const others = words.filter((word) => nemeses.has(word));
  others.push(...[RANDOM_UPGRADE, MAINTENANCE, CLASSIC].filter((word) => words.includes(word)));
  const named = NAMED_GENERATORS.filter((name) => words.includes(name));
  const kinds = words.filter((word) => ![...others, ...named].includes(word));
  // The parser rejects `none` only if it also sees another word.
  if (named.length > 0 && kinds.includes('none')) parseNemesis([...kinds, ...named]);
  if (words.length > 0 && usesDefaultFaults(words))
    return { generator: 'classic', kinds: undefined, others };
  return { generator: named[0] ?? 'classic', kinds, others };
}

function planGeneratorOptions(
  generator: GeneratorName,
  request: PlanRequest,
  { context, clients }: FaultPlanning,
): GeneratorOptions {
  const { subject, services, capabilities } = context;
  const { nemesisIntervalS: intervalS, nemesisAfter } = request;
  const failoverMs = planFailover(request, context);
  const real = !isSimulated(context);
  // With --nemesis-after, every fault waits for that operation instead of a message.
  const usesMessageTypes = generator === 'fitted' && !real && nemesisAfter === undefined;
  return {
    durationNs: estimateWorkloadNs(request, clients),
    intervalNs:
      intervalS === undefined ? undefined : requirePositive('--nemesis-interval', intervalS) * 1e9,
    failoverNs: failoverMs && failoverMs * 1e6,
    fittedFailoverNs: planFittedFailover(request, context) * 1e6,
    regionScale: regionTimeScale(context.regions),
    services,
    durable: declaresDurability(request.mode, context),
    external: isThirdParty(subject.target),
    real,
    hasLeader: services === undefined && typeof capabilities['kill:leader'] !== 'string',
    messageTypes: usesMessageTypes ? subject.simulator?.classifyMessages() : undefined,
    triggers: generator === 'classic' ? [] : listTriggers(request, context),
  };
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

/** Returns the maintenance operations that a run may call. */
export function listMaintenance(context: PlanContext): string[] {
  const isAllowed = !holdsUserData(context) && !isSimulated(context);
  return isAllowed ? Object.keys(context.subject.target.maintenance ?? {}) : [];
}

/** Returns the maintenance operations that run in the background. One may block the system, which `--max-outage` forbids. */
export function planBackgroundMaintenance(request: PlanRequest, context: PlanContext): string[] {
  const isPlain = request.nemesis === undefined && request.maxOutageS === undefined;
  return isPlain && ownsNodes(context) ? listMaintenance(context) : [];
}

function planMaintenance(
  isNamed: boolean,
  generator: GeneratorName,
  context: PlanContext,
): string[] {
  const names = isNamed || generator === 'steps' ? listMaintenance(context) : [];
  if (!isNamed || names.length > 0) return names;
  throw new UserError(
    `--nemesis ${MAINTENANCE} is not supported here: ${holdsUserData(context) ? 'hermes did not start the nodes' : `${context.system} declares no maintenance operations`}.`,
    `Remove "${MAINTENANCE}".`,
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
