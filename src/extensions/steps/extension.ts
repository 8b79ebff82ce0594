/** Disturbs the application of a test file at each of its steps, before the random faults or in their place. */
import { redactValue } from '../../base/secrets.ts';
import { findCoverage, findTrace, namesFault } from '../../checkers/steps/step-events.ts';
import { writeAtomically } from '../../history/write-atomically.ts';
import type { Plan } from '../../runner/plan/plan.ts';
import type { Results } from '../../runner/run/results.ts';
import type { Extension } from '../../runner/setup/extension.ts';
import type { TestExtension } from '../test-file/extension.ts';
import { listRelayed, planSteps, withoutStepsWord } from './plan-steps.ts';
import { Adjustments } from './relay/adjustments.ts';
import { given } from '../../base/given.ts';
import { withSteps as addTraces } from '../../checkers/steps/check-steps.ts';

export function withSteps(base: TestExtension): Extension {
  const adjustments = new Adjustments();
  return {
    ...base,
    planFaults: (request, planning) =>
      base.planFaults(
        listRelayed(planning.context).length > 0 ? withoutStepsWord(request) : request,
        planning,
      ),
    amendPlan: (plan, request, context) =>
      planSteps(base.amendPlan(plan, request, context), request, base.test),
    async attach(attachment) {
      const { plan, options } = attachment;
      const test = await base.attach(attachment);
      // The shrinker replaces the load with fixed operations.
      if (plan.steps === undefined || plan.operations !== undefined) return test;
      const { RelayRun } = await import('./relay-run.ts');
      const { StepsRun } = await import('./steps-run.ts');
      const { selectRelay } = await import('./relay/select-relay.ts');
      const createRelay = selectRelay(base, attachment, adjustments);
      const relay = new RelayRun(plan, plan.steps, test, options.run, createRelay);
      return [relay, new StepsRun(plan, plan.steps, test, relay), test];
    },
    isSystematic: ({ steps }) => steps?.isAlone === true,
    amendVerdict: addTraces,
    async addResults(run, finished) {
      const { plan, directory } = run;
      const { results, history } = finished;
      const replayed = results.valid === false ? planReplay(plan, results) : undefined;
      if (replayed !== undefined)
        await writeAtomically(directory.replayPlan, [`${JSON.stringify(replayed, null, 2)}\n`]);
      return {
        ...(await base.addResults?.(run, finished)),
        ...given({ steps: findCoverage(history) }),
        ...(plan.steps?.isAlone && results.untested && { untested: ['any timed fault'] }),
      };
    },
  };
}

/** Returns the plan that repeats only what a run failed in: one schedule, its traps, or the timed faults. */
function planReplay(plan: Plan, { anomalies, faults }: Results): Plan | undefined {
  const { steps: planned, untilHealed: _, ...rest } = plan;
  if (planned === undefined) return undefined;
  const { traps, ...steps } = planned;
  const planAlone = (changes: Partial<typeof planned>): Plan => ({
    ...rest,
    faults: [],
    owedFaults: [],
    nemesis: ['steps'],
    steps: { ...steps, isAlone: true, ...redactValue(changes) },
  });
  const traces = anomalies.map(findTrace);
  const { schedule, replays, traps: only } = traces.find(namesFault) ?? {};
  // A timed fault can damage the key of an earlier schedule too, so the whole plan is repeated unless replays rule that out.
  const isCause = replays !== undefined || !faults.some(({ bitten }) => bitten);
  if (schedule !== undefined) return isCause ? planAlone({ schedule }) : undefined;
  if (traps && only) return planAlone({ budgetMs: 0, traps: { ...traps, only } });
  if (steps.isAlone) return undefined;
  // If a key has met both a trap and a timed fault, either may be the cause.
  const hasMetTrap = traces.some((trace) => trace?.lines.some(({ type }) => type === 'fault'));
  return { ...plan, steps: { ...(hasMetTrap ? planned : steps), budgetMs: 0 } };
}
