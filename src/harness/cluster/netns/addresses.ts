/** Addresses of a cluster whose nodes have networks of their own: a /24. */
import { nodeNumber } from '../../../base/node-name.ts';
import type { NodeName } from '../../../base/operation.ts';

/**
 * Node i has the address .i. The hub answers for it, as the link proxy, at .(100 + i): node i dials node j at 100 + j,
 * and the proxy dials j from 100 + i. So packets between a node and the hub still name the link that they belong to.
 */
export class Subnet {
  /** `10.219.44` */
  readonly #prefix: string;

  constructor(prefix: string) {
    this.#prefix = prefix;
  }

  get cidr(): string {
    return `${this.#prefix}.0/24`;
  }

  /** Of the bridge, which belongs to no link. */
  get gateway(): string {
    return `${this.#prefix}.254`;
  }

  /** Of the hub, where that is a container. */
  get hub(): string {
    return `${this.#prefix}.253`;
  }

  /** The address of the container that tunnels clients' connections, if there is one. */
  get tunnel(): string {
    return `${this.#prefix}.252`;
  }

  /** Address of a node's own interface. Throws a `RangeError` on what is no node's name. */
  node(node: NodeName): string {
    return `${this.#prefix}.${nodeNumber(node)}`;
  }

  /** Address in the hub that stands for a node: its peers dial it, and the proxy dials from it. */
  proxy(node: NodeName): string {
    return `${this.#prefix}.${100 + nodeNumber(node)}`;
  }

  /** Both addresses under which a node's peers see it: proxied and direct. */
  addresses(node: NodeName): readonly [string, string] {
    return [this.proxy(node), this.node(node)];
  }
}

/** Of the netns runtime. It exists inside the hub's namespaces only, so that many clusters may use it at once. */
export const NETNS = new Subnet('10.219.7');
