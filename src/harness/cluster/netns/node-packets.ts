/**
 * Implements packet faults for every runtime in which nodes have their own networks. iptables drops and duplicates
 * packets, and tc does the rest. Each kernel feature is probed once, on first use.
 */
import type { NodeName } from '../../../base/operation.ts';
import { within } from '../../../base/within.ts';
import type { Link } from '../../nemesis/fault.ts';
import type { PacketEffect } from '../../nemesis/link-effects.ts';
import type { Counters, LinkShape, PacketFaults } from '../testbed/network.ts';
import { disconnect, FaultRules, type IptablesName } from './fault-rules.ts';
import { LinkQueues } from './link-queues.ts';
import { isPassing, tryCopies, tryNetem, tryRate } from './shaping-abilities.ts';
import { NETNS_SITE, type Site } from './site.ts';

export class NodePackets implements PacketFaults {
  readonly #site: Site;
  readonly #iptables: IptablesName;
  readonly #rules: FaultRules;
  readonly #queues: LinkQueues;
  /** The faults whose rules duplicate packets instead of dropping them. */
  readonly #copying = new Set<number>();
  readonly #tried = new Map<string, Promise<true | string>>();

  /** @param iptables The variant that works at this site. */
  constructor(iptables: IptablesName, site: Site = NETNS_SITE) {
    this.#site = site;
    this.#iptables = iptables;
    this.#rules = new FaultRules(iptables, site);
    this.#queues = new LinkQueues(site);
  }

  async apply(id: number, links: readonly Link[], effect: PacketEffect): Promise<void> {
    if (effect.type === 'cut' || effect.type === 'lose')
      return this.#rules.apply(id, links, effect);
    if (this.#rules.has(id)) throw new RangeError(`fault ${id} is already active`);
    const first = links[0]?.[0];
    if (first === undefined) return;
    const able = await this.can(effect.type, first);
    if (able !== true) throw new Error(able);
    // An iptables rule is preferred to netem, because it counts the duplicates and allows several such faults at once.
    if (effect.type === 'duplicate' && (await this.#copies(first)) === true) {
      await this.#rules.apply(id, links, effect);
      this.#copying.add(id);
    } else await this.#queues.apply(id, links, effect);
  }

  async can(shape: LinkShape, node: NodeName): Promise<true | string> {
    if (shape === 'rate') return this.#once('rate', () => tryRate(this.#site, node));
    const netem = await this.#once('netem', () => tryNetem(this.#site, node));
    if (netem === true || shape !== 'duplicate') return netem;
    return (await this.#copies(node)) === true ? true : netem;
  }

  async undo(id: number): Promise<Counters> {
    if (this.#queues.has(id)) return this.#queues.undo(id);
    const { packets, bytes } = await this.#rules.undo(id);
    return this.#copying.delete(id) ? { packetsDuplicated: packets } : { packets, bytes };
  }

  disconnect(links: readonly Link[]): Promise<number> {
    return disconnect(links, this.#site);
  }

  /** Must be called when a node and its network are removed. */
  forget(node: NodeName): void {
    this.#rules.forget(node);
    this.#queues.forget(node);
  }

  /**
   * Reapplies all active faults in a node's recreated network, as after a container restart. Errors from the site
   * propagate.
   */
  async renew(node: NodeName): Promise<void> {
    await this.#rules.renew(node);
    await this.#queues.renew(node);
  }

  #copies(node: NodeName): Promise<true | string> {
    return this.#once('copies', () => tryCopies(this.#site, this.#iptables, node));
  }

  async #once(what: string, attempt: () => Promise<true | string>): Promise<true | string> {
    const answer = await within(this.#tried, what, attempt);
    if (isPassing(answer)) this.#tried.delete(what);
    return answer;
  }
}
