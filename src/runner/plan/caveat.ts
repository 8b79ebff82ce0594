/** Decides whether the caveat of a plan applies to the anomalies of a run. */
import { given } from '../../base/given.ts';
import type { Anomaly } from '../../checkers/verdict.ts';
import type { Plan } from './plan.ts';

/** The part of the results that says whether the run ruled out a failover, and which caveat then remains. */
export interface FailoverResults {
  readonly caveat?: string;
  /** Set if the target confirmed that no failover occurred, in which case `caveat` omits its `failoverCaveat`. */
  readonly noFailover?: true;
}

/** A plan as it applies to one finished run. It is never stored, because a replay may have a failover. */
export type NarrowedPlan = Plan & FailoverResults;

export function narrowPlan(plan: Plan, results: FailoverResults | undefined): NarrowedPlan {
  if (results?.noFailover !== true) return plan;
  const { caveat: _, ...rest } = plan;
  return { ...rest, ...given({ caveat: results.caveat }), noFailover: true };
}

/** Returns the caveat, unless one of the anomalies violates a promise that the mode makes unconditionally. */
export function findCaveat(
  { caveat, mode }: Pick<Plan, 'caveat' | 'mode'>,
  anomalies: readonly Pick<Anomaly, 'type'>[],
): string | undefined {
  const isViolated = (check: string): boolean =>
    anomalies.some(({ type }) => type === check || type === `non${check}`);
  return mode?.unconditional?.some(isViolated) === true ? undefined : caveat;
}
