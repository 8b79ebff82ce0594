/**
 * Parses numbers without loss in every history format. Integers beyond 2^53 are kept as digit strings, so that 64-bit
 * IDs and timestamps stay exact.
 */

/** Matches more digits than a double is guaranteed to hold. */
const LONG = /\d{16}/;
/** Beyond this many digits, two different fractions may round to the same double. */
const DIGITS_MAX = 17;

/** Parses a number exactly, or returns undefined if the text is not a number. */
export function exactNumber(written: string): number | string | undefined {
  // Some languages print integers as 5.0.
  const text = written.replace(/^([-+]?\d+)\.0+$/, '$1');
  const number = Number(text);
  if (Number.isNaN(number) || text.trim() === '') return undefined;
  if (/^[-+]?\d+$/.test(text))
    return Number.isSafeInteger(number) ? number : String(BigInt(text.replace('+', '')));
  if (Math.abs(number) > 2 ** 53) return Number.isFinite(number) ? String(BigInt(number)) : text;
  const digits = text.replace(/e.*$/i, '').replaceAll(/\D/g, '').replace(/^0+/, '');
  return digits.length > DIGITS_MAX && String(number) !== text ? text : number;
}

/** Quotes a string, unless it represents a large integer. */
export function quoteUnlessInteger(text: string): string {
  return /^-?\d{16,}$/.test(text) ? text : JSON.stringify(text);
}

/** Like `JSON.parse`, but without losing numeric precision. */
export function parseJson(text: string): unknown {
  return LONG.test(text) ? JSON.parse(text, reviveExact) : JSON.parse(text);
}

function reviveExact(_: string, value: unknown, context?: { readonly source?: string }): unknown {
  return typeof value === 'number' && context?.source !== undefined
    ? exactNumber(context.source)
    : value;
}
