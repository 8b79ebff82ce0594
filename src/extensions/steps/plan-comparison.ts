/** Decides whether a test's run begins with the comparison, and for how long. */
import { given } from '../../base/given.ts';
import type { PlanRequest } from '../../runner/plan/plan-request.ts';
import type { Plan } from '../../runner/plan/plan.ts';
import { hasOwnAssertions, hasOwnChecks } from '../test-file/test-workload.ts';
import type { Test } from '../test-file/test.ts';

export type ComparisonPlan = NonNullable<Plan['comparison']>;

export const DEFAULT_BUDGET_S = 300;
/** The first serial runs could use up a shorter limit, so that no pair would be tried. */
const MIN_BUDGET_S = 10;

export function isCompared(test: Test, { checkers = [] }: PlanRequest): boolean {
  if (test.atomic !== undefined) return test.atomic !== false;
  return test.observe !== undefined && !hasOwnChecks(test) && checkers.length === 0;
}

/** For a database, `--nemesis steps` crashes the nodes at their disk operations. */
export function meansDiskOperations(
  { target }: Test,
  { system, protocol, cluster }: PlanRequest,
): boolean {
  return [target, system, protocol, cluster].some((each) => each !== undefined);
}

export function planComparison(plan: Plan, request: PlanRequest, test: Test): Plan {
  if (!isCompared(test, request)) return plan;
  const { nemesis, timeLimitS = DEFAULT_BUDGET_S, skipsOpening, caseShard } = request;
  const isAlone = nemesis?.join() === 'steps' && !meansDiskOperations(test, request);
  // The load of a library shows nothing without a fault or an assertion, unless the user has asked for one.
  const isRequested = [request.ops, request.timeLimitS, request.checkers?.[0]].some(Boolean);
  const isChecked = hasOwnChecks(test) || hasOwnAssertions(test);
  const needsLoad = isRequested || isChecked || plan.faults.length > 0 || plan.steps !== undefined;
  const comparison: ComparisonPlan = {
    budgetMs: Math.round(Math.max(MIN_BUDGET_S, timeLimitS) * 1000),
    isAlone: isAlone || !needsLoad,
    // The shards of a hunt draw different states in its later rounds, so they need not divide those.
    ...(skipsOpening ? { variesState: true } : given({ shard: caseShard })),
  };
  return { ...plan, comparison, ...(isAlone && { nemesis: ['steps'] }) };
}

/** Returns the comparison that a stored or new plan calls for. A replay may meet a test that has been edited. */
export function selectComparison(
  { comparison, steps }: Plan,
  test: Test,
): ComparisonPlan | undefined {
  // The replay of a violated assertion repeats only its experiment or its triggers.
  const isReplay = steps?.schedule !== undefined || steps?.traps?.only !== undefined;
  return test.observe === undefined || (isReplay && hasOwnChecks(test)) ? undefined : comparison;
}
