/** Decides which kind of system a test has. The flags that select one override the members of its file. */
import { UserError } from '../../base/user-error.ts';
import { isOnKubernetes, type PlanRequest } from '../../runner/plan/plan-request.ts';
import type { LoadedTest } from './load-test.ts';
import { type Instance, listInstances } from './processes/instances.ts';

export type TestSystem =
  | {
      readonly kind: 'processes';
      readonly instances: readonly Instance[];
      readonly directory: string;
    }
  | { readonly kind: 'library' }
  /** The system is one that `hermes fuzz` also tests without a test file. */
  | { readonly kind: 'other' };

export function classifySystem(request: PlanRequest, test: LoadedTest): TestSystem {
  const { system, protocol, cluster, compose, address, runtime, exact } = request;
  const { processes, target } = test.value;
  if (
    [system, protocol, cluster, compose, target].some((each) => each !== undefined) ||
    isOnKubernetes(request)
  ) {
    if (processes !== undefined && (target ?? test.options.compose ?? test.options.kubernetes))
      throw new UserError(
        `the test ${test.name} has "processes" and another system.`,
        'Keep one of "processes", "compose", "kubernetes" and "target".',
      );
    return { kind: 'other' };
  }
  if (processes === undefined && address !== undefined) return { kind: 'other' };
  const kind = processes === undefined ? 'library' : 'processes';
  const [flag] = [
    exact && '--exact',
    request.hosts && '--hosts',
    request.upgradeTo && '--upgrade-to',
    runtime && ![kind, 'auto', 'process'].includes(runtime) && `--runtime ${runtime}`,
  ].filter(Boolean);
  if (flag !== undefined)
    throw new UserError(
      `${flag} does not apply to the test ${test.name}, which runs on this machine without a target.`,
      'Remove the flag.',
    );
  if (processes === undefined) return { kind: 'library' };
  return { kind: 'processes', instances: listInstances(processes), directory: test.directory };
}
