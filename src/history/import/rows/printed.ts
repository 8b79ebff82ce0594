/**
 * Parses objects as programs print them: Python `{'process': 0, 'value': None}`, JavaScript `{ process: 0, type: 'ok'
 * }`, Go `{ClientId:0 Input:{Op:put Key:x}}`, Rust `Operation { client: 0, op: Write(5), end: Some(20) }`, Ruby
 * `{:client=>1}`, and the data classes of Python, Kotlin and Java, such as `Op(client=1, f='write')` and `Op[client=1,
 * f=write]`.
 */
import { withStringConversion } from '../../../base/json.ts';
import { exactNumber } from '../../exact-numbers.ts';
import { NESTING_MAX, TOO_DEEP } from '../../limits.ts';

const LITERALS: Readonly<Record<string, unknown>> = {
  None: null,
  nil: null,
  null: null,
  undefined: null,
  '<nil>': null,
  True: true,
  False: false,
  true: true,
  false: false,
};

/** Matches the start of a printed object, such as `{'a': 1}` or `{ a: 1 }`, with an optional type name before it. */
const PRINTED_OBJECT_START = /^\[?\s*(?:&?\w[\w.]*\s*)?\{\s*(?:'|[A-Za-z_]\w*\s*[:=]\s*\S)/;
/** Matches a Ruby hash such as `{:process=>0, …` or `{"process" => 0, …`. */
const RUBY_HASH_START = /^\[?\s*\{\s*(?::\w+|"\w+")\s*=>/;
/** Matches an unquoted string, which ends where the next field name starts. */
const UNQUOTED_STRING = /(?:(?!\s+[A-Za-z_]\w*:)[^,{}[\]()\n])*/y;
/** Matches an empty string as Go prints it, which is directly followed by the next field name. */
const EMPTY_STRING = /(?<=\w:)(?= [A-Za-z_]\w*:(?!:))/y;
const FIELD_NAME = /\s*:?(?:'([^']*)'|"([^"]*)"|([\w.$-]+))\s*(?:=>|[:=])/y;
/** Matches, without consuming it, a bracket followed by `name=`, which starts the fields of a printed data class. */
const DATA_CLASS_FIELDS_START = /(?=[([]\s*[A-Za-z_]\w*=)/y;
const CLOSING_BRACKET: Readonly<Record<string, string>> = { '{': '}', '[': ']', '(': ')' };

/** Returns the opening bracket of a printed data class such as `Op(client=1)` if the text starts with one. */
export function dataClassBracket(prefix: string): string | undefined {
  return /^\s*\[?\s*\w[\w.$]*([{([])\s*[A-Za-z_]\w*=\S/.exec(prefix)?.[1];
}

export function isPrinted(prefix: string): boolean {
  return (
    PRINTED_OBJECT_START.test(prefix) ||
    RUBY_HASH_START.test(prefix) ||
    dataClassBracket(prefix) !== undefined
  );
}

/** Parses a printed object. Throws a `SyntaxError` if it is malformed. */
export function parsePrinted(text: string): unknown {
  const reader = new PrintedParser(text);
  const value = reader.value(0);
  if (reader.peek() !== '') throw new SyntaxError(`unexpected "${reader.peek()}"`);
  return value;
}

class PrintedParser {
  readonly #text: string;
  #at = 0;

  constructor(text: string) {
    this.#text = text;
  }

  /** Skips whitespace and commas, and returns the next character, or '' at the end. */
  peek(): string {
    while (/[\s,]/.test(this.#text[this.#at] ?? '')) this.#at++;
    return this.#text[this.#at] ?? '';
  }

  value(depth: number): unknown {
    if (depth > NESTING_MAX) throw new SyntaxError(TOO_DEEP);
    if (this.#match(EMPTY_STRING)) return '';
    const c = /[ \t]/.test(this.#text[this.#at] ?? '') ? this.peek() : this.#text[this.#at];
    if (c === '{') return this.#object(depth);
    if (c === '[' || c === '(')
      return this.#match(DATA_CLASS_FIELDS_START)
        ? this.#object(depth, CLOSING_BRACKET[c])
        : this.#list(c, depth);
    if (c === '"' || c === "'") return this.#string(c);
    const word = (this.#match(UNQUOTED_STRING)?.[0] ?? '').trim();
    const next = this.#text[this.#at];
    if (word === '' || (next !== '{' && next !== '(')) return parseWord(word);
    const inner = next === '{' ? this.#object(depth) : this.#list(next, depth);
    const payload =
      next === '(' && (inner as unknown[]).length === 1 ? (inner as unknown[])[0] : inner;
    // A type name such as `main.Op` or `Some` is dropped, whereas the name of an enum variant such as `Write(5)` is
    // kept because it identifies the operation.
    return word === 'Some' || word.includes('.') || word.startsWith('&')
      ? payload
      : withStringConversion({ [word]: payload });
  }

  #object(depth: number, close = '}'): Record<string, unknown> {
    this.#at++;
    const object: Record<string, unknown> = {};
    while (this.peek() !== close) {
      const [, ...names] = this.#match(FIELD_NAME) ?? [];
      const name = names.find((each) => each !== undefined);
      if (name === undefined)
        throw new SyntaxError(`expected a field name before "${this.peek()}"`);
      object[name] = this.value(depth + 1);
    }
    this.#at++;
    return withStringConversion(object);
  }

  #list(open: string, depth: number): unknown[] {
    this.#at++;
    const items: unknown[] = [];
    for (;;) {
      const c = this.peek();
      if (c === '') throw new SyntaxError(`unclosed "${open}"`);
      if (c === CLOSING_BRACKET[open]) break;
      if ('}])'.includes(c)) throw new SyntaxError(`unexpected "${c}"`);
      const item = this.value(depth + 1);
      // Go prints the items of a list separated by spaces, as in `[1 2 3]`.
      if (typeof item === 'string' && /^-?\d+( -?\d+)+$/.test(item))
        items.push(...item.split(' ').map(exactNumber));
      else items.push(item);
    }
    this.#at++;
    return items;
  }

  #string(quote: string): string {
    let text = '';
    let from = ++this.#at;
    for (; this.#text[this.#at] !== quote; this.#at++) {
      if (this.#at >= this.#text.length) throw new SyntaxError('unterminated string');
      if (this.#text[this.#at] !== '\\') continue;
      text += this.#text.slice(from, this.#at);
      from = ++this.#at;
    }
    return text + this.#text.slice(from, this.#at++);
  }

  #match(pattern: RegExp): RegExpExecArray | null {
    pattern.lastIndex = this.#at;
    const match = pattern.exec(this.#text);
    if (match !== null) this.#at = pattern.lastIndex;
    return match;
  }
}

/** Interprets an unquoted word as null, a boolean, a number or a string. */
export function parseWord(word: string): unknown {
  if (Object.hasOwn(LITERALS, word)) return LITERALS[word];
  if (/^-?(0|[1-9]\d*)(\.\d+)?(e[-+]?\d+)?$/i.test(word)) return exactNumber(word);
  return /^0x[\da-f]+$/i.test(word) ? exactNumber(String(BigInt(word))) : word;
}
