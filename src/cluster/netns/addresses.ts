/** Assigns addresses within the /24 of a cluster whose nodes have their own networks. */
import { nodeNumber } from '../../base/node-name.ts';
import type { NodeName } from '../../base/operation.ts';

/**
 * Node i has the address .i, and its link proxy in the hub has .(100 + i). Node i connects to node j at 100 + j, and
 * the proxy connects to j from 100 + i. The addresses of a packet between a node and the hub therefore identify its
 * link.
 */
export class Subnet {
  /** The first three octets, such as `10.219.44`. */
  readonly #prefix: string;

  constructor(prefix: string) {
    this.#prefix = prefix;
  }

  get cidr(): string {
    return `${this.#prefix}.0/24`;
  }

  /** The address of the bridge, which belongs to no link. */
  get gateway(): string {
    return `${this.#prefix}.254`;
  }

  /** The address of the hub container in the Docker runtime. */
  get hub(): string {
    return `${this.#prefix}.253`;
  }

  /** The address of the container that tunnels clients' connections, if there is one. */
  get tunnel(): string {
    return `${this.#prefix}.252`;
  }

  /** Returns the address of a node's interface. Throws a `RangeError` for an invalid node name. */
  node(node: NodeName): string {
    return `${this.#prefix}.${nodeNumber(node)}`;
  }

  /**
   * Returns the hub address that represents a node. Its peers connect to this address, and the proxy connects from it.
   */
  proxy(node: NodeName): string {
    return `${this.#prefix}.${100 + nodeNumber(node)}`;
  }

  /** Returns both addresses from which a node's peers can see it: proxied and direct. */
  addresses(node: NodeName): readonly [string, string] {
    return [this.proxy(node), this.node(node)];
  }
}

/** The subnet of the netns runtime. It exists only inside a hub's namespaces, so many clusters can use it at once. */
export const NETNS = new Subnet('10.219.7');
