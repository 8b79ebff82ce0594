/** Prints occasional progress lines while a large history is checked. */
import { count } from '../base/format.ts';
import { formatTimeLeft, msLeft } from '../base/time-left.ts';
import type { CheckProgress } from '../checkers/linearizable.ts';

/** The minimum time before the first progress line, and between progress lines. */
const MIN_INTERVAL_MS = 2000;
/**
 * In a long check, the interval between progress lines grows to this fraction of the elapsed time, so that half an hour
 * of progress fits on one screen.
 */
const INTERVAL_FRACTION = 0.2;

/** Returns a progress callback that may be called many times per second. */
export function checkProgress(
  print: (line: string) => void,
  now: () => number = () => performance.now(),
): (progress: CheckProgress) => void {
  /** The start time of the current stage, which is either a pass over the file or the check. */
  let stageStart = now();
  let printedAt = stageStart;
  let updatedAt = stageStart;
  let previousRead = 0;
  return ({ read, done, of }) => {
    const currentTime = now();
    const isReading = read !== undefined;
    if (isReading ? read < previousRead : previousRead < Infinity) stageStart = updatedAt;
    [updatedAt, previousRead] = [currentTime, read ?? Infinity];
    if (
      currentTime - printedAt <
        Math.max(MIN_INTERVAL_MS, INTERVAL_FRACTION * (currentTime - stageStart)) ||
      (read ?? of) === 0
    )
      return;
    printedAt = currentTime;
    const status = isReading
      ? `read ${Math.floor(100 * read)} %`
      : `checked ${count(done)} of ${count(of)} keys`;
    const timeLeft = formatTimeLeft(msLeft(read ?? done / of, 1, currentTime - stageStart));
    print(timeLeft === undefined ? status : `${status}, ${timeLeft}`);
  };
}
