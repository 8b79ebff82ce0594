/** Decides whether the caveat of a plan applies to the anomalies of a run. */
import type { Anomaly } from '../../checkers/verdict.ts';
import type { Plan } from './plan.ts';

/** Returns the caveat, unless one of the anomalies violates a promise that the mode makes unconditionally. */
export function findCaveat(
  { caveat, mode }: Pick<Plan, 'caveat' | 'mode'>,
  anomalies: readonly Pick<Anomaly, 'type'>[],
): string | undefined {
  const isViolated = (check: string): boolean =>
    anomalies.some(({ type }) => type === check || type === `non${check}`);
  return mode?.unconditional?.some(isViolated) === true ? undefined : caveat;
}
