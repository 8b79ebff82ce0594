/**
 * Reads Jepsen's EDN histories incrementally. Events are maps, optionally tagged (`#jepsen.history.Op{…}`). They may be
 * on one or several lines each, or in one vector. A map around that vector (`{:history […]}`) is parsed at once.
 */
import { BracketScanner } from '../../bracket-scanner.ts';
import { type Edn, EdnError, EdnMap, EdnReader, ednValue } from '../../formats/edn.ts';
import type { Json } from '../../formats/record-sink.ts';
import { Documents } from './documents.ts';
import type { NamedFields } from './named-fields.ts';
import { PlainEdn } from '../../formats/plain-edn.ts';

/** An incomplete EDN form with more characters than this is not parsed again until its brackets are balanced. */
const LONG_FORM_LENGTH = 1 << 18;

/** Parses an EDN history in chunks. */
export class EdnEvents {
  readonly #fields: NamedFields;
  readonly #documents: Documents;
  readonly #plain = new PlainEdn();
  /** The text of an EDN form that continues in the next chunk, and the line on which that form starts. */
  #rest = '';
  #line = 1;
  /** Tracks the brackets of a long incomplete form, so that the form is not parsed again for every chunk. */
  #brackets: BracketScanner | undefined;
  /** Whether the history is nested in code such as `(def h (h/history […]))`. */
  #isNested = false;

  constructor(fields: NamedFields) {
    this.#fields = fields;
    this.#documents = new Documents(fields, {
      toRecord: (json) => ednRecord(sources.get(json) ?? null) ?? json,
      take: (record, text, line) => this.#event(record, text, line),
    });
  }

  /** The number of events found so far. */
  get count(): number {
    return this.#documents.count;
  }

  /** Consumes a chunk that ends with a line break or a closing brace. */
  push(text: string): void {
    this.#rest += text;
    const brackets = this.#brackets?.scan(text);
    if (brackets === undefined || brackets.hasClosed || brackets.isTooDeep) this.#parseRest();
  }

  /** Like `push`, for a chunk of ASCII text. Only the part that the shortcut cannot read is decoded. */
  pushAscii(bytes: Uint8Array): void {
    const plain = this.#plain;
    plain.loadAscii(bytes);
    const at = this.#rest === '' && this.#fields.isStandard ? this.#readPlain(0) : 0;
    if (at < bytes.length) this.push(plain.text.slice(at));
  }

  #parseRest(): void {
    const buffered = this.#rest;
    const reader = new EdnReader(buffered);
    this.#plain.load(buffered);
    let nextBreak = buffered.indexOf('\n');
    const countLinesTo = (at: number): void => {
      for (; nextBreak >= 0 && nextBreak < at; nextBreak = buffered.indexOf('\n', nextBreak + 1))
        this.#line++;
    };
    for (;;) {
      const c = reader.peek();
      if (c === '') break;
      countLinesTo(reader.at);
      const start = reader.at;
      if (this.#fields.isStandard) reader.at = this.#readPlain(start);
      if (reader.at > start) {
        if (nextBreak >= 0 && nextBreak < reader.at) nextBreak = buffered.indexOf('\n', reader.at);
        continue;
      }
      // The brackets that enclose all events are skipped, so that each event can be parsed by itself.
      if ('[]()'.includes(c) && !isConstructorCall(buffered, reader.at)) {
        reader.at++;
        this.#isNested ||= c === '(' && /[a-z]/.test(reader.peek());
        continue;
      }
      const form = this.#next(reader, buffered);
      if (form === undefined) break;
      const text = buffered.slice(start, reader.at);
      // A map after the first event is neither a wrapper nor a header.
      if (form instanceof EdnMap && this.#fields.count === 0 && !isVerdict(form))
        this.#documents.add({ json: toJson(form) as Json, text, line: this.#line });
      else this.#event(ednRecord(form), text);
    }
    countLinesTo(reader.at);
    this.#rest = buffered.slice(reader.at);
    this.#brackets =
      this.#rest.length > LONG_FORM_LENGTH ? new BracketScanner().scan(this.#rest) : undefined;
  }

  /** Consumes the events from an offset that the shortcut can read, and returns the offset after them. */
  #readPlain(from: number): number {
    const plain = this.#plain;
    for (let at = from; ; this.#line += plain.lines) {
      plain.lines = 0;
      const record = plain.read(at);
      if (record === undefined) return at;
      if (
        plain.hasOnlyCoreFields &&
        this.#fields.sink.recordIfRegular?.(record, this.#line, plain.values.hasAmbiguousText)
      )
        this.#fields.count++;
      else this.#event(record, plain.text.slice(at, plain.at));
      at = plain.skipSeparators(plain.at);
    }
  }

  /**
   * Finishes parsing the file. An incomplete last event is skipped with a note, because the recorder may have been
   * killed while writing it.
   */
  finish(): void {
    const { sink } = this.#fields;
    // A bracket in a comment can mislead the scanner, so only the parser decides whether the form is incomplete.
    if (this.#brackets !== undefined) this.#parseRest();
    if (this.#rest.trim() !== '') {
      if (!isTruncatedTail(this.#rest))
        sink.reject(
          'the EDN form that starts on this line is never closed.',
          this.#rest,
          this.#line,
        );
      sink.truncated(this.#line);
    }
    this.#documents.finish(!this.#isNested);
    this.#fields.finish();
  }

  #next(reader: EdnReader, buffered: string): Edn | undefined {
    try {
      return reader.next();
    } catch (error) {
      if (!(error instanceof EdnError)) throw error;
      return this.#fields.sink.reject(
        `${error.message} (column ${error.at - buffered.lastIndexOf('\n', error.at - 1)}).`,
        buffered.slice(Math.max(0, error.at - 40), error.at + 40),
        this.#line,
      );
    }
  }

  #event(record: Record<string, unknown> | undefined, text: string, line = this.#line): void {
    if (this.#isNested && record?.['type'] === undefined && !this.#fields.isEvent(record ?? {}))
      return;
    // Jepsen's generators emit `:log` and `:sleep` entries, which are not client operations.
    if (record?.['type'] === 'log' || record?.['type'] === 'sleep') return;
    if (record === undefined) return this.#fields.sink.reject('expected an event map.', text, line);
    this.#fields.record(record, text, line);
  }
}

/** Returns whether a map is the result of a Jepsen checker, whose lists of operations are only evidence. */
function isVerdict(form: EdnMap): boolean {
  const hasHistory = ['history', 'operations', 'ops', 'events'].some((name) => form.get(name));
  return form.get('valid?') !== undefined && !hasHistory;
}

/** The map from which each object was converted, because only the map has the keys and sets of an event's values. */
const sources = new WeakMap<Json, EdnMap>();

function toJson(form: Edn): unknown {
  if (!(form instanceof EdnMap)) return Array.isArray(form) ? form.map(toJson) : form;
  const names = form.items.filter((_, i) => i % 2 === 0);
  const json = Object.fromEntries(
    names.map((name, i) => [toText(name), toJson(form.items[2 * i + 1] as Edn)]),
  );
  sources.set(json, form);
  return json;
}

/** Matches an event written as a call to one of Knossos's constructors, such as `(invoke-op 0 :write 1)`. */
const CONSTRUCTOR_CALL = /\((?:[\w.]+\/)?(?:invoke|ok|fail|info)(?:-op)?\s/y;

function isConstructorCall(text: string, at: number): boolean {
  CONSTRUCTOR_CALL.lastIndex = at;
  return CONSTRUCTOR_CALL.test(text);
}

/**
 * Returns whether an unclosed form at the end of a file is a truncated event. If further events start inside the form,
 * a closing bracket is missing instead.
 */
export function isTruncatedTail(rest: string): boolean {
  return !/\n\s*[{#]/.test(rest);
}

/** Converts a parsed EDN form to an event record, or returns undefined if the form is not an event. */
export function ednRecord(form: Edn): Record<string, unknown> | undefined {
  if (Array.isArray(form))
    return fromVector(form) ?? fromConstructorCall((form as readonly Edn[]).map(ednValue));
  if (!(form instanceof EdnMap)) return undefined;
  const record: Record<string, unknown> = {};
  const { items } = form;
  for (let i = 0; i < items.length; i += 2) {
    const key = items[i] as Edn;
    const value = items[i + 1] as Edn;
    if (typeof key === 'string') record[key] = key === 'error' ? toText(value) : ednValue(value);
  }
  const nemesisValue = form.get('value');
  if (record['process'] === 'nemesis' && nemesisValue instanceof EdnMap)
    record['value'] = toNemesisValue(nemesisValue);
  return record;
}

/** Converts an event vector such as `[1 :ok :read 5]`, whose fields are in the order of Jepsen's `history.txt`. */
function fromVector([process, type, f, value = null, error]: readonly Edn[]):
  | Record<string, unknown>
  | undefined {
  if (typeof f !== 'string' || typeof type !== 'string' || !EVENT_TYPES.has(type)) return undefined;
  return { process, type, f, value: ednValue(value), ...(error && { error: toText(error) }) };
}

const EVENT_TYPES = new Set(['invoke', 'ok', 'fail', 'info']);

/**
 * Converts a call to a Knossos constructor, such as `(invoke-op 0 :write 1)`, to an event record. Returns undefined for
 * any other list.
 */
function fromConstructorCall([name, process, f, value = null]: readonly unknown[]):
  | Record<string, unknown>
  | undefined {
  const [, type] = /^(?:[\w.]+\/)?(invoke|ok|fail|info)(?:-op)?$/.exec(String(name)) ?? [];
  return type === undefined || f === undefined ? undefined : { process, type, f, value };
}

/** Converts a nemesis value, representing maps as objects rather than lists of pairs. */
function toNemesisValue(form: Edn): unknown {
  if (form === 'true' || form === 'false') return form === 'true';
  if (!(form instanceof EdnMap)) return Array.isArray(form) ? form.map(toNemesisValue) : form;
  const names = form.items.filter((_, i) => i % 2 === 0);
  return Object.fromEntries(
    names.map((name, i) => [name, toNemesisValue(form.items[2 * i + 1] as Edn)]),
  );
}

function toText(form: Edn): string {
  return typeof form === 'string' ? form : JSON.stringify(ednValue(form));
}
