/**
 * Builds the schedules of `--nemesis combined`, which inject a fault while the system is still dealing with the previous
 * one. Independent draws rarely do that, because they choose another node and wait for the cluster to recover.
 */
import type { NodeName } from '../../base/operation.ts';
import type { Random } from '../../base/random.ts';
import { UserError } from '../../base/user-error.ts';
import { killsNodes, REJOIN_NS } from '../constraints.ts';
import type { Fault, FaultKind } from '../fault.ts';
import { type FittedOptions, WAIT_FAILOVERS } from './fitted-schedule.ts';
import { listDataNodes, type NodeGroups } from '../groups.ts';
import { getSelector } from '../kinds.ts';
import { allowsShape, type FaultChoice, formatChoice } from '../nemesis.ts';
import { retarget } from '../retarget.ts';
import type { Selection } from '../selection.ts';

export interface CombinedOptions extends FittedOptions {
  /** If there are services, the faults are aimed at one of them, preferably at one that stores data. */
  readonly services?: NodeGroups | undefined;
  readonly hasLeader: boolean;
}

interface Draw extends CombinedOptions {
  readonly random: Random;
  readonly choices: readonly FaultChoice[];
  readonly nodes: readonly NodeName[];
  readonly target: NodeName;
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

/**
 * How many failovers a fault waits for its node to serve an update again. The short waits end during recovery or
 * catch-up, whose durations are unknown, and the long ones end when the node has just rejoined.
 */
const WAITS = [0.03, 0.1, 0.3, 1, WAIT_FAILOVERS, WAIT_FAILOVERS];

/** Returns the faults in time order. Throws a `UserError` if a fault that the user named cannot be combined. */
export function buildCombinedSchedule(
  random: Random,
  allowed: readonly FaultChoice[],
  members: readonly NodeName[],
  options: CombinedOptions,
): Fault[] {
  const { durationNs, services, durable } = options;
  const nodes = services?.groups.flat() ?? members;
  const candidates = services === undefined ? nodes : listDataNodes(services);
  const usable = allowed.flatMap((choice) => restrictToOneNode(choice, nodes));
  if (usable.length === 0) return [];
  // A slow disk prolongs recovery and the time for which data is unsynced. Other disk faults would overwrite its setting.
  const withoutDisk = usable.filter(({ kind }) => kind !== 'disk');
  const canBeSlow = durable && allowsShape(allowed, SLOW_DISK) && withoutDisk.length > 0;
  const isNamed = allowed.some(({ kind, shapesNamed }) => kind === 'disk' && shapesNamed);
  const isSlow =
    canBeSlow && (random.chance(1, 2) || (isNamed && withoutDisk.length === usable.length));
  const choices = isSlow ? withoutDisk : usable;
  const draw = { ...options, random, choices, nodes, target: random.pick(candidates) };
  const params = { delayMs: random.between(20, 200) };
  const slowDisk = { ...SLOW_DISK, nodes: [draw.target], links: [], params, sequence: 2 };
  const background = isSlow ? [{ ...slowDisk, atNs: 0, forNs: durationNs, id: 0 }] : [];
  return [...background, ...drawSequence(draw)];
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

function drawSequence(draw: Draw): Fault[] {
  const { random, durationNs, failoverNs, intervalNs, durable, external, real } = draw;
  const faults: Fault[] = [];
  const gapNs = intervalNs ?? Math.round(failoverNs / 2);
  for (let atNs = Math.min(gapNs, durationNs / 4); ; atNs += gapNs) {
    const group =
      (random.chance(1, 4) && drawElection(draw)) ||
      (random.chance(1, 2) && drawUnsyncedRecovery(draw)) ||
      drawRecovery(draw);
    for (const [i, fault] of group.entries()) {
      const forNs = Math.min(fault.forNs, durationNs - atNs);
      if (forNs <= 0) return faults;
      const recovery = real && i === 0 && { recoveryNs: WAIT_FAILOVERS * failoverNs };
      faults.push({ ...fault, ...recovery, atNs, forNs, sequence: 1 });
      atNs += forNs;
    }
    if (external && !durable && group.some(killsNodes)) atNs += REJOIN_NS;
  }
}

/** Draws two or three faults of the target. Each is due as soon as the previous one has been healed. */
function drawRecovery(draw: Draw): Fault[] {
  const { random, failoverNs } = draw;
  const length = random.between(2, 3);
  return Array.from({ length }, (_, i) => {
    const fault = { ...drawFault(draw), afterOnNode: true, awaitsRestart: i === length - 1 };
    if (i === 0) return fault;
    return { ...fault, waitNs: Math.round(failoverNs * random.pick(WAITS)) };
  });
}

/**
 * Draws a kill, after which the node recovers from its page cache, and a power loss once it serves updates again. That
 * discards whatever its recovery read but did not sync.
 */
function drawUnsyncedRecovery(draw: Draw): Fault[] | undefined {
  const steps = ['kill', 'power'].map((name) => draw.choices.filter(({ kind }) => kind === name));
  if (steps.some((choices) => choices.length === 0)) return undefined;
  return steps.map((choices, i) => ({
    ...drawFault({ ...draw, choices }),
    afterOnNode: true,
    awaitsRestart: i > 0,
    waitNs: WAIT_FAILOVERS * draw.failoverNs,
  }));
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
    ...drawFault({ ...draw, choices }),
    nodes: 'leader',
    links: [],
  });
  // The delay keeps a response that was already on its way from being mistaken for the end of the election.
  const preemptsAfterNs = Math.round(failoverNs / 10);
  return [
    { ...drawOnLeader(), forNs: Math.round(1.5 * failoverNs) },
    { ...drawOnLeader(), preemptsAfterNs, waitNs: WAIT_FAILOVERS * failoverNs },
  ];
}

/** Draws a fault of the target that follows a successful update, which the target may still be processing. */
function drawFault(draw: Draw): Fault {
  const { random, choices, nodes, target, failoverNs, triggers, durable, external } = draw;
  const { kind, shapes } = random.pick(
    KINDS_BY_WEIGHT.flatMap((each) => choices.filter((choice) => choice.kind === each)),
  );
  const shape = { kind, shape: random.pick(shapes) };
  const drawn = getSelector(shape, external)?.(random, nodes) as Selection;
  // A long fault leaves the node with much to catch up on, and a brief crash ends before the others have noticed it.
  const isBrief = killsNodes(shape) && random.chance(3, 4);
  const forNs = Math.round(
    (failoverNs * (isBrief ? random.between(1, 15) : random.between(100, 150))) / 100,
  );
  const params = {
    ...drawn.params,
    ...(durable && 'survivors' in drawn.params && { survivors: 0 }),
  };
  const trigger = triggers.length > 0 && { after: random.pick(triggers), waitNs: failoverNs };
  return retarget({ ...shape, ...drawn, ...trigger, id: 0, atNs: 0, forNs, params }, target);
}
