/**
 * Builds the handovers of a plain run, which move the majority from one set of nodes to the next.
 *
 * Each handover cuts off the next minority in a ring of the nodes, and reconnects the previous one. Consecutive
 * majorities thus share as few nodes as possible. The shared node alone has the newest writes, so it usually becomes the
 * leader. It is always in the next minority, so the schedule follows the leader without asking for it.
 */
import type { NodeName } from '../../base/operation.ts';
import type { Random } from '../../base/random.ts';
import { allLinks, cut, inOrder, linkSelection, minority } from '../draw.ts';
import type { Fault, Handover } from '../fault.ts';
import type { FaultKind } from '../kinds.ts';
import { type CompanionOptions, Companions } from './handover-companions.ts';

export interface HandoverOptions extends CompanionOptions {
  /** The nodes other than the replicas that lose their links to a replica that is cut off. */
  readonly bystanders: readonly NodeName[];
  readonly failoverNs: number;
  /** The time that one stall must last, so that the system's leases and timeouts expire. */
  readonly outlastNs: number;
  readonly awaitsRead: boolean;
  readonly delaysLinks: boolean;
  /** Whether the quorum follows the membership, so that a majority would lose it in the next handover. */
  readonly dynamicQuorum?: boolean;
}

/** The part of a run that the handovers fill. */
interface Period {
  readonly fromNs: number;
  readonly toNs: number;
}

const SEQUENCE = 1;
/** The least duration of a handover, its limit, and its least duration if the old leader may still serve, in failovers. */
const MIN_FAILOVERS = 0.25;
const MAX_FAILOVERS = 3;
const HOLD_FAILOVERS = 1.5;
/** A node may need a state transfer to rejoin, however short the failover is. */
const MIN_SETTLE_NS = 30e9;
/** The load that precedes the first fault. */
const LEAD_NS = 300e6;
/** The share of the period that has message loss but no partition. */
const OPENING_SHARE = 0.2;
/** Every third handover waits for up to this many updates, so that the next one interrupts a burst. */
const MAX_UPDATES = 20;

/** Returns the kinds that the handovers inject themselves. The others need a schedule of their own. */
export function listHandoverKinds({ data }: HandoverOptions): FaultKind[] {
  const kinds: FaultKind[] = ['partition', 'pause', 'kill', 'disconnect', 'messages'];
  return data === 'disk' ? [...kinds, 'power'] : kinds;
}

export function buildHandoverSchedule(
  random: Random,
  kinds: readonly FaultKind[],
  { fromNs, toNs }: Period,
  options: HandoverOptions,
): Fault[] {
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
    ...linkSelection(allLinks(options.replicas)),
    id: 0,
    kind,
    shape,
    params: { ...params, seed: random.next() },
    atNs,
    forNs: endNs - atNs,
  });
  // A copy of a message may then arrive after its sender has been deposed.
  const staleMs = Math.round((2 * options.failoverNs) / 1e6);
  // Lost messages cause retransmissions, and delays keep updates and elections half done when a fault starts.
  const messages = [
    onLinks('messages', 'lose', { percent: 15 }, leadNs, startNs),
    onLinks('messages', 'repeat', { percent: 20, delayMs: 50 }, middleNs, startNs),
    onLinks('messages', 'repeat', { percent: 10, delayMs: staleMs }, startNs, toNs),
    onLinks('messages', 'reorder', { percent: 30, delayMs: 20 }, middleNs, toNs),
  ];
  const delay = onLinks('link', 'delay', { delayMs: 8, jitterMs: 8 }, middleNs, toNs);
  const companions = new Companions(kinds, options);
  return [
    ...(hasMessages ? messages : []),
    ...(options.delaysLinks ? [delay] : []),
    ...companions
      .listPreceding()
      .map((fault) => ({ ...fault, id: 0, atNs: startNs, sequence: SEQUENCE })),
    ...drawHandovers(random, companions, { fromNs: startNs, toNs }, options),
  ];
}

/** Draws more handovers than can usually start in the period. The others expire at its end. */
function drawHandovers(
  random: Random,
  companions: Companions,
  { fromNs, toNs }: Period,
  { replicas, bystanders, failoverNs, outlastNs, data, awaitsRead, dynamicQuorum }: HandoverOptions,
): Fault[] {
  const ring = random.shuffle(replicas);
  const size = minority(ring.length);
  const at = (position: number): NodeName => ring[position % ring.length] as NodeName;
  const minNs = Math.round(MIN_FAILOVERS * failoverNs);
  const longNs = Math.round(1.2 * outlastNs);
  const limitNs = Math.round(Math.max(MAX_FAILOVERS * failoverNs, longNs + failoverNs));
  const deadlineNs = Math.round(toNs - failoverNs / 2);
  // The first handovers give each kind its turn, so they share even a short period and never expire.
  const required = Math.max(1, companions.firstTurns.length);
  const shareNs = Math.round((toNs - fromNs) / required);
  // From the third handover on, the leader is among the nodes that are cut off.
  const longIndex = shareNs > 2 * longNs ? 3 : required - 1;
  const length = Math.max(required, Math.ceil((deadlineNs - fromNs) / minNs));
  return Array.from({ length }, (_, i) => {
    const cutOff = inOrder(
      Array.from({ length: size }, (_, k) => at(i * size + k)),
      replicas,
    );
    const others = [...replicas.filter((node) => !cutOff.includes(node)), ...bystanders];
    const isBusy = i % 3 === 2;
    const handover: Handover = {
      // After a single update, the nodes that are cut off can have the longer logs.
      updates: isBusy ? random.between(2, MAX_UPDATES) : 1,
      ...(awaitsRead && { awaitsRead }),
      ...(data === 'memory' && { awaitsCopies: true }),
      minNs: Math.max(minNs, i === longIndex ? longNs : 0),
      holdNs: Math.round(HOLD_FAILOVERS * failoverNs),
      ...(dynamicQuorum && { settleNs: Math.max(MIN_SETTLE_NS, limitNs) }),
    };
    const forNs = i < required ? Math.min(limitNs, shareNs) : limitNs;
    const timing = {
      id: 0,
      atNs: fromNs + i * minNs,
      sequence: SEQUENCE,
      ...(i >= required && { deadlineNs }),
    };
    const partition = {
      ...linkSelection(cut(cutOff, others), cutOff),
      kind: 'partition',
      shape: 'majority',
    } as const;
    const turn = { index: i, isBusy, cutOff, shared: at((i + 1) * size), forNs };
    return [
      { ...partition, ...timing, forNs, handover, ...(i >= required && { recoveryNs: limitNs }) },
      ...companions.draw(random, turn).map((fault): Fault => {
        // A deposed leader first appends the updates that it cannot replicate.
        const delayNs = fault.kind === 'pause' ? Math.round(minNs / 4) : 0;
        return { ...fault, ...timing, atNs: timing.atNs + delayNs, accompanies: true };
      }),
    ];
  }).flat();
}
