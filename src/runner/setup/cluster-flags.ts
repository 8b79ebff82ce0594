/** Recovers the flags that select a running cluster's system. */
import { given } from '../../base/given.ts';
import { withSupervisor } from '../../cluster/supervisor/with-supervisor.ts';
import { modeOfSpec, nameOfSpec } from '../../cluster/target/restore-target.ts';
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
>;

/**
 * Returns the flags that select the system of a running cluster. Throws a `UserError` if the cluster is not running.
 */
export function readClusterFlags(cluster: string): Promise<ClusterFlags> {
  return withSupervisor(cluster, async (_, { target, timeScale }) => ({
    ...selectSystem(target),
    ...given({ timeScale }),
  }));
}

function selectSystem(target: TargetSpec): ClusterFlags {
  if (isReplica(target)) {
    const { timeScale } = target.options as Pick<ClusterFlags, 'timeScale'>;
    return { protocol: nameOfSpec(target), ...modeOfSpec(target), ...given({ timeScale }) };
  }
  if (target.kind === 'url') return { ...target.flags, ...modeOfSpec(target) };
  return target.kind === 'other' ? {} : { system: toTargetArgument(target), ...modeOfSpec(target) };
}
