/**
 * Parses numbers without loss in every history format. Integers beyond 2^53 are kept as digit strings, so that 64-bit
 * IDs and timestamps stay exact.
 */
import { withStringConversion } from '../base/json.ts';
import { isTooDeep } from './bracket-scanner.ts';
import { TOO_DEEP } from './limits.ts';

/**
 * Matches a run of more digits than a double is guaranteed to represent exactly. V8 searches for this form several times
 * faster than for `\d{16}`.
 */
const LONG_NUMBER = new RegExp(String.raw`\d`.repeat(16));
/** Beyond this many digits, two different fractions may round to the same double. */
const DIGITS_MAX = 17;

/** Parses a number exactly, or returns undefined if the text is not a number. */
export function exactNumber(source: string): number | string | undefined {
  // Some languages print the integer 5 as 5.0, so a fraction of zeros is dropped.
  const text = source.replace(/^([-+]?\d+)\.0+$/, '$1');
  const number = Number(text);
  if (Number.isNaN(number) || text.trim() === '') return undefined;
  if (/^[-+]?\d+$/.test(text))
    return Number.isSafeInteger(number) ? number : String(BigInt(text.replace('+', '')));
  if (Math.abs(number) > 2 ** 53) return Number.isFinite(number) ? String(BigInt(number)) : text;
  const digits = text.replace(/e.*$/i, '').replaceAll(/\D/g, '').replace(/^0+/, '');
  return digits.length > DIGITS_MAX && String(number) !== text ? text : number;
}

/** Quotes a string for display, unless it holds the digits of an integer that is too large for a double. */
export function quoteUnlessInteger(text: string): string {
  return /^-?\d{16,}$/.test(text) ? text : JSON.stringify(text);
}

/** Like `JSON.parse`, but without losing numeric precision. It also throws a `SyntaxError` for excessive nesting. */
export function parseJson(text: string): unknown {
  if (isTooDeep(text)) throw new SyntaxError(TOO_DEEP);
  const mayHaveToString = text.includes('String"') || text.includes('\\u00');
  return LONG_NUMBER.test(text) || mayHaveToString ? JSON.parse(text, revive) : JSON.parse(text);
}

function revive(_: string, value: unknown, context?: { readonly source?: string }): unknown {
  if (typeof value === 'object' && value !== null) return withStringConversion(value);
  return typeof value === 'number' && context?.source !== undefined
    ? exactNumber(context.source)
    : value;
}
