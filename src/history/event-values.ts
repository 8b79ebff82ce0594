/** Defines which values the fields of an event may have. */
import { isObject, VALUE_DEPTH_MAX } from '../base/json.ts';
import type { Value } from '../base/operation.ts';

/** The values that `isValue` accepts, for error messages. */
export const VALUE_TYPES = `null, a number up to 2^53, a string, {"b64": …}, or a list of these with at most ${VALUE_DEPTH_MAX} levels`;

/** The values that `isJson` accepts. */
export const JSON_TYPES = `JSON with numbers up to 2^53 and at most ${VALUE_DEPTH_MAX} levels`;

/**
 * Returns whether `x` can be the value of an event without a header or on the fast path: null, a number up to 2^53, a string, base64 bytes, or a list of
 * these.
 */
export function isValue(x: unknown, depth = 0): x is Value {
  if (x === null || typeof x === 'string') return true;
  if (typeof x === 'number') return Math.abs(x) <= 2 ** 53;
  if (Array.isArray(x)) {
    if (depth >= VALUE_DEPTH_MAX) return false;
    for (let i = 0; i < x.length; i++) if (!isValue(x[i], depth + 1)) return false;
    return true;
  }
  return isObject(x) && typeof x['b64'] === 'string' && Object.keys(x).length === 1;
}

/** Returns whether a parsed field can be the value of an event in a history with a header. */
export function isJson(x: unknown, depth = 0): boolean {
  if (typeof x !== 'object' || x === null) return typeof x === 'boolean' || isValue(x);
  return depth < VALUE_DEPTH_MAX && Object.values(x).every((item) => isJson(item, depth + 1));
}

/** Describes the content of a field for an error message. */
export function describeValue(x: unknown): string {
  if (x === undefined) return 'missing';
  let text: string;
  try {
    text = JSON.stringify(x);
  } catch {
    return 'nested too deeply';
  }
  return text.length > 40 ? `${text.slice(0, 39)}…` : text;
}
