/** The table of the built-in schedules. */
import type { NodeName } from '../../base/operation.ts';
import type { Random } from '../../base/random.ts';
import { REJOIN_NS } from '../constraints.ts';
import { type Schedule, scheduleEndNs, stretchFaults } from '../fault.ts';
import { aimAtGroups, placeholderNodes } from '../groups.ts';
import { type FaultKind, KINDS } from '../kinds.ts';
import type { FaultChoice } from '../nemesis.ts';
import type { SelectedFaults } from '../support.ts';
import { buildClassicSchedule } from './classic-schedule.ts';
import { buildCombinedSchedule, type CombinedOptions } from './combined-schedule.ts';
import { buildEpisodes } from './episode-schedule.ts';
import { buildFittedSchedule, buildSweepSchedule } from './fitted-schedule.ts';
import {
  buildHandoverSchedule,
  expectRoundNs,
  type HandoverOptions,
  listHandoverKinds,
  planSettleNs,
} from './handover-schedule.ts';
import { buildStepSchedule } from './step-schedule.ts';

export interface GeneratorOptions extends Omit<CombinedOptions, 'durationNs' | 'failoverNs'> {
  /** By default, each generator chooses its own duration. */
  readonly durationNs: number | undefined;
  /** The time that faults must outlast, if there is one. */
  readonly failoverNs: number | undefined;
  /** The unit of time of the fitted schedules, which need one even if there is no failover to outlast. */
  readonly fittedFailoverNs: number;
  /** The factor by which the latency between regions has lengthened the system's timeouts. */
  readonly regionScale: number;
  /** It must be set for the generator `handovers`. */
  readonly handovers?: HandoverOptions | undefined;
}

/** `endpoints` are the nodes that clients connect to. */
type Generator = (
  random: Random,
  endpoints: readonly NodeName[],
  spec: GeneratorOptions & SelectedFaults,
) => Schedule;

/** Draws faults for one set of nodes, which are placeholders if the system consists of services. */
type Builder<Options = GeneratorOptions, Result = Schedule> = (
  random: Random,
  choices: readonly FaultChoice[],
  nodes: readonly NodeName[],
  options: Options,
) => Result;

/** The approximate length of a classic schedule. A fitted one also lasts for at least `MIN_FAILOVERS`. */
export const DEFAULT_SCHEDULE_NS = 12e9;
const MIN_FAILOVERS = 8;
/** The least length of a run with handovers, unless `MIN_FAILOVERS` take longer. */
const HANDOVERS_NS = 16e9;
/** The episodes get this share of the time by which a limit exceeds one round of handovers, if a few of their faults fit. */
const EPISODES_SHARE = 0.75;
const MIN_EPISODE_FAILOVERS = 4;

export const GENERATORS = {
  // Consecutive faults must stay on the one node that these two have chosen.
  steps: toGenerator(drawSteps, { keepsNodes: true }),
  combined: toGenerator(inFailovers(buildCombinedSchedule), { keepsNodes: true }),
  sweep: toGenerator(inFailovers(buildSweepSchedule)),
  fitted: toGenerator(inFailovers(buildFittedSchedule)),
  classic: toGenerator(inDefaultTimeouts(buildClassicSchedule)),
  handovers: drawWithHandovers,
};

export type GeneratorName = keyof typeof GENERATORS;

/** The generators that their name in `--nemesis` selects. If it names several, the first one in this list applies. */
export const NAMED_GENERATORS: readonly GeneratorName[] = ['steps', 'combined', 'sweep', 'fitted'];

/** Aims the builder's faults at the groups of services, if there are any. */
function toGenerator(build: Builder, { keepsNodes = false } = {}): Generator {
  return (random, endpoints, spec) => {
    const { services } = spec;
    const nodes = services === undefined ? endpoints : placeholderNodes(services);
    const built = build(random.split('faults'), spec.usable, nodes, spec);
    let { faults } = built;
    if (services !== undefined && !keepsNodes)
      faults = aimAtGroups(random.split('groups'), faults, services, endpoints);
    return { faults, skipped: [...spec.skipped, ...built.skipped] };
  };
}

function drawSteps(...[random, choices, nodes, options]: Parameters<Builder>): Schedule {
  const failoverNs = options.fittedFailoverNs;
  return {
    faults: buildStepSchedule(random, choices, nodes, { ...options, failoverNs }),
    skipped: [],
  };
}

function inFailovers(build: Builder<CombinedOptions, Schedule['faults']>): Builder {
  return (random, choices, nodes, options) => {
    const failoverNs = options.fittedFailoverNs;
    const { durationNs = Math.max(DEFAULT_SCHEDULE_NS, MIN_FAILOVERS * failoverNs) } = options;
    const faults = build(random, choices, nodes, { ...options, durationNs, failoverNs });
    return { faults, skipped: [] };
  };
}

/** These faults are timed for the default timeouts, so they must slow down with them to still cause failovers. */
function inDefaultTimeouts(build: typeof buildClassicSchedule): Builder {
  return (random, choices, nodes, options) => {
    const { durationNs, intervalNs, failoverNs, regionScale, services } = options;
    const stretch = failoverNs === undefined ? regionScale : 1;
    const { faults, skipped } = build(random, choices, nodes, {
      ...options,
      durationNs: durationNs && durationNs / stretch,
      intervalNs: intervalNs && intervalNs / stretch,
      unknownSystem: services !== undefined,
    });
    return { faults: stretchFaults(faults, stretch), skipped };
  };
}

/** The first half of the run goes to the kinds and the groups of services that the handovers leave out, if there are any. */
function drawWithHandovers(...[random, endpoints, spec]: Parameters<Generator>): Schedule {
  const handovers = spec.handovers as HandoverOptions;
  const { replicas, failoverNs, data } = handovers;
  const hasOtherGroups = spec.services?.aimed.some((node) => !replicas.includes(node)) === true;
  const own = listHandoverKinds(handovers);
  const others = spec.usable.filter(({ kind }) => hasOtherGroups || !own.includes(kind));
  const usualNs = Math.max(HANDOVERS_NS * spec.regionScale, MIN_FAILOVERS * failoverNs);
  const { durationNs = others.length > 0 ? 1.5 * usualNs : usualNs } = spec;
  const firstHalf = { ...spec, usable: others, durationNs: durationNs / 2 };
  const first = GENERATORS.classic(random, endpoints, firstHalf);
  const needsRejoin =
    data !== 'disk' &&
    first.faults.some(({ kind, shape }) => KINDS[kind].costs(shape) !== 'nothing');
  const fromNs =
    scheduleEndNs(first.faults) + (needsRejoin ? Math.min(REJOIN_NS, durationNs / 4) : 0);
  const kinds = own.filter((kind) => spec.usable.some((choice) => choice.kind === kind));
  const later = drawBothParts(random, kinds, { fromNs, toNs: durationNs }, usualNs, handovers);
  return {
    ...later,
    faults: [...first.faults, ...later.faults],
    // Handovers draw no shapes, so they do not miss one that the system lacks, such as `partition:leader`.
    skipped: first.skipped.filter(({ kind }) => hasOtherGroups || !kinds.includes(kind)),
  };
}

/** Draws the handovers, and the episodes that follow them. The handovers get at least `usualNs` of a time limit. */
function drawBothParts(
  random: Random,
  kinds: readonly FaultKind[],
  { fromNs, toNs }: Record<'fromNs' | 'toNs', number>,
  usualNs: number,
  options: HandoverOptions,
): Omit<Schedule, 'skipped'> {
  const { failoverNs, rounds, episodes } = options;
  const spareNs = toNs - fromNs - Math.max(usualNs, expectRoundNs(kinds, options));
  const sharedNs = rounds === undefined && episodes ? Math.round(EPISODES_SHARE * spareNs) : 0;
  const endNs = sharedNs < MIN_EPISODE_FAILOVERS * failoverNs ? toNs : toNs - sharedNs;
  const period = { fromNs, toNs: endNs, backgroundNs: toNs };
  const first = buildHandoverSchedule(random.split('handovers'), kinds, period, options);
  if (episodes === undefined) return first;
  const rest = first.coverage ? { fromNs: first.coverage.limitNs } : { fromNs: endNs, toNs };
  const cluster = { ...options, settleNs: planSettleNs(failoverNs) };
  const second = buildEpisodes(random.split('episodes'), rest, cluster, episodes);
  return { ...first, faults: [...first.faults, ...second], omittedActions: episodes.obstacles };
}
