/** Recognizes timestamps and random identifiers by their form, because two serial runs may share a timestamp by chance. */

const ISO_TIME = /(\d{4})-(\d\d)-(\d\d)[T ]\d\d:(\d\d:\d\d(?:[.,]\d+)?)(?:Z| ?[+-]\d\d:?\d\d)?/g;
const HTTP_TIME = /\b[A-Z][a-z]{2}, \d\d? [A-Z][a-z]{2} \d{4} \d\d:\d\d:\d\d/g;
const RELATIVE_TIME =
  /\b(?:just now|(?:(?:less than|about) )?(?:\d{1,4}|an?|a few) ?(?:s|m|sec|min|second|minute|moment)s? ago)\b/gi;
const RANDOM_ID = /\b[\da-f]{8}(?:-[\da-f]{4}){3}-[\da-f]{12}\b|\b[\da-f]{32,}\b/gi;
const ROUND_MINUTES = /^(?:00|15|30|45):00(?:[.,]0+)?$/;

export const TIME = '<time>';
const DAY_MS = 86_400_000;
/** The length of each unit in which Unix time is commonly counted. */
const UNITS_MS = [1000, 1, 1e-3, 1e-6];
/** An expiry may lie a year ahead. */
const MAX_DISTANCE_MS = 400 * DAY_MS;
/** This allows for time zones, and for the unequal lengths of the months. */
const TOLERANCE_DAYS = 4;

/** Returns the text with a placeholder for each such value. `epochMs` is the time at which it was observed. */
export function maskGenerated(text: string, epochMs: number): string {
  if (UNITS_MS.some((unit) => Math.abs(Number(text) * unit - epochMs) < MAX_DISTANCE_MS))
    return TIME;
  return text
    .replaceAll(ISO_TIME, (time, ...fields: string[]) => (isChosen(fields, epochMs) ? time : TIME))
    .replaceAll(HTTP_TIME, TIME)
    .replaceAll(RELATIVE_TIME, TIME)
    .replaceAll(RANDOM_ID, '<random>');
}

/** A round time on a distant day is data, such as an appointment, and not a reading of the clock. */
function isChosen([year, month, day, minutes = '']: readonly string[], epochMs: number): boolean {
  const days = 365.25 * (Number(year) - 1970 + (Number(month) - 1) / 12) + Number(day) - 1;
  return ROUND_MINUTES.test(minutes) && Math.abs(days - epochMs / DAY_MS) > TOLERANCE_DAYS;
}
