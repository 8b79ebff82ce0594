/** Recognizes the faults that form the background of a run, such as the link delay that accompanies the handovers. */
import { type Interval, IntervalIndex } from '../base/interval-index.ts';

/** These kinds usually slow a system down without stopping it. */
const DEGRADING_KINDS: ReadonlySet<string> = new Set(['link', 'messages', 'loss', 'clock']);
const MIN_ENCLOSED_FAULTS = 2;

/**
 * Returns the degrading faults that last from before the start until after the end of several faults of other kinds. It
 * needs no plan, so it also works on a history alone.
 */
export function findStandingFaults<T extends Interval & { readonly kind: string }>(
  faults: readonly T[],
): Set<T> {
  const others = new IntervalIndex(faults.filter(({ kind }) => !DEGRADING_KINDS.has(kind)));
  const countEnclosed = (fault: T): number =>
    others
      .findOverlapping(fault)
      .filter(({ fromNs, toNs }) => fromNs >= fault.fromNs && toNs <= fault.toNs).length;
  const degrading = faults.filter(({ kind }) => DEGRADING_KINDS.has(kind));
  return new Set(degrading.filter((fault) => countEnclosed(fault) >= MIN_ENCLOSED_FAULTS));
}
