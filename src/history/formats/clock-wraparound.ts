/** Handles timestamps without a date, such as a time of day, which can wrap around during a run. */
import type { SourceLocation } from './order-by-time.ts';
import { type Timestamp, addTime, elapsedBetween } from './timestamps.ts';

/** The client and times of one row. */
export interface TimedRow extends SourceLocation {
  readonly who: unknown;
  readonly begins: Timestamp;
  readonly ends: Timestamp | undefined;
}

/**
 * Returns the time at which the run started, so that earlier times belong to the next period, or undefined if the clock
 * did not wrap. Returns a row instead if the times jump backward there and a wraparound cannot be confirmed.
 */
export function findRunStart(
  rows: readonly TimedRow[],
  period: number,
): number | TimedRow | undefined {
  const findBackwardJump = (threshold: number): TimedRow | undefined =>
    rows.find(
      ({ begins, ends = begins }, i) =>
        elapsedBetween((rows[i - 1] ?? { begins }).begins, begins) < -threshold ||
        elapsedBetween(begins, ends) < -threshold,
    );
  if (findBackwardJump(0) === undefined) return undefined;
  const times = rows
    .flatMap(({ begins, ends = begins }) => [Number(begins.whole), Number(ends.whole)])
    .toSorted((a, b) => a - b);
  // If the times leave most of the period unused, the run started at the end of that gap.
  const first = times.find((at, i) => at - (times[i - 1] ?? at) > 0.75 * period);
  return first ?? (isGroupedByClient(rows) ? undefined : findBackwardJump(0.4 * period));
}

/** Adds one period to a time that comes after the wraparound. */
export function unwrapTime(at: Timestamp, first: number, period: number): Timestamp {
  return Number(at.whole) < first ? addTime(at, period) : at;
}

/** Returns whether the rows are grouped by client and all clients overlap in time. */
function isGroupedByClient(rows: readonly TimedRow[]): boolean {
  const spans = new Map<unknown, [first: number, latest: number]>();
  let last: unknown;
  for (const { who, begins } of rows) {
    const at = Number(begins.whole);
    const span = spans.get(who);
    if (span !== undefined && (who !== last || at < span[1])) return false;
    if (span === undefined) spans.set(who, [at, at]);
    else span[1] = at;
    last = who;
  }
  const all = [...spans.values()];
  return Math.max(...all.map(([first]) => first)) <= Math.min(...all.map(([, latest]) => latest));
}
