/**
 * JSON as nodes write it, without loss: a number that JavaScript would round or write otherwise (ids of 64
 * bits, 1.0) keeps the text in which it came. Values are compared deeply, whatever the order of their keys.
 */

/** A number in the text in which it came. */
interface RawNumber {
  readonly rawJSON: string;
}

/** Not yet in the declarations of the language. */
const Exact = JSON as unknown as {
  rawJSON(text: string): RawNumber;
  isRawJSON(x: unknown): x is RawNumber;
  parse(
    text: string,
    revive: (key: string, x: unknown, at: { source?: string }) => unknown,
  ): unknown;
};

/** Numbers that may not come out as they went in: long ones, fractions, exponents. */
const UNSURE = /\d{16}|\d\.\d|\d[eE]|-0/;

/** Throws a `SyntaxError`. */
export function parseJson(text: string): unknown {
  if (!UNSURE.test(text)) return JSON.parse(text) as unknown;
  return Exact.parse(text, (_, x, { source }) =>
    typeof x === 'number' && source !== undefined && String(x) !== source
      ? Exact.rawJSON(source)
      : x,
  );
}

/** The text of a whole number, however long; undefined: it is none. */
export function wholeNumber(x: unknown): string | undefined {
  const text = typeof x === 'number' ? String(x) : Exact.isRawJSON(x) ? x.rawJSON : '';
  return /^-?\d+$/.test(text) ? text : undefined;
}

/** A number that was kept as text; undefined: it is something else. */
export function rawNumber(x: unknown): string | undefined {
  return Exact.isRawJSON(x) ? x.rawJSON : undefined;
}

export function isObject(x: unknown): x is Record<string, unknown> {
  return typeof x === 'object' && x !== null && !Array.isArray(x) && !Exact.isRawJSON(x);
}

/** Equal for equal values, whatever the order of their keys. 1 and 1.0 are two values. */
export function jsonKey(x: unknown): string {
  if (Array.isArray(x)) return `[${x.map(jsonKey).join()}]`;
  if (!isObject(x)) return JSON.stringify(x) ?? 'null';
  const fields = Object.keys(x)
    .sort()
    .map((name) => `${JSON.stringify(name)}:${jsonKey(x[name])}`);
  return `{${fields.join()}}`;
}
