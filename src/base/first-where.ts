/**
 * Returns the first index below `n` for which `holds` is true, or `n` if there is none. This is a binary search, so
 * `holds` must be monotonic.
 */
export function firstWhere(n: number, holds: (i: number) => boolean): number {
  let low = 0;
  let high = n;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (holds(middle)) high = middle;
    else low = middle + 1;
  }
  return low;
}
