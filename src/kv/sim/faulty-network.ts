/**
 * The network of a simulated cluster: connections between pairs of nodes that keep the order of messages, and every
 * fault of links and messages that real clusters can have.
 *
 * Faults of frames are those of the link proxy, by the same definitions. Faults of packets are corrected by TCP: a lost
 * packet is sent again after a time-out, and everything behind it waits. A link that is silent for too long is closed
 * and made again, and what it carried is lost.
 */
import { MAX_NODES, nodeId, nodeName } from '../../base/node-name.ts';
import type { NodeId, NodeName } from '../../base/operation.ts';
import type { Random } from '../../base/random.ts';
import { within } from '../../base/within.ts';
import type { Fault, Link } from '../../harness/nemesis/fault.ts';
import { drawDelayMs } from '../../harness/nemesis/distribution.ts';
import { onLink } from '../../harness/nemesis/kinds.ts';
import {
  type ActiveEffect,
  activate,
  count,
  type PacketEffect,
} from '../../harness/nemesis/link-effects.ts';
import type { SimConditions } from '../../harness/plan/sim-conditions.ts';
import { type Carrier, Network } from './network.ts';

/** The most nodes; links are numbered `from · STRIDE + to`. */
const STRIDE = MAX_NODES;
/** A link that is silent for this long is closed, and dialled again within the second time, µs. */
const SILENCE_US = 400_000;
const REDIAL_US = 250_000;
/** Time until a link is up again after a reset, when it is dialled at once, µs. */
const RECONNECT_US: readonly [number, number] = [300, 3_000];
/** TCP's first time-out before it sends a packet again, µs; it doubles. */
const RESEND_US = 200_000;
/** The most retransmissions that are computed: the link is closed before that. */
const MOST_RESENDS = 6;

interface ActivePackets extends ActiveEffect<PacketEffect> {
  /** Number of packets that are still to be lost in this burst. */
  left: number;
}

interface Disturbed {
  readonly frames: ActiveEffect[];
  readonly packets: ActivePackets[];
}

/** A fault that is on. */
interface Disturbing {
  readonly links: readonly Link[];
  readonly counters: Record<string, number>;
  readonly sinceUs: number;
}

export interface FaultyNetworkOptions {
  readonly conditions: SimConditions;
  readonly random: Random;
  /** Scale of the timers of links. */
  readonly scale: number;
  /** Size of a message on the wire, in bytes. Needed only for links with a limited rate. */
  readonly sizeOf: (message: unknown) => number;
  readonly nowUs: () => number;
}

export class FaultyNetwork implements Carrier {
  readonly #o: FaultyNetworkOptions;
  readonly #random: Random;
  readonly #delays: Network;
  readonly #disturbed = new Map<number, Disturbed>();
  readonly #applied = new Map<number, Disturbing>();
  /** Links that carry nothing until then, since their connection is being made. */
  readonly #downUntil = new Map<number, number>();
  /** Until when a link waits for a lost packet, and until when one with a limited rate is busy. */
  readonly #resendUntil = new Map<number, number>();
  readonly #busyUntil = new Map<number, number>();
  /** When the second copy of the last message arrives, if there is one. */
  #copyUs: number | undefined;

  constructor(options: FaultyNetworkOptions) {
    const { us, slow, slowFactor } = options.conditions.link;
    const law = { minUs: us[0], spanUs: us[1], slow, slowFactor, ordered: true };
    this.#delays = new Network(STRIDE, law, options.random.split('delays'));
    this.#o = options;
    this.#random = options.random.split('links');
  }

  arrival(from: NodeId, to: NodeId, nowUs: number, message: unknown): number | undefined {
    this.#copyUs = undefined;
    const link = from * STRIDE + to;
    if (this.#downUntil.size > 0 && nowUs < (this.#downUntil.get(link) ?? 0)) return undefined;
    const disturbed = this.#disturbed.get(link);
    if (disturbed === undefined) return this.#delays.arrival(from, to, nowUs);
    if (this.#swallowed(disturbed)) return undefined;
    return this.#throughFrames(disturbed, link, nowUs, message);
  }

  repeatArrival(): number | undefined {
    return this.#copyUs;
  }

  /** False: the link was cut, or its connection lost, while the message was under way. */
  passes(from: NodeId, to: NodeId): boolean {
    const disturbed = this.#disturbed.get(from * STRIDE + to);
    return disturbed === undefined || !this.#swallowed(disturbed);
  }

  /** Applies a fault. False: it is not one of links or messages. */
  apply(fault: Fault): boolean {
    const counters: Record<string, number> = {};
    let any = false;
    for (const link of fault.links) {
      const [from, to] = link;
      const effects = onLink(fault, from, to);
      if (effects === undefined) continue;
      any = true;
      const { frames } = effects;
      // A fault that can be done in both ways is done by frames.
      const packets = frames === undefined ? effects.packets : undefined;
      const at = this.#at(linkOf(link));
      if (frames !== undefined) at.frames.push(activate(fault, frames, link, counters));
      if (packets !== undefined)
        at.packets.push({ ...activate(fault, packets, link, counters), left: 0 });
    }
    if (any)
      this.#applied.set(fault.id, { links: fault.links, counters, sinceUs: this.#o.nowUs() });
    return any;
  }

  /** Counts of what the fault did so far: `framesLost`, `messagesDelayed`, `packets`, … */
  counters(id: number): Readonly<Record<string, number>> {
    return { ...this.#applied.get(id)?.counters };
  }

  /** Ends a fault; returns its last counters. */
  undo(id: number): Readonly<Record<string, number>> {
    const applied = this.#applied.get(id);
    if (applied === undefined) return {};
    this.#applied.delete(id);
    for (const link of applied.links) {
      const at = this.#at(linkOf(link));
      const cut = at.frames.some((active) => active.id === id && active.effect.kind === 'cut');
      remove(at.frames, id);
      remove(at.packets, id);
      if (at.frames.length + at.packets.length === 0) this.#disturbed.delete(linkOf(link));
      if (cut && this.#o.nowUs() - applied.sinceUs >= SILENCE_US * this.#o.scale)
        this.#down(link, this.#random.below(REDIAL_US) * this.#o.scale);
    }
    return { ...applied.counters };
  }

  /** Breaks the connections between the ends of these links; they are made again at once. Returns their number. */
  disconnect(links: readonly Link[]): number {
    const pairs = new Set(links.map(([a, b]) => (a < b ? `${a} ${b}` : `${b} ${a}`)));
    for (const pair of pairs) {
      const [low, high] = RECONNECT_US;
      this.#down(pair.split(' ') as unknown as Link, this.#random.between(low, high));
    }
    return pairs.size;
  }

  /** The other nodes close their links to a node that has stood still for too long: messages sent now never arrive. */
  silence(node: NodeName, others: readonly NodeName[]): void {
    for (const other of others) if (other !== node) this.#down([node, other], Infinity);
  }

  /** The node goes on, and its links are made again. */
  redial(node: NodeName, others: readonly NodeName[]): void {
    for (const other of others)
      if (other !== node) this.#down([node, other], this.#random.below(REDIAL_US) * this.#o.scale);
  }

  /** Closes both directions of a link for this time. */
  #down([a, b]: Link, forUs: number): void {
    for (const link of [linkOf([a, b]), linkOf([b, a])])
      this.#downUntil.set(link, this.#o.nowUs() + forUs);
  }

  #at(link: number): Disturbed {
    return within(this.#disturbed, link, () => ({ frames: [], packets: [] }));
  }

  /** True: a partition swallows the message. */
  #swallowed({ frames }: Disturbed): boolean {
    const cut = frames.find(({ effect }) => effect.kind === 'cut' || effect.kind === 'mute');
    if (cut !== undefined) count(cut, 'framesLost');
    return cut !== undefined;
  }

  /** Applies faults in the order of the link proxy: first those of single messages, then those of the whole link. */
  #throughFrames(
    disturbed: Disturbed,
    link: number,
    nowUs: number,
    message: unknown,
  ): number | undefined {
    for (const active of disturbed.frames) {
      const { effect } = active;
      if (!('percent' in effect) || !active.random.chance(effect.percent * 100, 10_000)) continue;
      if (effect.kind === 'lose') {
        count(active, 'messagesLost');
        return undefined;
      }
      if (effect.kind === 'repeat') {
        count(active, 'messagesRepeated');
        const laterUs = nowUs + active.random.below(effect.delayMs * 1000 + 1);
        this.#copyUs = this.#throughLink(disturbed, link, laterUs, message);
      } else {
        count(active, effect.counter);
        // Only this message waits; others overtake it.
        const heldUs = Math.round(drawDelayMs(active.random, effect) * 1000);
        return this.#throughLink(disturbed, link, nowUs + heldUs, message);
      }
    }
    return this.#throughLink(disturbed, link, nowUs, message, true);
  }

  /** `inOrder`: later messages have to wait for this one. */
  #throughLink(
    disturbed: Disturbed,
    link: number,
    nowUs: number,
    message: unknown,
    inOrder = false,
  ): number | undefined {
    let atUs = nowUs;
    for (const active of disturbed.frames) {
      const { effect } = active;
      if (effect.kind === 'delay') atUs += Math.round(drawDelayMs(active.random, effect) * 1000);
      else if (effect.kind === 'rate') {
        const free = Math.max(this.#busyUntil.get(link) ?? 0, nowUs);
        const us = (this.#o.sizeOf(message) / effect.bytesPerMs) * 1000;
        this.#busyUntil.set(link, free + us);
        atUs = Math.max(atUs, Math.round(free + us));
      } else continue;
      count(active, 'framesDelayed');
    }
    for (const active of disturbed.packets) {
      const resent = this.#throughPackets(active, link, atUs);
      if (resent === undefined) return undefined;
      atUs = resent;
    }
    const waits = Math.max(atUs, this.#resendUntil.get(link) ?? 0);
    const [from, to] = [Math.floor(link / STRIDE), link % STRIDE];
    return inOrder ? this.#delays.arrival(from, to, waits) : waits + this.#o.conditions.link.us[0];
  }

  /** When TCP delivers the packet; undefined: the link was closed before. */
  #throughPackets(active: ActivePackets, link: number, nowUs: number): number | undefined {
    const { effect, random } = active;
    if (!('percent' in effect)) return nowUs;
    count(active, 'packetsExposed');
    const struck = active.left > 0 || random.chance(effect.percent * 100, 10_000);
    if (!struck) return nowUs;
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
    return this.#resent(effect.percent, random, link, nowUs);
  }

  /** When a lost packet is delivered after all. */
  #resent(percent: number, random: Random, link: number, nowUs: number): number | undefined {
    // A packet that is lost behind another lost one arrives together with it.
    const waitingUs = this.#resendUntil.get(link) ?? 0;
    if (nowUs < waitingUs) return waitingUs;
    let waitUs = RESEND_US;
    for (let tries = 1; tries < MOST_RESENDS && random.chance(percent * 100, 10_000); tries++)
      waitUs += RESEND_US * 2 ** tries;
    if (waitUs < SILENCE_US * this.#o.scale) {
      this.#resendUntil.set(link, nowUs + waitUs);
      return nowUs + waitUs;
    }
    const redialUs = (SILENCE_US + this.#random.below(REDIAL_US)) * this.#o.scale;
    this.#down(namesOf(link), redialUs);
    return undefined;
  }
}

function linkOf([from, to]: Link): number {
  return idOf(from) * STRIDE + idOf(to);
}

function namesOf(link: number): Link {
  return [nodeName(Math.floor(link / STRIDE)), nodeName(link % STRIDE)];
}

function idOf(name: NodeName): NodeId {
  return nodeId(name) as NodeId;
}

function remove(list: { readonly id: number }[], id: number): void {
  for (let i = list.length - 1; i >= 0; i--) if (list[i]?.id === id) list.splice(i, 1);
}
