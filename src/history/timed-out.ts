/**
 * Time-outs that were recorded as failures. A failure says that the operation did not happen, and so it is taken in
 * every format; but who waited in vain may not have known. It is said where it may matter, and `--timed-out unknown`
 * reads such failures as outcomes that nobody knows.
 */
import { plural } from '../base/figures.ts';

export type TimedOut = 'failed' | 'unknown';

const SAYS = /time[sd]?[-_ ]?out|deadline[-_ ]?exceeded/i;

/** Is this the error of somebody who waited in vain? */
export function saysTimedOut(error: unknown): boolean {
  return (
    error !== undefined && SAYS.test(typeof error === 'string' ? error : JSON.stringify(error))
  );
}

/** Of so many such failures, reads left out: they change nothing. */
export function timedOutNote(count: number, as: TimedOut): string {
  const failures = `${plural(count, 'failure')} ${count === 1 ? 'says that it' : 'say that they'} timed out`;
  return as === 'unknown'
    ? `${failures}: taken as unknown (--timed-out), so ${count === 1 ? 'it' : 'each'} may have happened`
    : `${failures}: taken as failed, as recorded; --timed-out unknown if nobody knew`;
}
