/** Returns the `q`-quantile by the nearest-rank method, rounded to three decimals, or 0 for an empty list. */
export function quantile(numbers: readonly number[], q: number): number {
  const sorted = numbers.toSorted((a, b) => a - b);
  const value = sorted[Math.max(0, Math.ceil(q * sorted.length) - 1)] ?? 0;
  return Math.round(value * 1000) / 1000;
}
