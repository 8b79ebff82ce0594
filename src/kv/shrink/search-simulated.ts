/** Searches for the smallest failing plan in the simulator. */
import type { ExplicitPlan } from '../../search/trials/explicit-plan.ts';
import { onlyKeys, shrinkPlan, until } from '../../search/shrink/shrink-plan.ts';
import {
  type Found,
  mainAnomaly,
  reportProgress,
  type Search,
} from '../../search/shrink/shrink-search.ts';
import type { HistoryEvent } from '../../history/event.ts';
import { simulatePlan } from '../simulate/simulate-plan.ts';
import { SimulatedReproducer } from './shrink-simulated.ts';

export async function searchSimulated(
  { request, first, attempts }: Search,
  anomalyType: string,
  evidence: readonly HistoryEvent[],
): Promise<Found> {
  const endMs = performance.now() + request.timeLimitS * 1000;
  const anomaly = await findClientAnomaly(first, anomalyType, request.abort);
  const reproducer = new SimulatedReproducer(anomaly, request.abort);
  const isOver = (): boolean => request.interrupt.aborted || performance.now() > endMs;
  const start = await reproducer.attemptFirst(first, isOver);
  const best =
    start &&
    (await shrinkPlan(start, {
      attempt: (candidate) =>
        attempts.try('shrinking further', () => reproducer.attempt(candidate)),
      hints: evidenceHints(evidence),
      onTry: reportProgress(request, reproducer),
      // After an error, the smallest plan so far is kept.
      over: () => attempts.failed.length > 0 || isOver(),
    }));
  return { anomaly, reproducer, best, timedOut: performance.now() > endMs };
}

/**
 * Returns the reductions that the evidence suggests: dropping everything after the anomaly, and keeping only the
 * offending keys.
 */
function evidenceHints(
  evidence: readonly HistoryEvent[],
): ((plan: ExplicitPlan) => ExplicitPlan)[] {
  if (evidence.length === 0) return [];
  const keys = new Set(evidence.map(({ key }) => key as number));
  return [until(Math.max(...evidence.map(({ time }) => time))), onlyKeys(keys)];
}

/**
 * Chooses the anomaly that shrinking must preserve. If an invariant failed, the plan is rerun without invariants, in
 * case clients then observe an anomaly.
 */
async function findClientAnomaly(
  plan: ExplicitPlan,
  anomalyType: string,
  signal: AbortSignal,
): Promise<string> {
  if (anomalyType !== 'invariant') return anomalyType;
  const { verdict } = await simulatePlan(plan, { invariants: 0, signal });
  return verdict.valid === false ? (mainAnomaly(verdict.anomalies) ?? anomalyType) : anomalyType;
}
