/** The flags that ask for the system that a running cluster runs. */
import { withHolder } from '../cluster/supervisor/with-holder.ts';
import { modeOfSpec, nameOfSpec } from '../target/target-of-spec.ts';
import { isReplica } from '../target/target-spec.ts';
import type { PlanRequest } from './plan-request.ts';
import { wordOfTarget } from './user-modules.ts';

/** Empty where the system was made by a program and no flag can name it. */
export type Made = Pick<PlanRequest, 'system' | 'protocol' | 'mode'>;

/** Throws a `UserError` if the cluster does not run. */
export function madeAs(cluster: string): Promise<Made> {
  return withHolder(cluster, async (_, { target }) => {
    if (isReplica(target)) return { protocol: nameOfSpec(target), ...modeOfSpec(target) };
    return target.kind === 'other' ? {} : { system: wordOfTarget(target), ...modeOfSpec(target) };
  });
}
