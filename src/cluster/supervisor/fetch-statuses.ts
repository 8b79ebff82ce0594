/** Asks the nodes of a real cluster for their statuses. */
import type { NodeStatus } from '../../base/operation.ts';
import type { Target } from '../target.ts';
import type { Cluster } from './cluster.ts';

const STATUS_TIMEOUT_MS = 200;
const STATUS_RETRY_TIMEOUT_MS = 1_000;

/** Returns the statuses of the nodes that respond, or undefined if the target does not report any. */
export async function fetchStatuses(context: {
  readonly cluster: Cluster;
  target(): Promise<Target>;
}): Promise<readonly NodeStatus[] | undefined> {
  const target = await context.target().catch(() => undefined);
  if (target?.status === undefined) return undefined;
  const fetchAll = async (timeoutMs: number): Promise<NodeStatus[]> => {
    const requests = context.cluster.infos.map(async (info) =>
      target.status?.(info, AbortSignal.timeout(timeoutMs)).catch(() => undefined),
    );
    return (await Promise.all(requests)).filter((status) => status !== undefined);
  };
  const statuses = await fetchAll(STATUS_TIMEOUT_MS);
  // On an overloaded machine all nodes may respond late, and a kill would then spare its victim as the last survivor.
  return statuses.length > 0 ? statuses : fetchAll(STATUS_RETRY_TIMEOUT_MS);
}
