/**
 * Events in the middle of other lines. The log of a Jepsen run, as Porcupine's etcd histories are kept
 * (`INFO jepsen.util - 3 :invoke :read nil`), and Jepsen's `history.txt`, which has the same without what stands
 * before; JSON behind dates, marks of quotations and names of containers; and `client=3 op=read value=5`.
 */
import type { Edn } from './edn.ts';
import { EdnError, EdnReader, ednValue } from './edn.ts';
import { JsonObjects } from './json-objects.ts';
import { jsonRecord } from './json-events.ts';
import type { NamedFields } from './named-fields.ts';
import { wordValue } from './printed.ts';
import type { RecordSink } from './record-sink.ts';
import { isOperation } from './words.ts';
import { saysTimedOut } from '../timed-out.ts';

/** Whatever stands before the process: a date, a thread, a number of the line. */
const LINE =
  /^(?:.*?\s)?(?!:?type\s):?([\w.-]+)\s+:(invoke|ok|fail|info)\s+:([\w./*+!?<>=-]+)(?:\s+(.*))?$/;

/** The same as people type it, without colons; a key may stand before the value. */
const TYPED = /^(\d+) (invoke|ok|fail|info) (\w+)(?: (?:(\w+) (?=[\w"[]))?(.*))?$/;

/** Is this line of a log one of its events? */
export function isLogLine(line: string): boolean {
  return LINE.test(withColons(line.trimEnd()));
}

function withColons(line: string): string {
  const [, process, type, f = '', key, value = 'nil'] = TYPED.exec(line) ?? [];
  if (process === undefined || !isOperation(f)) return line;
  // Behind the value of what did not succeed stands its error.
  const hasKey = key !== undefined && (type === 'invoke' || type === 'ok');
  return `${process} :${type} :${f} ${hasKey ? `[${key} ${value}]` : `${key ?? ''} ${value}`}`;
}

/** Does a text begin as logs do? Their first events may come late. */
export function isLog(begin: string): boolean {
  return begin.split('\n').some((line) => isLogLine(line) || BEGIN.test(line));
}

/** `2026-03-03 10:00:01,000{GMT} INFO …`, `INFO  jepsen.core - …`. */
const BEGIN = /^(?:\d{4}-\d\d-\d\d[ T][\d:.,]+(?:\{\w+\})?\s+)?(?:INFO|WARN|ERROR|DEBUG)\s/;

/** A field with its name. */
const PAIR = /(?:^|\s)([\w.]+)=(?:"((?:[^"\\]|\\.)*)"|(\S*))(?=\s|$)/g;
/** An object may begin here. */
const OBJECT = /\{\s*(?:$|["'])/;

/** And goes on in the next line. */
const GOES_ON = /[[{,]\s*$/;

/** Takes the events out of lines. */
export class LogEvents {
  readonly #fields: NamedFields;
  readonly #objects: JsonObjects;
  #line = 0;
  #events = 0;
  #first = '';
  #held = '';
  #room = 1 << 12;

  constructor(fields: NamedFields) {
    this.#fields = fields;
    this.#objects = new JsonObjects(fields, { amongText: true });
  }

  line(given: string): void {
    this.#line++;
    const text = unquoted(given);
    if (this.#first === '') this.#first = text.trim();
    const record = logRecord(text, this.#line, this.#fields.sink);
    if (record !== undefined) {
      this.#fields.logged(record, text, this.#line);
      return this.#pass();
    }
    const isObject = OBJECT.test(text);
    // A member of an object that is open may say anything in its text.
    const isMember = this.#objects.isOpen && /^\s*"/.test(text);
    if (!isObject && !isMember && text.includes('=') && this.#pairs(text)) return this.#pass();
    if (this.#objects.isOpen) return this.#hold(text);
    this.#objects.push(isObject ? `${text}\n` : '\n');
    if (this.#objects.isOpen && !GOES_ON.test(text)) this.#objects.giveUp();
  }

  /** Behind an event that is no object: one that has begun before it was cut off. */
  #pass(): void {
    this.#events++;
    this.#release();
    if (this.#objects.isOpen) this.#objects.giveUp();
    this.#objects.push('\n');
  }

  /** Lines of an object that goes on: taken where it may end, and else in ever larger pieces. */
  #hold(text: string): void {
    this.#held += `${text}\n`;
    if (!/^[}\]]/.test(text) && this.#held.length < this.#room) return;
    this.#room *= 2;
    this.#release();
  }

  #release(): void {
    const held = this.#held;
    this.#held = '';
    this.#objects.push(held);
  }

  /** Refuses what holds no event, with that reason. */
  finish(why: string): void {
    this.#release();
    this.#objects.finish();
    if (this.#events + this.#fields.count === 0) this.#fields.sink.refuse(why, this.#first, 1);
  }

  /** Reads a line of names and values; false: it is no event. */
  #pairs(text: string): boolean {
    const pairs = [...text.matchAll(PAIR)].map(([, name = '', quoted, word = '']) => [
      name,
      quoted === undefined ? wordValue(word) : quoted,
    ]);
    const record = pairs.length < 3 ? undefined : jsonRecord(Object.fromEntries(pairs));
    if (record === undefined || !this.#fields.isEvent(record)) return false;
    this.#fields.record(record, text, this.#line);
    return true;
  }
}

/** Without the marks of a quotation in a mail, and without the colours of a terminal. */
function unquoted(line: string): string {
  // eslint-disable-next-line no-control-regex -- that is what colours begin with
  return line.replace(/^\s*(?:>\s?)+/, '').replaceAll(/\u001B\[[\d;]*m/g, '');
}

/** The event in one line of Jepsen's; undefined: it is none. */
export function logRecord(
  line: string,
  number: number,
  sink: RecordSink,
): Record<string, unknown> | undefined {
  const [, process, type, f, rest = 'nil'] = LINE.exec(withColons(line.trimEnd())) ?? [];
  if (process === undefined || type === undefined) return undefined;
  const reader = new EdnReader(rest);
  const value = nextOf(reader, line, number, sink);
  // What went wrong stands behind the value, at times in its place.
  const instead = type !== 'invoke' && typeof value === 'string' && saysTimedOut(value);
  const error = instead ? value : rest.slice(reader.at).trim().replace(/^:/, '');
  return {
    process: /^\d+$/.test(process) ? Number(process) : process,
    type,
    f,
    value: instead ? null : ednValue(value),
    ...(error !== '' && { error }),
  };
}

/** The value of a line; nil where it stands on several. */
function nextOf(reader: EdnReader, line: string, number: number, sink: RecordSink): Edn {
  try {
    return reader.next() ?? null;
  } catch (error) {
    if (!(error instanceof EdnError)) throw error;
    return sink.refuse(`${error.message}.`, line, number);
  }
}
