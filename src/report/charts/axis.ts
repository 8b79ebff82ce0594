/** Computes the tick values of chart axes. */

/** Returns about `wanted` round values from 0 to at most `max`. */
export function ticks(max: number, wanted: number): number[] {
  if (!(max > 0)) return [0];
  const rough = max / wanted;
  const power = 10 ** Math.floor(Math.log10(rough));
  const step = ([1, 2, 5].find((digit) => digit * power >= rough) ?? 10) * power;
  return Array.from({ length: Math.floor(max / step + 1e-9) + 1 }, (_, i) => i * step);
}

/** Returns the smallest round value that is at least `max`, for the top of an axis. */
export function roundUp(max: number): number {
  if (!(max > 0)) return 1;
  const power = 10 ** Math.floor(Math.log10(max));
  return ([1, 1.5, 2, 3, 4, 5, 6, 8].find((digit) => digit * power >= max) ?? 10) * power;
}

/**
 * Returns the largest value of the form 1, 2 or 5 times a power of ten that does not exceed `max`, which must be
 * positive.
 */
export function roundDown(max: number): number {
  const power = 10 ** Math.floor(Math.log10(max));
  return ([5, 2].find((digit) => digit * power <= max) ?? 1) * power;
}

/** Formats a number compactly for an axis, such as `12 k` or `800`. */
export function formatCompact(x: number): string {
  if (x >= 1e6) return `${Number((x / 1e6).toPrecision(3))} M`;
  return x >= 10_000 ? `${Number((x / 1e3).toPrecision(3))} k` : String(Number(x.toPrecision(4)));
}
