/** Restores the request that a recorded plan describes, so that the plan can run again. */
import { UserError } from '../base/user-error.ts';
import { UNKNOWN_SYSTEM } from '../runner/setup/client-program.ts';
import { describeObjects } from '../runner/options/given-objects.ts';
import type { Plan } from '../runner/plan/plan.ts';
import { toScope } from '../cluster/roles/scope.ts';
import { isUrl } from '../cluster/target/address.ts';
import { TARGETS } from '../runner/setup/user-modules.ts';
import type { PlanRequest } from '../runner/plan/plan-request.ts';
import { toRuntimeFlags } from '../base/deployment-facts.ts';

/** The part of a plan that determines its setup. Without a workload, the target's usual one is used. */
export type SetupPlan = Pick<
  Plan,
  | 'protocol'
  | 'bugs'
  | 'system'
  | 'target'
  | 'build'
  | 'client'
  | 'runtime'
  | 'hosts'
  | 'nodes'
  | 'flags'
  | 'services'
  | 'exact'
  | 'checkFlags'
  | 'suite'
> & {
  readonly workload?: Partial<Pick<Plan['workload'], 'name' | 'module' | 'isTest'>>;
};

/** `system` overrides the plan's target. Throws a `UserError` if the target's file is unknown. */
export function restoreRequest(plan: SetupPlan, system: string | undefined): PlanRequest {
  // A URL selects the client, and a running Compose project remembers its own.
  const isSuite = plan.suite?.mode === 'commands';
  const hasClient =
    isSuite ||
    isUrl(plan.flags?.address) ||
    (plan.services !== undefined && plan.flags === undefined);
  const builtIn = hasClient ? undefined : builtInSystem(plan);
  const needsNoTarget =
    hasClient ||
    plan.workload?.isTest === true ||
    (plan.client !== undefined && plan.system === UNKNOWN_SYSTEM.name);
  if (
    plan.protocol === '' &&
    !needsNoTarget &&
    system === undefined &&
    plan.target === undefined &&
    builtIn === undefined
  )
    throw new UserError(
      `that run tested ${plan.system}, but its plan does not record the path of the target.`,
      'Give the path, for example --target ./target.ts.',
    );
  return {
    ...(plan.protocol !== '' && { protocol: plan.protocol }),
    ...toRuntimeFlags(plan, plan.build?.path),
    hosts: plan.hosts,
    bugs: plan.bugs,
    nodes: plan.nodes.length,
    [plan.workload?.isTest ? 'test' : 'workload']: plan.workload?.module ?? plan.workload?.name,
    ...(isSuite && { workload: undefined }),
    system: system ?? plan.target?.path ?? builtIn,
    client: plan.client,
    ...(plan.exact && {
      exact: true,
      memory: `${plan.exact.memoryMb}m`,
      guestFiles: plan.exact.files,
    }),
    ...plan.flags,
    ...plan.checkFlags,
    ...(plan.services && toScope(plan.services)),
    // The plan already contains its faults.
    nemesis: ['none'],
  };
}

/** Throws a `UserError` if the plan lacks code that its run used. `system` may replace a target that was an object. */
export function requireReplayable({ objects = [] }: Plan, system: string | undefined): void {
  const missing = objects.filter((flag) => flag !== 'target' || system === undefined);
  if (missing.length === 0) return;
  throw new UserError(
    `that run cannot be replayed, because ${describeObjects(missing)}.`,
    'Move each object to a file, give its path to fuzz(), and record the run again.',
  );
}

/** Returns the name of the plan's system if it is one of the built-in third-party targets. */
function builtInSystem({ protocol, system }: SetupPlan): string | undefined {
  return protocol === '' && TARGETS.includes(system) ? system : undefined;
}
