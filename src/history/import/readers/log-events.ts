/**
 * Extracts events from log lines. It supports Jepsen's log, which Porcupine's etcd histories use (`INFO jepsen.util - 3
 * :invoke :read nil`), and `history.txt`, which has no prefix. It also supports JSON after a date, quote marker or
 * container name, and pairs such as `client=3 op=read value=5`.
 */
import { type Edn, EdnError, EdnReader, ednValue } from '../../formats/edn.ts';
import { recordLiteral } from '../../formats/long-lived.ts';
import { intern } from '../../formats/recent-values.ts';
import { JsonObjects } from './json-objects.ts';
import { jsonRecord } from './json-events.ts';
import { LogClock } from './log-clock.ts';
import type { NamedFields } from './named-fields.ts';
import { findMentions } from './surrounding-text.ts';
import { parseWord } from '../rows/printed.ts';
import type { RecordSink } from '../../formats/record-sink.ts';
import { isOperation } from '../../conventions/vocabulary.ts';
import { isTimeoutError } from '../../timed-out.ts';

/** Matches a Jepsen log line with any prefix before the process, such as a date, thread or line number. */
const JEPSEN_LOG_LINE =
  /^(?:.*?\s)?(?!:?type\s):?([\w.-]+)\s+:(invoke|ok|fail|info)\s+:([\w./*+!?<>=-]+)(?:\s+(.*))?$/;

/**
 * Matches an event that was typed by hand without colons, such as `0 ok write x 1`, in which the key before the value
 * is optional.
 */
const HAND_TYPED_EVENT = /^(\d+) (invoke|ok|fail|info) (\w+)(?: (?:(\w+) (?=[\w"[]))?(.*))?$/;

/** Returns whether a log line is an event. */
export function isLogLine(line: string): boolean {
  return JEPSEN_LOG_LINE.test(withColons(line.trimEnd()));
}

function withColons(line: string): string {
  const [, process, type, f = '', key, value = 'nil'] = HAND_TYPED_EVENT.exec(line) ?? [];
  if (process === undefined || !isOperation(f)) return line;
  // In a `fail` or `info` event, two words after the operation name are a value and an error rather than a key and a
  // value.
  const hasKey = key !== undefined && (type === 'invoke' || type === 'ok');
  return `${process} :${type} :${f} ${hasKey ? `[${key} ${value}]` : `${key ?? ''} ${value}`}`;
}

/** Returns whether the text starts like a log, whose first event may come much later. */
export function isLog(prefix: string): boolean {
  return prefix.split('\n').some((line) => isLogLine(line) || LOG_PREFIX.test(line));
}

/** Matches a log prefix such as `2026-03-03 10:00:01,000{GMT} INFO …` or `INFO  jepsen.core - …`. */
const LOG_PREFIX = /^(?:\d{4}-\d\d-\d\d[ T][\d:.,]+(?:\{\w+\})?\s+)?(?:INFO|WARN|ERROR|DEBUG)\s/;

/** Matches a `name=value` pair. */
const NAME_VALUE_PAIR = /(?:^|\s)([\w.]+)=(?:"((?:[^"\\]|\\.)*)"|(\S*))(?=\s|$)/g;
/** Matches a brace in a log line that may start a JSON object. */
const OBJECT_START = /\{\s*(?:$|["'])/;

/** Matches a line that ends with a bracket or a comma, which suggests that a JSON object continues on the next line. */
const UNFINISHED_LINE = /[[{,]\s*$/;

/** Extracts events from log lines. */
export class LogEvents {
  readonly #fields: NamedFields;
  readonly #objects: JsonObjects;
  readonly #clock = new LogClock();
  /** The events share one copy of each type and operation name. */
  readonly #words = new Map<string, string>();
  #line = 0;
  #events = 0;
  #firstLine = '';
  #bufferedLines = '';
  #flushSize = 1 << 12;

  constructor(fields: NamedFields) {
    this.#fields = fields;
    this.#objects = new JsonObjects(fields, { amongText: true });
  }

  /** The number of events found so far. */
  get count(): number {
    return this.#events + this.#objects.count;
  }

  line(raw: string): void {
    this.#line++;
    const text = stripDecoration(raw);
    if (this.#firstLine === '') this.#firstLine = text.trim();
    const record = logRecord(text, this.#line, this.#fields.sink);
    if (record !== undefined) {
      const time = this.#clock.read(text);
      if (time !== undefined) record['time'] = time;
      record['type'] = this.#words.getOrInsertComputed(record['type'] as string, intern);
      record['f'] = this.#words.getOrInsertComputed(record['f'] as string, intern);
      this.#fields.logged(record, text, this.#line);
      return this.#afterEvent();
    }
    for (const field of findMentions(text)) this.#fields.sink.outerField?.(...field);
    const isObject = OBJECT_START.test(text);
    // A line that starts with a quote inside an unclosed JSON object belongs to that object, so it must not be parsed
    // as `name=value` pairs.
    const continuesObject = this.#objects.isOpen && /^\s*"/.test(text);
    if (!isObject && !continuesObject && text.includes('=') && this.#pairs(text))
      return this.#afterEvent();
    if (this.#objects.isOpen) return this.#bufferLine(text);
    this.#objects.push(isObject ? `${text}\n` : '\n');
    if (this.#objects.isOpen && !UNFINISHED_LINE.test(text)) this.#objects.discardOpen();
  }

  /**
   * Updates the state after a line that held an event in a syntax other than JSON. A JSON object that is still unclosed
   * at that point was truncated and is discarded.
   */
  #afterEvent(): void {
    this.#events++;
    this.#flushLines();
    if (this.#objects.isOpen) this.#objects.discardOpen();
    this.#objects.push('\n');
  }

  /**
   * Buffers one line of a multi-line JSON object. The buffer is parsed when a line may close the object, or when the
   * buffer has doubled in size.
   */
  #bufferLine(text: string): void {
    this.#bufferedLines += `${text}\n`;
    if (!/^[}\]]/.test(text) && this.#bufferedLines.length < this.#flushSize) return;
    this.#flushSize *= 2;
    this.#flushLines();
  }

  #flushLines(): void {
    const buffered = this.#bufferedLines;
    this.#bufferedLines = '';
    this.#objects.push(buffered);
  }

  /** Finishes parsing, and rejects the log with the message `why` if it contained no events. */
  finish(why: string): void {
    this.#flushLines();
    this.#objects.finish();
    if (this.count === 0) this.#fields.sink.reject(why, this.#firstLine, 1);
  }

  /** Parses a line of `name=value` pairs. Returns false if it is not an event. */
  #pairs(text: string): boolean {
    const pairs = [...text.matchAll(NAME_VALUE_PAIR)].map(([, name = '', quoted, word = '']) => [
      name,
      quoted === undefined ? parseWord(word) : quoted,
    ]);
    const record = pairs.length < 3 ? undefined : jsonRecord(Object.fromEntries(pairs));
    if (record === undefined || !this.#fields.isEvent(record)) return false;
    this.#fields.record(record, text, this.#line);
    return true;
  }
}

/** Strips email quote markers and terminal color codes. */
function stripDecoration(line: string): string {
  // eslint-disable-next-line no-control-regex -- color codes start with an escape character
  return line.replace(/^\s*(?:>\s?)+/, '').replaceAll(/\u001B\[[\d;]*m/g, '');
}

/** Parses one line of a Jepsen log, or returns undefined if it is not an event. */
export function logRecord(
  line: string,
  number: number,
  sink: RecordSink,
): Record<string, unknown> | undefined {
  const [, process, type, f, rest = 'nil'] = JEPSEN_LOG_LINE.exec(withColons(line.trimEnd())) ?? [];
  if (process === undefined || type === undefined) return undefined;
  const reader = new EdnReader(rest);
  const value = readValue(reader, line, number, sink);
  // In Jepsen's log, the error of an operation follows its value or sometimes replaces it.
  const errorReplacesValue =
    type !== 'invoke' && typeof value === 'string' && isTimeoutError(value);
  const error = errorReplacesValue ? value : rest.slice(reader.at).trim().replace(/^:/, '');
  const record = recordLiteral(false, false)(
    undefined,
    /^\d+$/.test(process) ? Number(process) : process,
    type,
    f,
    errorReplacesValue ? null : ednValue(value),
  );
  if (error !== '') record['error'] = error;
  return record;
}

/** Parses the EDN value in a log line. A value that continues on the next line is treated as nil. */
function readValue(reader: EdnReader, line: string, number: number, sink: RecordSink): Edn {
  try {
    return reader.next() ?? null;
  } catch (error) {
    if (!(error instanceof EdnError)) throw error;
    return sink.reject(`${error.message}.`, line, number);
  }
}
