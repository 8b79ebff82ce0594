/**
 * Reads one server's own replica of the bucket. Every replica responds to direct gets from its own store, but NATS sends each
 * request to a random one. The routes therefore exclude one form of the request, which then stays on the client's server.
 */
import type { NodeInfo, Value } from '../../src/cluster/target-api.ts';
import { MAX_REPLICAS } from './client.ts';
import { withConnection } from './connection.ts';
import { getDirectly } from './operations.ts';
import { getStreams, listReplicas } from './streams.ts';

/** The clients put the subject of a direct get into its body, so this pattern matches none of their requests. */
const LOCAL_ONLY = { deny: ['$JS.API.DIRECT.GET.*.>'] };

export const ROUTE_PERMISSIONS = { import: LOCAL_ONLY, export: LOCAL_ONLY };

/** Rejects while the replica is catching up, because it subscribes to direct gets only afterwards. */
export function peek(
  node: NodeInfo,
  key: number,
  signal: AbortSignal,
): Promise<{ value: Value; ts: string | null }> {
  const { bucket } = getStreams(node);
  const subject = `${bucket.prefix}.${key}`;
  return withConnection(node, {}, signal, async (connection) => {
    // In a larger cluster, some servers have no replica. Reading another's keeps them from seeming to lag forever.
    const hasReplica =
      (node.places?.length ?? 0) <= MAX_REPLICAS ||
      (await listReplicas(connection, bucket)).includes(node.name);
    const entry = hasReplica
      ? await getDirectly(connection, `${bucket.name}.${subject}`)
      : await getDirectly(connection, bucket.name, { last_by_subj: subject });
    // The leader assigns the sequence number, and a replica that would store a message under another one resets itself.
    return { value: entry?.[1] ?? null, ts: entry ? `sequence ${entry[0]}` : null };
  });
}
