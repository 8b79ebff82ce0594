/** Parses the values of `--for`. */
import { UserError } from '../base/user-error.ts';

const UNIT_MS: Readonly<Record<string, number>> = {
  s: 1000,
  m: 60_000,
  h: 3_600_000,
  d: 86_400_000,
};

/** Parses a duration such as `90s`, `10m`, `1.5h` or `1h30m` into milliseconds. */
export function parseBudget(text: string): number {
  const parts = [
    ...text
      .toLowerCase()
      .matchAll(
        /\s*(\d+(?:\.\d+)?)\s*(s(?:ec(?:ond)?s?)?|m(?:in(?:ute)?s?)?|h(?:ours?)?|d(?:ays?)?)\s*/gy,
      ),
  ];
  const isComplete = parts.reduce((length, [part]) => length + part.length, 0) === text.length;
  const ms = parts.reduce(
    (sum, [, number, unit = '']) => sum + Number(number) * (UNIT_MS[unit.charAt(0)] ?? 0),
    0,
  );
  if (isComplete && ms >= 1000) return Math.round(ms);
  throw new UserError(
    `Invalid --for "${text}": expected a duration with a unit, of at least 1s.`,
    'For example: --for 90s, --for 10m or --for 8h.',
  );
}

/** Parses a duration into seconds. Unlike the budget of a hunt, it may be a plain number of seconds. */
export function parseBudgetSeconds(text: string): number {
  return /^0*[1-9]\d*$/.test(text) ? Number(text) : parseBudget(text) / 1000;
}
