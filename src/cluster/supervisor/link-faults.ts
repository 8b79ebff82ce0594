/** Injects faults on the links between real nodes, either on packets in the kernel or on frames in the link proxy. */
import type { Injection, Link } from '../../nemesis/fault.ts';
import { listIsolated } from '../../nemesis/groups.ts';
import { onLink } from '../../nemesis/kinds.ts';
import type { PacketEffect } from '../../nemesis/link-effects.ts';
import type { Counters } from '../../nemesis/fault-site.ts';
import type { Links } from '../driver.ts';
import type { NodePackets } from '../netns/node-packets.ts';

const NO_PROXY = 'the link proxy is disabled';

/** Heals an active fault. */
type Undo = () => Promise<HealResult>;

/**
 * The result of healing a link fault. `certain` is set if the affected packets are not counted, but there was enough
 * traffic that some were almost certainly affected.
 */
export interface HealResult {
  readonly counters: Counters;
  readonly certain?: boolean;
}

export class LinkFaults {
  readonly #proxy: Links | undefined;
  readonly #packets: NodePackets | string;
  readonly #active = new Map<number, Undo>();
  /** Permanent delays have negative ids, so that healing a fault never removes one. */
  #lastPermanentId = 0;

  /** If `packets` is a string, it is the reason why packet faults are unavailable. */
  constructor(proxy: Links | undefined, packets: NodePackets | string) {
    this.#proxy = proxy;
    this.#packets = packets;
  }

  /** Applies a fault to packets if the kernel supports it, and to frames otherwise. Rejects if neither is possible. */
  async inject(fault: Injection): Promise<void> {
    const { id, kind, shape, links } = fault;
    const effects = links.flatMap(([from, to]) => onLink(fault, from, to) ?? []);
    const [effect] = effects;
    if (links.length === 0) throw new Error('the fault has no links');
    if (effect === undefined) throw new Error(`this runtime does not support "${kind}:${shape}"`);
    const { packets, frames } = effect;
    const reason = packets && (await this.#unsupportedReason(packets, links));
    // Dropping packets in one direction also stalls the other, because TCP gets no acknowledgements. Only the proxy can
    // cut a single direction.
    const oneWay = effects.some((each) => each.frames?.kind === 'mute');
    if (packets !== undefined && reason === undefined && !(oneWay && this.#proxy !== undefined))
      this.#active.set(id, await this.#applyToPackets(fault, packets));
    else if (frames === undefined) throw new Error(reason);
    else if (this.#proxy === undefined)
      throw new Error(reason === undefined ? NO_PROXY : `${reason}, and ${NO_PROXY}`);
    else {
      const proxy = this.#proxy;
      await proxy.apply(fault);
      this.#active.set(id, async () => ({ counters: await proxy.undo(id) }));
    }
  }

  /** Delays a link until the cluster stops. Faults add to this delay. */
  async delayPermanently(link: Link, delayMs: number): Promise<void> {
    const fault: Injection = {
      id: --this.#lastPermanentId,
      kind: 'link',
      shape: 'delay',
      atNs: 0,
      forNs: 0,
      nodes: [],
      links: [link],
      params: { delayMs, jitterMs: 0 },
    };
    // The proxy is preferred, because it behaves the same on every kernel.
    if (this.#proxy === undefined) await this.inject(fault);
    else await this.#proxy.apply(fault);
  }

  /** Heals a link fault. If the promise is rejected, the fault is still active. */
  async heal(id: number): Promise<HealResult> {
    const result = await this.#active.get(id)?.();
    this.#active.delete(id);
    return result ?? { counters: {} };
  }

  /** Resets the connections between the ends of the links. */
  async reset(links: readonly Link[]): Promise<Counters> {
    if (this.#proxy !== undefined) return { connectionsReset: await this.#proxy.disconnect(links) };
    if (typeof this.#packets === 'string') throw new Error(NO_PROXY);
    return this.#packets.disconnect(links);
  }

  /** Returns the reason why the effect cannot be applied to packets, if any. */
  async #unsupportedReason(
    effect: PacketEffect,
    [link]: readonly Link[],
  ): Promise<string | undefined> {
    if (typeof this.#packets === 'string') return this.#packets;
    if (effect.type === 'cut' || effect.type === 'lose' || link === undefined) return undefined;
    const support = await this.#packets.can(effect.type, link[0]);
    return support === true ? undefined : support;
  }

  async #applyToPackets(fault: Injection, effect: PacketEffect): Promise<Undo> {
    const { id, links } = fault;
    const packets = this.#packets as NodePackets;
    await packets.apply(id, links, effect, listIsolated(fault));
    return async () => {
      const counters = { ...(await packets.undo(id)) };
      return { counters, certain: almostCertainlyAffected(effect, counters) };
    };
  }
}

/**
 * For effects that have no counter, returns whether enough packets passed that at least one was affected with a
 * probability of 99.9 %.
 */
function almostCertainlyAffected(effect: PacketEffect, { packetsExposed = 0 }: Counters): boolean {
  const share = 'percent' in effect ? effect.percent / 100 : 0;
  return packetsExposed > 0 && (1 - share) ** packetsExposed < 0.001;
}
