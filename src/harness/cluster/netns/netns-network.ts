/**
 * The network of the netns runtime. Each node has a network namespace. The hub's namespace holds the bridge, the link
 * proxies and the process that runs this code, which must have been started with `unshareCommand`.
 */
import type { NodeName } from '../../../base/operation.ts';
import { UserError } from '../../../base/user-error.ts';
import type { Network } from '../testbed/network.ts';
import { NETNS } from './addresses.ts';
import type { IptablesName } from './fault-rules.ts';
import {
  insideNode,
  createNetwork,
  createNodeNamespace,
  removeNetwork,
  removeNode,
} from './create-network.ts';
import { NodePackets } from './node-packets.ts';
import { ToolError } from './tool.ts';
import { prepareMounts } from './unshare.ts';

export interface NetnsOptions {
  /** The iptables variant that `probeNetns` found to work. The default is `iptables`. */
  readonly iptables?: IptablesName | undefined;
  /** The directories under `/run` that must stay visible, such as the state directory. */
  readonly keep?: readonly string[];
}

export class NetnsNetwork implements Network {
  readonly kind = 'netns';
  readonly packets: NodePackets;
  readonly #keep: readonly string[];
  #nodes: readonly NodeName[] = [];

  constructor(options: NetnsOptions = {}) {
    this.#keep = options.keep ?? [];
    this.packets = new NodePackets(options.iptables ?? 'iptables');
  }

  async create(nodes: readonly NodeName[]): Promise<void> {
    this.#nodes = nodes;
    await step('mount a private /run for the namespaces', () => prepareMounts(this.#keep));
    await step(`create the network for ${nodes.length} nodes`, () => createNetwork(nodes));
  }

  async add(node: NodeName): Promise<void> {
    await step(`create the namespace of ${node}`, () => createNodeNamespace(node));
    this.#nodes = [...this.#nodes, node];
  }

  async remove(node: NodeName): Promise<void> {
    if (!this.#nodes.includes(node)) return;
    this.#nodes = this.#nodes.filter((each) => each !== node);
    this.packets.forget(node);
    await step(`remove the namespace of ${node}`, () => removeNode(node));
  }

  host(node: NodeName): string {
    return NETNS.node(node);
  }

  proxy(node: NodeName): string {
    return NETNS.proxy(node);
  }

  command(node: NodeName, argv: readonly string[]): readonly string[] {
    return [...insideNode(node), ...argv];
  }

  async destroy(): Promise<readonly string[]> {
    const nodes = this.#nodes;
    this.#nodes = [];
    if (nodes.length === 0) return [];
    try {
      await removeNetwork(nodes);
      return [];
    } catch (error) {
      return [(error as Error).message];
    }
  }
}

async function step(action: string, fn: () => Promise<void>): Promise<void> {
  try {
    await fn();
  } catch (error) {
    if (!(error instanceof ToolError)) throw error;
    throw new UserError(
      `could not ${action}: ${error.message}`,
      'Run hermes doctor to see what is missing.',
    );
  }
}
