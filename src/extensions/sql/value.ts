/** The values of variables, and pgbench's rules for converting them. */

/**
 * A `bigint` is one of pgbench's 64-bit integers, and a `number` is a double. A value from the database stays a string
 * until an operator needs its type, so that it loses no digits.
 */
export type SqlValue = bigint | number | string | boolean | Binary | null;
export type Numeric = bigint | number;
export type Variables = ReadonlyMap<string, SqlValue>;

/** A value of a binary column. Expressions and reports use its text, and statements its bytes. */
interface Binary {
  readonly text: string;
  readonly hex: string;
}

const INTEGER = /^\s*[-+]?\d+$/;
const DOUBLE = /^\s*[-+]?(?:\d+\.?\d*|\.\d+)(?:e[-+]?\d+)?$|^(?:NaN|-?Infinity)$/;
/** pgbench prints a double with the format `%.15g`. */
const DIGITS = 15;

export function getVariable(variables: Variables, name: string): SqlValue {
  const value = variables.get(name);
  if (value !== undefined) return value;
  throw new Error(`the variable :${name} is not set; add a \\set line, or pass -D ${name}=VALUE`);
}

export function isBinary(value: SqlValue): value is Binary {
  return typeof value === 'object' && value !== null;
}

/** Converts a string that spells NULL, a boolean or a number. Any other value is returned unchanged. */
export function inferType(value: SqlValue): SqlValue {
  if (isBinary(value)) return inferType(value.text);
  if (typeof value !== 'string' || value === '') return value;
  const word = value.toLowerCase();
  if (word === 'null') return null;
  if (word === 'on' || ['true', 'yes'].some((each) => each.startsWith(word))) return true;
  if (/^off?$/.test(word) || ['false', 'no'].some((each) => each.startsWith(word))) return false;
  if (INTEGER.test(value)) return BigInt(value);
  return DOUBLE.test(value) ? Number(value) : value;
}

export function isNumber(value: SqlValue): value is Numeric {
  return typeof value === 'bigint' || typeof value === 'number';
}

/** Zero, NULL and false are false. */
export function isTrue(value: SqlValue): boolean {
  const typed = inferType(value);
  return typed !== null && typed !== false && (typed === true || Number(toNumber(typed)) !== 0);
}

export function toNumber(value: SqlValue): Numeric {
  const typed = inferType(value);
  if (isNumber(typed)) return typed;
  throw new Error(`expected a number, but found ${JSON.stringify(value)}`);
}

/** Rounds a double to the nearest integer, and a tie to the even one. */
export function toInteger(value: Numeric): bigint {
  if (typeof value === 'bigint') return value;
  if (!Number.isFinite(value)) throw new Error(`expected an integer, but found ${value}`);
  const isTie = Math.abs(value % 1) === 0.5;
  return requireInt64(BigInt(isTie ? 2 * Math.round(value / 2) : Math.round(value)));
}

export function requireInt64(value: bigint): bigint {
  if (BigInt.asIntN(64, value) === value) return value;
  throw new Error(`${value} is out of range for a 64-bit integer`);
}

/** Returns the text that pgbench substitutes for a value. */
export function toText(value: SqlValue): string {
  if (isBinary(value)) return value.text;
  if (typeof value !== 'number' || !Number.isFinite(value)) return String(value ?? 'NULL');
  const [mantissa = '', exponent = ''] = value.toExponential(DIGITS - 1).split('e');
  const trim = (digits: string): string => digits.replace(/(\.\d*?)0*$/, '$1').replace(/\.$/, '');
  if (Number(exponent) < -4 || Number(exponent) >= DIGITS)
    return `${trim(mantissa)}e${exponent.replace(/^(.)(\d)$/, '$10$2')}`;
  return Object.is(value, -0) ? '-0' : trim(value.toFixed(DIGITS - 1 - Number(exponent)));
}

export function formatVariables(variables: Iterable<readonly [string, SqlValue]>): string {
  return Array.from(variables, ([name, value]) => `${name} = ${toText(value)}`).join(', ');
}
