/** Progress of the check of a large history: a line now and then. */
import { count } from '../base/figures.ts';
import { leftText, msLeft } from '../base/time-left.ts';
import type { CheckProgress } from '../checkers/linearizable.ts';

/** Time to the first line, and at least between lines. */
const EVERY_MS = 2000;
/** Later the time between lines is this share of the time so far, so that half an hour fills one screen. */
const SHARE = 0.2;

/** Returns a function that takes the progress, which comes many times a second. */
export function checkProgress(
  tell: (line: string) => void,
  now: () => number = () => performance.now(),
): (progress: CheckProgress) => void {
  /** When the step at hand began: a reading of the file, or judging. */
  let began = now();
  let [told, heard] = [began, began];
  let wasRead = 0;
  return ({ read, done, of }) => {
    const at = now();
    const isReading = read !== undefined;
    if (isReading ? read < wasRead : wasRead < Infinity) began = heard;
    [heard, wasRead] = [at, read ?? Infinity];
    if (at - told < Math.max(EVERY_MS, SHARE * (at - began)) || (read ?? of) === 0) return;
    told = at;
    const far = isReading
      ? `read ${Math.floor(100 * read)} %`
      : `judged ${count(done)} of ${count(of)} keys`;
    const left = leftText(msLeft(read ?? done / of, 1, at - began));
    tell(left === undefined ? far : `${far}, ${left}`);
  };
}
