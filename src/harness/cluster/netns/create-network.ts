/**
 * Creates the cluster's network inside fresh namespaces: a bridge in the caller's namespace (the hub), and one
 * namespace per node with an interface on that bridge.
 *
 * The bridge is never in the machine's root namespace. There, bridged frames traverse the machine's iptables rules, and
 * Docker's default policy would drop them all.
 */
import type { NodeName } from '../../../base/operation.ts';
import { NETNS } from './addresses.ts';
import { runTool } from './tool.ts';

/**
 * Returns the command prefix that runs a program in a node's namespace. `nsenter` execs the program, so the pid is
 * preserved.
 */
export function insideNode(node: NodeName): string[] {
  return ['nsenter', `--net=/run/netns/${node}`, '--'];
}

/** Creates the bridge, namespaces, interfaces and addresses. Throws `ToolError` on failure. */
export async function createNetwork(nodes: readonly NodeName[]): Promise<void> {
  await runTool(['ip', '-batch', '-'], { input: hubBatch(nodes) });
  await Promise.all(
    nodes.map((node) => runTool(['ip', '-n', node, '-batch', '-'], { input: nodeBatch(node) })),
  );
}

/** Returns the `ip` batch for everything that can be configured from the hub's namespace. */
function hubBatch(nodes: readonly NodeName[]): string {
  const lines = [
    'link set lo up',
    // The MAC address is fixed. Otherwise the bridge adopts the lowest address of its ports, and a change invalidates
    // the neighbours' ARP entries.
    'link add br0 address 02:48:52:4d:53:fe type bridge forward_delay 0',
    'link set br0 up',
    `addr add ${NETNS.gateway}/24 dev br0`,
  ];
  for (const node of nodes) lines.push(...hubLines(node));
  return lines.join('\n');
}

/** Returns the commands that create a node's namespace, its veth pair and its proxy address. */
function hubLines(node: NodeName): string[] {
  return [
    `netns add ${node}`,
    `link add p-${node} type veth peer name eth0 netns ${node}`,
    `link set p-${node} master br0 up`,
    `addr add ${NETNS.proxy(node)}/24 dev br0`,
  ];
}

function nodeBatch(node: NodeName): string {
  const address = `${NETNS.node(node)}/24`;
  return ['link set lo up', `addr add ${address} dev eth0`, 'link set eth0 up'].join('\n');
}

/** Adds a node to an existing network. On failure, rolls back and throws `ToolError`. */
export async function createNodeNamespace(node: NodeName): Promise<void> {
  try {
    await runTool(['ip', '-batch', '-'], { input: hubLines(node).join('\n') });
    await runTool(['ip', '-n', node, '-batch', '-'], { input: nodeBatch(node) });
  } catch (error) {
    await removeNode(node).catch(() => {});
    throw error;
  }
}

/** Removes a node's namespace and proxy address. Its process must have exited. */
export async function removeNode(node: NodeName): Promise<void> {
  const lines = [`netns del ${node}`, `addr del ${NETNS.proxy(node)}/24 dev br0`];
  await runTool(['ip', '-force', '-batch', '-'], { input: lines.join('\n') });
}

/** Removes the network. All processes must have exited, because a running one keeps its namespace alive. */
export async function removeNetwork(nodes: readonly NodeName[]): Promise<void> {
  const lines = [...nodes.map((node) => `netns del ${node}`), 'link del br0'];
  await runTool(['ip', '-batch', '-'], { input: lines.join('\n') });
}
