/**
 * A parser for extensible data notation (EDN) as Clojure prints it, covering every form in Jepsen's histories.
 *
 * For any input, the parser returns a form, reports that the text ends inside a form, or throws an `EdnError` with the
 * position. Forms that a history's `Value` cannot represent are approximated. Keywords and symbols become strings
 * without the colon, sets become sorted lists (see `wasSet`), maps become lists of pairs, and ratios and integers beyond 2^53 become
 * strings. Tags such as `#inst`, records and `#object` are dropped in favor of the tagged form.
 */
import type { Value } from '../../base/operation.ts';
import { exactNumber } from '../exact-numbers.ts';
import { NESTING_MAX, TOO_DEEP } from '../limits.ts';

/** An EDN map, stored as alternating keys and values in source order. */
export class EdnMap {
  readonly items: readonly Edn[];
  constructor(items: readonly Edn[]) {
    this.items = items;
  }
  /** Returns the value for a keyword, given without its colon, or undefined if it is absent. */
  get(name: string): Edn | undefined {
    for (let i = 0; i < this.items.length; i += 2)
      if (this.items[i] === name) return this.items[i + 1];
    return undefined;
  }
}

export type Edn = null | number | string | readonly Edn[] | EdnMap;

const sets = new WeakSet<readonly unknown[]>();

/** Records that a list stands for a set, so that the importer does not rely on its order. */
export function markAsSet<List extends readonly unknown[]>(list: List): List {
  if (list.length > 1) sets.add(list);
  return list;
}

/** Returns whether a list of several elements was a set in the file. Only the first sets of a file are sure to be marked. */
export function wasSet(list: readonly unknown[]): boolean {
  return sets.has(list);
}

/** A syntax error with its offset in the text. */
export class EdnError extends Error {
  override name = 'EdnError';
  readonly at: number;
  constructor(message: string, at: number) {
    super(message);
    this.at = at;
  }
}

/** Signals that the text ended inside an EDN form. `EdnReader.next` catches this error and returns undefined. */
class IncompleteForm extends Error {}

/** A lookup table that is 1 for the characters that end an EDN symbol, keyword or number. */
export const DELIMITER = new Uint8Array(128);
for (const c of ' \t\r\n,()[]{}";') DELIMITER[c.charCodeAt(0)] = 1;
const NAMED_CHARACTERS: Readonly<Record<string, string>> = {
  newline: '\n',
  space: ' ',
  tab: '\t',
  return: '\r',
  backspace: '\b',
  formfeed: '\f',
};
const ESCAPES: Readonly<Record<string, string>> = { n: '\n', t: '\t', r: '\r', b: '\b', f: '\f' };

/** A double represents every integer with up to this many digits exactly. */
export const EXACT_DIGITS = 15;
/**
 * A cache of keywords, indexed by hash. A history has few distinct keywords, so this avoids allocating a string for
 * each occurrence.
 */
const KEYWORD_CACHE = Array.from({ length: 1024 }, () => '');

/** Reads the EDN forms in a text one after another. */
export class EdnReader {
  readonly #text: string;
  /** The offset at which the next form is read. */
  at: number;

  constructor(text: string, at = 0) {
    this.#text = text;
    this.at = at;
  }

  /** Skips whitespace, commas and comments, and returns the next character, or '' at the end. */
  peek(): string {
    const text = this.#text;
    for (; this.at < text.length; this.at++) {
      const c = text.charCodeAt(this.at);
      if (c === 0x20 || c === 0x2c || c === 0x0a || c === 0x09 || c === 0x0d) continue;
      if (c !== 0x3b) return text[this.at] as string;
      const end = text.indexOf('\n', this.at);
      if (end < 0) {
        this.at = text.length;
        break;
      }
      this.at = end;
    }
    return '';
  }

  /**
   * Returns the next EDN form. If the text ends inside the form, returns undefined and keeps the current offset. Throws
   * `EdnError` on a syntax error.
   */
  next(): Edn | undefined {
    const start = this.at;
    try {
      return this.#form(0);
    } catch (error) {
      if (!(error instanceof IncompleteForm)) throw error;
      this.at = start;
      return undefined;
    }
  }

  #form(depth: number): Edn {
    if (depth > NESTING_MAX) throw new EdnError(TOO_DEEP, this.at);
    const c = this.peek();
    switch (c) {
      case '':
        throw new IncompleteForm();
      case '[':
        return this.#list(']', depth);
      case '(':
        return this.#list(')', depth);
      case '{':
        return this.#map(depth);
      case '"':
        return this.#string();
      case '\\':
        return this.#character();
      case '#':
        return this.#dispatch(depth);
      case '^':
        this.at++;
        this.#form(depth + 1);
        return this.#form(depth + 1);
      case "'":
        this.at++;
        return this.#form(depth + 1);
      case ']':
      case ')':
      case '}':
        throw new EdnError(`unmatched "${c}"`, this.at);
      default:
        return this.#atom();
    }
  }

  /** Reads a symbol, number or keyword. */
  #atom(): Edn {
    const text = this.#text;
    const start = this.at;
    let end = start;
    let number = 0;
    let hash = 0;
    for (; end < text.length; end++) {
      const c = text.charCodeAt(end);
      if (c < 128 && DELIMITER[c] === 1) break;
      number = c >= 0x30 && c <= 0x39 ? number * 10 + c - 0x30 : Number.NaN;
      hash = (hash * 31 + c) & (KEYWORD_CACHE.length - 1);
    }
    this.at = end;
    if (number >= 0 && end - start <= EXACT_DIGITS) return number;
    if (text.charCodeAt(start) !== 0x3a || text.charCodeAt(start + 1) === 0x3a)
      return parseAtom(text.slice(start, end));
    const cachedKeyword = KEYWORD_CACHE[hash] as string;
    if (cachedKeyword.length === end - start - 1 && text.startsWith(cachedKeyword, start + 1))
      return cachedKeyword;
    // Using the keyword as a property name makes V8 copy it, so that the cache does not keep the whole input block
    // alive.
    return (KEYWORD_CACHE[hash] = Object.keys({ [text.slice(start + 1, end)]: 0 })[0] as string);
  }

  #list(close: string, depth: number): readonly Edn[] {
    this.at++;
    const items: Edn[] = [];
    for (;;) {
      const c = this.#discard(depth);
      if (c === '') throw new IncompleteForm();
      if (c === close) {
        this.at++;
        return items;
      }
      items.push(this.#form(depth + 1));
    }
  }

  #map(depth: number): EdnMap {
    const start = this.at;
    const items = this.#list('}', depth);
    if (items.length % 2 !== 0) throw new EdnError('a map has a key without a value', start);
    return new EdnMap(items);
  }

  /** Skips any forms that are commented out with `#_`, and returns the next character. */
  #discard(depth: number): string {
    for (;;) {
      const c = this.peek();
      if (c !== '#' || this.#text[this.at + 1] !== '_') return c;
      this.at += 2;
      this.#form(depth + 1);
    }
  }

  #dispatch(depth: number): Edn {
    this.at++;
    const c = this.#text[this.at];
    if (c === undefined) throw new IncompleteForm();
    if (c === '{') return markAsSet(sortMembers(this.#list('}', depth)));
    if (c === '_') {
      this.at++;
      this.#form(depth + 1);
      return this.#form(depth + 1);
    }
    if (c === '"') return this.#string();
    if (c === '#') {
      this.at++;
      return `##${this.#token()}`;
    }
    this.#token();
    return this.#form(depth + 1);
  }

  #string(): string {
    let text = '';
    let from = this.at + 1;
    for (let i = from; ; i++) {
      const c = this.#text[i];
      if (c === undefined) throw new IncompleteForm();
      if (c === '"') {
        this.at = i + 1;
        return text + this.#text.slice(from, i);
      }
      if (c !== '\\') continue;
      text += this.#text.slice(from, i);
      const escaped = this.#text[++i];
      if (escaped === undefined) throw new IncompleteForm();
      if (escaped === 'u') {
        text += String.fromCharCode(Number.parseInt(this.#text.slice(i + 1, i + 5), 16) || 0xfffd);
        i += 4;
      } else text += ESCAPES[escaped] ?? escaped;
      from = i + 1;
    }
  }

  #character(): string {
    const start = ++this.at;
    if (this.at >= this.#text.length) throw new IncompleteForm();
    this.at++;
    this.#skipToken();
    const name = this.#text.slice(start, this.at);
    return Object.hasOwn(NAMED_CHARACTERS, name) ? (NAMED_CHARACTERS[name] as string) : name;
  }

  #skipToken(): void {
    const text = this.#text;
    let at = this.at;
    for (; at < text.length; at++) {
      const c = text.charCodeAt(at);
      if (c < 128 && DELIMITER[c] === 1) break;
    }
    this.at = at;
  }

  #token(): string {
    const start = this.at;
    this.#skipToken();
    return this.#text.slice(start, this.at);
  }
}

/**
 * Parses the EDN form at offset `from`, and returns it with its end offset and whether it is the last form in the text.
 * Returns undefined if the form is incomplete or malformed.
 */
export function parseFormAt(
  text: string,
  from = 0,
): { readonly form: Edn; readonly end: number; readonly isLast: boolean } | undefined {
  const reader = new EdnReader(text, from);
  try {
    const form = reader.next();
    const end = reader.at;
    return form === undefined ? undefined : { form, end, isLast: reader.peek() === '' };
  } catch (error) {
    if (error instanceof EdnError) return undefined;
    throw error;
  }
}

/** Returns whether the text ends inside its first form, without a syntax error before that. */
export function isIncomplete(text: string): boolean {
  try {
    return new EdnReader(text).next() === undefined;
  } catch {
    return false;
  }
}

function parseAtom(token: string): Edn {
  const c = token.charCodeAt(0);
  if (c === 0x3a) return token.slice(token[1] === ':' ? 2 : 1);
  if (token === 'nil') return null;
  const looksNumeric = (c >= 0x30 && c <= 0x39) || ((c === 0x2d || c === 0x2b) && token.length > 1);
  if (!looksNumeric) return token;
  const withoutSuffix = token.endsWith('N') || token.endsWith('M') ? token.slice(0, -1) : token;
  return exactNumber(withoutSuffix) ?? withoutSuffix;
}

/** Converts a parsed EDN form to a history value, in which maps are lists of pairs. */
export function ednValue(form: Edn): Value {
  if (form instanceof EdnMap) return mapToPairs(form);
  if (typeof form !== 'object' || form === null) return form;
  const list = form.map(ednValue);
  return wasSet(form) ? markAsSet(list) : list;
}

function mapToPairs({ items }: EdnMap): Value {
  const pairs: (readonly [Value, Value])[] = [];
  for (let i = 0; i < items.length; i += 2)
    pairs.push([ednValue(items[i] as Edn), ednValue(items[i + 1] as Edn)]);
  return sortPairs(pairs);
}

/** Sorts the members of a set, which may have been printed in any order. */
function sortMembers(members: readonly Edn[]): readonly Edn[] {
  if (members.every((member) => typeof member === 'number'))
    return members.toSorted((a, b) => a - b);
  // The built-in order of strings needs no call per comparison.
  if (members.every((member) => typeof member === 'string')) return members.toSorted();
  const membersByText = members.map(
    (member) => [JSON.stringify(ednValue(member)), member] as const,
  );
  return sortPairs(membersByText).map(([, member]) => member);
}

/** Sorts the entries of a map by key in place, so that equal maps have equal values. */
export function sortPairs<Pair extends readonly [unknown, unknown]>(
  pairs: Pair[],
  from = 0,
  to = pairs.length,
): readonly Pair[] {
  if (to - from > INSERTION_SORT_MAX) {
    const sorted = pairs.slice(from, to).sort((a, b) => (isBefore(a[0], b[0]) ? -1 : 1));
    for (let i = from; i < to; i++) pairs[i] = sorted[i - from] as Pair;
    return pairs;
  }
  for (let i = from + 1; i < to; i++) {
    const pair = pairs[i] as Pair;
    let at = i;
    for (; at > from && isBefore(pair[0], (pairs[at - 1] as Pair)[0]); at--)
      pairs[at] = pairs[at - 1] as Pair;
    if (at < i) pairs[at] = pair;
  }
  return pairs;
}

/** Up to this many entries, insertion sort is faster than the built-in sort. */
const INSERTION_SORT_MAX = 16;

/** Compares two keys as strings. Digits have the same order as numbers, which avoids the conversion. */
function isBefore(a: unknown, b: unknown): boolean {
  if (typeof a === 'string' && typeof b === 'string') return a < b;
  return isDigit(a) && isDigit(b) ? a < b : String(a) < String(b);
}

function isDigit(x: unknown): x is number {
  return Number.isInteger(x) && (x as number) >= 0 && (x as number) <= 9;
}
