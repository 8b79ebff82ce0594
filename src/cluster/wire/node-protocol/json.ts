/**
 * Parses JSON losslessly. A number that JavaScript would round or reformat, such as a 64-bit id or 1.0, keeps its
 * original text. Values are compared deeply, regardless of key order.
 */

/** A number that keeps its original text. */
interface RawNumber {
  readonly rawJSON: string;
}

/** `JSON` with the functions for raw numbers that TypeScript's declarations lack. */
const RawJson = JSON as unknown as {
  rawJSON(text: string): RawNumber;
  isRawJSON(x: unknown): x is RawNumber;
  parse(
    text: string,
    revive: (key: string, x: unknown, at: { source?: string }) => unknown,
  ): unknown;
};

/** Matches numbers that might not round-trip: long integers, fractions, exponents and negative zero. */
const MAY_NOT_ROUND_TRIP = /\d{16}|\d\.\d|\d[eE]|-0/;

/** Parses JSON losslessly. Throws a `SyntaxError` on invalid input. */
export function parseJson(text: string): unknown {
  if (!MAY_NOT_ROUND_TRIP.test(text)) return JSON.parse(text) as unknown;
  return RawJson.parse(text, (_, x, { source }) =>
    typeof x === 'number' && source !== undefined && String(x) !== source
      ? RawJson.rawJSON(source)
      : x,
  );
}

/** Returns the text of an integer of any size, or undefined for any other value. */
export function integerText(x: unknown): string | undefined {
  const text = typeof x === 'number' ? String(x) : RawJson.isRawJSON(x) ? x.rawJSON : '';
  return /^-?\d+$/.test(text) ? text : undefined;
}

/** Returns the original text of a raw number, or undefined for any other value. */
export function rawNumber(x: unknown): string | undefined {
  return RawJson.isRawJSON(x) ? x.rawJSON : undefined;
}

export function isObject(x: unknown): x is Record<string, unknown> {
  return typeof x === 'object' && x !== null && !Array.isArray(x) && !RawJson.isRawJSON(x);
}

/** Returns a string that is equal for equal values, regardless of key order. 1 and 1.0 are distinct. */
export function jsonKey(x: unknown): string {
  if (Array.isArray(x)) return `[${x.map(jsonKey).join()}]`;
  if (!isObject(x)) return JSON.stringify(x) ?? 'null';
  const fields = Object.keys(x)
    .sort()
    .map((name) => `${JSON.stringify(name)}:${jsonKey(x[name])}`);
  return `{${fields.join()}}`;
}
