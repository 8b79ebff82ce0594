/**
 * Draws the episodes that inject a fault while the system is still dealing with the previous one. Independent draws
 * rarely do that, because they choose another node and wait for the cluster to recover.
 */
import type { NodeName } from '../../base/operation.ts';
import type { Random } from '../../base/random.ts';
import { UserError } from '../../base/user-error.ts';
import { killsNodes } from '../constraints.ts';
import { type Fault, type FaultKind, withHealing } from '../fault.ts';
import { type Due, ON_SCHEDULE } from '../timing.ts';
import { findWait, withTrigger } from '../timing-access.ts';
import { listDataNodes } from '../groups.ts';
import { allowsShape, type FaultChoice, formatChoice } from '../nemesis.ts';
import { retarget } from '../retarget.ts';
import { drawFault } from './episode-faults.ts';
import { type EpisodeOptions, WAIT_FAILOVERS } from './episode-options.ts';

interface Draw extends EpisodeOptions {
  readonly random: Random;
  readonly choices: readonly FaultChoice[];
  readonly target: NodeName;
}

export interface Recoveries {
  /** A fault that lasts for all episodes. */
  readonly background: Omit<Fault, 'atNs' | 'forNs'> | undefined;
  /** Each fault of an episode but the first is due as soon as the previous one has been healed. */
  drawEpisode(): Fault[];
}

/** The kinds that a node must recover from, with repetitions for weight. Recovery from a crash runs the most code. */
const KINDS_BY_WEIGHT: readonly FaultKind[] = [
  'kill',
  'kill',
  'power',
  'power',
  'partition',
  'pause',
  'disk',
];
const SLOW_DISK = { kind: 'disk', shape: 'slow' } as const;
/** A long fault leaves the node with much to catch up on. */
const STYLE = { lengths: [1.2], strength: 1 };

/**
 * How many failovers a fault waits for its node to serve an update again. The short waits end during recovery or
 * catch-up, whose durations are unknown, and the long ones end when the node has just rejoined.
 */
const WAITS = [0.03, 0.1, 0.3, 1, WAIT_FAILOVERS, WAIT_FAILOVERS];

/** Chooses the node, preferably one that stores data. Throws a `UserError` if a fault that the user named does not suit it. */
export function planRecoveries(
  random: Random,
  allowed: readonly FaultChoice[],
  options: EpisodeOptions,
): Recoveries | undefined {
  const { services, durable } = options;
  const nodes = services?.groups.flat() ?? options.nodes;
  const usable = allowed.flatMap((choice) => restrictToOneNode(choice, nodes));
  if (usable.length === 0) return undefined;
  // A slow disk prolongs recovery and the time for which data is unsynced. Other disk faults would overwrite its setting.
  const withoutDisk = usable.filter(({ kind }) => kind !== 'disk');
  const canBeSlow = durable && allowsShape(allowed, SLOW_DISK) && withoutDisk.length > 0;
  const isNamed = allowed.some(({ kind, shapesNamed }) => kind === 'disk' && shapesNamed);
  const isSlow =
    canBeSlow && (random.chance(1, 2) || (isNamed && withoutDisk.length === usable.length));
  const target = random.pick(services === undefined ? nodes : listDataNodes(services));
  const draw = { ...options, random, choices: isSlow ? withoutDisk : usable, nodes, target };
  const params = { delayMs: random.between(20, 200) };
  return {
    background: isSlow
      ? { ...ON_SCHEDULE, ...SLOW_DISK, id: 0, nodes: [target], links: [], params }
      : undefined,
    drawEpisode: () =>
      (random.chance(1, 4) && drawElection(draw)) ||
      (random.chance(1, 2) && drawUnsyncedRecovery(draw)) ||
      drawRecovery(draw),
  };
}

function restrictToOneNode(choice: FaultChoice, nodes: readonly NodeName[]): FaultChoice[] {
  const { kind, asked } = choice;
  const shapes = choice.shapes.filter((shape) =>
    kind === 'disk' ? shape !== 'slow' : shape === (nodes.length === 1 ? 'all' : 'one'),
  );
  if (KINDS_BY_WEIGHT.includes(kind) && shapes.length > 0) return [{ ...choice, shapes }];
  if (!asked || kind === 'disk') return [];
  throw new UserError(
    `--nemesis combined cannot use ${formatChoice(choice)}.`,
    'Choose among kill, power, partition, pause and disk, in shapes that affect one node.',
  );
}

/** Draws two or three faults of the target. */
function drawRecovery(draw: Draw): Fault[] {
  const { random, failoverNs } = draw;
  const length = random.between(2, 3);
  return Array.from({ length }, (_, i) => {
    const fault = withHealing(drawOnTarget(draw, true), { awaitsRestart: i === length - 1 });
    return i === 0 ? fault : withTimeout(fault, Math.round(failoverNs * random.pick(WAITS)));
  });
}

/**
 * Draws a kill, after which the node recovers from its page cache, and a power loss once it serves updates again. That
 * discards whatever its recovery read but did not sync.
 */
function drawUnsyncedRecovery(draw: Draw): Fault[] | undefined {
  const steps = ['kill', 'power'].map((name) => draw.choices.filter(({ kind }) => kind === name));
  if (steps.some((choices) => choices.length === 0)) return undefined;
  return steps.map((choices, i) => {
    const fault = withHealing(drawOnTarget({ ...draw, choices }, true), { awaitsRestart: i > 0 });
    return withTimeout(fault, WAIT_FAILOVERS * draw.failoverNs);
  });
}

/** Draws a fault of the leader, and one of its successor as soon as an update shows that the election is over. */
function drawElection(draw: Draw): Fault[] | undefined {
  const { hasLeader, durable, nodes, failoverNs } = draw;
  // Two nodes are affected, so they must not both lose their data. A disk fault need not cause an election.
  const choices = draw.choices.filter(
    ({ kind }) => kind !== 'disk' && (durable || !killsNodes({ kind, shape: 'one' })),
  );
  if (!hasLeader || nodes.length < 3 || choices.length === 0) return undefined;
  const drawOnLeader = (): Fault => ({
    ...drawOnTarget({ ...draw, choices }, false),
    nodes: 'leader',
    links: [],
  });
  // The delay keeps a response that was already on its way from being mistaken for the end of the election.
  const due: Due = { type: 'preempting', sequence: 0, afterNs: Math.round(failoverNs / 10) };
  return [
    { ...drawOnLeader(), forNs: Math.round(1.5 * failoverNs) },
    withTimeout({ ...drawOnLeader(), due }, WAIT_FAILOVERS * failoverNs),
  ];
}

/** Draws a fault of the target that follows a successful update, which the target may still be processing. */
function drawOnTarget(draw: Draw, onNode: boolean): Fault {
  const { random, choices, target, failoverNs, triggers } = draw;
  const { kind, shapes } = random.pick(
    KINDS_BY_WEIGHT.flatMap((each) => choices.filter((choice) => choice.kind === each)),
  );
  const fault = drawFault(random, { kind, shape: random.pick(shapes) }, STYLE, draw);
  if (triggers.length === 0) return retarget(fault, target);
  const update = { type: 'operation', name: random.pick(triggers), timeoutNs: failoverNs } as const;
  return retarget(withTrigger(fault, { ...update, ...(onNode && { onNode }) }), target);
}

/** Limits the wait for the fault's update or, if the workload has none, for a busy system. */
function withTimeout(fault: Fault, timeoutNs: number): Fault {
  return withTrigger(fault, { ...(findWait(fault, 'operation') ?? { type: 'busy' }), timeoutNs });
}
