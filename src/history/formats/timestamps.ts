/**
 * Parses timestamps from tables and other programs without loss: numbers in any unit and of up to 64 bits, seconds with
 * nine decimals, dates and times of day.
 */

/** A timestamp, split into its integer and fractional parts because a double could not hold both. */
export interface Timestamp {
  readonly whole: number | bigint;
  readonly rest: number;
}

/** Matches an ISO-like date. Go appends the zone name and a monotonic clock reading. */
const DATE =
  /^(\d{4})[-/](\d\d)[-/](\d\d)[T ](\d\d:\d\d(?::\d\d)?)(?:[.,](\d{1,9})\d*)?\s*(Z|[+-]\d\d:?\d\d)?(?:\s+[A-Z]{3,4})?(?:\s+m=\S+)?$/;
/** Matches a date with a month name, such as `14 Mar 2026 09:00:10` or `Sat Mar 14 09:00:10 2026`. */
const NAMED =
  /^(?!.*\.\d{4}).*\b(?:jan|feb|mar|apr|may|jun|jul|aug|sep|oct|nov|dec)[a-z]*\b.*\d:\d\d/i;
const LOCAL =
  /^(\d{1,2})([./])(\d{1,2})\2(\d{4}),?\s+(\d{1,2})(:\d\d(?::\d\d(?:[.,]\d+)?)?)(?:\s*([ap]\.?m\.?))?$/i;
/** Matches a time of day. Spreadsheets may omit the hours, in which case a fraction is required. */
const TIME_OF_DAY = /^(?:(\d{1,2}):)?(\d\d):(\d\d)(?:[.,](\d{1,9})\d*)?(?:\s*([ap])\.?m\.?)?$/i;
const ZERO_TIME: Timestamp = { whole: 0, rest: 0 };
const LONG = /^\d{16,}$/;
const DECIMAL = /^(\d{1,15})(\.\d+)$/;

/** Parses a timestamp, or returns undefined if the value is not one. */
export function parseTimestamp(value: unknown): Timestamp | undefined {
  if (typeof value === 'number') return split(value);
  if (Array.isArray(value)) return parseHrtime(value);
  if (typeof value !== 'string') return undefined;
  const text = value.trim();
  if (LONG.test(text)) return { whole: BigInt(text), rest: 0 };
  const [, whole, rest] = DECIMAL.exec(text) ?? [];
  if (whole !== undefined) return { whole: Number(whole), rest: Number(rest) };
  const number = Number(text);
  if (text !== '' && Number.isFinite(number)) return split(number);
  return parseDate(text) ?? parseTimeOfDay(text);
}

/** Parses the `[seconds, nanoseconds]` pair of Node's `process.hrtime()`. */
function parseHrtime([seconds, nanos, ...others]: readonly unknown[]): Timestamp | undefined {
  const isTime = Number.isInteger(seconds) && Number.isInteger(nanos) && others.length === 0;
  return isTime ? { whole: seconds as number, rest: (nanos as number) / 1e9 } : undefined;
}

/**
 * Splits a number and adds `whole` to it. The fraction is rounded to nine decimals, so that a sum equals the same time
 * when written out.
 */
function split(number: number, whole = 0): Timestamp {
  const floor = Math.floor(number);
  const billionths = Math.round((number - floor) * 1e9);
  const carry = billionths === 1e9 ? 1 : 0;
  return { whole: whole + floor + carry, rest: carry === 1 ? 0 : billionths / 1e9 };
}

/** Parses a date to nanoseconds. UTC is assumed if there is no zone, because only differences matter. */
function parseDate(text: string): Timestamp | undefined {
  const [, year, month, day, time, fraction = '', zone = 'Z'] = DATE.exec(yearFirst(text)) ?? [];
  const ms = NAMED.test(text)
    ? Date.parse(`${text} UTC`) || Date.parse(text)
    : Date.parse(`${year}-${month}-${day}T${time}${zone.replace(/^(...)(\d\d)$/, '$1:$2')}`);
  if (Number.isNaN(ms)) return undefined;
  return { whole: BigInt(ms) * 1_000_000n + BigInt(fraction.padEnd(9, '0')), rest: 0 };
}

/**
 * Rewrites `1.3.2026 9:05 PM` as `2026-03-01 21:05`. In an ambiguous date such as `3/1/2026`, the second number is the
 * month.
 */
function yearFirst(text: string): string {
  const [, a = '', mark, b = '', year, hour = '', rest, half] = LOCAL.exec(text) ?? [];
  if (mark === undefined) return text;
  const [day, month] = mark === '/' && Number(b) > 12 ? [b, a] : [a, b];
  const hours = to24Hour(Number(hour), half);
  const two = (x: number | string): string => String(x).padStart(2, '0');
  return `${year}-${two(month)}-${two(day)} ${two(hours)}${rest}`;
}

/** Converts an hour to the 24-hour clock. `half` is the AM or PM marker, if any. */
function to24Hour(hour: number, half: string | undefined): number {
  return half === undefined ? hour : (hour % 12) + (/p/i.test(half) ? 12 : 0);
}

/** Returns the date part of a timestamp with slashes, as written. */
export function slashDay(value: unknown): string | undefined {
  const text = typeof value === 'string' ? value.trim() : '';
  return text.includes('/') && LOCAL.test(text) ? /^[^\s,]+/.exec(text)?.[0] : undefined;
}

/** Returns whether the day and month could be swapped. */
export function isAmbiguousDate(day: string): boolean {
  const [a, b] = day.split('/').map(Number) as [number, number];
  return a !== b && a <= 12 && b <= 12;
}

function parseTimeOfDay(text: string): Timestamp | undefined {
  const [, hour, minutes, seconds, fraction = '', half] = TIME_OF_DAY.exec(text) ?? [];
  if (minutes === undefined || (hour === undefined && fraction === '')) return undefined;
  const hours = to24Hour(Number(hour ?? 0), half);
  const whole = (hours * 60 + Number(minutes)) * 60 + Number(seconds);
  return { whole: whole * 1e9 + Number(fraction.padEnd(9, '0')), rest: 0 };
}

/** Matches a duration such as `1m2.5s`, `150 ms` or Java's `PT1.5S`. */
const DURATION = /^(?:PT)?(?:(\d+)h)?\s*(?:(\d+)m(?!s))?\s*(?:(\d+(?:\.\d+)?)\s*([nuµμm]?s))?$/i;

/** Parses a duration with units to nanoseconds, or returns undefined if the value is not one. */
export function parseDuration(value: unknown): number | undefined {
  const text = typeof value === 'string' ? value.trim() : '';
  const [, hours = 0, minutes = 0, rest = 0, unit = 's'] = DURATION.exec(text) ?? [];
  if (!/\d/.test(text) || !DURATION.test(text))
    return parseTimeOfDay(text)?.whole as number | undefined;
  const scale = unitInNanoseconds(unit.toLowerCase().replace('μ', 'µ'), ZERO_TIME);
  return (Number(hours) * 60 + Number(minutes)) * 60e9 + Number(rest) * scale;
}

/**
 * Returns the period in nanoseconds after which this kind of timestamp wraps around: a day, an hour, or 0 if it never
 * does.
 */
export function wrapPeriod(value: unknown): number {
  const text = typeof value === 'string' ? value.trim() : '';
  if (parseTimeOfDay(text) === undefined) return 0;
  return (TIME_OF_DAY.exec(text)?.[1] === undefined ? 1 : 24) * 3600e9;
}

export function compareTimestamps(a: Timestamp, b: Timestamp): number {
  return a.whole < b.whole ? -1 : a.whole > b.whole ? 1 : a.rest - b.rest;
}

/** Adds an offset, in the timestamp's own unit. */
export function addTime({ whole, rest }: Timestamp, by: number): Timestamp {
  if (typeof whole === 'bigint') return { whole: whole + BigInt(Math.round(by)), rest };
  return split(rest + by, whole);
}

/** Returns the time elapsed between two timestamps, in their own unit. */
export function elapsedBetween(from: Timestamp, to: Timestamp): number {
  const [a, b] = [from.whole, to.whole];
  const whole =
    typeof a === 'number' && typeof b === 'number' ? b - a : Number(BigInt(b) - BigInt(a));
  return whole + to.rest;
}

/** Converts a timestamp to a number. 64-bit timestamps become offsets from the first. */
export function sinceFirst({ whole, rest }: Timestamp, first: Timestamp): number {
  return typeof whole === 'bigint' ? Number(whole - BigInt(first.whole)) : whole + rest;
}

const UNITS: Readonly<Record<string, number>> = {
  ...{ us: 1e3, µs: 1e3, micros: 1e3, ms: 1e6, millis: 1e6 },
  ...{ s: 1e9, sec: 1e9, seconds: 1e9 },
};

/**
 * Returns the length of one unit in nanoseconds. Without a named unit, it is inferred from the magnitude as an epoch
 * time, and fractional times are taken as seconds.
 */
export function unitInNanoseconds(unit: string | undefined, { whole, rest }: Timestamp): number {
  if (unit !== undefined) return UNITS[unit] ?? 1;
  const since1970 = Number(whole) / 1e9;
  for (const scale of [1, 1e3, 1e6])
    if (since1970 > scale && since1970 < 10 * scale) return 1e9 / scale;
  return rest === 0 ? 1 : 1e9;
}
