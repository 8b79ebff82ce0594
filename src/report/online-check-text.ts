/** Formats the results of the online check, which runs while the history is being recorded. */
import { duration } from '../base/format.ts';
import type { Results } from '../runner/run/results/results.ts';

/** Describes when and at which operation the first violation was detected, if there was one. */
export function describeOnlineViolation({ onlineViolation }: Results): string | undefined {
  if (onlineViolation === null) return undefined;
  const { atMs, f, key, event, stopped, isAssertion } = onlineViolation;
  const operation = isAssertion
    ? `observation of key ${key}`
    : `${f}${key === null ? '' : ` of key ${key}`} (event ${event})`;
  const suffix = stopped ? '; no further operation was started' : '';
  return `${duration(atMs)} into the run, at the ${operation}${suffix}`;
}

/** Lists the keys and checkers that could be checked only after the run. */
export function describeDeferred({ deferredChecks }: Results): string | undefined {
  return deferredChecks.join('; ') || undefined;
}
