/**
 * Builds the schedules of `--nemesis fitted`, which measure time in units of the system's failover.
 *
 * A schedule consists of a few independent sequences of faults. Each has its own shapes, pace and trigger, so that one
 * run repeats a combination many times and another run leaves it out. The faults of different sequences overlap.
 */
import type { NodeName, OpName } from '../../base/operation.ts';
import type { Random } from '../../base/random.ts';
import { killsNodes, REJOIN_NS } from '../constraints.ts';
import { allLinks, linkSelection } from '../draw.ts';
import { type Fault, type MessageTypes, sortByStart } from '../fault.ts';
import { type FaultKind, KINDS, getSelector, getShapeSpec } from '../kinds.ts';
import { drawChain, drawDuplicates, drawSelectiveLosses } from './message-schedule.ts';
import { allowsShape, type FaultChoice } from '../nemesis.ts';
import type { Selection } from '../selection.ts';
import { withStrength } from './swarm.ts';

export interface FittedOptions {
  readonly durationNs: number;
  readonly failoverNs: number;
  /** The mean gap between the faults of a sequence. By default, each sequence draws its own. */
  readonly intervalNs: number | undefined;
  /** Whether the data survives the loss of all nodes at once. Otherwise, kills spare a node that has it. */
  readonly durable: boolean;
  /** Whether the system has no fault injection points and does not report which nodes have the data. */
  readonly external: boolean;
  /** Whether the nodes are real, so that the time they need to recover depends on the machine. */
  readonly real: boolean;
  /** The operations that faults may wait for. */
  readonly triggers: readonly OpName[];
  /** The messages that faults may select or wait for. Only the simulator can tell them apart. */
  readonly messageTypes?: MessageTypes | undefined;
}

type Shape = Pick<Fault, 'kind' | 'shape'>;

/** The values to draw from, with repetitions for weight. Times are in failovers. */
interface Intensity {
  readonly sequences: readonly number[];
  readonly shapes: readonly number[];
  readonly gaps: readonly number[];
  readonly lengths: readonly number[];
}

/**
 * A node that is cut off or paused matters mostly if the others replace it, so the faults of a third-party system outlast
 * its failover. The built-in store also has much shorter timeouts, and recovers quickly enough for denser faults.
 */
const EXTERNAL: Intensity = {
  sequences: [1, 2, 2],
  shapes: [1, 2, 4],
  gaps: [0.3, 0.6, 1],
  lengths: [1.3],
};
const BUILT_IN: Intensity = {
  sequences: [1, 1, 2, 3],
  shapes: [1, 1, 2, 4],
  gaps: [0.05, 0.15, 0.4],
  lengths: [0.4, 0.8, 1.1, 1.3],
};

/** The weight, within its kind, of a shape that makes a whole quorum recover from its disks. */
const RECOVERY_WEIGHT = 4;

/** How long a fault waits for the cluster to recover from the previous one, and then for its trigger. */
export const WAIT_FAILOVERS = 3;

/** Returns the faults in time order. Every shape in `choices` must be possible on these nodes. */
export function buildFittedSchedule(
  random: Random,
  choices: readonly FaultChoice[],
  nodes: readonly NodeName[],
  options: FittedOptions,
): Fault[] {
  const { messageTypes, intervalNs } = options;
  const simulated = messageTypes && { ...options, messageTypes };
  // A chain sets its own pace, so it cannot honour an interval that the user chose.
  const chain =
    simulated && intervalNs === undefined && random.split('style').chance(2, 3)
      ? drawChain(random.split('chain'), choices, nodes, simulated)
      : [];
  const rest = chain.length > 0 ? listOmitted(chain, choices, options) : choices;
  const sequences = [
    ...chain,
    ...(chain.length > 0 && rest.length === 0 ? [] : drawSequences(random, rest, nodes, options)),
    ...(simulated
      ? [
          ...drawSelectiveLosses(random.split('loss'), choices, nodes, simulated),
          drawDuplicates(random.split('duplicates'), choices, nodes, simulated),
        ]
      : [drawLoss(random.split('loss'), choices, nodes, options.durationNs)]),
  ];
  return sortByStart(
    sequences.flatMap((faults, i) => faults.map((fault) => ({ ...fault, sequence: i + 1 }))),
  );
}

/**
 * Builds the schedule of `--nemesis sweep`: one sequence that uses every shape before it repeats any. Its faults never
 * overlap, so a quorum usually goes on writing while a node falls behind.
 */
export function buildSweepSchedule(
  random: Random,
  choices: readonly FaultChoice[],
  nodes: readonly NodeName[],
  options: FittedOptions,
): Fault[] {
  if (choices.length === 0) return [];
  let unused: readonly FaultChoice[] = [];
  const nextShape = (): Shape => {
    if (unused.length === 0) unused = choices;
    const next = drawShape(random, unused);
    unused = unused.flatMap((choice) => {
      const shapes = choice.shapes.filter(
        (shape) => choice.kind !== next.kind || shape !== next.shape,
      );
      return shapes.length === 0 ? [] : [{ ...choice, shapes }];
    });
    return next;
  };
  return drawSequence(random, nextShape, nodes, options).map((fault) => ({
    ...fault,
    sequence: 1,
  }));
}

function drawSequences(
  random: Random,
  choices: readonly FaultChoice[],
  nodes: readonly NodeName[],
  options: FittedOptions,
): Fault[][] {
  const { durable, external } = options;
  // Without knowing which nodes have the data, only faults that never overlap are certain to spare a copy.
  if (external && !durable) return drawConcurrent(random, choices, nodes, options, 1);
  // A short run fits all named kinds only if more of them overlap.
  for (let count = random.pick((external ? EXTERNAL : BUILT_IN).sequences); ; count++) {
    const sequences = drawConcurrent(random, choices, nodes, options, count);
    const isComplete = listOmitted(sequences, choices, options).length === 0;
    if (isComplete || count >= listNamed(choices).length) return sequences;
  }
}

/** Returns the kinds that the verdict requires and that a random draw could omit. */
function listNamed(choices: readonly FaultChoice[]): FaultChoice[] {
  return choices.length > 1 ? choices.filter(({ asked }) => asked) : [];
}

/** A fault that is planned for the second half may be postponed beyond the end of the run, so it does not count. */
function listOmitted(
  sequences: readonly (readonly Fault[])[],
  choices: readonly FaultChoice[],
  { durationNs }: FittedOptions,
): FaultChoice[] {
  const early = sequences.flat().filter(({ atNs }) => atNs <= durationNs / 2);
  return listNamed(choices).filter(({ kind }) => !early.some((fault) => fault.kind === kind));
}

/** Deals the named kinds to the sequences. Those that must not overlap go to the first. */
function dealNamed(
  random: Random,
  choices: readonly FaultChoice[],
  count: number,
  external: boolean,
): Map<number, FaultChoice[]> {
  const named = random.shuffle(listNamed(choices));
  const isExclusive = ({ kind }: FaultChoice): boolean => external && shareState(kind);
  const ordered = [...named.filter(isExclusive), ...named.filter((each) => !isExclusive(each))];
  return Map.groupBy(ordered, (choice, i) => (isExclusive(choice) ? 1 : 1 + (i % count)));
}

/** Each sequence begins with its share of the named kinds, and then repeats those and a few other shapes. */
function drawConcurrent(
  random: Random,
  choices: readonly FaultChoice[],
  nodes: readonly NodeName[],
  options: FittedOptions,
  count: number,
): Fault[][] {
  const { external } = options;
  const intensity = external ? EXTERNAL : BUILT_IN;
  const named = dealNamed(random.split('named'), choices, count, external);
  const sequences: Fault[][] = [];
  for (let sequence = 1; sequence <= count; sequence++) {
    const free = choices.filter(
      ({ kind }) => !external || !sequences.flat().some((fault) => shareState(fault.kind, kind)),
    );
    const source = random.split(`sequence ${sequence}`);
    const length = free.length === 0 ? 0 : source.pick(intensity.shapes);
    const first = (named.get(sequence) ?? []).map((choice) => drawShape(source, [choice]));
    const others = Array.from({ length: length - first.length }, () => drawShape(source, free));
    const shapes = [...first, ...others];
    const nextShape = (): Shape => first.shift() ?? source.pick(shapes);
    sequences.push(shapes.length === 0 ? [] : drawSequence(source, nextShape, nodes, options));
  }
  return sequences;
}

/**
 * Draws a loss of messages that lasts for the whole run. An update or an election then takes several retransmissions
 * instead of one round trip, so the other faults often occur while only some nodes have seen it.
 */
function drawLoss(
  random: Random,
  choices: readonly FaultChoice[],
  nodes: readonly NodeName[],
  forNs: number,
): Fault[] {
  const shape = { kind: 'messages', shape: 'lose' } as const;
  if (!allowsShape(choices, shape) || random.chance(1, 3)) return [];
  const params = { percent: random.between(15, 35), seed: random.next() };
  return [{ ...shape, ...linkSelection(allLinks(nodes)), id: 0, atNs: 0, forNs, params }];
}

/** From outside, a node's disk has one setting at a time, which overlapping faults would overwrite. */
function shareState(...kinds: readonly FaultKind[]): boolean {
  return kinds.every((kind) => KINDS[kind].diskAccess !== undefined);
}

function drawSequence(
  random: Random,
  nextShape: () => Shape,
  nodes: readonly NodeName[],
  { durationNs, failoverNs, intervalNs, durable, external, real, triggers }: FittedOptions,
): Fault[] {
  const { gaps, lengths } = external ? EXTERNAL : BUILT_IN;
  const recovery = real && { recoveryNs: WAIT_FAILOVERS * failoverNs };
  const meanGapNs = intervalNs ?? failoverNs * random.pick(gaps);
  const meanLengthNs = failoverNs * random.pick(lengths);
  const strength = random.pick([0.4, 1, 1.5]);
  const trigger = triggers.length > 0 &&
    random.chance(1, 2) && { after: random.pick(triggers), waitNs: WAIT_FAILOVERS * failoverNs };
  const faults: Fault[] = [];
  for (let atNs = 0; ;) {
    const gapNs = Math.round((meanGapNs * random.between(50, 150)) / 100);
    const shape = nextShape();
    // A node that has lost its memory or its membership needs time to copy the data before another one may be killed.
    const rejoinNs = external && !durable && killsNodes(shape) ? REJOIN_NS : 0;
    atNs += faults.length === 0 ? Math.min(gapNs, durationNs / 4) : gapNs + rejoinNs;
    const drawn = getSelector(shape, external)?.(random, nodes) as Selection;
    // A crash matters most if the node returns before the others have noticed, so most crashes are brief.
    const needsTime = getShapeSpec(shape)?.rolling ?? (external && shape.kind === 'partition');
    const isBrief = killsNodes(shape) && !needsTime && random.chance(2, 3);
    const percent = isBrief ? random.between(1, 15) : random.between(77, 130);
    const forNs = Math.min(Math.round((meanLengthNs * percent) / 100), durationNs - atNs);
    if (forNs <= 0) return faults;
    const params = {
      ...drawn.params,
      ...(KINDS[shape.kind].usesRandomness && { seed: random.next() }),
      ...(durable && 'survivors' in drawn.params && { survivors: 0 }),
    };
    const fault = { ...shape, ...drawn, id: 0, atNs, forNs, params, ...trigger };
    faults.push({ ...withStrength(fault, strength), ...recovery });
    atNs += forNs;
  }
}

function drawShape(random: Random, choices: readonly FaultChoice[]): Shape {
  const { kind, shapes } = pickWeighted(random, choices, (choice) => KINDS[choice.kind].weight);
  const weigh = (shape: string): number =>
    getShapeSpec({ kind, shape })?.onlyByName ? RECOVERY_WEIGHT : 1;
  return { kind, shape: pickWeighted(random, shapes, weigh) };
}

function pickWeighted<T>(random: Random, items: readonly T[], weigh: (item: T) => number): T {
  return random.pick(items.flatMap((item) => Array<T>(weigh(item)).fill(item)));
}
