/**
 * Prints EDN as Clojure does. The keys of plain objects become keywords, a `Map` keeps its keys, and a `Seq` is printed
 * in parentheses.
 */

/** Detects a number that was kept as its source text. TypeScript does not declare this function yet. */
const { isRawJSON } = JSON as unknown as { isRawJSON(this: void, x: unknown): boolean };

/** An EDN keyword, such as `:unknown`. */
export class Keyword {
  readonly name: string;
  constructor(name: string) {
    this.name = name;
  }
}

/** An EDN list, printed in parentheses. */
export class Seq {
  readonly items: readonly unknown[];
  constructor(items: readonly unknown[]) {
    this.items = items;
  }
}

export function keyword(name: string): Keyword {
  return new Keyword(name);
}

/** Prints a value on one line. */
export function edn(x: unknown): string {
  const collection = typeof x === 'object' ? splitCollection(x) : undefined;
  if (collection === undefined) return scalar(x);
  const [open, parts, close] = collection;
  return `${open}${parts.map(oneLine).join(open.startsWith('{') ? ', ' : ' ')}${close}`;
}

/** Pretty-prints a value within about `width` columns, with one entry per line in collections that do not fit. */
export function prettyEdn(x: unknown, width = 78, indent = 0): string {
  const flat = edn(x);
  if (flat.length + indent <= width) return flat;
  const parts = splitCollection(x);
  if (parts === undefined) return flat;
  const [open, items, close] = parts;
  const inner = indent + open.length;
  const lines = items.map((item) => {
    if (typeof item === 'string') return item;
    const [key, value] = item;
    const name = key === undefined ? '' : `${edn(key)} `;
    const printed = prettyEdn(value, width, inner + name.length);
    return `${name}${printed}`;
  });
  const separator = open === '{' ? ',\n' : '\n';
  return `${open}${lines.join(`${separator}${' '.repeat(inner)}`)}${close}`;
}

/** An element of a collection. Only map entries have a key. */
type Part = string | readonly [key: unknown, value: unknown];

function oneLine(part: Part): string {
  if (typeof part === 'string') return part;
  const [key, value] = part;
  return key === undefined ? edn(value) : `${edn(key)} ${edn(value)}`;
}

function splitCollection(x: unknown): readonly [string, readonly Part[], string] | undefined {
  const items = (list: Iterable<unknown>): Part[] =>
    [...list].map((item): Part => [undefined, item]);
  if (x instanceof Seq) return ['(', items(x.items), ')'];
  if (Array.isArray(x)) return ['[', items(x), ']'];
  if (x instanceof Set) return ['#{', items(x), '}'];
  if (x instanceof Map) return ['{', [...x], '}'];
  if (typeof x !== 'object' || x === null || x instanceof Keyword || isRawJSON(x)) return undefined;
  const entries = Object.entries(x).filter(([, value]) => value !== undefined);
  // Verdicts are true, false and :unknown.
  const convert = (name: string, value: unknown): unknown =>
    name === 'valid?' && value === 'unknown' ? keyword(value) : value;
  return ['{', entries.map(([name, value]): Part => [keyword(name), convert(name, value)]), '}'];
}

function scalar(x: unknown): string {
  if (x === null || x === undefined) return 'nil';
  // A name that is not a valid keyword is printed as a string.
  if (x instanceof Keyword)
    return /^[\w*+!?<>=.-]+$/.test(x.name) ? `:${x.name}` : JSON.stringify(x.name);
  return typeof x === 'number' ? String(x) : JSON.stringify(x);
}

/** Converts JSON objects to maps, so that their keys print as strings instead of keywords. */
export function fromJson(x: unknown): unknown {
  if (Array.isArray(x)) return x.map(fromJson);
  if (typeof x !== 'object' || x === null || isRawJSON(x)) return x;
  return new Map(Object.entries(x).map(([name, value]) => [name, fromJson(value)]));
}
