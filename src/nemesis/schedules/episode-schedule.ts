/**
 * Draws the episodes, which are the one random schedule. Handovers are scripted, and keep the system nearly idle. An
 * episode lets it get busy, and then injects a few faults, because the races of an implementation need requests in flight.
 * The episodes of a sequence follow each other, and those of different sequences overlap.
 */
import { given } from '../../base/given.ts';
import type { Random } from '../../base/random.ts';
import { isRolling, killsNodes, REJOIN_NS } from '../constraints.ts';
import { nodeSelection } from '../draw.ts';
import { type Fault, HANDOVER_SEQUENCE, sortByStart, withHealing } from '../fault.ts';
import { type Due, type End, type Episode, ON_SCHEDULE, type Waits } from '../timing.ts';
import {
  findRecoveryNs,
  findTrigger,
  findWait,
  withPrecondition,
  withSequence,
  withTrigger,
} from '../timing-access.ts';
import { aimAtGroups } from '../groups.ts';
import { type FaultKind, KINDS } from '../kinds.ts';
import type { FaultChoice } from '../nemesis.ts';
import { MAX_TAKEOVER_NS } from './assumed-failover.ts';
import {
  alternateDamage,
  DAMAGE_IN_OUTAGE,
  drawDamageEpisodes,
  planCrash,
} from './episode-damage.ts';
import { drawFault } from './episode-faults.ts';
import { type EpisodeOptions, WAIT_FAILOVERS } from './episode-options.ts';
import { planRecoveries } from './episode-recoveries.ts';
import { listScripts, type Script } from './episode-scripts.ts';
import {
  cycleShapes,
  dealShapes,
  isBackground,
  listOpening,
  type Shape,
} from './episode-shapes.ts';
import { drawMessageFaults } from './message-schedule.ts';

export interface EpisodePlan {
  readonly choices: readonly FaultChoice[];
  /** The kinds that get a fault however little time there is. */
  readonly required: readonly FaultKind[];
  /** The episodes that follow the first fault of each kind. */
  readonly inserted: readonly (readonly Fault[])[];
  readonly fromNs: number;
  readonly lengthNs: number;
  /** Whether the run ends after this length. Otherwise every fault occurs, however long the system makes it wait. */
  readonly isLimited: boolean;
}

/** One fault of an episode, before it has a time. */
interface Action {
  readonly fault: Fault;
  readonly name: string;
  readonly isRequired?: boolean;
  /** Whether the fault is due as soon as the previous one has been healed. */
  readonly isImmediate?: boolean;
  /** The start of a scripted fault, relative to that of its episode. */
  readonly offsetNs?: number;
  readonly seeksLeader?: boolean;
}

/** The actions that crash all nodes to restore the default settings, and that consist of two faults. */
export const RESTART = 'restart without the knobs';
const PAUSED_ISOLATION = 'isolation with a pause';

const MAX_FAULTS_PER_EPISODE = 3;
/** The limit of the wait for the system to get busy, in failovers. */
const BUSY_FAILOVERS = 0.5;
/** No fault starts in the last failovers of a limited run, unless they are more than this share of it. */
const END_FAILOVERS = 1.5;
const MAX_END_SHARE = 0.2;
/** If the required faults must share a short time, each may last for this part of its turn, and each wait for that part. */
const FAULT_SHARE = 0.65;
const WAIT_SHARE = 0.1;
/** A membership change takes about as long as this many other faults. */
const MEMBER_FACTOR = 3;
/** A fault that waits for nothing leaves the nodes about this long to restart, however short the failover is. */
const TIMED_GAP_NS = 650e6;
const RESTART_NS = 30e6;
/** A run of many hours has longer gaps instead of more faults, so that its plan can be stored and printed. */
const MAX_FAULTS = 10_000;

/** Returns the faults in time order. Every shape in `choices` must be possible on the nodes. */
export function buildEpisodes(random: Random, plan: EpisodePlan, options: EpisodeOptions): Fault[] {
  const { variation, services, endpoints } = options;
  const { chains, background } = drawMessageFaults(random.split('messages'), plan, options);
  const recoveries = variation.staysOnNode && planRecoveries(random, plan.choices, options);
  // A chain sets its own pace, so episodes only add the kinds that it lacks.
  const required = plan.required.filter((kind) => !chains[0]?.some((each) => each.kind === kind));
  const choices = plan.choices.filter(
    ({ kind }) => !variation.staysOnNode && (chains.length === 0 || required.includes(kind)),
  );
  const sequences = dealShapes(random.split('shapes'), choices, required, options).map(
    (shapes, i) => {
      const own = { ...plan, required, inserted: i === 0 ? plan.inserted : [] };
      const source = random.split(`sequence ${i}`);
      const scripts = listScripts(
        random.split('scripts'),
        i === 0 ? choices : [],
        plan.isLimited,
        options,
      );
      const episodes = drawEpisodes(source, shapes, scripts, own, options);
      const aimed = services && aimAtGroups(source, listDrawn(episodes), services, endpoints);
      const moved = episodes.map((episode) =>
        episode.map((action) => ({ ...action, fault: aimed?.shift() ?? action.fault })),
      );
      const all = addInserted(moved, shapes, own, i === 0, options);
      return i === 0 ? addDamage(random.split('damage'), all, plan, options) : all;
    },
  );
  if (recoveries) {
    sequences.push(fill(plan, options, () => toActions(recoveries.drawEpisode())));
    // The waits prolong the episodes beyond their planned time.
    const end: End = { type: plan.isLimited || options.isTimed ? 'duration' : 'last' };
    const whole = { atNs: plan.fromNs, forNs: plan.lengthNs, end };
    if (recoveries.background) background.push([{ ...recoveries.background, ...whole }]);
  }
  let count = 0;
  const timed = sequences.map((episodes) => {
    const faults = layOut(random, episodes, count, plan, options);
    count += episodes.length;
    return faults;
  });
  // Without a sequence, a fault starts at its planned time, and the run may order the faults itself.
  if (options.isTimed && variation.hasBackground)
    return timed.flat().map((fault) => ({ ...fault, due: { type: 'time' } }));
  return sortByStart(
    [...timed, ...chains, ...background].flatMap((faults, i) =>
      faults.map((fault) => withSequence(fault, HANDOVER_SEQUENCE + 1 + i)),
    ),
  );
}

function drawEpisodes(
  random: Random,
  shapes: readonly Shape[],
  scripts: readonly Script[],
  plan: EpisodePlan,
  options: EpisodeOptions,
): Action[][] {
  const { variation, triggers, failoverNs, settleNs, durable } = options;
  const style = {
    lengths: variation.kept ? [random.pick(variation.lengths)] : variation.lengths,
    strength: random.pick(variation.strengths),
  };
  const waits: Waits =
    variation.followsOperations && triggers.length > 0 && random.chance(1, 2)
      ? [{ type: 'operation', name: random.pick(triggers), timeoutNs: WAIT_FAILOVERS * failoverNs }]
      : [];
  const scripted = plan.isLimited ? [] : scripts.map(drawScript);
  const opening = listOpening(random, shapes, plan.required, options).filter(
    (shape) => !isCovered(shape, scripted.flat(), plan),
  );
  const required = opening.filter(
    ({ kind }, i) =>
      plan.required.includes(kind) &&
      (!plan.isLimited || i === opening.findIndex((each) => each.kind === kind)),
  );
  const deck = cycleShapes(random, shapes, opening);
  const drawAction = (isLast: boolean): Action => {
    const shape = deck.next().value;
    const isRequired = required[0] === shape && required.shift() !== undefined;
    const fault = { ...drawFault(random, shape, style, options, isRequired), waits };
    // The next fault of the episode may then find the node in its recovery.
    const interrupts = fault.kind === 'kill' && durable && !isLast && !options.isTimed;
    return {
      fault: interrupts && !isRolling(fault) ? withHealing(fault, { awaitsRestart: false }) : fault,
      name: shape.pauses ? PAUSED_ISOLATION : shape.kind,
      isRequired,
      seeksLeader: isRequired || random.chance(variation.leaderQuarters, 4),
    };
  };
  const isIncomplete = (): boolean => required.length > 0;
  const drawEpisode = (): Action[] => {
    // Further faults would take the time of the first script, which waits for the required kinds.
    const delaysScript = plan.isLimited && scripts.length > 0 && isIncomplete();
    const isSingle = settleNs !== undefined || delaysScript;
    const length = isSingle ? 1 : random.between(1, MAX_FAULTS_PER_EPISODE);
    return Array.from({ length }, (_, i) => drawAction(i === length - 1));
  };
  let turn = 0;
  // Once each required kind has occurred, every other episode is scripted.
  const alternate = (): Action[] => {
    if (isIncomplete() || scripts.length === 0 || turn++ % 2 === 1) return drawEpisode();
    return drawScript(scripts[((turn - 1) / 2) % scripts.length] as Script);
  };
  if (plan.isLimited) return fill(plan, options, alternate, isIncomplete);
  const scriptedNs = scripted.flat().reduce((sum, { fault }) => sum + fault.forNs, 0);
  const rest = { ...plan, lengthNs: plan.lengthNs - scriptedNs };
  const episodes = fill(rest, options, drawEpisode, isIncomplete);
  // Handovers have already had partitions and kills. The scripts then come first, while the server settings make snapshots frequent.
  // A node with its data in memory needs a state transfer anyway, which a server setting may make very slow.
  const areFirst = plan.fromNs > 0 && options.scripts?.sparesOthers !== true;
  return areFirst ? [...scripted, ...episodes] : [...episodes, ...scripted];
}

/** After handovers, a run does not repeat what its scripts and its crash of all nodes have, which keeps it short. */
function isCovered({ kind }: Shape, scripted: readonly Action[], plan: EpisodePlan): boolean {
  if (plan.isLimited || plan.fromNs === 0) return false;
  if (kind === 'power') return hasAddedPowerLoss(plan);
  const same = scripted.filter(({ fault }) => fault.kind === kind);
  return kind === 'restart'
    ? same.length > 0
    : kind === 'kill' && same.some((each) => each.seeksLeader);
}

/** A power loss that the user has named gets its own faults, and its own shapes. */
function hasAddedPowerLoss({ choices }: EpisodePlan): boolean {
  return choices.some(({ kind, asked }) => kind === 'power' && !asked);
}

function drawScript({ name, draw }: Script): Action[] {
  return draw().map((each, i) => ({
    ...each,
    name,
    isImmediate: i > 0,
    offsetNs: each.fault.atNs,
  }));
}

/** Draws episodes until they would take the planned time even if no fault had to wait. */
function fill(
  { lengthNs, isLimited }: EpisodePlan,
  options: EpisodeOptions,
  drawEpisode: () => Action[],
  isIncomplete = (): boolean => false,
): Action[][] {
  const { variation, intervalNs, failoverNs, needsRejoinTime } = options;
  const leastGapNs = intervalNs ?? failoverNs * Math.min(...variation.gaps);
  const episodes: Action[][] = [];
  for (let plannedNs = 0; plannedNs < lengthNs || isIncomplete();) {
    const episode = drawEpisode();
    episodes.push(episode);
    for (const { fault } of episode)
      plannedNs +=
        Math.max(leastGapNs, lengthNs / MAX_FAULTS) +
        (needsRejoinTime && killsNodes(fault) ? REJOIN_NS / 2 : 0) +
        fault.forNs * (fault.kind === 'member' && !isLimited ? MEMBER_FACTOR : 1);
  }
  return episodes;
}

function listDrawn(episodes: readonly (readonly Action[])[]): Fault[] {
  return episodes.flat().map(({ fault }) => fault);
}

function toActions(faults: readonly Fault[]): Action[] {
  return faults.map((fault, i) => ({ fault, name: fault.kind, isImmediate: i > 0 }));
}

/** The handovers have had the server settings, so most episodes get the defaults. */
function addInserted(
  episodes: Action[][],
  shapes: readonly Shape[],
  plan: EpisodePlan,
  isFirst: boolean,
  { nodes, restarts }: EpisodeOptions,
): Action[][] {
  const { inserted, isLimited } = plan;
  const afterRequired = findEndOfRequired(episodes);
  const all = episodes.toSpliced(afterRequired, 0, ...inserted.map(toActions));
  const crashes = restarts || isCovered({ kind: 'power', shape: 'all' }, [], plan);
  if (!isFirst || !crashes || !shapes.some((shape) => shape.kind === 'kill')) return all;
  // Waits leave time for only half of the episodes that fill a limit.
  const third = Math.floor(episodes.length / (isLimited ? 6 : 3));
  const kind = hasAddedPowerLoss(plan) ? 'power' : 'kill';
  const crash = { ...ON_SCHEDULE, ...nodeSelection(nodes), kind, shape: 'all' } as const;
  const fault: Fault = {
    ...crash,
    id: 0,
    atNs: 0,
    forNs: RESTART_NS,
    ...(restarts && { restartsWith: 'defaults' }),
  };
  const unscripted = all.findIndex(([first]) => first?.offsetNs === undefined);
  all[Math.max(unscripted, third - 1, isLimited ? afterRequired - 1 : 0)]?.push({
    fault,
    name: restarts ? RESTART : kind,
  });
  return all;
}

/** Returns the index that follows the last episode with a required action. */
function findEndOfRequired(episodes: readonly (readonly Action[])[]): number {
  return 1 + episodes.findLastIndex((each) => each.some((one) => one.isRequired));
}

/**
 * The added episodes come late, because a damaged node may stop serving. If the user has named the damage, they recur until
 * the time limit, so that each kind of file gets its turn.
 */
function addDamage(
  random: Random,
  episodes: Action[][],
  { isLimited, choices }: EpisodePlan,
  options: EpisodeOptions,
): Action[][] {
  const draw = (source: Random): Action[][] =>
    drawDamageEpisodes(source, options).map((action) => [action]);
  const all = alternateDamage(episodes, options);
  const afterRequired = findEndOfRequired(all);
  const isNamed = choices.some(({ kind }) => kind === 'corrupt');
  if (isLimited && isNamed && options.damage?.isSimulated === false)
    return all.flatMap((episode, i) =>
      i >= afterRequired && i % 2 === 1 ? [episode, ...draw(random.split(`${i}`))] : [episode],
    );
  const index = isLimited ? Math.max(afterRequired, Math.ceil(all.length / 3)) : Infinity;
  return all.toSpliced(index, 0, ...draw(random));
}

/** Gives the actions of one sequence their times, their waits and their companions. */
function layOut(
  random: Random,
  episodes: readonly (readonly Action[])[],
  precedingEpisodes: number,
  { fromNs, lengthNs, isLimited }: EpisodePlan,
  options: EpisodeOptions,
): Fault[] {
  const { variation, failoverNs, intervalNs, isTimed, settleNs } = options;
  const endNs = isLimited ? fromNs + lengthNs : Infinity;
  const deadlineNs = Math.round(
    endNs - Math.min(END_FAILOVERS * failoverNs, MAX_END_SHARE * lengthNs),
  );
  const turnNs = (endNs - fromNs) / episodes.flat().filter((each) => each.isRequired).length;
  const keepsTimes = isTimed && variation.hasBackground === true;
  const meanGapNs = Math.max(
    keepsTimes ? TIMED_GAP_NS : failoverNs * random.pick(variation.gaps),
    lengthNs / MAX_FAULTS,
  );
  const waits = !variation.skipsWaits && !keepsTimes;
  const faults: Fault[] = [];
  let atNs = fromNs;
  let episodeNs = fromNs;
  for (const [i, episode] of episodes.entries())
    for (const action of episode) {
      const { fault, isRequired, isImmediate, offsetNs } = action;
      const fit = (ns: number, share: number): number =>
        Math.round(Math.min(ns, isRequired ? share * turnNs : Infinity));
      const gapNs = ((intervalNs ?? meanGapNs) * random.between(50, 150)) / 100;
      if (faults.length === 0) atNs += fit(Math.min(gapNs, (endNs - fromNs) / 4), 2 * WAIT_SHARE);
      else if (!isImmediate) atNs += intervalNs ? Math.round(gapNs) : fit(gapNs, WAIT_SHARE);
      if (!isImmediate) episodeNs = atNs;
      else if (offsetNs !== undefined) atNs = episodeNs + offsetNs;
      const delayNs = spareLastCopy(fault, atNs, faults, fromNs, options);
      atNs += delayNs;
      const forNs = Math.min(fit(fault.forNs, FAULT_SHARE), endNs - atNs);
      const isOver = isTimed && !isRequired && atNs > fromNs + lengthNs;
      if (forNs <= 0 || isOver) return faults;
      const gap = given({
        recoveryNs:
          waits && !isImmediate
            ? fit(WAIT_FAILOVERS * failoverNs, FAULT_SHARE)
            : findRecoveryNs(fault),
        afterHandoversNs: faults.length === 0 && delayNs > 0 ? REJOIN_NS : undefined,
      });
      const due: Due =
        fault.due.type === 'preempting' ? fault.due : { type: 'after', sequence: 0, ...gap };
      const placed = {
        ...fault,
        atNs,
        forNs,
        due,
        ...(isLimited && !isRequired && !isTimed && { deadlineNs }),
        ...(isRequired && prolongStall(fault, fit(MAX_TAKEOVER_NS, FAULT_SHARE), options)),
      };
      atNs += forNs;
      if (isTimed) {
        // Only the load of the episodes makes a system busy.
        faults.push(findWait(placed, 'busy') ? withTrigger(placed, undefined) : placed);
        continue;
      }
      const busyNs = waits ? BUSY_FAILOVERS * failoverNs : 0;
      let waiting = limitTrigger(placed, (timeoutNs = busyNs) => fit(timeoutNs, WAIT_SHARE));
      if (settleNs !== undefined && !isImmediate && !isBackground(fault))
        waiting = withPrecondition(waiting, { type: 'recovered', timeoutNs: settleNs });
      if (action.seeksLeader) waiting = aimAtLeader(waiting, options);
      faults.push(...expand({ ...action, fault: waiting }, precedingEpisodes + i + 1, options));
    }
  return faults;
}

/**
 * Returns how much longer a fault must wait so that it cannot destroy the last copy of data in memory. A system that reports which nodes
 * have the data needs no wait, because the parameter `survivors` then spares them. Any other gets faults that never
 * overlap, crash only some of its nodes, and leave those of the previous fault the time to copy the data again.
 */
function spareLastCopy(
  fault: Fault,
  atNs: number,
  earlier: readonly Fault[],
  handoversEndNs: number,
  { needsRejoinTime }: EpisodeOptions,
): number {
  if (!needsRejoinTime || !killsNodes(fault)) return 0;
  const last = earlier.findLast(({ kind, shape }) => KINDS[kind].costs(shape) !== 'nothing');
  const endNs = last === undefined ? handoversEndNs : last.atNs + last.forNs;
  return endNs === 0 ? 0 : Math.max(0, endNs + REJOIN_NS - atNs);
}

/** Makes a pause or a partition that must outlast the failover wait for the real one, if other nodes can take over. */
function prolongStall(
  { kind, shape }: Fault,
  limitNs: number,
  { outlastNs, external, nodes, services, fixedLeader, isTimed }: EpisodeOptions,
): Pick<Fault, 'end'> | undefined {
  const canFailOver = nodes.length >= 3 && services === undefined && !fixedLeader;
  const isStall = KINDS[kind].leaderOutage === 'stall' && ['one', 'leader'].includes(shape);
  if (outlastNs === 0 || !external || isTimed || !canFailOver || !isStall) return undefined;
  return { end: { type: 'duration', prolongation: { limitNs, outlasts: true } } };
}

/** Sets the timeout of the fault's trigger, which is a busy system by default. */
function limitTrigger(fault: Fault, limit: (timeoutNs?: number) => number): Fault {
  const trigger = findTrigger(fault);
  if (trigger === undefined) return withTrigger(fault, { type: 'busy', timeoutNs: limit() });
  if (trigger.type === 'disk-writes' || trigger.type === 'takeover') return fault;
  return withTrigger(fault, { ...trigger, timeoutNs: limit(trigger.timeoutNs) });
}

function aimAtLeader(fault: Fault, { leaders, fixedLeader }: EpisodeOptions): Fault {
  const { kind, shape, nodes } = fault;
  const isMovable =
    nodes !== 'leader' &&
    leaders.includes(nodes[0] as string) &&
    shape !== 'all' &&
    // File damage is permanent, so it must stay on one minority.
    kind !== 'corrupt' &&
    !(kind === 'member' && fixedLeader);
  const timeoutNs = findRecoveryNs(fault) ?? 0;
  return isMovable
    ? withPrecondition(fault, { type: 'leader', candidates: leaders, timeoutNs })
    : fault;
}

function expand(
  { fault, name, offsetNs }: Action,
  number: number,
  options: EpisodeOptions,
): Fault[] {
  const part: Episode = {
    type: 'episode',
    number,
    action: name,
    ...(offsetNs !== undefined && { isScripted: true }),
  };
  const first = { ...fault, part };
  const companion: Fault = { ...first, due: { type: 'with', sequence: 0 }, waits: [] };
  if (name === PAUSED_ISOLATION)
    return [first, { ...companion, ...nodeSelection(fault.nodes), kind: 'pause' }];
  if (name !== DAMAGE_IN_OUTAGE) return [first];
  return [first, { ...companion, ...planCrash(fault, options) }];
}
