/**
 * The network of a simulated cluster: ordered connections between pairs of nodes, with every link and message fault
 * that real clusters support.
 *
 * Frame faults use the same definitions as the link proxy. Packet faults are masked by TCP: a lost packet is
 * retransmitted after a timeout and blocks everything behind it. A link that is silent for too long is closed and
 * re-established, which loses the data in flight.
 */
import { MAX_NODES, nodeId, nodeName } from '../../base/node-name.ts';
import type { NodeId, NodeName } from '../../base/operation.ts';
import type { Random } from '../../base/random.ts';
import type { Injection, Link } from '../../nemesis/fault.ts';
import { sampleDelayMs } from '../../nemesis/distribution.ts';
import { onLink } from '../../nemesis/kinds.ts';
import {
  type ActiveEffect,
  activate,
  count,
  type PacketEffect,
} from '../../nemesis/link-effects.ts';
import type { SimConditions } from '../../runner/plan/sim-conditions.ts';
import { oneWayMs, type Regions } from '../../cluster/regions/regions.ts';
import { isBatch } from './link-limits.ts';
import { getMessageType, type NetworkModel, Network } from './network.ts';

/** The multiplier that maps a link to an index, `from · STRIDE + to`. It equals the maximum number of nodes. */
const STRIDE = MAX_NODES;
/** A link is closed after `SILENCE_US` without traffic, and redialled within `REDIAL_US`. */
const SILENCE_US = 400_000;
const REDIAL_US = 250_000;
/** The range of times in µs to reconnect after a reset, when the link is redialled immediately. */
const RECONNECT_US: readonly [number, number] = [300, 3_000];
/** TCP's initial retransmission timeout in µs, which doubles with each attempt. */
const RTO_US = 200_000;
/** The maximum number of TCP retransmissions to model. A link times out and is closed before it reaches this limit. */
const MAX_RETRANSMISSIONS = 6;

interface ActivePackets extends ActiveEffect<PacketEffect> {
  /** The number of packets that remain to be lost in the current burst. */
  left: number;
}

interface ActiveFrames extends ActiveEffect {
  readonly messageTypes: Injection['messageTypes'];
  /** For a fault with `byType`, whether it affects each type that it has seen on this link. */
  readonly byType: Map<string, boolean> | undefined;
}

interface LinkFaults {
  readonly frames: ActiveFrames[];
  readonly packets: ActivePackets[];
}

/** An active fault. */
interface AppliedFault {
  readonly links: readonly Link[];
  readonly counters: Record<string, number>;
  readonly sinceUs: number;
}

export interface FaultyNetworkOptions {
  readonly conditions: SimConditions;
  readonly regions?: Regions | undefined;
  readonly random: Random;
  /** The scale factor of the link timers. */
  readonly scale: number;
  /** Returns a message's size on the wire in bytes. */
  readonly sizeOf: (message: unknown) => number;
  readonly nowUs: () => number;
}

/** A rate-limited link drops the messages that would wait longer than this, so that its backlog does not outlast the fault. */
const MAX_BACKLOG_US = 1_000_000;

export class FaultyNetwork implements NetworkModel {
  readonly #options: FaultyNetworkOptions;
  readonly #random: Random;
  readonly #delays: Network;
  readonly #linkFaults = new Map<number, LinkFaults>();
  readonly #applied = new Map<number, AppliedFault>();
  /** The time until which each reconnecting link drops all messages. */
  readonly #downUntil = new Map<number, number>();
  /** The time until which each link is blocked by a TCP retransmission. */
  readonly #resendUntil = new Map<number, number>();
  readonly #busyUntil = new Map<number, number>();
  /** The arrival time of the last message's duplicate, if there is one. */
  #copyUs: number | undefined;

  constructor(options: FaultyNetworkOptions) {
    const { us, slow, slowFactor } = options.conditions.link;
    const model = { minUs: us[0], spanUs: us[1], slow, slowFactor, ordered: true };
    this.#delays = new Network(STRIDE, model, options.random.split('delays'));
    this.#options = options;
    this.#random = options.random.split('links');
  }

  arrival(from: NodeId, to: NodeId, nowUs: number, message: unknown): number | undefined {
    this.#copyUs = undefined;
    const { conditions, sizeOf } = this.#options;
    const maxBytes = conditions.limits?.messageBytes;
    if (maxBytes !== undefined && isBatch(message) && sizeOf(message) > maxBytes) return undefined;
    const link = from * STRIDE + to;
    if (this.#downUntil.size > 0 && nowUs < (this.#downUntil.get(link) ?? 0)) return undefined;
    const faults = this.#linkFaults.get(link);
    if (faults === undefined)
      return this.#delays.arrival(from, to, nowUs + this.#regionDelayUs(from, to));
    if (this.#isPartitioned(faults)) return undefined;
    return this.#throughFrames(faults, link, nowUs, message);
  }

  repeatArrival(): number | undefined {
    return this.#copyUs;
  }

  /** Returns whether a message may be delivered now, which is false if its link was cut while it was in flight. */
  passes(from: NodeId, to: NodeId): boolean {
    const faults = this.#linkFaults.get(from * STRIDE + to);
    return faults === undefined || !this.#isPartitioned(faults);
  }

  /** Applies a fault. Returns false if it is not a link or message fault. */
  apply(fault: Injection): boolean {
    const counters: Record<string, number> = {};
    const { messageTypes, params } = fault;
    let hasAffectedLink = false;
    for (const link of fault.links) {
      const [from, to] = link;
      const effects = onLink(fault, from, to);
      if (effects === undefined) continue;
      hasAffectedLink = true;
      const { frames } = effects;
      // If a fault is defined at both the frame level and the packet level, only the frame-level effect is applied.
      const packets = frames === undefined ? effects.packets : undefined;
      const linkFaults = this.#at(linkIndex(link));
      const byType = params['byType'] === 1 ? new Map<string, boolean>() : undefined;
      if (frames !== undefined)
        linkFaults.frames.push({
          ...activate(fault, frames, link, counters),
          messageTypes,
          byType,
        });
      if (packets !== undefined)
        linkFaults.packets.push({ ...activate(fault, packets, link, counters), left: 0 });
    }
    if (hasAffectedLink)
      this.#applied.set(fault.id, { links: fault.links, counters, sinceUs: this.#options.nowUs() });
    return hasAffectedLink;
  }

  /** Returns the fault's effect counters so far, such as `framesLost`, `messagesDelayed` and `packets`. */
  counters(id: number): Readonly<Record<string, number>> {
    return { ...this.#applied.get(id)?.counters };
  }

  /** Ends a fault and returns its final counters. */
  undo(id: number): Readonly<Record<string, number>> {
    const appliedFault = this.#applied.get(id);
    if (appliedFault === undefined) return {};
    this.#applied.delete(id);
    for (const link of appliedFault.links) {
      const linkFaults = this.#at(linkIndex(link));
      const wasCut = linkFaults.frames.some(
        (active) => active.id === id && active.effect.kind === 'cut',
      );
      remove(linkFaults.frames, id);
      remove(linkFaults.packets, id);
      if (linkFaults.frames.length + linkFaults.packets.length === 0)
        this.#linkFaults.delete(linkIndex(link));
      if (
        wasCut &&
        this.#options.nowUs() - appliedFault.sinceUs >= SILENCE_US * this.#options.scale
      )
        this.#down(link, this.#random.below(REDIAL_US) * this.#options.scale);
    }
    return { ...appliedFault.counters };
  }

  /** Resets the connections of these links, which reconnect immediately. Returns the number of connections. */
  disconnect(links: readonly Link[]): number {
    const pairs = new Set(links.map(([a, b]) => (a < b ? `${a} ${b}` : `${b} ${a}`)));
    for (const pair of pairs) {
      const [low, high] = RECONNECT_US;
      this.#down(pair.split(' ') as unknown as Link, this.#random.between(low, high));
    }
    return pairs.size;
  }

  /** Closes all links to a node that has been paused for too long, so that new messages are lost. */
  silence(node: NodeName, others: readonly NodeName[]): void {
    for (const other of others) if (other !== node) this.#down([node, other], Infinity);
  }

  /** Re-establishes the links of a node that has resumed. */
  redial(node: NodeName, others: readonly NodeName[]): void {
    for (const other of others)
      if (other !== node)
        this.#down([node, other], this.#random.below(REDIAL_US) * this.#options.scale);
  }

  #regionDelayUs(from: NodeId, to: NodeId): number {
    const { regions } = this.#options;
    return regions === undefined ? 0 : Math.round(oneWayMs(regions, from, to) * 1000);
  }

  /** Closes both directions of a link for the given duration. */
  #down([a, b]: Link, forUs: number): void {
    for (const link of [linkIndex([a, b]), linkIndex([b, a])])
      this.#downUntil.set(link, this.#options.nowUs() + forUs);
  }

  #at(link: number): LinkFaults {
    return this.#linkFaults.getOrInsertComputed(link, () => ({ frames: [], packets: [] }));
  }

  /** Reports whether a partition drops the message. */
  #isPartitioned({ frames }: LinkFaults): boolean {
    const cutEffect = frames.find(({ effect }) => effect.kind === 'cut' || effect.kind === 'mute');
    if (cutEffect !== undefined) count(cutEffect, 'framesLost');
    return cutEffect !== undefined;
  }

  /** Applies faults in the same order as the link proxy: per-message faults first, then per-link faults. */
  #throughFrames(
    faults: LinkFaults,
    link: number,
    nowUs: number,
    message: unknown,
  ): number | undefined {
    for (const active of faults.frames) {
      const { effect } = active;
      if (!('percent' in effect) || !isSelected(active, effect.percent, message)) continue;
      if (effect.kind === 'lose') {
        count(active, 'messagesLost');
        return undefined;
      }
      if (effect.kind === 'repeat') {
        count(active, 'messagesRepeated');
        const laterUs = nowUs + active.random.below(effect.delayMs * 1000 + 1);
        this.#copyUs = this.#throughLink(faults, link, laterUs, message);
      } else {
        count(active, effect.counter);
        // The delay applies to this message only, so later messages on the link can overtake it.
        const heldUs = Math.round(sampleDelayMs(active.random, effect) * 1000);
        return this.#throughLink(faults, link, nowUs + heldUs, message);
      }
    }
    return this.#throughLink(faults, link, nowUs, message, true);
  }

  /**
   * Applies a link's delay, rate and packet faults to a message, and returns its arrival time or undefined if it is
   * lost. With `inOrder`, later messages cannot overtake it.
   */
  #throughLink(
    faults: LinkFaults,
    link: number,
    nowUs: number,
    message: unknown,
    inOrder = false,
  ): number | undefined {
    let atUs = nowUs;
    for (const active of faults.frames) {
      const { effect } = active;
      if (effect.kind === 'delay') atUs += Math.round(sampleDelayMs(active.random, effect) * 1000);
      else if (effect.kind === 'rate') {
        const linkFreeUs = Math.max(this.#busyUntil.get(link) ?? 0, nowUs);
        if (linkFreeUs - nowUs > MAX_BACKLOG_US) return undefined;
        const us = (this.#options.sizeOf(message) / effect.bytesPerMs) * 1000;
        this.#busyUntil.set(link, linkFreeUs + us);
        atUs = Math.max(atUs, Math.round(linkFreeUs + us));
      } else continue;
      count(active, 'framesDelayed');
    }
    for (const active of faults.packets) {
      const deliveredUs = this.#throughPackets(active, link, atUs);
      if (deliveredUs === undefined) return undefined;
      atUs = deliveredUs;
    }
    const from = Math.floor(link / STRIDE);
    const to = link % STRIDE;
    const earliestUs =
      Math.max(atUs, this.#resendUntil.get(link) ?? 0) + this.#regionDelayUs(from, to);
    return inOrder
      ? this.#delays.arrival(from, to, earliestUs)
      : earliestUs + this.#options.conditions.link.us[0];
  }

  /** Returns the time at which TCP delivers the packet, or undefined if the link is closed first. */
  #throughPackets(active: ActivePackets, link: number, nowUs: number): number | undefined {
    const { effect, random } = active;
    if (!('percent' in effect)) return nowUs;
    count(active, 'packetsExposed');
    const isAffected = active.left > 0 || random.chance(effect.percent * 100, 10_000);
    if (!isAffected) return nowUs;
    if (effect.type === 'duplicate') {
      count(active, 'packetsDuplicated');
      return nowUs;
    }
    if (effect.type === 'reorder') {
      count(active, 'packetsReordered');
      return nowUs + Math.round(effect.delayMs * 1000);
    }
    const isLost = effect.type === 'lose';
    count(active, isLost ? 'packets' : 'packetsDiscarded');
    active.left = active.left > 0 ? active.left - 1 : (isLost ? effect.burst : 1) - 1;
    return this.#retransmit(effect.percent, random, link, nowUs);
  }

  /** Returns the time at which a lost packet is delivered by retransmission. */
  #retransmit(percent: number, random: Random, link: number, nowUs: number): number | undefined {
    // A packet that is lost while an earlier one is being retransmitted arrives together with it.
    const waitingUs = this.#resendUntil.get(link) ?? 0;
    if (nowUs < waitingUs) return waitingUs;
    let waitUs = RTO_US;
    for (
      let attempts = 1;
      attempts < MAX_RETRANSMISSIONS && random.chance(percent * 100, 10_000);
      attempts++
    )
      waitUs += RTO_US * 2 ** attempts;
    if (waitUs < SILENCE_US * this.#options.scale) {
      this.#resendUntil.set(link, nowUs + waitUs);
      return nowUs + waitUs;
    }
    const redialUs = (SILENCE_US + this.#random.below(REDIAL_US)) * this.#options.scale;
    this.#down(linkNames(link), redialUs);
    return undefined;
  }
}

/** Decides whether a fault affects a message. With `byType`, it decides once for all messages of the same type. */
function isSelected(
  { messageTypes, byType, random }: ActiveFrames,
  percent: number,
  message: unknown,
): boolean {
  const type = getMessageType(message);
  if (messageTypes?.includes(type) === false) return false;
  const draw = (): boolean => random.chance(percent * 100, 10_000);
  return byType === undefined ? draw() : byType.getOrInsertComputed(type, draw);
}

function linkIndex([from, to]: Link): number {
  return toNodeId(from) * STRIDE + toNodeId(to);
}

function linkNames(link: number): Link {
  return [nodeName(Math.floor(link / STRIDE)), nodeName(link % STRIDE)];
}

function toNodeId(name: NodeName): NodeId {
  return nodeId(name) as NodeId;
}

function remove(list: { readonly id: number }[], id: number): void {
  for (let i = list.length - 1; i >= 0; i--) if (list[i]?.id === id) list.splice(i, 1);
}
