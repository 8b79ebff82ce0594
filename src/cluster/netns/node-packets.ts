/**
 * Implements packet faults for every runtime in which nodes have their own networks. iptables drops and duplicates
 * packets, and tc does the rest. Each kernel feature is probed once, on first use.
 *
 * Links are directed: a packet belongs to `a → b` if node `a` sends it, or the proxy sends it on behalf of `a`.
 */
import type { NodeName } from '../../base/operation.ts';
import type { Link } from '../../nemesis/fault.ts';
import type { PacketEffect } from '../../nemesis/link-effects.ts';
import type { Counters } from '../../nemesis/fault-site.ts';
import type { LinkShaping } from './shaping.ts';
import { FaultRules } from './fault-rules.ts';
import { LinkQueues } from './link-queues.ts';
import { resetConnections } from './reset-connections.ts';
import { isTransient, probeDuplication, probeNetem, probeRate } from './shaping-probes.ts';
import type { Site } from './site.ts';

export class NodePackets {
  readonly #site: Site;
  readonly #rules: FaultRules;
  readonly #queues: LinkQueues;
  /** The faults whose rules duplicate packets instead of dropping them. */
  readonly #duplicating = new Set<number>();
  readonly #probes = new Map<string, Promise<true | string>>();

  constructor(site: Site) {
    this.#site = site;
    this.#rules = new FaultRules(site);
    this.#queues = new LinkQueues(site);
  }

  /** Several effects on one link apply in sequence. Throws if the kernel does not support the effect (see `can`). */
  async apply(
    id: number,
    requested: readonly Link[],
    effect: PacketEffect,
    isolated?: readonly NodeName[],
  ): Promise<void> {
    const links = this.#betweenStacks(requested);
    if (effect.type === 'cut' || effect.type === 'lose')
      return this.#rules.apply(id, links, effect, isolated);
    if (this.#rules.has(id)) throw new RangeError(`fault ${id} is already active`);
    const first = links[0]?.[0];
    if (first === undefined) return;
    const support = await this.can(effect.type, first);
    if (support !== true) throw new Error(support);
    // An iptables rule is preferred to netem, because it counts the duplicates and allows several such faults at once.
    if (effect.type === 'duplicate' && (await this.#probeDuplication(first)) === true) {
      await this.#rules.apply(id, links, effect);
      this.#duplicating.add(id);
    } else await this.#queues.apply(id, links, effect).catch(explainNetemConflict);
  }

  /** Returns true if the shape is supported on `node`, or else the reason why not. */
  async can(shape: LinkShaping['type'], node: NodeName): Promise<true | string> {
    if (shape === 'rate') return this.#probeOnce('rate', () => probeRate(this.#site, node));
    const netem = await this.#probeOnce('netem', () => probeNetem(this.#site, node));
    if (netem === true || shape !== 'duplicate') return netem;
    return (await this.#probeDuplication(node)) === true ? true : netem;
  }

  /**
   * Heals a fault, after sending its queued packets for at most 2 s. An unknown id is ignored. In the counters,
   * `packets` and `bytes` count drops, `packetsDiscarded` counts queue overflows, and `packetsExposed` counts all traffic
   * when the randomly affected packets cannot be counted.
   */
  async undo(id: number): Promise<Counters> {
    if (this.#queues.has(id)) return this.#queues.undo(id);
    const { packets, bytes } = await this.#rules.undo(id);
    return this.#duplicating.delete(id) ? { packetsDuplicated: packets } : { packets, bytes };
  }

  disconnect(links: readonly Link[]): Promise<Counters> {
    return resetConnections(this.#betweenStacks(links), this.#site, this.#rules);
  }

  /** Applies the active faults again after a node's network has changed. Returns whether any of them involves it. */
  async reapply(node: NodeName): Promise<boolean> {
    return (await Promise.all([this.#rules.reapply(node), this.#queues.reapply(node)])).includes(
      true,
    );
  }

  /** Forgets the packet faults of a node that was removed together with its network. */
  forget(node: NodeName): void {
    this.#rules.forget(node);
    this.#queues.forget(node);
  }

  /** Nodes that share a network stack have the same links, and none between them. */
  #betweenStacks(links: readonly Link[]): Link[] {
    const owner = (node: NodeName): NodeName => this.#site.networkOwner?.(node) ?? node;
    const mapped = links.map(([from, to]): Link => [owner(from), owner(to)]);
    const unique = new Map(mapped.map((link) => [link.join(' '), link]));
    return [...unique.values()].filter(([from, to]) => from !== to);
  }

  #probeDuplication(node: NodeName): Promise<true | string> {
    return this.#probeOnce('copies', () => probeDuplication(this.#site, node));
  }

  async #probeOnce(feature: string, attempt: () => Promise<true | string>): Promise<true | string> {
    const result = await this.#probes.getOrInsertComputed(feature, attempt);
    if (isTransient(result)) this.#probes.delete(feature);
    return result;
  }
}

/** Some kernels reject a netem that duplicates packets if the device has any other netem (`check_netem_in_tree`). */
function explainNetemConflict(error: Error): never {
  if (!error.message.includes('cannot mix duplicating netems')) throw error;
  throw new Error(
    "the kernel's netem cannot duplicate packets during another link fault on the node; " +
      'run modprobe -a xt_TEE xt_owner as root on its host, or inject link:duplicate in a separate run',
    { cause: error },
  );
}
