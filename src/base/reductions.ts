/**
 * Delta debugging (Zeller and Hildebrandt's ddmin, testing only complements), which finds the items that can be removed from
 * a failing list while it still fails. This generator only chooses what to try next, and the caller decides where and
 * how often to run each candidate.
 */

/**
 * Yields chunks to remove, from halves down to single units and from the end to the start, until no single unit can be
 * removed. The caller passes back whether it removed the chunk, in which case `units` is called again.
 */
export function* reductions<T>(
  units: () => readonly T[],
): Generator<readonly T[], undefined, boolean> {
  let size = Math.ceil(units().length / 2);
  while (size >= 1) {
    let removedAny = false;
    let remaining = units();
    for (let end = remaining.length; end > 0; end -= size) {
      end = Math.min(end, remaining.length);
      const chunk = remaining.slice(Math.max(0, end - size), end);
      if (chunk.length === 0) break;
      if (!(yield chunk)) continue;
      removedAny = true;
      remaining = units();
    }
    if (size === 1 && !removedAny) return undefined;
    size = size === 1 ? 1 : Math.ceil(size / 2);
  }
  return undefined;
}
