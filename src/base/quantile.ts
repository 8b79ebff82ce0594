/**
 * Returns the `q`-quantile of sorted values by Jepsen's rank rule, the value at index ⌊q·n⌋, or null if there are no
 * values. Maelstrom's `results.edn` and the charts depend on this rule. The property checkers report the nearest rank,
 * ⌈q·n⌉ − 1, which is one lower when q·n is an integer.
 */
export function quantile(sorted: ArrayLike<number>, q: number): number | null {
  return sorted[Math.min(sorted.length - 1, Math.floor(q * sorted.length))] ?? null;
}
