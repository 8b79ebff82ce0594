/** The setup that a recorded plan names, to run it once more. */
import { UserError } from '../../base/user-error.ts';
import { UNKNOWN_SYSTEM } from './client-program.ts';
import type { Plan } from '../plan/plan.ts';
import { TARGETS } from '../plan/user-modules.ts';
import { prepareTest, type TestSetup } from '../plan/test-setup.ts';

/**
 * `system`: the path of a target, instead of the one that the plan names. Throws a `UserError` where the setup
 * is not there: the cluster is down, the target's file is unknown.
 */
export async function setupOf(plan: Plan, system: string | undefined): Promise<TestSetup> {
  const builtIn = builtInSystem(plan);
  const needsNoTarget = plan.client !== undefined && plan.system === UNKNOWN_SYSTEM.name;
  if (plan.protocol === '' && !needsNoTarget && (system ?? plan.target ?? builtIn) === undefined)
    throw new UserError(
      `that run was one of the system ${plan.system}, and its plan does not say where the target lies.`,
      'Give its file: --target ./target.ts.',
    );
  const [, where, name] = /^(cluster|address) (.+)$/.exec(plan.runtime) ?? [];
  return prepareTest({
    ...(plan.protocol !== '' && { protocol: plan.protocol }),
    ...(where === undefined ? { runtime: plan.runtime } : { [where]: name }),
    hosts: plan.hosts,
    bugs: plan.bugs,
    nodes: plan.nodes.length,
    workload: plan.workload.module ?? plan.workload.name,
    system: system ?? plan.target?.path ?? builtIn,
    [plan.runtime === 'docker' ? 'image' : 'bin']: plan.build?.path,
    client: plan.client,
    // The plan holds its faults.
    nemesis: ['none'],
  });
}

/** The name of a system that comes with the program; undefined: our own replicas, or a target of the user's. */
function builtInSystem({ protocol, system }: Plan): string | undefined {
  return protocol === '' && TARGETS.includes(system) ? system : undefined;
}
