/**
 * Sets up a host's part of the cluster network. Each local node gets a namespace on a bridge. The bridge itself holds
 * the addresses of all remote nodes, and the agent forwards connections to them.
 */
import type { NodeName } from '../../../../base/operation.ts';
import { NETNS } from '../../netns/addresses.ts';
import { layNetwork, layNode } from '../../netns/lay-network.ts';
import { tool } from '../../netns/tool.ts';
import { prepareMounts } from '../../netns/unshare.ts';

let laid = false;

/** Creates the network for the initial nodes, or extends it for nodes that are added later. */
export async function layPart(
  own: readonly NodeName[],
  others: readonly NodeName[],
): Promise<void> {
  if (!laid) {
    await prepareMounts([]);
    await layNetwork(own);
  } else for (const node of own) await layNode(node);
  laid = true;
  await ip('add', others);
}

/** Releases the addresses of a removed node that ran on another host. */
export async function standBack(node: NodeName): Promise<void> {
  await ip('del', [node]);
}

async function ip(change: 'add' | 'del', nodes: readonly NodeName[]): Promise<void> {
  const addresses = nodes.flatMap((node) => [NETNS.proxy(node), NETNS.node(node)]);
  const lines = addresses.map((address) => `addr ${change} ${address}/24 dev br0`);
  if (lines.length > 0) await tool(['ip', '-batch', '-'], { input: lines.join('\n') });
}
