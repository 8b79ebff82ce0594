/**
 * Disturbs the application of a test file at each of its steps, before the random faults or in their place. Its assertions, its
 * serial runs or both check the results.
 */
import { given } from '../../base/given.ts';
import { withSteps as addTraces } from '../../checkers/steps/check-steps.ts';
import { findCoverage } from '../../checkers/steps/step-events.ts';
import type { History } from '../../history/event.ts';
import { writeWithPaths } from '../../history/project-paths.ts';
import { isRelayOutage } from '../../nemesis/fault.ts';
import type { Plan } from '../../runner/plan/plan.ts';
import type { Results } from '../../runner/run/results/results.ts';
import type { Attachment, Extension } from '../../runner/setup/extension.ts';
import { listMissingOutages } from '../test-file/application-faults.ts';
import type { TestExtension } from '../test-file/extension.ts';
import type { TestRun } from '../test-file/test-run.ts';
import { hasOwnChecks } from '../test-file/test-workload.ts';
import type { Test } from '../test-file/test.ts';
import { REAL_CLOCK } from './clock.ts';
import {
  isCompared,
  meansDiskOperations,
  planComparison,
  selectComparison,
} from './plan-comparison.ts';
import { planReplay } from './plan-replay.ts';
import { listRelayed, planSteps, withoutStepsWord } from './plan-steps.ts';
import type { RelayRun } from './relay-run.ts';
import { Adjustments } from './relay/adjustments.ts';

export function withSteps(base: TestExtension): Extension {
  const adjustments = new Adjustments();
  const attachRelay = async (
    attachment: Attachment,
    test: TestRun,
  ): Promise<RelayRun | undefined> => {
    const { plan, options } = attachment;
    if (plan.steps === undefined) return undefined;
    const { RelayRun } = await import('./relay-run.ts');
    const { selectRelay } = await import('./relay/select-relay.ts');
    const createRelay = selectRelay(base, attachment, adjustments);
    return new RelayRun(plan, plan.steps, test, options.run, createRelay);
  };
  return {
    ...base,
    planFaults(request, planning) {
      const isOwnWord =
        listRelayed(planning.context).length > 0 ||
        (isCompared(base.test, request) && !meansDiskOperations(base.test, request));
      return base.planFaults(isOwnWord ? withoutStepsWord(request) : request, planning);
    },
    amendPlan(plan, request, context) {
      const withSchedules = planSteps(base.amendPlan(plan, request, context), request, base.test);
      return planComparison(withSchedules, request, base.test);
    },
    async attach(attachment) {
      const { plan } = attachment;
      const test = await base.attach(attachment);
      const comparison = selectComparison(plan, base.test);
      const hasSchedules = plan.steps !== undefined || comparison !== undefined;
      // The shrinker replaces the load with fixed operations.
      const runsSchedules = hasSchedules && plan.operations === undefined;
      if (!runsSchedules && !plan.faults.some(isRelayOutage)) return test;
      const relay = await attachRelay(attachment, test);
      if (!runsSchedules) return [relay ?? [], test].flat();
      const { StepsRun } = await import('./steps-run.ts');
      const steps = new StepsRun({ plan, test, relay, comparison, clock: REAL_CLOCK });
      return [relay ?? [], steps, test].flat();
    },
    enumeratesCases({ steps, comparison }) {
      if (steps?.isAlone || comparison?.isAlone) return 'only';
      if (comparison !== undefined) return hasOwnChecks(base.test) ? 'also' : 'mainly';
      return steps && 'also';
    },
    needsExtraMs: ({ steps, comparison }) => (steps?.budgetMs ?? 0) + (comparison?.budgetMs ?? 0),
    amendVerdict: addTraces,
    async addResults(run, finished) {
      const { plan, directory } = run;
      const { results, history } = finished;
      const replayed = planReplay(plan, results);
      if (replayed !== undefined) await writeWithPaths(directory.replayPlan, replayed);
      return {
        ...(await base.addResults?.(run, finished)),
        ...given({
          steps: findCoverage(history),
          untested: results.untested && listUntested(plan, base.test, results, history),
        }),
      };
    },
  };
}

/** A test that says `atomic: false` has declined the comparison, and so needs no reminder. */
function listUntested(
  plan: Plan,
  test: Test,
  { untested = [], faults }: Results,
  { events }: History,
): string[] {
  const { steps, comparison } = plan;
  const outages = listMissingOutages(plan, faults, events).map(
    (name) => `a long outage of ${name}`,
  );
  const needs = test.observe === undefined ? '"observe" and "atomic: true"' : '"atomic: true"';
  const isOmitted = comparison === undefined && test.atomic === undefined;
  return [
    ...(steps?.isAlone === true ? ['any timed fault'] : [...untested, ...outages]),
    ...(isOmitted ? [`the comparison with serial runs (needs ${needs})`] : []),
  ];
}
