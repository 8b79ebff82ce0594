/** Resolves `--target` and the related flags to the system under test. */
import { UserError } from '../../base/user-error.ts';
import { UNKNOWN_SYSTEM } from './client-program.ts';
import type { Subject } from '../plan/subject.ts';
import type { Target } from '../../cluster/target.ts';
import { type ClusterStorage, loadBuiltInStore } from '../../cluster/target/built-in-store.ts';
import { isUrl } from '../../cluster/target/address.ts';
import { loadUrlTarget } from '../../cluster/target/url-target.ts';
import { configureTarget } from '../../cluster/target/configure-target.ts';
import { isOnKubernetes, type PlanRequest, withoutSecrets } from '../plan/plan-request.ts';
import { usedOperations } from '../plan/plan-workload.ts';
import { loadTarget } from './user-modules.ts';
import type { Loaded } from '../../base/modules/user-module.ts';

/** The `--target` that selects the built-in store. */
export const BUILT_IN_STORE = 'hermes';

export async function resolveSubject(request: PlanRequest & ClusterStorage): Promise<Subject> {
  const { system, protocol, client, address } = request;
  if (system !== undefined && system !== BUILT_IN_STORE)
    return wrapTarget(await loadTarget(system, request.objects), request);
  rejectServerFlags(request);
  if (isUrl(address) && system === undefined && protocol === undefined) {
    const value = await loadUrlTarget({ ...request, address });
    return wrapTarget({ value, module: undefined }, request);
  }
  // With only --client and --address, the nodes may be any system.
  if (
    client !== undefined &&
    address !== undefined &&
    system === undefined &&
    protocol === undefined
  )
    return wrapTarget({ value: UNKNOWN_SYSTEM, module: undefined }, request);
  if (
    (request.compose !== undefined || isOnKubernetes(request)) &&
    system === undefined &&
    protocol === undefined
  )
    throw new UserError(
      `${request.compose ? '--compose' : 'a test on Kubernetes'} needs a URL in --address, whose scheme selects the client.`,
      "For example: --address 'postgres://app@db*:5432/shop'. With --client or --target, give service:port instead.",
    );
  return (await loadBuiltInStore<Subject>()).createSubject(request);
}

export function wrapTarget(loaded: Loaded<Target>, request: PlanRequest): Subject {
  const { value: target, module, warnings = [] } = loaded;
  return {
    target,
    module,
    modes: target.modes ?? [],
    isolatesRuns: target.isolatesRuns ?? module === undefined,
    independentKeys: target.independentKeys === true,
    findBuild: (runtime) => runtime.findBuild(target, request.bin),
    warnings: (plan) => [...warnings, ...(target.warnings?.(plan.workload) ?? [])],
    createTarget: (plan, { workload }) =>
      configureTarget(target, {
        ...plan,
        args: request.args ?? plan.args,
        mode: plan.mode?.name,
        operations: usedOperations(
          workload,
          plan.workload.mix,
          plan.workload.txnLength !== undefined,
        ),
      }),
  };
}

function rejectServerFlags(request: PlanRequest): void {
  const { bin, image, args } = withoutSecrets(request);
  for (const [flag, value] of Object.entries({ bin, image, arg: args?.[0] }))
    if (value !== undefined)
      throw new UserError(
        `--${flag} ${value} requires --target.`,
        'Name the system, for example --target etcd.',
      );
}
