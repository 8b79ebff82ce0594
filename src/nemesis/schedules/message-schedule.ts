/**
 * Draws the faults of messages that accompany episodes. Most depend on their types, which only the simulator can tell apart.
 *
 * A step of a protocol, such as a vote or a view change, lasts about a millisecond, so a fault that starts at a random
 * time almost never interrupts it. These faults wait for the step instead, or prolong it by losing its messages.
 */
import type { NodeName } from '../../base/operation.ts';
import type { Random } from '../../base/random.ts';
import { allLinks, linkSelection } from '../draw.ts';
import type { Fault, MessageTypes } from '../fault.ts';
import { type Due, type MessageTrigger, type MessageWait, ON_SCHEDULE } from '../timing.ts';
import { getSelector } from '../kinds.ts';
import { allowsShape, type FaultChoice } from '../nemesis.ts';
import type { Selection } from '../selection.ts';
import type { EpisodeOptions } from './episode-options.ts';

interface MessageScheduleOptions {
  readonly durationNs: number;
  readonly failoverNs: number;
  readonly durable: boolean;
  readonly messageTypes: MessageTypes;
}

type Shape = Pick<Fault, 'kind' | 'shape'>;

const ISOLATE: Shape = { kind: 'partition', shape: 'one' };
const PAUSE: Shape = { kind: 'pause', shape: 'one' };
const KILL: Shape = { kind: 'kill', shape: 'one' };
const LOSE: Shape = { kind: 'messages', shape: 'lose' };
const REPEAT: Shape = { kind: 'messages', shape: 'repeat' };

/** A node that is killed in a chain restarts at once, before the others suspect it. */
const KILL_NS = 1e6;

/** Returns sequences of faults: a chain with its kills, if the seed has one, and those that last for the whole run. */
export function drawMessageFaults(
  random: Random,
  { choices, lengthNs }: { readonly choices: readonly FaultChoice[]; readonly lengthNs: number },
  options: EpisodeOptions,
): Record<'chains' | 'background', Fault[][]> {
  const { variation, nodes, messageTypes, intervalNs } = options;
  if (!variation.disturbsMessages) return { chains: [], background: [] };
  if (messageTypes === undefined)
    return { chains: [], background: [drawLoss(random, choices, nodes, lengthNs)] };
  const simulated = { ...options, messageTypes, durationNs: lengthNs };
  // A chain sets its own pace, so it cannot honour an interval that the user chose.
  const hasChain = intervalNs === undefined && random.chance(2, 3);
  return {
    chains: hasChain ? drawChain(random, choices, nodes, simulated) : [],
    background: [
      ...drawSelectiveLosses(random, choices, nodes, simulated),
      drawDuplicates(random, choices, nodes, simulated),
    ],
  };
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
  if (!allowsShape(choices, LOSE) || random.chance(1, 3)) return [];
  const params = { percent: random.between(15, 35), seed: random.next() };
  return [
    { ...ON_SCHEDULE, ...LOSE, ...linkSelection(allLinks(nodes)), id: 0, atNs: 0, forNs, params },
  ];
}

/**
 * Draws a chain of partitions or pauses, each of which replaces the previous one when a message of one type is
 * delivered. The node that has just been elected, or has just learned a decision, is then cut off, and the one that
 * missed it returns. In some chains, the node at the other end of the message crashes at the same moment.
 *
 * Returns the faults as two sequences, or none if `choices` has no suitable shape.
 */
function drawChain(
  random: Random,
  choices: readonly FaultChoice[],
  nodes: readonly NodeName[],
  { durationNs, failoverNs, durable, messageTypes }: MessageScheduleOptions,
): Fault[][] {
  const partitions = (choices.find(({ kind }) => kind === 'partition')?.shapes ?? [])
    .filter((shape) => shape !== 'restart')
    .map((shape): Shape => ({ kind: 'partition', shape }));
  const shapes = random
    .pick([[ISOLATE], [ISOLATE], partitions, [PAUSE], [PAUSE], [ISOLATE, PAUSE]])
    .filter((shape) => allowsShape(choices, shape));
  if (shapes.length === 0) return [];
  const message = drawTrigger(random, messageTypes);
  const otherEnd = message.target === 'sender' ? 'receiver' : 'sender';
  const hasKills = random.chance(1, 2) && allowsShape(choices, KILL);
  const lengthNs = Math.round(failoverNs * random.pick([1.2, 1.6]));
  const meanDelayNs = failoverNs * random.pick([0.05, 0.2, 0.5]);
  const select = (shape: Shape): Selection => getSelector(shape)?.(random, nodes) as Selection;
  const chain: Fault[] = [];
  const kills: Fault[] = [];
  for (
    let atNs = Math.round(Math.min(failoverNs / 2, durationNs / 4));
    atNs < durationNs;
    atNs += Math.ceil(lengthNs / 2)
  ) {
    const shape = random.pick(shapes);
    const fault = {
      ...ON_SCHEDULE,
      ...shape,
      ...select(shape),
      id: 0,
      atNs,
      forNs: Math.min(lengthNs, durationNs - atNs),
    };
    // The first fault provokes the messages that the next one waits for.
    if (chain.length === 0) {
      chain.push(fault);
      continue;
    }
    const afterNs = Math.round((meanDelayNs * random.between(0, 200)) / 100);
    const due: Due = { type: 'preempting', sequence: 0, afterNs };
    const wait: MessageWait = { type: 'message', message, timeoutNs: lengthNs - afterNs };
    chain.push({ ...fault, due, waits: [wait] });
    if (hasKills)
      kills.push({
        ...ON_SCHEDULE,
        ...KILL,
        ...select(KILL),
        ...(durable && { params: { survivors: 0 } }),
        id: 0,
        atNs: kills.length === 0 ? (chain[0] as Fault).atNs + afterNs : atNs,
        forNs: Math.min(KILL_NS, durationNs - atNs),
        due,
        waits: [{ ...wait, message: { ...message, target: otherEnd } }],
      });
  }
  return [chain, kills];
}

/** Prefers the messages of recovery, which are the least frequent. A delay lets the protocol take a few more steps. */
function drawTrigger(random: Random, { requests, recovery }: MessageTypes): MessageTrigger {
  const type = random.pick(recovery.length > 0 && random.chance(2, 3) ? recovery : requests);
  const target = random.pick(['sender', 'receiver'] as const);
  if (random.chance(1, 2)) return { type, target };
  return { type, target, delayNs: 1e5 * 2 ** random.between(2, 10) };
}

/**
 * Draws losses that cover most of the run and spare heartbeats, so they can be heavy without causing a failover. Many
 * updates are then known to only some nodes whenever another fault starts. Returns one sequence per class of messages.
 */
function drawSelectiveLosses(
  random: Random,
  choices: readonly FaultChoice[],
  nodes: readonly NodeName[],
  { durationNs, failoverNs, messageTypes: { requests, recovery } }: MessageScheduleOptions,
): Fault[][] {
  if (!allowsShape(choices, LOSE)) return [];
  const draw = (messageTypes: readonly string[], percent: number): Fault[] => {
    if (percent === 0 || messageTypes.length === 0) return [];
    const byType = random.chance(1, 2);
    const periodNs = Math.ceil(failoverNs * random.pick([0.4, 1.2]));
    // Some periods have no loss, so that the cluster still makes progress.
    return Array.from({ length: Math.ceil(durationNs / periodNs) }, (_, i) => ({
      ...ON_SCHEDULE,
      ...LOSE,
      ...linkSelection(allLinks(nodes)),
      id: 0,
      atNs: i * periodNs,
      forNs: Math.min(periodNs, durationNs - i * periodNs),
      params: { percent, seed: random.next(), ...(byType && { byType: 1 }) },
      messageTypes,
    })).filter(() => random.chance(3, 4));
  };
  return [
    draw(requests, random.pick([0, 0, 35, 50, 70])),
    draw(recovery, random.pick([0, 0, 20, 35])),
  ];
}

/** In some runs, draws duplicates that arrive up to a failover late, and so may outlive their sender's term or view. */
function drawDuplicates(
  random: Random,
  choices: readonly FaultChoice[],
  nodes: readonly NodeName[],
  { durationNs, failoverNs, messageTypes: { requests, recovery } }: MessageScheduleOptions,
): Fault[] {
  if (!allowsShape(choices, REPEAT) || random.chance(4, 5)) return [];
  const delayMs = Math.ceil((failoverNs / 1e6) * random.pick([0.01, 0.1, 1]));
  const params = { percent: 20, delayMs, seed: random.next() };
  const messageTypes = [...requests, ...recovery];
  return [
    {
      ...ON_SCHEDULE,
      ...REPEAT,
      ...linkSelection(allLinks(nodes)),
      id: 0,
      atNs: 0,
      forNs: durationNs,
      params,
      messageTypes,
    },
  ];
}
