/**
 * Prints EDN as Clojure does. The keys of plain objects become keywords, a `Map` keeps its keys, and a `Seq` is printed
 * in parentheses.
 */
import { rawNumber } from '../../harness/wire/node-protocol/json.ts';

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
  const [open, parts, close] = partsOf(x) ?? ['', [scalar(x)], ''];
  return `${open}${parts.map(oneLine).join(open.startsWith('{') ? ', ' : ' ')}${close}`;
}

/** Pretty-prints a value within about `width` columns, with one entry per line in collections that do not fit. */
export function prettyEdn(x: unknown, width = 78, indent = 0): string {
  const flat = edn(x);
  if (flat.length + indent <= width) return flat;
  const parts = partsOf(x);
  if (parts === undefined) return flat;
  const [open, items, close] = parts;
  const inner = indent + open.length;
  const lines = items.map((item) => {
    if (typeof item === 'string') return item;
    const [key, value] = item;
    const name = key === undefined ? '' : `${edn(key)} `;
    const beside = prettyEdn(value, width, inner + name.length);
    return `${name}${beside}`;
  });
  const apart = open === '{' ? ',\n' : '\n';
  return `${open}${lines.join(`${apart}${' '.repeat(inner)}`)}${close}`;
}

/** An element of a collection. Only map entries have a key. */
type Part = string | readonly [key: unknown, value: unknown];

function oneLine(part: Part): string {
  if (typeof part === 'string') return part;
  const [key, value] = part;
  return key === undefined ? edn(value) : `${edn(key)} ${edn(value)}`;
}

function partsOf(x: unknown): readonly [string, readonly Part[], string] | undefined {
  const items = (list: Iterable<unknown>): Part[] =>
    [...list].map((item): Part => [undefined, item]);
  if (x instanceof Seq) return ['(', items(x.items), ')'];
  if (Array.isArray(x)) return ['[', items(x), ']'];
  if (x instanceof Set) return ['#{', items(x), '}'];
  if (x instanceof Map) return ['{', [...x], '}'];
  if (typeof x !== 'object' || x === null || x instanceof Keyword || rawNumber(x) !== undefined)
    return undefined;
  const entries = Object.entries(x).filter(([, value]) => value !== undefined);
  // Verdicts are true, false and :unknown.
  const told = (name: string, value: unknown): unknown =>
    name === 'valid?' && value === 'unknown' ? keyword(value) : value;
  return ['{', entries.map(([name, value]): Part => [keyword(name), told(name, value)]), '}'];
}

function scalar(x: unknown): string {
  if (x === null || x === undefined) return 'nil';
  if (x instanceof Keyword) return `:${x.name}`;
  if (typeof x === 'string') return JSON.stringify(x);
  return rawNumber(x) ?? JSON.stringify(x);
}

/** Converts JSON objects to maps, so that their keys print as strings instead of keywords. */
export function fromJson(x: unknown): unknown {
  if (Array.isArray(x)) return x.map(fromJson);
  if (typeof x !== 'object' || x === null || rawNumber(x) !== undefined) return x;
  return new Map(Object.entries(x).map(([name, value]) => [name, fromJson(value)]));
}
