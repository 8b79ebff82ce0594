/** Estimates the remaining time of a task from its progress so far. */

/** The minimum elapsed time before the remaining time is estimated, because earlier estimates are unreliable. */
const MIN_ESTIMATE_MS = 1000;

/** Returns the estimated milliseconds remaining, or undefined if it is too early to tell. */
export function msLeft(done: number, of: number, tookMs: number): number | undefined {
  if (done <= 0 || tookMs < MIN_ESTIMATE_MS) return undefined;
  return (Math.max(0, of - done) * tookMs) / done;
}

/**
 * Formats an estimate such as `about 40 s left`, rounded to match its precision. Returns undefined if there is none to
 * show.
 */
export function formatTimeLeft(ms: number | undefined): string | undefined {
  const estimate = formatEstimate(ms);
  return estimate && `${estimate} left`;
}

export function formatEstimate(ms: number | undefined): string | undefined {
  if (ms === undefined || ms < MIN_ESTIMATE_MS) return undefined;
  const seconds = ms / 1000;
  const step = seconds < 20 ? 1 : seconds < 120 ? 5 : 60;
  const rounded = Math.round(seconds / step) * step;
  const text = rounded < 120 ? `${rounded} s` : `${Math.round(rounded / 60)} min`;
  return `about ${text}`;
}
