/** Resolves the system and the workload of a test, in place of `--target` and `--workload`. */
import { validateObject } from '../../base/modules/user-module.ts';
import { UserError } from '../../base/user-error.ts';
import type { Workload } from '../../runner/clients/workload.ts';
import { PLAN_OPTIONS } from '../../runner/options/option-table.ts';
import { requestsSimulator } from '../../runner/setup/deployment.ts';
import { TARGET_MEMBERS } from '../../runner/setup/module-members.ts';
import { isAlreadyRunning, type PlanRequest } from '../../runner/plan/plan-request.ts';
import { resolveSubject, wrapTarget } from '../../runner/setup/resolve-subject.ts';
import { type LoadedWorkload, limitObjectTarget } from '../../runner/setup/user-modules.ts';
import { applyCheckFlags, withLoadedChecks } from '../../runner/setup/workload-checks.ts';
import type { Subject } from '../../runner/plan/subject.ts';
import type { Target } from '../../cluster/target.ts';
import type { LoadedTest } from './load-test.ts';
import { parseAddressList } from '../../cluster/target/address.ts';
import { LIBRARY } from './library.ts';
import { withProcesses } from './processes/deploy.ts';
import type { TestSystem } from './test-system.ts';
import { CLIENTLESS, createAddressTarget } from './test-target.ts';
import { compileWorkload, hasOwnAssertions } from './test-workload.ts';
import { ASSERTIONS } from '../../checkers/assertions/observations.ts';

/** The test's actions and checks replace what these options select. */
const REPLACED = ['workload', 'client', 'expect', 'maxTxnLength', 'valueBytes'] as const;

export async function resolveTestSubject(
  request: PlanRequest,
  test: LoadedTest,
  system: TestSystem,
): Promise<Subject> {
  rejectConflicts(request, test);
  const subject =
    system.kind === 'other'
      ? await resolveSystem(request, test)
      : wrapTarget({ value: await createOwnTarget(request, system), module: undefined }, request);
  // A weaker promise would replace the checks of the test, and a caveat would excuse its violations.
  const modes = subject.modes.map(({ name, about }) => ({
    name,
    about,
    promises: ['linearizable'],
  }));
  const isLeftBehind =
    system.kind === 'other' && isAlreadyRunning(request) && test.value.teardown === undefined;
  const warnings = isLeftBehind
    ? ['the data that the test creates will remain in the service; a "teardown" can remove it']
    : [];
  return { ...subject, modes, isolatesRuns: false, warnings: () => warnings };
}

/** `--checker` replaces the test's `checks`, but not its assertions. */
export async function resolveTestWorkload(
  request: PlanRequest,
  { name, value: test, module, directory }: LoadedTest,
): Promise<LoadedWorkload> {
  const value = compileWorkload(name, test) as Workload;
  const loaded = await withLoadedChecks({ value, module }, name, directory);
  const kept = hasOwnAssertions(test) ? [ASSERTIONS] : [];
  const checkers = request.checkers && [...new Set([...kept, ...request.checkers])];
  return applyCheckFlags(loaded, { ...request, checkers });
}

async function createOwnTarget(request: PlanRequest, system: TestSystem): Promise<Target> {
  if (system.kind !== 'processes') return { ...CLIENTLESS, name: LIBRARY, ready: async () => {} };
  const address = request.address ?? '';
  const { url } = parseAddressList(address);
  const isDatabase = url !== undefined && url.scheme.client !== 'http';
  const base = await createAddressTarget(request, address);
  return withProcesses(base, system.instances, system.directory, isDatabase);
}

async function resolveSystem(request: PlanRequest, { name, value }: LoadedTest): Promise<Subject> {
  const { system, protocol, address, cluster } = request;
  if (system !== undefined || protocol !== undefined) return resolveSubject(request);
  if (typeof value.target === 'object')
    return wrapTarget(
      limitObjectTarget(validateObject<Target>(value.target, name, 'target', TARGET_MEMBERS)),
      request,
    );
  if (address !== undefined) {
    const target = await createAddressTarget(request, address);
    return wrapTarget({ value: target, module: undefined }, request);
  }
  if (cluster !== undefined) return resolveSubject(request);
  throw new UserError(
    `the test ${name} needs an "address" at which its clients connect.`,
    "Give a service and its port in the container, as in address: 'http://api:8080'.",
  );
}

function rejectConflicts(request: PlanRequest, { name }: LoadedTest): void {
  const replaced = REPLACED.find((field) => request[field] !== undefined);
  if (replaced !== undefined)
    throw new UserError(
      `--${PLAN_OPTIONS[replaced].flag} does not apply to the test ${name}, which has its own actions and checks.`,
      'Remove the flag.',
    );
  if (requestsSimulator(request))
    throw new UserError(
      `--runtime sim cannot run the test ${name}, whose actions need real connections.`,
      'Remove the flag. --exact makes a run of a target repeatable.',
    );
}
