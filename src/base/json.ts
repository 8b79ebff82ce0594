/** Brings a user's JSON values into the form in which histories hold them. */

/** The maximum nesting depth of a value, which protects recursive code from stack overflows. */
export const VALUE_DEPTH_MAX = 32;

/**
 * Returns a deep copy in which the members of every object are sorted by name, so that equal values have equal JSON
 * text, by which the checkers compare them. It applies `toJSON` and omits undefined members, as `JSON.stringify` does.
 * Anything that `findNonJson` reports is returned unchanged.
 */
export function copySorted<T>(value: T, ancestors: readonly object[] = []): T {
  if (typeof value !== 'object' || value === null || !mayDescend(value, ancestors)) return value;
  const path = [...ancestors, value];
  if (Array.isArray(value)) return value.map((item) => copySorted(item ?? null, path)) as T;
  const { toJSON } = value as { readonly toJSON?: unknown };
  if (typeof toJSON === 'function') return copySorted(toJSON.call(value), path);
  if (describeType(value) !== 'Object') return value;
  const members = Object.entries(value)
    .filter(([, member]) => member !== undefined)
    .sort(([a], [b]) => (a < b ? -1 : 1))
    .map(([name, member]) => [name, copySorted(member, path)]);
  return withStringConversion(Object.fromEntries(members));
}

/** Describes a part of the value that JSON would lose, such as `a Map`. Returns undefined if there is none. */
export function findNonJson(value: unknown, ancestors: readonly object[] = []): string | undefined {
  if (['bigint', 'function', 'symbol'].includes(typeof value)) return `a ${typeof value}`;
  if (typeof value !== 'object' || value === null) return undefined;
  if (!mayDescend(value, ancestors)) return `a cycle or more than ${VALUE_DEPTH_MAX} levels`;
  if (typeof (value as { readonly toJSON?: unknown }).toJSON === 'function') return undefined;
  const type = describeType(value);
  if (type !== 'Object' && type !== 'Array') return `an object of the type ${type}`;
  const path = [...ancestors, value];
  for (const member of Object.values(value)) {
    const found = findNonJson(member, path);
    if (found !== undefined) return found;
  }
  return undefined;
}

/** Ensures that `String` does not throw on a parsed object that has a field named `toString`. */
export function withStringConversion<T extends object>(parsed: T): T {
  if (!Object.hasOwn(parsed, 'toString')) return parsed;
  return Object.defineProperty(parsed, Symbol.toPrimitive, { value: () => '[object Object]' });
}

function mayDescend(value: object, ancestors: readonly object[]): boolean {
  return ancestors.length < VALUE_DEPTH_MAX && !ancestors.includes(value);
}

/** Returns `Object` also for an instance of a user's class, whose fields are its data. */
function describeType(value: object): string {
  return Object.prototype.toString.call(value).slice('[object '.length, -1);
}

/** Returns whether the value is a JSON object, as opposed to an array, null or a scalar. */
export function isObject(x: unknown): x is Record<string, unknown> {
  return typeof x === 'object' && x !== null && !Array.isArray(x);
}

/** Returns a copy of a JSON document in which every string value is changed. */
export function mapStrings<T>(document: T, change: (text: string) => string): T {
  return JSON.parse(JSON.stringify(document), (_, value: unknown) =>
    typeof value === 'string' ? change(value) : value,
  ) as T;
}
