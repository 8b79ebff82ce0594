/** Runs a test file, whose actions, assertions and faults replace the workload, the checks and the schedule. */
import { listNodes } from '../../nemesis/groups.ts';
import type { PlanRequest } from '../../runner/plan/plan-request.ts';
import type { Test } from './test.ts';
import type { TestRun } from './test-run.ts';
import type { Attachment, Extension } from '../../runner/setup/extension.ts';
import { type LoadedTest, loadTest } from './load-test.ts';
import { deployLibrary } from './library.ts';
import { completeAddress } from './processes/layout.ts';
import { deployProcesses } from './processes/deploy.ts';
import { classifySystem, type TestSystem } from './test-system.ts';
import { planTest, type TestHooks } from './plan-test.ts';
import { resolveTestSubject, resolveTestWorkload } from './resolve-test.ts';
import { NO_RECOVERY } from '../../checkers/assertions/check-recovery.ts';

export interface TestRequest extends PlanRequest {
  /** The test, if a program has passed it instead of its path. */
  readonly loadedTest?: LoadedTest | undefined;
}

/** The extension with the members that the schedules of its steps build on. */
export interface TestExtension extends Omit<Extension, keyof TestHooks>, TestHooks {
  readonly test: Test;
  readonly system: TestSystem;
  attach(run: Attachment): Promise<TestRun>;
}

export async function createTestExtension(
  request: TestRequest,
): Promise<TestExtension | undefined> {
  const test =
    request.loadedTest ?? (request.test === undefined ? undefined : await loadTest(request.test));
  if (test === undefined) return undefined;
  const system = classifySystem(request, test);
  const complete = (address: string | undefined): PlanRequest =>
    system.kind === 'processes' ? { address: completeAddress(address, system.instances) } : {};
  const impliedOptions = test.savedOptions ?? test.options;
  return {
    test: test.value,
    system,
    timedAs: 'a test file',
    ...planTest(test.value),
    ...deploySystem(system),
    // The roles of the services depend on whether the subject is a store or an application.
    options: {
      test: request.test ?? test.module?.path ?? test.name,
      ...complete(request.address ?? test.options.address),
    },
    impliedOptions: { ...impliedOptions, ...complete(impliedOptions.address ?? request.address) },
    resolveSubject: (flags) => resolveTestSubject(flags, test, system),
    resolveWorkload: (flags) => resolveTestWorkload(flags, test),
    async attach({ plan, flags, start, options: { signal, logDir } }) {
      const services = plan.services === undefined ? plan.nodes : listNodes(plan.services);
      const proxies = services.filter((name) => plan.services?.reasons?.[name] === 'proxy');
      const { attachTest } = await import('./test-run.ts');
      return attachTest({
        test: test.value,
        system,
        plan,
        signal,
        flags,
        services,
        proxies,
        logDir,
        restarts: start.restarts,
      });
    },
    addResults: async (_, { results, logTails }) => ({
      isTest: true,
      ...(results.anomalies.some(({ type }) => type === NO_RECOVERY) && { logs: logTails }),
    }),
  };
}

function deploySystem(system: TestSystem): Pick<Extension, 'deploy'> {
  if (system.kind === 'library') return { deploy: async () => deployLibrary() };
  if (system.kind === 'other') return {};
  return { deploy: (target, request) => deployProcesses(system.instances, target, request) };
}
