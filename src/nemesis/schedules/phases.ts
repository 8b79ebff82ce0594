/** Divides the time of a run among its phases: the handovers, the episodes and the disk operations. */
import type { Random } from '../../base/random.ts';
import { REJOIN_NS } from '../constraints.ts';
import type { Fault, FaultKind, Schedule } from '../fault.ts';
import type { FaultChoice } from '../nemesis.ts';
import type { EpisodeOptions } from './episode-options.ts';
import { buildEpisodes } from './episode-schedule.ts';
import { pickSwarm } from './episode-shapes.ts';
import { buildHandoverSchedule, expectRoundNs, type HandoverOptions } from './handover-schedule.ts';
import { buildCrashSchedule, drawCrashSequence } from './crash-schedule.ts';

/** A phase is absent if it has an obstacle. */
export interface Phases {
  /** The time limit. Without one, each phase chooses its own length. */
  readonly durationNs: number | undefined;
  /** The factor by which the latency between regions has lengthened the system's timeouts. */
  readonly regionScale: number;
  readonly system: EpisodeOptions;
  readonly handovers?: HandoverOptions | undefined;
  readonly episodes?:
    | {
        readonly choices: readonly FaultChoice[];
        /** Whether the run needs a fault of each kind, or only of those that the user has named. */
        readonly needsAll: boolean;
        /** The kinds for which a time limit must leave room after the handovers. */
        readonly reserved: readonly FaultKind[];
        /** Whether a run without a limit ends once each kind has occurred. */
        readonly isBrief: boolean;
      }
    | undefined;
  /** The crashes that may occur at disk operations. */
  readonly steps?: readonly FaultChoice[] | undefined;
}

export interface DrawnPhases extends Pick<Schedule, 'sequences' | 'coverage'> {
  /** The handovers with their companions, and the faults of the later phases. */
  readonly first: readonly Fault[];
  readonly later: readonly Fault[];
}

/** The planned length of a run that has only episodes, unless `MIN_FAILOVERS` take longer. */
export const DEFAULT_SCHEDULE_NS = 12e9;
const MIN_FAILOVERS = 8;
/** The least length of the handovers, unless `MIN_FAILOVERS` take longer. */
const HANDOVERS_NS = 16e9;
/** The planned length of the episodes that follow them, in failovers. */
const EPISODE_FAILOVERS = 8;
/** The episodes get this share of the time by which a limit exceeds one round of handovers, if a few of their faults fit. */
const EPISODES_SHARE = 0.75;
const MIN_EPISODE_FAILOVERS = 4;
/** A kind that only episodes inject gets this many failovers, but the handovers keep half of the time. */
const RESERVED_FAILOVERS = 2;
/** The sequences of crashes at disk operations in a run that also has episodes. */
const CRASH_SEQUENCES = 3;

export function drawPhases(random: Random, phases: Phases): DrawnPhases {
  const { durationNs, regionScale, system, handovers, episodes, steps } = phases;
  const { failoverNs } = system;
  const leastNs = MIN_FAILOVERS * failoverNs;
  if (handovers === undefined) {
    const lengthNs = durationNs ?? Math.max(DEFAULT_SCHEDULE_NS * regionScale, leastNs);
    const later =
      episodes === undefined && steps !== undefined
        ? buildCrashSchedule(random.split('steps'), steps, durationNs, system)
        : drawEpisodes(random, phases, 0, lengthNs, durationNs !== undefined);
    return { first: [], later };
  }
  const usualNs = Math.max(HANDOVERS_NS * regionScale, leastNs);
  const toNs = durationNs ?? usualNs;
  const sharedNs = handovers.rounds === undefined ? shareLimit(toNs, usualNs, phases) : 0;
  const period = { fromNs: 0, toNs: toNs - sharedNs, backgroundNs: toNs };
  const { faults, ...rest } = buildHandoverSchedule(random.split('handovers'), period, handovers);
  const lengthNs = episodes?.isBrief ? 0 : EPISODE_FAILOVERS * failoverNs;
  const later = rest.coverage
    ? drawEpisodes(random, phases, rest.coverage.limitNs, lengthNs, false)
    : drawEpisodes(random, phases, period.toNs, sharedNs, true);
  return { ...rest, first: faults, later };
}

/** Returns the part of a time limit that the episodes get. */
function shareLimit(limitNs: number, usualNs: number, phases: Phases): number {
  const { handovers, episodes, system } = phases;
  if (handovers === undefined || episodes === undefined) return 0;
  const spareNs = EPISODES_SHARE * (limitNs - Math.max(usualNs, expectRoundNs(handovers)));
  const rejoinNs = system.needsRejoinTime && episodes.reserved.length > 0 ? REJOIN_NS : 0;
  const reservedNs = RESERVED_FAILOVERS * episodes.reserved.length * system.failoverNs + rejoinNs;
  const sharedNs = spareNs < MIN_EPISODE_FAILOVERS * system.failoverNs ? 0 : spareNs;
  return Math.round(Math.max(sharedNs, Math.min(reservedNs, limitNs / 2)));
}

function drawEpisodes(
  random: Random,
  { system, handovers, episodes, steps }: Phases,
  fromNs: number,
  lengthNs: number,
  isLimited: boolean,
): Fault[] {
  if (episodes === undefined || (isLimited && lengthNs === 0)) return [];
  const choices = pickSwarm(random.split('swarm'), episodes.choices);
  const needed = choices.filter(({ asked }) => asked || episodes.needsAll).map(({ kind }) => kind);
  const required = handovers && isLimited ? episodes.reserved : needed;
  const source = random.split('steps');
  const inserted =
    steps === undefined
      ? []
      : Array.from({ length: CRASH_SEQUENCES }, () => drawCrashSequence(source, steps, system));
  const plan = { choices, required, inserted, fromNs, lengthNs, isLimited };
  return buildEpisodes(random.split('episodes'), plan, system);
}
