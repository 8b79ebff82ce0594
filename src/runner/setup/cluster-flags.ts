/** Recovers the flags that select a running cluster's system. */
import { given } from '../../base/given.ts';
import type { ClusterDescription } from '../../cluster/supervisor/supervisor-config.ts';
import { fetchStatus, withSupervisor } from '../../cluster/supervisor/with-supervisor.ts';
import type { ClusterStorage } from '../../cluster/target/built-in-store.ts';
import { mayLoseData } from '../../cluster/target/replica-storage.ts';
import { modeOfSpec, nameOfSpec, restoreTarget } from '../../cluster/target/restore-target.ts';
import { isReplica, type TargetSpec, type UrlFlags } from '../../cluster/target/target-spec.ts';
import type { PlanRequest } from '../plan/plan-request.ts';
import { toTargetArgument } from './user-modules.ts';

/**
 * The flags that select a cluster's system. None is set if the system was created programmatically, because no flag can
 * name it.
 */
export type ClusterFlags = Pick<
  PlanRequest,
  'system' | 'protocol' | 'mode' | 'timeScale' | keyof UrlFlags
> &
  ClusterStorage;

/**
 * Returns the flags that select the system of a running cluster. Throws a `UserError` if the cluster is not running.
 */
export function readClusterFlags(cluster: string): Promise<ClusterFlags> {
  return withSupervisor(cluster, async (_, description) => ({
    ...selectSystem(description.target),
    ...given({ timeScale: description.timeScale }),
    ...(await fetchStorage(description)),
  }));
}

async function fetchStorage({ target: spec, nodes }: ClusterDescription): Promise<ClusterStorage> {
  const target = isReplica(spec) ? await restoreTarget(spec) : undefined;
  if (target === undefined) return {};
  const statuses = await Promise.all(nodes.map((node) => fetchStatus(target, node)));
  return mayLoseData(target, statuses) ? { isInMemory: true } : {};
}

function selectSystem(target: TargetSpec): ClusterFlags {
  if (isReplica(target)) return { protocol: nameOfSpec(target), ...modeOfSpec(target) };
  if (target.kind === 'url') return { ...target.flags, ...modeOfSpec(target) };
  return target.kind === 'other' ? {} : { system: toTargetArgument(target), ...modeOfSpec(target) };
}
