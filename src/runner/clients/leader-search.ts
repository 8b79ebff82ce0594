/**
 * Directs the load of a system in which only the leader serves. It trusts only the responses, so several nodes may count
 * as serving at once, and a deposed leader keeps its clients for as long as it answers them.
 */
import type { NodeName } from '../../base/operation.ts';
import { isResponse } from '../../base/outcomes.ts';
import type { System } from '../../cluster/system.ts';
import type { HistoryEvent } from '../../history/event.ts';

/** The time between the requests to a node that does not serve, while another node does. */
export const FOLLOWER_INTERVAL_NS = 250e6;
/** The same while no node serves. */
const ELECTION_INTERVAL_NS = 100e6;

export class LeaderSearch {
  readonly #system: Pick<System, 'nowNs'>;
  /** The nodes that serve, each with the index of its latest response. The most recent one is last. */
  readonly #serving = new Map<NodeName, number>();
  readonly #askedNs = new Map<NodeName, number>();

  constructor(system: Pick<System, 'nowNs'>) {
    this.#system = system;
  }

  /** The serving node that responded last. */
  get leader(): NodeName | undefined {
    return [...this.#serving.keys()].at(-1);
  }

  serves(node: NodeName): boolean {
    return this.#serving.has(node);
  }

  /** Returns whether a client of the node may send a request now. */
  admits(node: NodeName): boolean {
    const intervalNs = this.#serving.size > 0 ? FOLLOWER_INTERVAL_NS : ELECTION_INTERVAL_NS;
    const askedNs = this.#askedNs.get(node) ?? -Infinity;
    return this.serves(node) || this.#system.nowNs() >= askedNs + intervalNs;
  }

  invoked(node: NodeName): void {
    this.#askedNs.set(node, this.#system.nowNs());
  }

  completed(invocation: HistoryEvent, completion: HistoryEvent): void {
    const node = invocation.node as NodeName;
    const hasServed = isResponse(invocation.f, completion);
    // If the node has served another request meanwhile, this one failed for its own reasons, such as a conflict.
    if (!hasServed && (this.#serving.get(node) ?? -1) > invocation.index) return;
    this.#serving.delete(node);
    if (hasServed) this.#serving.set(node, completion.index);
  }
}
