/**
 * Sets up a host's part of the cluster network. Each local node gets a namespace on a bridge. The bridge itself holds
 * the addresses of all remote nodes, and the agent forwards connections to them.
 */
import type { NodeName } from '../../../../base/operation.ts';
import { NETNS } from '../../netns/addresses.ts';
import { createNetwork, createNodeNamespace } from '../../netns/create-network.ts';
import { runTool } from '../../netns/tool.ts';
import { prepareMounts } from '../../netns/unshare.ts';

let initialized = false;

/** Creates the network for the initial nodes, or extends it for nodes that are added later. */
export async function setUpHostNetwork(
  localNodes: readonly NodeName[],
  remoteNodes: readonly NodeName[],
): Promise<void> {
  if (!initialized) {
    await prepareMounts([]);
    await createNetwork(localNodes);
  } else for (const node of localNodes) await createNodeNamespace(node);
  initialized = true;
  await changeAddresses('add', remoteNodes);
}

/** Releases the addresses of a removed node that ran on another host. */
export async function releaseAddresses(node: NodeName): Promise<void> {
  await changeAddresses('del', [node]);
}

async function changeAddresses(change: 'add' | 'del', nodes: readonly NodeName[]): Promise<void> {
  const addresses = nodes.flatMap((node) => [NETNS.proxy(node), NETNS.node(node)]);
  const lines = addresses.map((address) => `addr ${change} ${address}/24 dev br0`);
  if (lines.length > 0) await runTool(['ip', '-batch', '-'], { input: lines.join('\n') });
}
