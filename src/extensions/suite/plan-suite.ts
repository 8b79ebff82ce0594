/** Plans what is particular to a run with `--suite` or `--assertions`. */
import { UserError } from '../../base/user-error.ts';
import { SUITE, type SuiteMode } from '../../checkers/suite/suite-events.ts';
import { PLAN_OPTIONS } from '../../runner/options/option-table.ts';
import { COMMANDS_PER_SECOND } from './suite-workload.ts';
import type { Target } from '../../cluster/target.ts';
import type { Plan } from '../../runner/plan/plan.ts';
import { requirePositive } from '../../runner/plan/plan-numbers.ts';
import type { PlanRequest } from '../../runner/plan/plan-request.ts';

/** The only node of a suite on its own. Each command runs in the service that contains it. */
export const COMMANDS_NODE = 'commands';

const DEFAULT_TIMEOUT_S = 120;
/** These defaults give about eight faults, so that each kind has several chances to meet the sparse traffic of commands. */
const DEFAULT_TIME_LIMIT_S = 40;
const DEFAULT_FAILOVER_S = 2;
/** A hunt draws shorter faults than the system needs to fail over, which must not make an ending fail. */
const MIN_RECOVERY_MS = 3000;

/** These options describe the clients of hermes, which a suite on its own does not have. */
const CLIENT_OPTIONS = [
  'system',
  'protocol',
  'workload',
  'client',
  'mix',
  'expect',
  'checkers',
  'model',
  'maxOutageS',
] as const;

/** The services have no address that hermes knows, so there is no client. */
export const SUITE_TARGET: Target = {
  name: SUITE,
  operations: [],
  ready: async () => {},
  connect: () => Promise.reject(new Error('a suite has no client')),
};

export function findSuiteMode(request: PlanRequest): SuiteMode | undefined {
  const { suite, assertions, address, test, loadedTest } = request;
  if (suite !== true) return assertions === true ? 'assertions' : undefined;
  return address === undefined && test === undefined && loadedTest === undefined
    ? 'commands'
    : 'combined';
}

/** Throws a `UserError` if the options of a suite conflict with others. */
export function rejectSuiteConflicts(request: PlanRequest): void {
  const mode = findSuiteMode(request);
  const option = (['template', 'suiteTimeoutS'] as const).find((field) => request[field]);
  if (option !== undefined && request.suite !== true)
    throw new UserError(`--${PLAN_OPTIONS[option].flag} requires --suite.`);
  if (mode !== undefined && (request.compose === undefined || request.exact === true))
    throw new UserError(
      `--${request.suite ? 'suite' : 'assertions'} requires --compose, and does not work with --exact.`,
      'hermes new suite writes an example.',
    );
  const unused = CLIENT_OPTIONS.find((field) => request[field] !== undefined);
  if (mode === 'commands' && unused !== undefined)
    throw new UserError(
      `--${PLAN_OPTIONS[unused].flag} does not apply to the commands of a suite.`,
      'Remove it, or add --address to run the clients of hermes beside the suite.',
    );
}

export function withSuiteDefaults(request: PlanRequest): PlanRequest {
  if (findSuiteMode(request) !== 'commands') return request;
  const { timeLimitS = DEFAULT_TIME_LIMIT_S, rate = String(COMMANDS_PER_SECOND) } = request;
  const { failoverS = DEFAULT_FAILOVER_S } = request;
  return { ...request, timeLimitS, rate, failoverS, skipInitialCheck: true };
}

export function planSuite(request: PlanRequest, failoverMs = 0): Plan['suite'] {
  const mode = findSuiteMode(request);
  const timeoutS = requirePositive('--suite-timeout', request.suiteTimeoutS ?? DEFAULT_TIMEOUT_S);
  const recoveryMs = Math.max(MIN_RECOVERY_MS, failoverMs);
  return mode && { mode, timeoutMs: timeoutS * 1000, recoveryMs };
}
