/** Validates the members of an object that a user wrote, so that a mistake is reported before anything starts. */
import { editDistance } from '../nearest.ts';
import { UserError } from '../user-error.ts';

const TYPES = {
  value: { text: 'a value', test: (): boolean => true },
  string: { text: 'a string', test: (value: unknown): boolean => typeof value === 'string' },
  number: { text: 'a number', test: (value: unknown): boolean => Number.isFinite(value) },
  boolean: { text: 'true or false', test: (value: unknown): boolean => typeof value === 'boolean' },
  function: { text: 'a function', test: isFunction },
  object: { text: 'an object', test: isObject },
  list: { text: 'an array', test: (value: unknown): boolean => Array.isArray(value) },
  strings: {
    text: 'an array of strings',
    test: (value: unknown): boolean =>
      Array.isArray(value) && value.every((each) => typeof each === 'string'),
  },
  numbers: {
    text: 'an object whose members are numbers',
    test: (value: unknown): boolean =>
      isObject(value) && Object.values(value).every((each) => Number.isFinite(each)),
  },
  functions: {
    text: 'an object whose members are functions',
    test: (value: unknown): boolean => isObject(value) && Object.values(value).every(isFunction),
  },
};

type MemberType = keyof typeof TYPES;

/** The type of each member. A question mark makes the member optional. */
export type Members<T = Record<string, unknown>> = Readonly<
  Record<keyof T, MemberType | `${MemberType}?`>
>;

/**
 * Throws a `UserError` for a missing or malformed member. Returns a warning for each unknown member that resembles a
 * known one; other unknown members are the user's own helpers. `source` is the file, and `kind` what it defines.
 */
export function validateMembers(
  value: object,
  members: Members,
  source: string,
  kind: string,
): string[] {
  const required = listRequired(members);
  const misspelled = findMisspelled(value, Object.keys(members));
  for (const [name, spec] of Object.entries(members)) {
    const member = (value as Record<string, unknown>)[name];
    const type = spec.replace('?', '') as MemberType;
    const isAbsent = member === undefined || (member === null && type !== 'value');
    if (isAbsent && required.includes(name))
      throw new UserError(
        `${source}: the ${kind} has no ${type === 'function' ? `function ${name}()` : `"${name}"`}.`,
        misspelled.has(name)
          ? `Rename "${misspelled.get(name)}" to "${name}".`
          : `A ${kind} has at least: ${required.join(', ')}.`,
      );
    if (!isAbsent && !TYPES[type].test(member))
      throw new UserError(
        `${source}: "${name}" of the ${kind} must be ${TYPES[type].text}.`,
        'Fix the file and try again.',
      );
  }
  return Array.from(
    misspelled,
    ([name, typed]) => `${source}: "${typed}" of the ${kind} is ignored; did you mean "${name}"?`,
  );
}

export function listRequired(members: Members): string[] {
  return Object.keys(members).filter((name) => members[name]?.endsWith('?') === false);
}

/** Maps each absent member to the unknown one that resembles it. */
function findMisspelled(value: object, known: readonly string[]): Map<string, string> {
  const absent = known.filter((name) => !(name in value));
  const unknown = Object.keys(value).filter((name) => !known.includes(name));
  return new Map(
    unknown.flatMap((typed) => {
      const name = absent.find((each) => resembles(typed.toLowerCase(), each.toLowerCase()));
      return name === undefined ? [] : [[name, typed] as const];
    }),
  );
}

/** It is stricter than a suggestion for a flag, because the member may be deliberate. */
function resembles(typed: string, name: string): boolean {
  return editDistance(typed, name) <= (name.length >= 8 ? 2 : 1);
}

export function isObject(value: unknown): value is Readonly<Record<string, unknown>> {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}

function isFunction(value: unknown): boolean {
  return typeof value === 'function';
}
