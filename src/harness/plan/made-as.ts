/** Recovers the flags that select a running cluster's system. */
import { withHolder } from '../cluster/supervisor/with-holder.ts';
import { modeOfSpec, nameOfSpec } from '../target/target-of-spec.ts';
import { isReplica } from '../target/target-spec.ts';
import type { PlanRequest } from './plan-request.ts';
import { wordOfTarget } from './user-modules.ts';

/** It is empty if the system was created programmatically, so that no flag can name it. */
export type Made = Pick<PlanRequest, 'system' | 'protocol' | 'mode'>;

/** Throws a `UserError` if the cluster is not running. */
export function madeAs(cluster: string): Promise<Made> {
  return withHolder(cluster, async (_, { target }) => {
    if (isReplica(target)) return { protocol: nameOfSpec(target), ...modeOfSpec(target) };
    return target.kind === 'other' ? {} : { system: wordOfTarget(target), ...modeOfSpec(target) };
  });
}
