/**
 * Builds the handovers of a default run, which move the majority from one set of nodes to the next.
 *
 * Each handover cuts off the next minority in a ring of the nodes, and reconnects the previous one. Consecutive
 * majorities thus share as few nodes as possible. The shared node alone has the newest writes, so it usually becomes the
 * leader. It is always in the next minority, so the schedule follows the leader without asking for it.
 */
import { given } from '../../base/given.ts';
import type { NodeName } from '../../base/operation.ts';
import type { Random } from '../../base/random.ts';
import { allLinks, cut, inOrder, linkSelection } from '../draw.ts';
import {
  type CoverageGoal,
  type Fault,
  HANDOVER_SEQUENCE,
  type HandoverScript,
  type Schedule,
} from '../fault.ts';
import { type Due, ON_SCHEDULE, type Takeover } from '../timing.ts';
import { withSequence } from '../timing-access.ts';
import type { FaultKind } from '../kinds.ts';
import { MAX_TAKEOVER_NS } from './assumed-failover.ts';
import { type CompanionOptions, Companions } from './handover-companions.ts';
import { listChanges } from './handover-members.ts';
import {
  addMemberChanges,
  drawRound,
  hasChangedMembers,
  isBrief,
  listScriptedHandovers,
  listPlainHandovers,
  listSequences,
  listSides,
  type HandoverSpec,
  ROUND_HANDOVERS,
  type Sides,
  startWithMemberChanges,
} from './handover-scripts.ts';

export interface HandoverOptions extends CompanionOptions {
  /** The kinds that accompany the handovers. */
  readonly kinds: readonly FaultKind[];
  /** The nodes other than the replicas that lose their links to a replica that is cut off. */
  readonly bystanders: readonly NodeName[];
  readonly failoverNs: number;
  /** The time that one stall must last, so that the system's leases and timeouts expire. */
  readonly outlastNs: number;
  /** Whether the first handovers wait for the real takeover, even if that exceeds their limit. */
  readonly isProlonged?: boolean;
  readonly awaitsRead: boolean;
  readonly delaysLinks: boolean;
  /** Whether the quorum follows the membership, so that a majority would lose it in the next handover. */
  readonly dynamicQuorum?: boolean;
  /** Whether the membership changes during scripted handovers. */
  readonly changesMembers?: boolean;
  /** Whether hermes chooses when the clients read and when they update. */
  readonly steersLoad?: boolean;
  /** Whether hermes can observe a node's writes without mounting its disk. */
  readonly seesWrites?: boolean;
  /** If set, the handovers end by coverage, which includes each handover script this many times. */
  readonly rounds?: number | undefined;
  /** The operations that the handovers may spend, if the user has limited them. */
  readonly ops?: number | undefined;
  /** Whether episodes follow the handovers, and replace the repetitions of their sequences. */
  readonly hasEpisodes?: boolean;
}

/** The part of a run that the handovers fill. */
interface Period {
  readonly fromNs: number;
  readonly toNs: number;
  /** The end of the delays and repetitions of messages, if they continue during the episodes. */
  readonly backgroundNs?: number;
}

/** The least duration of a handover, its limit, and its least duration if the old leader may still serve, in failovers. */
const MIN_FAILOVERS = 0.25;
const MAX_FAILOVERS = 3;
const HOLD_FAILOVERS = 1.5;
/** A node may need a state transfer to rejoin, however short the failover is. */
const MIN_SETTLE_NS = 30e9;
/** A restarted member may have to be expelled, retry its join and copy the data, as in Group Replication. */
const SETTLE_FAILOVERS = 6;
/** The load that precedes the first fault. */
const LEAD_NS = 300e6;
/** The share of the period that has message loss but no partition. */
const OPENING_SHARE = 0.2;
/** A busy handover waits for up to this many updates, but for at most one failover. The next one then interrupts a burst. */
const MAX_UPDATES = 100;
/** The limit of a brief handover, in failovers. It leaves time for a second round of an election. */
const BRIEF_FAILOVERS = 2;
/** A brief handover also waits for the restarts of earlier crashes, for up to this long. */
const RESTART_NS = 10e9;
/** The time that a membership change gets to commit, and that a restarted node gets to win an election, in failovers. */
const COMMIT_FAILOVERS = 0.4;
const REELECTION_FAILOVERS = 1.5;
/** The coverage of a run: its updates, and its handovers if the system allows no scripts. */
const GOAL_UPDATES = 200;
const GOAL_HANDOVERS = 6;
/** A handover needs about this many operations, and this share of all operations are acknowledged updates. */
const OPS_PER_HANDOVER = 40;
const UPDATE_SHARE = 0.05;
/** The faults continue until this share of the operations that the user has asked for have begun. */
const OPS_SHARE = 0.91;
/** A smaller load hardly falls behind, and needs its operations for updates instead of further reads. */
const MIN_AWAITED_OPS = 1000;
/** The limit of a run that ends by coverage allows for this many failovers per handover. */
const LIMIT_FAILOVERS = 4;
/** If episodes follow, the handovers need only this share of their usual time. */
const SHARE_BEFORE_EPISODES = 0.7;
const MIN_LIMIT_NS = 60e9;
/** The handovers beyond the goal, which a run uses only if it lacks updates. */
const SPARE_HANDOVERS = 24;
/** A run of many hours has longer handovers instead of more, so that its plan can be stored and printed. */
const MAX_HANDOVERS = 30_000;
/** These handovers follow the goal if no opening precedes the handovers, because they add the most updates. */
const BUSY_HANDOVERS: readonly HandoverSpec[] = Array(3).fill({ updates: 'many' });

/** Returns the kinds that can accompany handovers. */
export function listHandoverKinds(data: HandoverOptions['data']): FaultKind[] {
  const kinds: FaultKind[] = ['partition', 'pause', 'kill', 'disconnect', 'messages'];
  return data === 'disk' ? [...kinds, 'power'] : kinds;
}

/** Returns the time in which the handovers are expected to attempt each of their sequences once. */
export function expectRoundNs(options: HandoverOptions): number {
  const names = selectSequences(options).flatMap(({ name, obstacle }) => (obstacle ? [] : name));
  return (GOAL_HANDOVERS + listScriptedHandovers(names).length) * options.failoverNs;
}

/** Returns how long a system may take to settle after a fault. */
export function planSettleNs(failoverNs: number): number {
  return Math.max(MIN_SETTLE_NS, SETTLE_FAILOVERS * failoverNs);
}

export function buildHandoverSchedule(
  random: Random,
  { fromNs, toNs, backgroundNs = toNs }: Period,
  options: HandoverOptions,
): Omit<Schedule, 'skipped'> {
  const { kinds } = options;
  const hasMessages = kinds.includes('messages');
  const leadNs = fromNs + Math.round(Math.min(LEAD_NS, (toNs - fromNs) / 10));
  const startNs = hasMessages ? fromNs + Math.round(OPENING_SHARE * (toNs - fromNs)) : leadNs;
  const middleNs = Math.round((leadNs + startNs) / 2);
  const onLinks = (
    kind: FaultKind,
    shape: string,
    params: Fault['params'],
    atNs: number,
    endNs: number,
  ): Fault => ({
    ...ON_SCHEDULE,
    ...linkSelection(allLinks(options.replicas)),
    id: 0,
    kind,
    shape,
    params: { ...params, seed: random.next() },
    atNs,
    forNs: endNs - atNs,
    end: { type: endNs === backgroundNs && options.rounds !== undefined ? 'last' : 'duration' },
  });
  // A copy of a message may then arrive after its sender has been deposed.
  const staleMs = Math.round((2 * options.failoverNs) / 1e6);
  // Lost messages cause retransmissions, and delays keep updates and elections half done when a fault starts.
  const messages = [
    onLinks('messages', 'lose', { percent: 15 }, leadNs, startNs),
    onLinks('messages', 'repeat', { percent: 20, delayMs: 50 }, middleNs, startNs),
    onLinks('messages', 'repeat', { percent: 10, delayMs: staleMs }, startNs, backgroundNs),
    onLinks('messages', 'reorder', { percent: 30, delayMs: 20 }, middleNs, backgroundNs),
  ];
  const delay = onLinks('link', 'delay', { delayMs: 8, jitterMs: 8 }, middleNs, backgroundNs);
  const companions = new Companions(kinds, options);
  const sequences = selectSequences(options);
  const period = { fromNs: startNs, toNs };
  const { handovers, coverage } = drawHandovers(random, companions, sequences, period, options);
  const preceding = companions.listPreceding();
  const faults = [
    ...(hasMessages ? messages : []),
    ...(options.delaysLinks ? [delay] : []),
    ...preceding.map((fault) =>
      withSequence({ ...ON_SCHEDULE, ...fault, id: 0, atNs: startNs }, HANDOVER_SEQUENCE),
    ),
    ...handovers,
  ];
  return { faults, sequences, ...given({ coverage }) };
}

/** A system that must copy its data or restore its quorum after each handover gets only complete ones. */
function selectSequences(options: HandoverOptions): HandoverScript[] {
  if (options.data === 'memory' || options.dynamicQuorum) return [];
  const withholding = options.steersLoad ? undefined : 'this load cannot withhold its updates';
  const crash = findCrashObstacle(options);
  return listSequences({ withholding, crash }, options.changesMembers === true);
}

function findCrashObstacle({ kinds, data, seesWrites }: HandoverOptions): string | undefined {
  if (data !== 'disk') return 'the target does not declare that its data is on disk';
  if (kinds.includes('power')) return undefined;
  if (!kinds.includes('kill')) return 'kill is not among the faults';
  return seesWrites
    ? undefined
    : 'hermes observes disk writes only on nodes that the run starts locally or in Docker';
}

/** Draws more handovers than a run usually needs. The others expire at the end of the period, or with the coverage. */
function drawHandovers(
  random: Random,
  companions: Companions,
  sequences: readonly HandoverScript[],
  { fromNs, toNs }: Period,
  options: HandoverOptions,
): { handovers: Fault[]; coverage: CoverageGoal | undefined } {
  const { replicas, bystanders, failoverNs, outlastNs, rounds } = options;
  const minNs = Math.round(MIN_FAILOVERS * failoverNs);
  const longNs = Math.round(1.2 * outlastNs);
  const limitNs = Math.round(Math.max(MAX_FAILOVERS * failoverNs, longNs + failoverNs));
  const endNs = Math.round(toNs - failoverNs / 2);
  // The first handovers give each kind its turn, so they share even a short period and never expire.
  const required = Math.max(1, companions.firstTurns.length);
  const shareNs = rounds === undefined ? Math.round((toNs - fromNs) / required) : Infinity;
  // From the third handover on, the leader is among the nodes that are cut off.
  const longIndex = shareNs > 2 * longNs ? 3 : required - 1;
  const opening = Math.max(required, longNs > 0 ? longIndex + 1 : 0);
  const source = random.split('moves');
  const hasScripts = sequences.length > 0;
  const scripted = hasScripts ? drawRequiredHandovers(source, sequences, options) : [];
  const goal = hasScripts ? opening + scripted.length : countPlainHandovers(options);
  const coverage = rounds === undefined ? undefined : planCoverage(goal, fromNs, endNs, options);
  // Brief handovers have no least duration, so more of them fit into the period.
  const leastStepNs = hasScripts ? Math.round(minNs / 2) : minNs;
  const stepNs = Math.max(leastStepNs, Math.ceil((endNs - fromNs) / MAX_HANDOVERS));
  const fitting = Math.ceil((endNs - fromNs) / stepNs);
  const length = Math.max(required, fitting, coverage === undefined ? 0 : goal + SPARE_HANDOVERS);
  const specs = [...listPlainHandovers(hasScripts ? opening : length), ...scripted];
  if (coverage !== undefined && !companions.kinds.includes('messages'))
    specs.push(...BUSY_HANDOVERS);
  while (specs.length < length) {
    const round = drawRound(source, sequences);
    // The spare handovers only add updates, which a membership change is too slow for.
    specs.push(
      ...listScriptedHandovers(
        coverage === undefined ? startWithMemberChanges(round, sequences) : round,
      ),
    );
  }
  const sides = listSides(random.shuffle(replicas), specs);
  const handovers = specs.slice(0, length).flatMap((spec, i) => {
    const cutOff = inOrder((sides[i] as Sides).cutOff, replicas);
    const others = [...replicas.filter((node) => !cutOff.includes(node)), ...bystanders];
    // A complete handover makes up for the brief ones after it, so that a fast system does not run out of handovers.
    const briefs = specs.slice(i + 1, i + ROUND_HANDOVERS).findIndex((next) => !isBrief(next));
    const leastNs = Math.max(minNs, (1 + briefs) * stepNs, i === longIndex ? longNs : 0);
    // The ring reaches the leader only if the handovers before the long one have had their takeovers too.
    const prolongation = {
      limitNs: Math.min(MAX_TAKEOVER_NS, shareNs),
      ...(i === longIndex && { outlasts: true as const }),
    };
    const end = {
      ...describeTakeover(random, spec, leastNs, options),
      ...(options.isProlonged && i <= longIndex && { prolongation }),
    };
    const quorumNs = options.dynamicQuorum ? planSettleNs(failoverNs) : undefined;
    // After membership changes, it suffices that the original members are restored.
    const timeoutNs = hasChangedMembers(specs[i - 1]) && !hasChangedMembers(spec) ? 0 : quorumNs;
    const usualNs = Math.min(
      Math.max(limitNs, Math.round(leastNs + failoverNs)),
      i < required ? shareNs : Infinity,
    );
    const forNs = isBrief(spec) ? limitNs + RESTART_NS : usualNs;
    const timing = {
      id: 0,
      atNs: fromNs + i * stepNs,
      ...(i >= required && { deadlineNs: coverage?.limitNs ?? endNs }),
    };
    const partition = {
      ...linkSelection(cut(cutOff, others), cutOff),
      kind: 'partition',
      shape: 'majority',
    } as const;
    const turn = { ...(sides[i] as Sides), index: i, spec, cutOff, forNs };
    // A deposed leader first appends the updates that it cannot replicate. Every other pause starts at once instead,
    // because a leader with a short lease has stepped down by then.
    const pauseNs = i % 2 === 0 ? Math.round(minNs / 4) : 0;
    const accompanying = [
      ...companions
        .draw(random, turn)
        .map((fault) => ({ ...fault, atNs: fault.kind === 'pause' ? pauseNs : 0 })),
      ...listChanges(spec, sides[i] as Sides, replicas),
    ].map((fault): Fault => {
      const due: Due = { type: 'with', sequence: HANDOVER_SEQUENCE };
      // A pause ends with its handover, however long that is prolonged.
      const lasts = fault.kind === 'pause' &&
        end.prolongation && { end: { type: 'duration', prolongation } as const };
      const atNs = timing.atNs + fault.atNs;
      return { ...ON_SCHEDULE, forNs, ...fault, ...lasts, ...timing, atNs, due };
    });
    const handover: Fault = {
      ...partition,
      ...timing,
      forNs,
      due: {
        type: 'after',
        sequence: HANDOVER_SEQUENCE,
        ...(i >= required && { recoveryNs: limitNs }),
      },
      waits:
        timeoutNs === undefined ? [] : [{ type: 'settled', timeoutNs, fallbackNs: end.holdNs }],
      end,
      part: { type: 'handover', ...given({ floods: spec.floods, completes: spec.completes }) },
    };
    return [handover, ...accompanying];
  });
  return { handovers, coverage };
}

/** In a run without episodes, the possible sequences are repeated in place of the others. */
function drawRequiredHandovers(
  random: Random,
  sequences: readonly HandoverScript[],
  { rounds, hasEpisodes }: HandoverOptions,
): HandoverSpec[] {
  const names = drawRound(random, sequences);
  if (rounds === undefined) return listScriptedHandovers(startWithMemberChanges(names, sequences));
  const count = hasEpisodes
    ? 1
    : Math.floor((rounds * ROUND_HANDOVERS) / listScriptedHandovers(names).length);
  for (let i = 1; i < count; i++) names.push(...drawRound(random, sequences));
  return listScriptedHandovers(addMemberChanges(names, sequences));
}

function describeTakeover(
  random: Random,
  spec: HandoverSpec,
  leastNs: number,
  { failoverNs, data, awaitsRead }: HandoverOptions,
): Takeover {
  const toNs = (failovers: number): number => Math.round(failovers * failoverNs);
  return {
    type: 'takeover',
    // After a single update, the nodes that are cut off can have the longer logs.
    updates: spec.updates === 'none' ? 0 : 1,
    ...(spec.updates === 'many' && {
      updates: random.between(2, MAX_UPDATES),
      updatesNs: failoverNs,
    }),
    ...(awaitsRead && { awaitsRead }),
    ...(data === 'memory' && { awaitsCopies: true }),
    minNs: leastNs,
    holdNs: toNs(HOLD_FAILOVERS),
    ...(isBrief(spec) && { minNs: 0, maxNs: toNs(BRIEF_FAILOVERS) }),
    ...(spec.changes && { minNs: toNs(COMMIT_FAILOVERS), maxNs: toNs(MAX_FAILOVERS) }),
    // The updates let the changes commit, and then move them from the log into a snapshot.
    ...(spec.changes === 'replace' && {
      updates: MAX_UPDATES,
      updatesNs: toNs(COMMIT_FAILOVERS),
    }),
    ...(spec.crashesShared && { maxNs: toNs(REELECTION_FAILOVERS) }),
  };
}

/** The episodes replace the last handover, which in a ring of five nodes repeats the first. */
function countPlainHandovers({ hasEpisodes = false }: HandoverOptions): number {
  return GOAL_HANDOVERS - Number(hasEpisodes);
}

/** A load of few operations can serve only a part of the handovers. */
function planCoverage(
  goal: number,
  fromNs: number,
  minNs: number,
  { failoverNs, dynamicQuorum, steersLoad, hasEpisodes, ops = Infinity }: HandoverOptions,
): CoverageGoal {
  const handovers = Math.min(goal, Math.ceil(ops / OPS_PER_HANDOVER));
  const allowedNs = handovers * (LIMIT_FAILOVERS * failoverNs + (dynamicQuorum ? RESTART_NS : 0));
  return {
    handovers,
    updates: Math.min(GOAL_UPDATES, Math.floor(ops * UPDATE_SHARE)),
    ...(steersLoad &&
      ops >= MIN_AWAITED_OPS &&
      ops < Infinity && { ops: Math.floor(ops * OPS_SHARE) }),
    minNs: hasEpisodes ? Math.round(SHARE_BEFORE_EPISODES * minNs) : minNs,
    limitNs: Math.round(Math.max(MIN_LIMIT_NS, 2 * minNs, fromNs + allowedNs)),
    handoverNs: failoverNs,
  };
}
