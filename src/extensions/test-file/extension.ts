/** Runs a test file, whose actions, assertions and faults replace the workload, the checks and the schedule. */
import { listNodes } from '../../nemesis/groups.ts';
import type { PlanRequest } from '../../runner/plan/plan-request.ts';
import type { Extension } from '../../runner/setup/extension.ts';
import { type LoadedTest, loadTest } from './load-test.ts';
import { planTest } from './plan-test.ts';
import { resolveTestSubject, resolveTestWorkload } from './resolve-test.ts';

export interface TestRequest extends PlanRequest {
  /** The test, if a program has passed it instead of its path. */
  readonly loadedTest?: LoadedTest | undefined;
}

export async function createTestExtension(request: TestRequest): Promise<Extension | undefined> {
  const test =
    request.loadedTest ?? (request.test === undefined ? undefined : await loadTest(request.test));
  if (test === undefined) return undefined;
  return {
    ...planTest(test.value),
    // The roles of the services depend on whether the subject is a store or an application.
    options: { test: request.test ?? test.module?.path ?? test.name },
    impliedOptions: test.savedOptions ?? test.options,
    resolveSubject: (flags) => resolveTestSubject(flags, test),
    resolveWorkload: (flags) => resolveTestWorkload(flags, test),
    async attach({ plan, flags }) {
      const services = plan.services === undefined ? plan.nodes : listNodes(plan.services);
      const proxies = services.filter((name) => plan.services?.reasons?.[name] === 'proxy');
      const { attachTest } = await import('./test-run.ts');
      return attachTest({ test: test.value, flags, services, proxies });
    },
  };
}
