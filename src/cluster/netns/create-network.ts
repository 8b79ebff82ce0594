/**
 * Creates the cluster's network inside fresh namespaces: a bridge in the caller's namespace (the hub), and one
 * namespace per node with an interface on that bridge.
 *
 * The bridge is never in the machine's root namespace. There, bridged frames traverse the machine's iptables rules, and
 * Docker's default policy would drop them all.
 */
import type { NodeName } from '../../base/operation.ts';
import { NETNS } from './addresses.ts';
import { runTool } from './tool.ts';

/**
 * Returns the command prefix that runs a program in a node's namespace. `nsenter` execs the program, so the pid is
 * preserved.
 */
export function insideNode(node: NodeName): string[] {
  return ['nsenter', `--net=${getNamespaceFile(node)}`, '--'];
}

export function getNamespaceFile(node: NodeName): string {
  return `/run/netns/${node}`;
}

/** Creates the bridge, and the namespaces of the nodes. Throws `ToolError` on failure. */
export function createNetwork(nodes: readonly NodeName[]): Promise<void> {
  return addNodes(nodes, [
    'link set lo up',
    // The MAC address is fixed. Otherwise the bridge adopts the lowest address of its ports, and a change invalidates
    // the neighbours' ARP entries.
    'link add br0 address 02:48:52:4d:53:fe type bridge forward_delay 0',
    'link set br0 up',
    `addr add ${NETNS.gateway}/24 dev br0`,
  ]);
}

/** Creates each node's namespace, veth pair and proxy address, after running the `ip` commands in `first`. */
export async function addNodes(nodes: readonly NodeName[], first: string[] = []): Promise<void> {
  const hub = nodes.flatMap((node) => [
    `netns add ${node}`,
    `link add p-${node} type veth peer name eth0 netns ${node}`,
    `link set p-${node} master br0 up`,
    `addr add ${NETNS.proxy(node)}/24 dev br0`,
  ]);
  await runBatch([...first, ...hub]);
  await Promise.all(
    nodes.map((node) => {
      const address = `addr add ${NETNS.node(node)}/24 dev eth0`;
      return runBatch(['link set lo up', address, 'link set eth0 up'], '-n', node);
    }),
  );
}

/** Removes a node's namespace and proxy address. Its process must have exited. */
export function removeNode(node: NodeName): Promise<void> {
  return runBatch([`netns del ${node}`, `addr del ${NETNS.proxy(node)}/24 dev br0`], '-force');
}

export async function runBatch(lines: readonly string[], ...flags: string[]): Promise<void> {
  await runTool(['ip', ...flags, '-batch', '-'], { input: lines.join('\n') });
}
