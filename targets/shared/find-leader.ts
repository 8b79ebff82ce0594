import type { NodeInfo } from '../../src/cluster/target-api.ts';

const LEADER_TIMEOUT_MS = 1_500;

/** Returns the name of the first node that reports being the leader, or undefined if none does in time. */
export function findLeader(
  nodes: readonly NodeInfo[],
  isLeader: (node: NodeInfo, signal: AbortSignal) => Promise<boolean>,
): Promise<string | undefined> {
  const signal = AbortSignal.timeout(LEADER_TIMEOUT_MS);
  const claims = nodes.map(async (node) => {
    if (await isLeader(node, signal)) return node.name;
    throw new Error(`${node.name} is not the leader`);
  });
  return Promise.any(claims).catch(() => undefined);
}
