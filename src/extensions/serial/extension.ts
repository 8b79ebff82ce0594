/** Compares the concurrent and interrupted calls of a test with its serial runs, which needs no assertions. */
import { writeAtomically } from '../../history/write-atomically.ts';
import type { RunExtension } from '../../runner/run/run-extension.ts';
import type { Extension } from '../../runner/setup/extension.ts';
import { withoutStepsWord } from '../steps/plan-steps.ts';
import type { Test } from '../test-file/test.ts';
import { hasOwnChecks } from '../test-file/test-workload.ts';
import { isCompared, meansDiskSteps, planComparison, planReplay } from './plan-comparison.ts';

export function withComparison(base: Extension, test: Test): Extension {
  const { planFaults, amendPlan } = base as Required<Extension>;
  return {
    ...base,
    planFaults(request, planning) {
      const isOwnWord = isCompared(test, request) && !meansDiskSteps(test, request);
      return planFaults(isOwnWord ? withoutStepsWord(request) : request, planning);
    },
    amendPlan: (plan, request, context) =>
      planComparison(amendPlan(plan, request, context), request, test),
    async attach(attachment) {
      const { comparison, operations, steps } = attachment.plan;
      const others: RunExtension[] = [(await base.attach?.(attachment)) ?? []].flat();
      // The shrinker replaces the load with fixed operations, and a replay may meet a test that has been edited.
      if (comparison === undefined || operations !== undefined || !test.observe) return others;
      // The replay of a violated assertion repeats only its schedule or its traps.
      const isReplay = steps?.schedule !== undefined || steps?.traps?.only !== undefined;
      if (isReplay && hasOwnChecks(test)) return others;
      const { ComparisonRun } = await import('./comparison-run.ts');
      return [new ComparisonRun(comparison, others), ...others];
    },
    // A load that no assertion examines only tests for crashes, so the comparison alone decides the strength of the run.
    isSystematic: (plan) =>
      (plan.comparison !== undefined && (plan.comparison.isAlone || !hasOwnChecks(test))) ||
      base.isSystematic?.(plan) === true,
    async addResults(run, finished) {
      const added = await base.addResults?.(run, finished);
      const replayed = planReplay(run.plan, finished.results);
      if (replayed !== undefined)
        await writeAtomically(run.directory.replayPlan, [`${JSON.stringify(replayed, null, 2)}\n`]);
      return added ?? {};
    },
  };
}
