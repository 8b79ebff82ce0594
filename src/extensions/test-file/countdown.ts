/** Recognizes a state in which only the remaining lifetime of something has changed, which is no sign of progress. It is pure. */

export interface TimedState {
  /** The state as JSON. */
  readonly text: string;
  readonly startNs: number;
  readonly endNs: number;
}

const NUMBER = /(\d+(?:\.\d+)?)/;
const UNITS_MS = [1, 1000];
/** This allows for a server that caches its clock. */
const MARGIN_MS = 100;
/** A shorter countdown may be that of a lease which the system awaits, and ends before the longest wait for a settled state. */
const MIN_IGNORED_MS = 300_000;

/** Returns whether every number that has changed has fallen at the rate of the clock. A declared `settle` has to cover any lease. */
export function isCountdown(
  earlier: TimedState,
  later: TimedState,
  declaresSettle: boolean,
): boolean {
  const minMs = (later.startNs - earlier.endNs) / 1e6 - MARGIN_MS;
  const maxMs = (later.endNs - earlier.startNs) / 1e6 + MARGIN_MS;
  const followsClock = (from: number, to: number): boolean =>
    UNITS_MS.some(
      (unit) =>
        to < from &&
        (declaresSettle || to * unit >= MIN_IGNORED_MS) &&
        (from - to + 1) * unit >= minMs &&
        (from - to - 1) * unit <= maxMs,
    );
  const before = earlier.text.split(NUMBER);
  const after = later.text.split(NUMBER);
  return (
    before.length === after.length &&
    before.every((part, i) => part === after[i] || followsClock(Number(part), Number(after[i])))
  );
}
