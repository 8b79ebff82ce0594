/**
 * Waits for restarted nodes that are still starting. Healing a fault does not always wait for them, and a long recovery
 * would otherwise use up the timeouts of the final phases.
 */
import type { NodeName } from '../../../base/operation.ts';
import type { System } from '../../../cluster/system.ts';
import { sleep } from '../../clients/send.ts';

export interface AwaitStartupOptions {
  readonly system: Pick<System, 'nowNs' | 'at' | 'awaitReady'>;
  readonly nodes: readonly NodeName[];
  readonly limitMs: number;
  /** Returns whether there is no longer a reason to wait for the node, for example because it has exited. */
  readonly isAbandoned: (node: NodeName) => boolean;
}

const POLL_NS = 100e6;

/** Resolves with the nodes that were not ready within the limit. */
export async function awaitStartup(options: AwaitStartupOptions): Promise<NodeName[]> {
  const { system, nodes, limitMs, isAbandoned } = options;
  const awaitNode = async (node: NodeName): Promise<NodeName[]> => {
    const ready = system.awaitReady?.([node], limitMs) ?? [];
    while (!isAbandoned(node)) {
      const unready = await Promise.race([ready, sleep(system, POLL_NS)]);
      if (unready !== undefined) return unready;
    }
    return [];
  };
  return (await Promise.all(nodes.map(awaitNode))).flat();
}
