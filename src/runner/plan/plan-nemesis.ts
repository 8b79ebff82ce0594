/** Plans the fault schedule from `--nemesis`, from the injected bugs' needs, or from the defaults. */
import { given } from '../../base/given.ts';
import type { NodeName, OpName } from '../../base/operation.ts';
import type { Random } from '../../base/random.ts';
import { UserError } from '../../base/user-error.ts';
import { makeAdaptive } from '../../nemesis/schedules/adaptive-schedule.ts';
import type { FaultKind, Nemesis, Schedule } from '../../nemesis/fault.ts';
import {
  customSchedule,
  buildSchedule,
  stretchFaults,
} from '../../nemesis/schedules/default-schedule.ts';
import { buildCombinedSchedule } from '../../nemesis/schedules/combined-schedule.ts';
import {
  buildFittedSchedule,
  buildSweepSchedule,
  type FittedOptions,
} from '../../nemesis/schedules/fitted-schedule.ts';
import { aimAtGroups, placeholderNodes } from '../../nemesis/groups.ts';
import { KINDS } from '../../nemesis/kinds.ts';
import { type FaultChoice, formatNemesis, parseNemesis } from '../../nemesis/nemesis.ts';
import { addUpgradeSteps, RANDOM_UPGRADE } from '../../nemesis/schedules/upgrade-schedule.ts';
import type { PlanContext } from './plan-context.ts';
import { requirePositive } from './plan-numbers.ts';
import {
  COMBINED,
  explainRestartRisk,
  FITTED,
  selectFittedFaults,
  SWEEP,
} from './fitted-faults.ts';
import type { Plan } from './plan.ts';
import { planMix, usedOperations, usesTransactions } from './plan-workload.ts';
import type { PlanRequest } from './plan-request.ts';
import { regionTimeScale } from '../../cluster/regions/regions.ts';
import type { InjectableBug } from './subject.ts';

/** The default kinds of faults. Those that the runtime does not support are omitted. */
export const DEFAULT_NEMESIS = ['partition', 'pause', 'kill', 'disconnect', 'messages'] as const;

/** The default faults for a single durable node. */
const SINGLE_NODE_NEMESIS = ['pause:all', 'kill:all'] as const;

/** The approximate default length of a schedule from `buildSchedule`. */
const DEFAULT_SCHEDULE_NS = 12e9;

/** The estimated operations per second of one client between faults, on a moderately busy machine. */
const OPS_PER_CLIENT_SECOND = 50;

/** Estimates the duration of the workload in nanoseconds. Returns undefined if the default schedule is long enough. */
export function estimateWorkloadNs(
  { ops, rate, timeLimitS }: Pick<PlanRequest, 'ops' | 'rate' | 'timeLimitS'>,
  clients: number,
): number | undefined {
  if (timeLimitS !== undefined) return timeLimitS * 1e9;
  if (ops === undefined) return undefined;
  const perSecond = Number(rate);
  const seconds = ops / (perSecond > 0 ? perSecond : OPS_PER_CLIENT_SECOND * clients);
  return seconds * 1e9 <= DEFAULT_SCHEDULE_NS ? undefined : Math.round(seconds * 1e9);
}

const FITTED_STYLES: readonly string[] = [COMBINED, SWEEP, FITTED];

/** The failover time that a fitted schedule assumes if the target states none, and its default length in that unit. */
const DEFAULT_FAILOVER_MS = 1_000;
const DEFAULT_FAILOVERS = 8;

/** The failover time that is assumed for a Compose project if neither the user nor the client states one. */
const COMPOSE_FAILOVER_MS = 3_000;

/** Returns the time that faults must outlast, if there is one. */
export function planFailover(
  { failoverS }: PlanRequest,
  { failoverMs, services }: PlanContext,
): number | undefined {
  if (failoverS !== undefined) return requirePositive('--failover', failoverS) * 1000;
  return failoverMs ?? (services === undefined ? undefined : COMPOSE_FAILOVER_MS);
}

/** Returns the unit of time of a fitted schedule, in milliseconds. */
export function planFittedFailover(request: PlanRequest, context: PlanContext): number {
  const scale = request.timeScale ?? regionTimeScale(context.regions);
  return planFailover(request, context) || DEFAULT_FAILOVER_MS * scale;
}

/** Returns the schedule, and the `--nemesis` arguments that reproduce it. */
export function planNemesis(
  request: PlanRequest,
  bugs: readonly InjectableBug[],
  context: PlanContext,
  clientNodes: readonly NodeName[],
  clients: number,
  source: Random,
) {
  const { services } = context;
  const nodes = services === undefined ? clientNodes : placeholderNodes(services);
  const requested = request.nemesis?.flatMap((text) =>
    context.nemeses.has(text) ? [text] : splitNemesis(text),
  );
  const isRandomUpgrade = requested?.includes(RANDOM_UPGRADE) === true;
  if (isRandomUpgrade && context.upgrade === undefined)
    throw new UserError(
      `--nemesis ${RANDOM_UPGRADE} sets the order of a rolling upgrade.`,
      'Add --upgrade-to.',
    );
  const words = requested?.filter((word) => word !== RANDOM_UPGRADE);
  const customNames = (words ?? []).filter((word) => context.nemeses.has(word));
  const builtInNames = words?.filter((word) => !context.nemeses.has(word));
  const durationNs = estimateWorkloadNs(request, clients);
  const intervalNs =
    request.nemesisIntervalS === undefined
      ? undefined
      : requirePositive('--nemesis-interval', request.nemesisIntervalS) * 1e9;
  const draw = { request, context, nodes, durationNs, intervalNs, source };
  const style = FITTED_STYLES.find((word) => builtInNames?.includes(word));
  const { schedule: builtInSchedule, words: builtInWords } =
    builtInNames !== undefined && style !== undefined
      ? drawFitted(
          style,
          builtInNames.filter((word) => !FITTED_STYLES.includes(word)),
          draw,
        )
      : drawClassic(builtInNames, bugs, draw);
  const custom = customNames.flatMap((word) =>
    customSchedule(
      context.nemeses.get(word) as Nemesis,
      source.split('faults'),
      services?.aimed ?? nodes,
      {
        durationNs: durationNs ?? DEFAULT_SCHEDULE_NS,
        intervalNs,
      },
    ),
  );
  const builtIn =
    services === undefined || style === COMBINED
      ? builtInSchedule.faults
      : aimAtGroups(source.split('groups'), builtInSchedule.faults, services, clientNodes);
  const timed = [...damageOneMinority(builtIn), ...custom];
  const shortensGaps = context.subject.target.survives?.data === 'disk' && intervalNs === undefined;
  const faults = withTrigger(
    sortAndNumber(
      request.adaptive === true
        ? makeAdaptive(source.split('adaptive'), timed, shortensGaps)
        : timed,
    ),
    request,
    context,
  );
  const upgraded = context.upgrade && (context.upgrade.nodes ?? clientNodes);
  const schedule: Schedule = {
    faults:
      upgraded === undefined
        ? faults
        : addUpgradeSteps(
            faults,
            source.split('upgrade').shuffle(upgraded),
            planFailover(request, context),
            !isRandomUpgrade && context.subject.target.leader !== undefined,
          ),
    skipped: builtInSchedule.skipped,
  };
  const otherWords = [...customNames, ...(isRandomUpgrade ? [RANDOM_UPGRADE] : [])];
  const hasOnlyOthers = otherWords.length > 0 && builtInWords[0] === 'none';
  return { words: [...(hasOnlyOthers ? [] : builtInWords), ...otherWords], schedule };
}

/** The inputs of a built-in schedule. */
interface Draw {
  readonly request: PlanRequest;
  readonly context: PlanContext;
  readonly nodes: readonly NodeName[];
  readonly durationNs: number | undefined;
  readonly intervalNs: number | undefined;
  readonly source: Random;
}

interface BuiltInNemesis {
  readonly schedule: Schedule;
  readonly words: readonly string[];
}

function drawClassic(
  names: readonly string[] | undefined,
  bugs: readonly InjectableBug[],
  { request, context, nodes, durationNs, intervalNs, source }: Draw,
): BuiltInNemesis {
  const { services } = context;
  const failoverMs = planFailover(request, context);
  const mix =
    names === undefined
      ? fitToDuration(defaultMix(bugs, context, nodes), durationNs, failoverMs, source)
      : parseNemesis(names).map((choice) => adaptToSingleNode(choice, context, nodes));
  const external = context.subject.target.faults === undefined;
  // Faults are timed for the default timeouts, so they must slow down with them to still cause failovers.
  const stretch = failoverMs === undefined ? regionTimeScale(context.regions) : 1;
  const { faults, skipped } = buildSchedule(
    source.split('faults'),
    services === undefined ? mix : mix.map(forServices),
    nodes,
    { ...context.capabilities, ...disableUnnamed(mix, context) },
    {
      durationNs: durationNs && durationNs / stretch,
      intervalNs: intervalNs && intervalNs / stretch,
      unknownSystem: services !== undefined,
      external,
      ...(failoverMs !== undefined && { failoverNs: failoverMs * 1e6 }),
    },
  );
  const schedule = { faults: stretchFaults(faults, stretch), skipped };
  return { schedule, words: splitNemesis(formatNemesis(mix)) };
}

function drawFitted(
  style: string,
  names: readonly string[],
  { request, context, nodes, durationNs, intervalNs, source }: Draw,
): BuiltInNemesis {
  // The parser rejects `none` only if it also sees another word.
  if (names.includes('none')) parseNemesis([...names, FITTED]);
  const { workload, subject, services, capabilities } = context;
  const { usable, skipped } = selectFittedFaults(parseNemesis(names), request, nodes, context);
  const failoverNs = planFittedFailover(request, context) * 1e6;
  const mix = planMix(request.mix, workload, context);
  // With --nemesis-after, every fault waits for that operation instead of a message.
  const usesMessageTypes = context.runtime === 'sim' && request.nemesisAfter === undefined;
  const options: FittedOptions = {
    durationNs: durationNs ?? Math.max(DEFAULT_SCHEDULE_NS, DEFAULT_FAILOVERS * failoverNs),
    failoverNs,
    intervalNs,
    durable: subject.target.survives?.data === 'disk',
    external: subject.target.faults === undefined,
    real: context.runtime !== 'sim',
    messageTypes: usesMessageTypes ? subject.simulator?.classifyMessages() : undefined,
    triggers: listTriggers(usedOperations(workload, mix, usesTransactions(workload, context)), mix),
  };
  const dataNodes = services?.aimed.filter((node) => services.data?.includes(node)) ?? [];
  const build = style === SWEEP ? buildSweepSchedule : buildFittedSchedule;
  const faults =
    style !== COMBINED
      ? build(source.split('faults'), usable, nodes, options)
      : buildCombinedSchedule(source.split('faults'), usable, services?.groups.flat() ?? nodes, {
          ...options,
          candidates: dataNodes.length > 0 ? dataNodes : (services?.aimed ?? nodes),
          hasLeader: services === undefined && typeof capabilities['kill:leader'] !== 'string',
        });
  return { schedule: { faults, skipped }, words: [style, ...names] };
}

/** Returns the least frequent updates, because a fault follows a frequent operation closely without waiting for it. */
function listTriggers(operations: readonly OpName[], mix: Plan['workload']['mix']): OpName[] {
  const updates = operations.filter((f) => f !== 'read');
  const least = Math.min(...updates.map((f) => mix[f] ?? Infinity));
  return updates.filter((f) => (mix[f] ?? Infinity) === least);
}

function splitNemesis(text: string): string[] {
  return text.split(/,(?![^[]*\])/);
}

/**
 * Makes each fault wait for the `--nemesis-after` operation. Throws a `UserError` if the workload has no such
 * operation.
 */
function withTrigger(
  faults: Schedule['faults'],
  { nemesisAfter: after, adaptive }: PlanRequest,
  context: PlanContext,
): Schedule['faults'] {
  if (after === undefined) return faults;
  const { name, needs, mix } = context.workload;
  const operations = usesTransactions(context.workload, context)
    ? ['txn']
    : [...new Set([...needs, ...Object.keys(mix)])];
  // By default a fault waits only for its own length, which an adaptive schedule has no need to keep.
  if (operations.includes(after))
    return faults.map((fault) => ({
      ...(adaptive && given({ waitNs: fault.recoveryNs })),
      ...fault,
      after,
    }));
  throw new UserError(
    `--nemesis-after ${after}: the workload ${name} has no such operation.`,
    `Its operations are: ${operations.join(', ')}.`,
  );
}

/**
 * Returns the kinds of faults that run only if the user names them, each with the reason. Disk and clock faults are among
 * them so that `all` and `swarm` keep their schedules.
 */
function disableUnnamed(mix: readonly FaultChoice[], context: PlanContext): Record<string, string> {
  const reasons: Record<string, string> = {};
  for (const { kind } of mix.filter(({ asked }) => !asked)) {
    const risk = explainRestartRisk(kind, context);
    if (risk !== undefined && context.capabilities[kind] === true)
      reasons[kind] = `${risk}; it runs only if --nemesis names it`;
    if (KINDS[kind].needs === 'faultPoints' && context.subject.target.faults === undefined)
      reasons[kind] = 'on a third-party system, it runs only if --nemesis names it';
  }
  return reasons;
}

/** File damage is permanent, so damage to different minorities would add up to a majority. */
function damageOneMinority(faults: Schedule['faults']): Schedule['faults'] {
  const nodes = faults.find(({ kind }) => kind === 'corrupt')?.nodes ?? [];
  return faults.map((fault) => (fault.kind === 'corrupt' ? { ...fault, nodes } : fault));
}

function sortAndNumber(faults: Schedule['faults']): Schedule['faults'] {
  return [...faults].sort((a, b) => a.atNs - b.atNs).map((fault, i) => ({ ...fault, id: i + 1 }));
}

/** In a Compose project, the shapes that depend on the state of the services run only if the user names them. */
function forServices(choice: FaultChoice): FaultChoice {
  const shapes = choice.shapes.filter((shape) => shape !== 'leader' && shape !== 'rolling');
  return choice.shapesNamed ? choice : { ...choice, shapes };
}

/** Keeps only as many kinds of faults as fit into the run, given that each must outlast a failover. */
function fitToDuration(
  mix: FaultChoice[],
  durationNs: number | undefined,
  failoverMs: number | undefined,
  source: Random,
): FaultChoice[] {
  if (!failoverMs || durationNs === undefined) return mix;
  const maxKinds = Math.max(1, Math.floor(durationNs / (2.5e6 * failoverMs)));
  const selectedKinds = source.split('kinds').shuffle(mix).slice(0, maxKinds);
  return mix.filter((choice) => selectedKinds.includes(choice));
}

/** Lets the kill fault kill the only node of a cluster, provided that the system keeps its data on disk. */
function adaptToSingleNode(
  choice: FaultChoice,
  { subject }: PlanContext,
  nodes: readonly NodeName[],
): FaultChoice {
  const isDefaultKill = choice.kind === 'kill' && !choice.shapesNamed;
  return isDefaultKill && nodes.length === 1 && subject.volatile !== true
    ? { ...choice, shapes: ['all'] }
    : choice;
}

/** Returns the faults that the injected bugs need, or else the supported default kinds. */
function defaultMix(
  bugs: readonly InjectableBug[],
  { capabilities, subject, services, extensions }: PlanContext,
  nodes: readonly NodeName[],
): FaultChoice[] {
  const requiredFaults = bugs.flatMap(({ run }) =>
    run?.nemesis === undefined ? [] : [run.nemesis],
  );
  if (requiredFaults.length > 0) {
    const faultNames = requiredFaults.filter((text) => text !== 'none');
    return parseNemesis(faultNames.length === 0 ? ['none'] : faultNames);
  }
  const defaults =
    nodes.length > 1
      ? DEFAULT_NEMESIS.filter((kind) =>
          extensions.every((each) => each.defaultKinds?.includes(kind) ?? true),
        )
      : subject.volatile === true
        ? ['pause:all']
        : SINGLE_NODE_NEMESIS;
  if (services?.kubernetes !== undefined) {
    // What a cluster forbids is not obvious, so it is listed as skipped instead of being omitted.
    const words = [...defaults.filter((word) => /^(?:partition|pause|kill)/.test(word)), 'delete'];
    return parseNemesis(words).map((choice) => ({ ...choice, asked: false }));
  }
  const kinds = defaults.filter(
    (word) => capabilities[word.split(':', 1)[0] as FaultKind] === true,
  );
  return parseNemesis(kinds.length === 0 ? ['none'] : kinds);
}
