/** Runs the commands and collects the assertions of a suite inside the services (`--suite` and `--assertions`). */
import { extname } from 'node:path';
import { UserError } from '../../base/user-error.ts';
import { SUITE, type SuiteMode } from '../../checkers/suite/suite-events.ts';
import { PLAN_OPTIONS } from '../../runner/options/option-table.ts';
import { COMMANDS_PER_SECOND, SUITE_WORKLOAD } from './suite-workload.ts';
import type { Target } from '../../cluster/target.ts';
import type { Plan } from '../../runner/plan/plan.ts';
import { requirePositive } from '../../runner/plan/plan-numbers.ts';
import type { PlanRequest } from '../../runner/plan/plan-request.ts';
import { planFailover } from '../../runner/plan/plan-failover.ts';
import type { Extension } from '../../runner/setup/extension.ts';
import { wrapTarget } from '../../runner/setup/resolve-subject.ts';
import { given } from '../../base/given.ts';
import type { Anomaly, Verdict } from '../../checkers/verdict.ts';
import type { HistoryHeader } from '../../history/event.ts';

/** The short-lived commands of a suite may hold no connection that another kind could affect. */
const DEFAULT_KINDS = ['partition', 'pause', 'kill'];
const DEFAULT_TIMEOUT_S = 120;
/** These defaults give about eight faults, so that each kind has several chances to meet the sparse traffic of commands. */
const DEFAULT_TIME_LIMIT_S = 40;
const DEFAULT_FAILOVER_S = 2;
/** A hunt draws shorter faults than the system needs to fail over, which must not make an ending fail. */
const MIN_RECOVERY_MS = 3000;
/** A suite may wait for its set-up, its first command, its drivers, the recovery and its ending. */
const WAITS = 5;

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
const SUITE_TARGET: Target = {
  name: SUITE,
  operations: [],
  ready: async () => {},
  connect: () => Promise.reject(new Error('a suite has no client')),
};

export function createSuiteExtension(request: PlanRequest): Extension | undefined {
  rejectSuiteConflicts(request);
  const mode = findSuiteMode(request);
  if (mode === undefined) return undefined;
  const common: Extension = {
    // A process reports each assertion only once.
    needsOwnCluster: true,
    timedAs: 'a suite',
    needsExtraMs: ({ suite }) => WAITS * (suite?.timeoutMs ?? 0),
    companion: new URL(`./suite-host${extname(import.meta.url)}`, import.meta.url).href,
    ...(request.suite && { defaultKinds: DEFAULT_KINDS, findsClients: true }),
    amendPlan: (plan, flags, context) => ({
      ...plan,
      checks: [...(plan.checks ?? []), SUITE],
      flags: { ...plan.flags, ...selectStoredFlags(flags) },
      suite: planSuite(mode, flags, planFailover(flags, context)),
    }),
    amendHeader: (header) => ({
      ...header,
      checks: [...((header as HistoryHeader).checks ?? []), SUITE],
      [SUITE]: mode,
    }),
    amendVerdict: listCommandsLast,
    addResults: async () => ({ suite: mode }),
    async attach({ plan, options }) {
      const { suite } = plan;
      const { attachSuite } = await import('./open-suite.ts');
      return suite && attachSuite({ ...plan, suite }, options);
    },
  };
  if (mode !== 'commands') return common;
  return {
    ...common,
    resolveSubject: async (flags) => wrapTarget({ value: SUITE_TARGET, module: undefined }, flags),
    resolveWorkload: async () => ({ value: SUITE_WORKLOAD, module: undefined }),
    withDefaults: withSuiteDefaults,
    fillsTimeLimit: true,
  };
}

export function findSuiteMode(request: PlanRequest): SuiteMode | undefined {
  const { suite, assertions, address, test } = request;
  if (suite !== true) return assertions === true ? 'assertions' : undefined;
  return address === undefined && test === undefined ? 'commands' : 'combined';
}

/** Throws a `UserError` if the options of a suite conflict with others. */
function rejectSuiteConflicts(request: PlanRequest): void {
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

function selectStoredFlags({ suite, template, assertions }: PlanRequest): Plan['flags'] {
  return given({ suite, template, assertions });
}

/** A crash makes the commands fail too, so it is reported before them. */
function listCommandsLast(verdict: Verdict): Verdict {
  if (verdict.valid !== false) return verdict;
  const rank = ({ type }: Anomaly): number => Number(type === 'failed-command');
  return { ...verdict, anomalies: verdict.anomalies.toSorted((a, b) => rank(a) - rank(b)) };
}

function withSuiteDefaults(request: PlanRequest): PlanRequest {
  const { timeLimitS = DEFAULT_TIME_LIMIT_S, rate = String(COMMANDS_PER_SECOND) } = request;
  const { failoverS = DEFAULT_FAILOVER_S } = request;
  return { ...request, timeLimitS, rate, failoverS, skipInitialCheck: true };
}

function planSuite(
  mode: SuiteMode,
  request: PlanRequest,
  failoverMs = 0,
): NonNullable<Plan['suite']> {
  const timeoutS = requirePositive('--suite-timeout', request.suiteTimeoutS ?? DEFAULT_TIMEOUT_S);
  const recoveryMs = Math.max(MIN_RECOVERY_MS, failoverMs);
  return { mode, timeoutMs: timeoutS * 1000, recoveryMs };
}
