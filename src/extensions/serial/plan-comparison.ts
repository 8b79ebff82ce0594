/** Decides whether a test's run begins with the comparison, and for how long. */
import { given } from '../../base/given.ts';
import type { PlanRequest } from '../../runner/plan/plan-request.ts';
import type { Plan } from '../../runner/plan/plan.ts';
import type { Results } from '../../runner/run/results.ts';
import { hasOwnChecks } from '../test-file/test-workload.ts';
import type { Test } from '../test-file/test.ts';

export type ComparisonPlan = NonNullable<Plan['comparison']>;

const DEFAULT_BUDGET_S = 300;
/** The first serial runs could use up a shorter limit, so that no pair would be tried. */
const MIN_BUDGET_S = 10;

export function isCompared(test: Test, { checkers = [] }: PlanRequest): boolean {
  if (test.atomic !== undefined) return test.atomic !== false;
  return test.observe !== undefined && !hasOwnChecks(test) && checkers.length === 0;
}

/** For a database, `--nemesis steps` crashes the nodes at their disk steps. */
export function meansDiskSteps(
  { target }: Test,
  { system, protocol, cluster }: PlanRequest,
): boolean {
  return [target, system, protocol, cluster].some((each) => each !== undefined);
}

export function planComparison(plan: Plan, request: PlanRequest, test: Test): Plan {
  if (!isCompared(test, request)) return plan;
  const { nemesis, timeLimitS = DEFAULT_BUDGET_S, skipsOpening, caseShard } = request;
  const isAlone = nemesis?.join() === 'steps' && !meansDiskSteps(test, request);
  const comparison: ComparisonPlan = {
    budgetMs: Math.round(Math.max(MIN_BUDGET_S, timeLimitS) * 1000),
    isAlone,
    // The shards of a hunt draw different states in its later rounds, so they need not divide those.
    ...(skipsOpening ? { variesState: true } : given({ shard: caseShard })),
  };
  return { ...plan, comparison, ...(isAlone && { nemesis: ['steps'] }) };
}

/** Returns the plan that repeats only the calls whose results differed, if any did. */
export function planReplay(plan: Plan, results: Results): Plan | undefined {
  const { steps, untilHealed: _, ...rest } = plan;
  const schedules = results.comparison?.differences.map(({ schedule }) => schedule) ?? [];
  if (schedules.length === 0) return undefined;
  return {
    ...rest,
    faults: [],
    owedFaults: [],
    nemesis: ['steps'],
    comparison: { budgetMs: DEFAULT_BUDGET_S * 1000, isAlone: true, schedules },
    ...(steps && { steps: { ...steps, isAlone: true, budgetMs: 0 } }),
  };
}
