/**
 * Keeps a node's connection open between consecutive calls. The comparison of replicas reads thousands of keys after a
 * saturating load, and a new connection costs many times as much as the read.
 */
import { closeOnFailure, type NodeInfo } from '../../src/cluster/target-api.ts';

type Use<C> = <T>(
  node: NodeInfo,
  signal: AbortSignal,
  use: (connection: C) => Promise<T>,
) => Promise<T>;

/** An idle connection is closed this soon, so that it delays no shutdown and rarely outlives its server. */
const IDLE_MS = 20;

/** Returns a function that calls `use` with a connection of its own. A connection whose call has failed is closed. */
export function reuseConnections<C extends { close(): unknown }>(
  open: (node: NodeInfo, signal: AbortSignal) => Promise<C>,
): Use<C> {
  const idle = new WeakMap<NodeInfo, { readonly connection: C; readonly timer: NodeJS.Timeout }>();
  const take = (node: NodeInfo): C | undefined => {
    const entry = idle.get(node);
    idle.delete(node);
    clearTimeout(entry?.timer);
    return entry?.connection;
  };
  return async (node, signal, use) => {
    const connection = take(node) ?? (await open(node, signal));
    const result = await closeOnFailure(connection, signal, () => use(connection));
    // A concurrent call may have left its connection in the meantime.
    take(node)?.close();
    idle.set(node, { connection, timer: setTimeout(() => take(node)?.close(), IDLE_MS) });
    return result;
  };
}
