/** Handles timestamps without a date, such as a time of day, which can wrap around during a run. */
import type { SourceLocation } from './order-by-time.ts';
import { type Timestamp, addTime, elapsedBetween } from './timestamps.ts';

/** The client and times of one row. */
export interface TimedRow extends SourceLocation {
  readonly client: unknown;
  readonly begins: Timestamp;
  readonly ends: Timestamp | undefined;
}

/**
 * Detects whether a clock with the given period, such as a day, wrapped around during the run. If it did, returns the
 * time at which the run started, and any smaller time belongs to the next period. Returns undefined if the clock did
 * not wrap, and the offending row if times jump backward without clearly wrapping.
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
  // If the sorted times have a gap of most of the period, the run started at the end of that gap.
  const runStart = times.find((at, i) => at - (times[i - 1] ?? at) > 0.75 * period);
  return runStart ?? (isGroupedByClient(rows) ? undefined : findBackwardJump(0.4 * period));
}

/**
 * Adds one clock period to a time that is smaller than the run's start time, because the clock wrapped around before
 * it.
 */
export function unwrapTime(at: Timestamp, runStart: number, period: number): Timestamp {
  return Number(at.whole) < runStart ? addTime(at, period) : at;
}

/** Returns whether the rows are grouped by client and all clients overlap in time. */
function isGroupedByClient(rows: readonly TimedRow[]): boolean {
  const spans = new Map<unknown, [first: number, latest: number]>();
  let previousClient: unknown;
  for (const { client, begins } of rows) {
    const at = Number(begins.whole);
    const span = spans.get(client);
    if (span !== undefined && (client !== previousClient || at < span[1])) return false;
    if (span === undefined) spans.set(client, [at, at]);
    else span[1] = at;
    previousClient = client;
  }
  const clientSpans = [...spans.values()];
  return (
    Math.max(...clientSpans.map(([first]) => first)) <=
    Math.min(...clientSpans.map(([, latest]) => latest))
  );
}
