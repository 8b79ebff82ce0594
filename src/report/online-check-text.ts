/** Formats the results of the online check, which runs while the history is being recorded. */
import { duration } from '../base/format.ts';
import type { Results } from '../runner/run/results.ts';

/** Describes when and at which operation the first violation was detected, if there was one. */
export function describeOnlineViolation({
  seen,
}: Partial<Pick<Results, 'seen'>>): string | undefined {
  if (seen === undefined || seen === null) return undefined;
  const { atMs, f, key, event, stopped } = seen;
  const operation = seen.isAssertion
    ? `observation of key ${key}`
    : `${f}${key === null ? '' : ` of key ${key}`} (event ${event})`;
  const suffix = stopped ? '; no further operation was started' : '';
  return `${duration(atMs)} into the run, at the ${operation}${suffix}`;
}

/**
 * Lists the keys and checkers that could be checked only after the run. Results written by older versions of hermes
 * lack this field.
 */
export function describeDeferred({
  judgedLate = [],
}: Partial<Pick<Results, 'judgedLate'>>): string | undefined {
  return judgedLate.join('; ') || undefined;
}
