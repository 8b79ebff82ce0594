/** Plans the replay of a failed run, which repeats only the part that it failed in. */
import { NUMBERED_MASK, redactValue } from '../../base/secrets.ts';
import { findTrace, namesFault } from '../../checkers/steps/step-events.ts';
import type { Plan } from '../../runner/plan/plan.ts';
import type { Results } from '../../runner/run/results/results.ts';
import { DEFAULT_BUDGET_S } from './plan-comparison.ts';

/** Returns undefined if a replay needs the whole plan. */
export function planReplay(plan: Plan, results: Results): Plan | undefined {
  const part =
    planDifferences(plan, results) ??
    (results.valid === false ? planViolation(plan, results) : undefined);
  // A call would send the mask in its input, whereas the whole plan draws the real input again.
  return part && !NUMBERED_MASK.test(JSON.stringify(part)) ? part : undefined;
}

/** Repeats the calls whose results differed from those of the serial runs. */
function planDifferences(plan: Plan, { comparison }: Results): Plan | undefined {
  const { steps } = plan;
  const schedules = comparison?.differences.map(({ schedule }) => schedule) ?? [];
  if (schedules.length === 0) return undefined;
  return {
    ...withoutTimedFaults(plan),
    comparison: { budgetMs: DEFAULT_BUDGET_S * 1000, isAlone: true, schedules },
    ...(steps && { steps: { ...steps, isAlone: true, budgetMs: 0 } }),
  };
}

/** Repeats one experiment, the triggers of a key, or the timed faults. */
function planViolation(plan: Plan, { anomalies, faults }: Results): Plan | undefined {
  const { steps: planned } = plan;
  if (planned === undefined) return undefined;
  const { traps, ...steps } = planned;
  const planAlone = (changes: Partial<typeof planned>): Plan => ({
    ...withoutTimedFaults(plan),
    steps: { ...steps, isAlone: true, ...redactValue(changes) },
  });
  const traces = anomalies.map(findTrace);
  const { schedule, replays, traps: only } = traces.find(namesFault) ?? {};
  // A timed fault can damage the key of an earlier experiment too, so the whole plan is repeated unless replays rule that out.
  const isCause = replays !== undefined || !faults.some(({ bitten }) => bitten);
  if (schedule !== undefined) return isCause ? planAlone({ schedule }) : undefined;
  if (traps && only) return planAlone({ budgetMs: 0, traps: { ...traps, only } });
  if (steps.isAlone) return undefined;
  // If a key has met both a trigger and a timed fault, either may be the cause.
  const hasMetTrigger = traces.some((trace) => trace?.lines.some(({ type }) => type === 'fault'));
  return { ...plan, steps: { ...(hasMetTrigger ? planned : steps), budgetMs: 0 } };
}

function withoutTimedFaults({ untilHealed: _, ...plan }: Plan): Plan {
  return { ...plan, faults: [], owedFaults: [], nemesis: ['steps'] };
}
