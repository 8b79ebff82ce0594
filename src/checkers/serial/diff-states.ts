/** Lists the places in which two normalized states differ. */
import { plural } from '../../base/format.ts';
import { isObject } from '../../base/json.ts';
import type { Json } from '../../base/operation.ts';
import { truncate } from '../../base/truncate.ts';
import { extendPath, listMembers, ROOT } from './paths.ts';

export interface Mismatch {
  /** A path in the state. */
  readonly path: string;
  /** Both are predicates of the path, such as `is 1` or `has 2 elements`. */
  readonly actual: string;
  readonly expected: string;
}

const MAX_VALUE_LENGTH = 80;
/** Only this many elements are considered as the counterpart of another, because the search takes quadratic time. */
const MAX_COUNTERPARTS = 10;

/** A run compares the same states again after each observation. */
const texts = new WeakMap<object, string>();

export function diffStates(
  actual: Json | undefined,
  expected: Json | undefined,
  path = ROOT,
): Mismatch[] {
  if (toText(actual) === toText(expected)) return [];
  if (Array.isArray(actual) && Array.isArray(expected)) return diffLists(actual, expected, path);
  if (!isObject(actual) || !isObject(expected))
    return [{ path, actual: `is ${formatValue(actual)}`, expected: `is ${formatValue(expected)}` }];
  const own = new Map(listMembers(actual));
  const others = new Map(listMembers(expected));
  return [...new Set([...own.keys(), ...others.keys()])].flatMap((name) =>
    diffStates(own.get(name), others.get(name), extendPath(path, name)),
  );
}

function diffLists(actual: readonly Json[], expected: readonly Json[], path: string): Mismatch[] {
  if (actual.length !== expected.length)
    return [
      {
        path,
        actual: `has ${plural(actual.length, 'element')}`,
        expected: `has ${expected.length}`,
      },
    ];
  const missing = subtract(expected, actual);
  return subtract(actual, expected).flatMap((element) => {
    const diffs = missing
      .slice(0, MAX_COUNTERPARTS)
      .map((other) => diffStates(element, other, `${path}[]`));
    const nearest = diffs.reduce((a, b) => (b.length < a.length ? b : a));
    missing.splice(diffs.indexOf(nearest), 1);
    return nearest;
  });
}

function subtract(list: readonly Json[], removed: readonly Json[]): Json[] {
  const unmatched = Map.groupBy(removed, (element) => JSON.stringify(element));
  return list.filter((element) => unmatched.get(JSON.stringify(element))?.pop() === undefined);
}

function formatValue(value: Json | undefined): string {
  const text = toText(value) ?? 'absent';
  if (text.length <= MAX_VALUE_LENGTH || typeof value !== 'object')
    return truncate(text, MAX_VALUE_LENGTH);
  return Array.isArray(value) ? `a list of ${value.length}` : 'an object';
}

function toText(value: Json | undefined): string | undefined {
  if (typeof value !== 'object' || value === null) return JSON.stringify(value);
  if (!texts.has(value)) texts.set(value, JSON.stringify(value));
  return texts.get(value);
}
