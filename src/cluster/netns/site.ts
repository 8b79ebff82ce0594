/**
 * Gives packet faults access to nodes: it runs commands in a node's network and provides the node's addresses. The
 * supervisor implements this with its driver.
 */
import type { NodeName } from '../../base/operation.ts';
import { NETNS } from './addresses.ts';
import { insideNode } from './create-network.ts';
import type { Surroundings } from './rules.ts';
import { runTool } from './tool.ts';

export interface Site {
  /**
   * Runs a command with NET_ADMIN in the node's network and returns its stdout. On failure, throws an error that
   * includes stderr.
   */
  run(node: NodeName, argv: readonly string[], input?: string): Promise<string>;
  /** Returns the IPv4 addresses that represent a node to its peers, as both source and destination. */
  addresses(node: NodeName): readonly string[];
  /** Returns the node whose network stack this one shares, if any. */
  networkOwner?(node: NodeName): NodeName | undefined;
  /** Returns undefined unless the node can also be cut off from what lies outside the cluster. */
  surroundings?(node: NodeName): Surroundings | undefined;
}

/** The iptables variant: the machine's default, or the legacy one if the default fails. */
export type IptablesName = 'iptables' | 'iptables-legacy';

/** Runs commands in the nodes' namespaces. It must be used from the namespace that holds the cluster's bridge. */
export function netnsSite(iptables: IptablesName = 'iptables'): Site {
  return {
    run: (node, [name = '', ...args], input = '') =>
      runTool([...insideNode(node), name.replace(/^iptables/, iptables), ...args], { input }),
    addresses: (node) => NETNS.addresses(node),
  };
}
