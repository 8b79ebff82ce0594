/** Builds the first line of a history, which lets a checker work without the plan. */
import { isConsistencyModel } from '../../checkers/elle/models.ts';
import type { Workload } from '../clients/workload.ts';
import type { HistoryHeader } from '../../history/event.ts';
import { given } from '../../base/given.ts';
import type { Plan } from '../plan/plan.ts';

/** These checks fail on stale reads, so they run only if the mode promises them. */
const PROMISES: ReadonlySet<string> = new Set(['linearizable', 'session-guarantees', 'counter']);

/**
 * Returns the workload's checks. A mode that is weaker than linearizability is checked only for what it promises:
 * consistency models for transactions, and checkers for single operations.
 */
function checksFor(
  { mode, expect }: Plan,
  { checks, needs }: Workload,
): Pick<HistoryHeader, 'checks' | 'consistencyModels'> {
  const asked = expect ?? mode?.promises;
  if (asked === undefined) return { checks };
  const models = asked.filter(isConsistencyModel);
  if (checks.includes('elle'))
    return { checks, ...(models.length > 0 && { consistencyModels: models }) };
  if (asked.includes('linearizable')) return { checks };
  const own = checks.filter((name) => !PROMISES.has(name));
  // Session guarantees are about reads. A workload without reads keeps its own checks, if it has any left.
  if (expect === undefined && !needs.includes('read'))
    return { checks: own.some((name) => name !== 'stats') ? own : checks };
  const promised = asked.filter((name) => !isConsistencyModel(name));
  return {
    checks: [...new Set([...promised, ...own])],
  };
}

export function headerOf(plan: Plan, workload: Workload): Omit<HistoryHeader, 'hermes'> {
  const { name, model, initial, elementBytes } = workload;
  return {
    workload: name,
    ...checksFor(plan, workload),
    ...given({ model, initial, elementBytes }),
    seed: plan.seed,
    nodes: plan.nodes,
  };
}
