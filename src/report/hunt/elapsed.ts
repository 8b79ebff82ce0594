/** Formats the times of a hunt, which range from under a second to many hours. */

/** Formats a time in at most two units, such as `0.4 s`, `49 s`, `10 min` or `7 h 5 min`. */
export function formatElapsed(ms: number): string {
  if (ms < 9950) return `${Math.round(ms / 100) / 10} s`;
  const seconds = Math.round(ms / 1000);
  const minutes = Math.floor(seconds / 60);
  const parts =
    minutes < 60
      ? { min: minutes, s: seconds % 60 }
      : { h: Math.floor(minutes / 60), min: minutes % 60 };
  return Object.entries(parts)
    .flatMap(([unit, n]) => (n === 0 ? [] : [`${n} ${unit}`]))
    .join(' ');
}
