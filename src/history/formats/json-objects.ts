/**
 * Events as JSON objects, wherever they stand: in one array, as elle-cli reads (`[{"index":0,"type":"invoke",…}]`),
 * on one line or on many, one after the other, in a field of one object around them, or in the middle of other text.
 */
import { plural } from '../../base/figures.ts';
import { parseJson } from '../exact-numbers.ts';
import { fieldsIn } from './fields.ts';
import { eventsIn, holdsEvents } from './json-around.ts';
import { jsonRecord } from './json-events.ts';
import type { NamedFields } from './named-fields.ts';
import { bracketIn, isPrinted, parsePrinted } from './printed.ts';

type Json = Record<string, unknown>;

const [QUOTE, APOSTROPHE, BACKSLASH] = [0x22, 0x27, 0x5c];
const [OPEN, CLOSE, NEWLINE] = [0x7b, 0x7d, 0x0a];
/** The brackets of `Op(client=1, …)` and `Op[client=1, …]`. */
const OTHERS: Readonly<Record<string, readonly [number, number]>> = {
  '(': [0x28, 0x29],
  '[': [0x5b, 0x5d],
};
/** What may stand around objects. */
const AROUND = /[\s,[\]]/;
const COMMENT = /(?:\/\/|#).*/y;
/** How an object begins that stands in other text; its first name may come in the next piece. */
const IN_TEXT = /\{\s*(?:$|["'])/y;

/** Brackets at the end of other text that may begin an object. */
const TRIES = 20;

/** Reads pieces of whole lines. */
export class JsonObjects {
  readonly #fields: NamedFields;
  /** What was not taken yet, and how far it was looked at. */
  #text = '';
  #at = 0;
  #depth = 0;
  #begin = 0;
  #line: number;
  #beginLine = 1;
  #brackets: readonly [number, number] | undefined;
  /** Lines of what may have been an event. */
  readonly #left: number[] = [];
  /** Other text stands around them, and objects that are no events. */
  readonly #amongText: boolean;

  /** `line`: on which the first piece begins. */
  constructor(fields: NamedFields, { amongText = false, line = 1 } = {}) {
    this.#line = line;
    this.#fields = fields;
    this.#amongText = amongText;
    if (amongText) this.#brackets = [OPEN, CLOSE];
  }

  /** An object has begun and not ended. */
  get isOpen(): boolean {
    return this.#depth > 0;
  }

  push(piece: string): void {
    this.#text += piece;
    const text = this.#text;
    const [open, close] = (this.#brackets ??= OTHERS[bracketIn(text) ?? ''] ?? [OPEN, CLOSE]);
    for (; this.#at < text.length; this.#at++) {
      const c = text.charCodeAt(this.#at);
      if (c === NEWLINE) this.#line++;
      else if (c === open && (this.#depth > 0 || this.#begins(text))) {
        if (this.#depth++ > 0) continue;
        this.#begin = this.#at;
        this.#beginLine = this.#line;
      } else if (this.#depth === 0) this.#between(text);
      else if (c === QUOTE || c === APOSTROPHE) this.#at = stringEnd(text, this.#at, c);
      else if (c === close && --this.#depth === 0)
        if (!this.#object(text.slice(this.#begin, this.#at + 1), this.#beginLine)) this.#pass();
    }
    const done = this.#depth === 0 ? this.#at : this.#begin;
    this.#text = text.slice(done);
    this.#at -= done;
    this.#begin = 0;
  }

  finish(): void {
    const [first] = this.#left;
    if (first !== undefined)
      this.#fields.sink.note(
        `${plural(this.#left.length, 'object')} without a whole event, the first on line ${first}: left out`,
      );
    for (let tries = 0; this.#amongText && this.isOpen && tries < TRIES; tries++) {
      this.#pass();
      this.#at++;
      this.push('');
    }
    if (this.isOpen) this.#fields.sink.torn(this.#beginLine);
    this.#fields.finish();
  }

  /** What has begun was cut off: nothing of it is taken. */
  giveUp(): void {
    this.#left.push(this.#beginLine);
    this.#text = '';
    this.#at = 0;
    this.#depth = 0;
  }

  #begins(text: string): boolean {
    IN_TEXT.lastIndex = this.#at;
    if (this.#amongText) return IN_TEXT.test(text);
    return text.charCodeAt(this.#at) === OPEN || isNamed(text, this.#at);
  }

  /** What began here was no object: what stands behind its bracket may hold some. */
  #pass(): void {
    this.#at = this.#begin;
    this.#line = this.#beginLine;
    this.#depth = 0;
  }

  #between(text: string): void {
    if (this.#amongText) return;
    if (text[this.#at] === '[') this.#fields.runs.nextList();
    if (AROUND.test(text[this.#at] as string)) return;
    COMMENT.lastIndex = this.#at;
    const [comment = ''] = COMMENT.exec(text) ?? [];
    if (comment !== '') {
      this.#at += comment.length - 1;
      return;
    }
    // The name of a type.
    const [name = ''] = /^&?\w[\w.$]*\s*(?=[{([])/.exec(text.slice(this.#at, this.#at + 100)) ?? [];
    if (name !== '') {
      this.#at += name.trimEnd().length - 1;
      return;
    }
    this.#fields.sink.refuse(
      'this is no JSON object; every event is one.',
      text.slice(this.#at, this.#at + 100),
      this.#line,
    );
  }

  /** False: in the middle of other text this is no object. */
  #object(text: string, line: number): boolean {
    let json: Json;
    try {
      const printed = !text.startsWith('{') || isPrinted(text);
      json = (printed ? parsePrinted(text) : parseJson(text)) as Json;
    } catch (error) {
      if (this.#amongText) return false;
      const why = `this is no JSON: ${(error as Error).message}.`;
      return this.#fields.sink.refuse(why, text, line);
    }
    if (isVerdict(json))
      this.#fields.sink.refuse(
        'this is what a checker found, and not the history that it judged: give that one, as history.edn or history.jsonl beside it.',
        text,
        line,
      );
    const isEvent = (one: Json): boolean => this.#fields.isEvent(jsonRecord(one) ?? {});
    const inside = eventsIn(json, isEvent);
    if (inside === undefined) {
      if (holdsEvents(json, isEvent) && !isEvent(json)) {
        // Behind events in a log this is what somebody says of them.
        if (!this.#amongText || this.#fields.count === 0) this.#fields.refuseRuns(text, line);
        this.#left.push(line);
        return true;
      }
      this.#event(json, text, line);
      return true;
    }
    if (this.#fields.runs.isOther(json)) this.#fields.refuseRuns(text, line);
    if (inside.length > 1) this.#fields.runs.nextList(json);
    for (const event of inside) this.#event(event, JSON.stringify(event), line);
    return true;
  }

  #event(json: Json, text: string, line: number): void {
    const record = jsonRecord(json);
    if (record === undefined)
      return this.#fields.sink.refuse('it is nested too deeply.', '[[[…', line);
    if (!this.#amongText || this.#fields.isEvent(record)) this.#fields.record(record, text, line);
    else if (fieldsIn(Object.keys(record)) > 2) this.#left.push(line);
  }
}

/** Jepsen's `results`, what Elle prints, and our own `--json`. Others put the answer beside an exercise. */
function isVerdict(json: Json): boolean {
  return 'valid?' in json || ('valid' in json && ('anomalies' in json || 'results' in json));
}

/** Does the name of a type stand before this bracket? */
function isNamed(text: string, at: number): boolean {
  return /\w/.test(text[at - 1] ?? '');
}

/** Behind a string: its last quote, or the end of the text. */
function stringEnd(text: string, from: number, quote: number): number {
  for (let at = from + 1; at < text.length; at++) {
    const c = text.charCodeAt(at);
    if (c === BACKSLASH) at++;
    else if (c === quote) return at;
  }
  return text.length;
}
