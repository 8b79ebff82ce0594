/** Converts what a test's functions return to JSON, so that the history holds all that the assertions saw. */
import { WorkloadError } from '../../base/client-error.ts';
import type { Json } from '../../base/operation.ts';

const MAX_DEPTH = 50;

/**
 * Returns a copy in which `undefined` is null, and an object with `toJSON`, such as a date, is what that returns. Throws
 * a `WorkloadError` that names `subject` for a value that JSON would silently lose, such as a Map or NaN.
 */
export function toJson(value: unknown, subject: string): Json {
  const convert = (each: unknown, path: string, ancestors: readonly unknown[]): Json => {
    if (each === undefined || each === null) return null;
    if (typeof each === 'string' || typeof each === 'boolean' || Number.isFinite(each))
      return each as Json;
    const problem = findProblem(each, ancestors);
    if (problem !== undefined)
      throw new WorkloadError(
        `${subject} returned ${problem}${path === '' ? '' : ` at ${path}`}, which is not JSON.`,
        'Return only the plain data that the assertions need, or nothing.',
      );
    const inner = (member: unknown, step: string): Json =>
      convert(member, path + step, [...ancestors, each]);
    const { toJSON } = each as { readonly toJSON?: unknown };
    if (typeof toJSON === 'function') return inner(toJSON.call(each), '');
    if (Array.isArray(each)) return Array.from(each, (member, i) => inner(member, `[${i}]`));
    return Object.fromEntries(
      Object.entries(each).map(([name, member]) => [name, inner(member, `.${name}`)]),
    );
  };
  return convert(value, '', []);
}

function findProblem(value: unknown, ancestors: readonly unknown[]): string | undefined {
  if (typeof value === 'number') return String(value);
  if (typeof value !== 'object') return `a ${typeof value}`;
  if (ancestors.includes(value) || ancestors.length > MAX_DEPTH) return 'a cyclic structure';
  const tag = Object.prototype.toString.call(value).slice('[object '.length, -1);
  const isData = tag === 'Object' || tag === 'Array' || 'toJSON' in (value as object);
  return isData ? undefined : `a ${tag}`;
}
