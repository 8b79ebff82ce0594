import { duration } from './format.ts';

/** This is half of the shortest deadlines, those of a request and of a login. */
const MIN_STALL_MS = 500;

/** Describes the longest stall of hermes' own event loop, if it may have made a deadline expire although the system had responded. */
export function describeOwnStall(stallMs: number): string | undefined {
  if (stallMs < MIN_STALL_MS) return undefined;
  return `hermes itself stalled for up to ${duration(stallMs)}, which may have caused timeouts. Repeat the run on a less busy machine.`;
}
