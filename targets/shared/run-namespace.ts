/** Keeps the data of a run apart from everything else in a database that hermes did not start (`--address`). */
import { randomBytes } from 'node:crypto';
import type { NodeInfo } from '../../src/cluster/target-api.ts';

/**
 * A random suffix for the run's namespace. The run's name alone could repeat on another machine, and teardown would
 * then drop the other run's data.
 */
const SUFFIX = randomBytes(6).toString('hex');
/** PostgreSQL and MongoDB limit names to 63 bytes. */
const MAX_RUN_LENGTH = 40;

/** Returns whether the node was given by `--address`, in which case hermes does not manage its data directory. */
export function isExternal({ dataDir }: Pick<NodeInfo, 'dataDir'>): boolean {
  return dataDir === '';
}

/** Returns whether the cluster may hold other data, so that the run needs tables of its own. */
export function needsNamespace(node: NodeInfo): boolean {
  return isExternal(node) || node.sharedWith !== undefined;
}

/**
 * Returns the name of a table or database that only this run uses, and that it may therefore drop.
 *
 * A cluster that hermes started uses a fixed name instead, because `fuzz --cluster` and the REPL connect to it later
 * without a setup of their own.
 */
export function runNamespace({ run }: Pick<NodeInfo, 'run'>): string {
  const name = run.toLowerCase().replaceAll(/\W/g, '_').slice(-MAX_RUN_LENGTH);
  return `hermes_${name}_${SUFFIX}`;
}

/** Tries `action` on one node after another until it succeeds, so that cleanup survives the loss of a node. */
export async function onAnyNode(
  nodes: readonly NodeInfo[],
  action: (node: NodeInfo) => Promise<unknown>,
): Promise<void> {
  for (const node of nodes) {
    try {
      await action(node);
      return;
    } catch (error) {
      if (node === nodes.at(-1)) throw error;
    }
  }
}
