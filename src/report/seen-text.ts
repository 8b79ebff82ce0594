/** The results of the check that runs during the recording, in text. */
import { duration } from '../base/figures.ts';
import type { Results } from '../harness/runner/results.ts';

/** When the first violation was seen, and at which operation; undefined: there was none. */
export function seenText({ seen }: Partial<Pick<Results, 'seen'>>): string | undefined {
  if (seen === undefined || seen === null) return undefined;
  const { atMs, f, key, event, stopped } = seen;
  const what = `${f}${key === null ? '' : ` of key ${key}`} (event ${event})`;
  const then = stopped ? '; no further operation was started' : '';
  return `${duration(atMs)} into the run, at the ${what}${then}`;
}

/** What only the check at the end could judge, and why. Undefined: nothing, or the results are of an older version. */
export function judgedLateText({
  judgedLate = [],
}: Partial<Pick<Results, 'judgedLate'>>): string | undefined {
  return judgedLate.join('; ') || undefined;
}
