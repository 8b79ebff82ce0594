/**
 * How packet faults reach a node: how to run a program in its network, and which addresses its packets have.
 * Namespaces have the one below; runtimes with another way to a node have their own.
 */
import type { NodeName } from '../../../base/operation.ts';
import { NETNS } from './addresses.ts';
import { insideNode } from './lay-network.ts';
import { tool } from './tool.ts';

export interface Site {
  /**
   * Runs a program with the network of `node` and the right to change it, and returns its stdout.
   * Throws on any end but exit 0, with what was said on stderr in the message.
   */
  run(node: NodeName, argv: readonly string[], input?: string): Promise<string>;
  /** IPv4 addresses under which its peers see a node: as source and as destination of its packets. */
  addresses(node: NodeName): readonly string[];
}

/** The network that `layNetwork` laid, seen from its hub. */
export const NETNS_SITE: Site = {
  run: (node, argv, input = '') => tool([...insideNode(node), ...argv], { input }),
  addresses: (node) => NETNS.addresses(node),
};
