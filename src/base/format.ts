/** Formats numbers and durations for display. */

/**
 * Formats a number with thousands separators, such as `2,000`. Integers avoid `Intl`, which takes longer to initialize
 * than a small history takes to check.
 */
export function count(n: number): string {
  if (!Number.isSafeInteger(n)) return n.toLocaleString('en-US');
  return String(n).replace(/\B(?=(?:\d{3})+$)/g, ',');
}

/** Formats a count with its noun, such as `1 key` or `2,000 keys`. */
export function plural(n: number, singular: string, many = `${singular}s`): string {
  return `${count(n)} ${n === 1 ? singular : many}`;
}

/** Formats a size such as `48 MB`. */
export function formatBytes(bytes: number): string {
  if (bytes < 1e6) return `${Math.ceil(bytes / 1e3)} kB`;
  return bytes < 1e9
    ? `${Number((bytes / 1e6).toPrecision(3))} MB`
    : `${(bytes / 1e9).toFixed(1)} GB`;
}

const MINUTES_FROM_MS = 119_950;

/** Formats a duration with three significant digits and a unit, such as `0.21 ms`, `48.3 s` or `3 min 20 s`. */
export function duration(ms: number): string {
  if (ms >= MINUTES_FROM_MS) {
    const seconds = Math.round(ms / 1000);
    return `${Math.floor(seconds / 60)} min ${seconds % 60} s`;
  }
  if (ms >= 9995) return `${Math.round(ms / 100) / 10} s`;
  if (ms >= 999.5) return `${(ms / 1000).toPrecision(3)} s`;
  return ms >= 99.95 ? `${Math.round(ms)} ms` : `${Number(ms.toPrecision(3))} ms`;
}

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

/** Formats a time within a run, given in nanoseconds, such as `12.345 s`. */
export function formatSeconds(ns: number, decimals = 3): string {
  return `${(ns / 1e9).toFixed(decimals)} s`;
}

/** Capitalizes the first letter, unless the text starts with a node name. */
export function capitalize(text: string): string {
  if (/^n\d/.test(text)) return text;
  return `${text.slice(0, 1).toUpperCase()}${text.slice(1)}`;
}

/** Joins words as in `a, b and c`. */
export function joinList(words: readonly string[]): string {
  return words.length < 2 ? words.join('') : `${words.slice(0, -1).join(', ')} and ${words.at(-1)}`;
}
