/** Parses the values of `--for`. */
import { parseDuration } from '../base/parse-duration.ts';
import { UserError } from '../base/user-error.ts';

/** Returns milliseconds. */
export function parseBudget(text: string): number {
  const ms = parseDuration(text) ?? 0;
  if (ms >= 1000) return Math.round(ms);
  throw new UserError(
    `Invalid --for "${text}": expected a duration with a unit, of at least 1s.`,
    'For example: --for 90s, --for 10m or --for 8h.',
  );
}

/** Parses a duration into seconds. Unlike the budget of a hunt, it may be a plain number of seconds. */
export function parseBudgetSeconds(text: string): number {
  return /^0*[1-9]\d*$/.test(text) ? Number(text) : parseBudget(text) / 1000;
}
