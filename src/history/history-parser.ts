/**
 * Builds a history from one record per event, for every input format. The parser validates the fields and reports
 * errors with their line.
 */
import { copySorted } from '../base/json.ts';
import type { Value } from '../base/operation.ts';
import { printable } from '../base/printable.ts';
import { UserError } from '../base/user-error.ts';
import { isTooDeep } from './bracket-scanner.ts';
import { RESERVED_MAX, TOO_DEEP } from './limits.ts';
import type { LocatedRecord, RecordImporter } from './record-importer.ts';
import {
  type FinalSample,
  hasObserver,
  type History,
  type HistoryEvent,
  type HistoryHeader,
  type NemesisEvent,
  type ObserverEvent,
} from './event.ts';
import { EventClock, clampedTimesNote } from './event-clock.ts';
import { EventPairer, noOpenOperationMessage } from './event-pairer.ts';
import { JSON_TYPES, VALUE_TYPES, describeValue, isJson, isValue } from './event-values.ts';
import { isSample, nemesisEvent, observerEvent } from './nemesis-records.ts';
import { type ExportedHeader, readHeaderEvent } from './formats/exported-header.ts';
import { fieldCode } from './formats/field-names.ts';
import { parseRecord } from './formats/json-record.ts';
import type { ChooseReading, FileClock, Json, RecordSink } from './formats/record-sink.ts';
import type { OuterField } from './conventions/outer-fields.ts';
import { isOperation } from './conventions/vocabulary.ts';
import { Survey, hasAmbiguousString } from './survey.ts';

export interface ReadHistory {
  readonly history: History;
  /** Whether the file was written by a tool other than hermes, in which case its values may contain keys. */
  readonly external: boolean;
  /**
   * The default meaning of a read that returns nil: `any` matches every value, as in Knossos, and `unset` means that
   * the key was absent.
   */
  readonly nilRead: 'any' | 'unset';
  /**
   * Whether the file has a hermes header. If it does, operation names, numeric strings and failures are taken literally
   * instead of being normalized.
   */
  readonly hasHeader: boolean;
  /** Set for the columns of Jepsen's `history.txt` and `jepsen.log`, which cannot mark a read as final. */
  readonly isTextForm?: true;
  /** The names of the events' properties that satisfy `isAnnotation`. */
  readonly annotations?: ReadonlySet<string> | undefined;
  readonly outerFields?: readonly OuterField[];
  readonly clock?: FileClock;
  /** Whether the order of the lines does not come from their times, because they have indices or their times decrease. */
  readonly isOrderStated?: boolean;
  /** The reader's notes, for example about a truncated line or a missing header. */
  readonly notes: readonly string[];
}

/** The options of `HistoryParser`, which depend on the input format. */
export interface ParserOptions {
  /** The file name to use in messages. */
  readonly name: string;
  /**
   * Enables lenient parsing for histories from other tools. Out-of-order indices are reassigned, decreasing times are
   * raised to the previous time with a note, and no header is expected.
   */
  readonly external?: boolean;
  /** Converts the records unless the history has a header. Without an importer, they are always taken literally. */
  readonly importer?: RecordImporter;
  readonly chooseReading?: ChooseReading | undefined;
}

/** Builds a history from events that arrive one at a time, and throws a `UserError` for invalid input. */
export class HistoryParser implements RecordSink {
  readonly #name: string;
  readonly #events: HistoryEvent[] = [];
  readonly #survey = new Survey(this.#events);
  readonly #nemesis: NemesisEvent[] = [];
  readonly #observer: ObserverEvent[] = [];
  readonly #final: FinalSample[] = [];
  readonly #clock: EventClock;
  readonly #pairer: EventPairer;
  readonly #notes: string[] = [];
  readonly #outerFields = new Map<string, OuterField>();
  readonly #external: boolean;
  #readsHaveResults: boolean;
  #importer: RecordImporter | undefined;
  /** For each name, the first `info` event that belongs to no operation and may therefore be only a log message. */
  readonly #logMessages = new Map<string, LocatedRecord>();
  #header: HistoryHeader | undefined;
  #exported: ExportedHeader | undefined;
  #fileClock: FileClock | undefined;
  /** The text and number of the line being parsed, for error messages. */
  #text = '';
  #lineNumber = 0;
  /** The number of records consumed so far. */
  count = 0;
  readonly chooseReading: ChooseReading | undefined;

  constructor({ name, external = false, importer, chooseReading }: ParserOptions) {
    this.chooseReading = chooseReading;
    this.#importer = importer;
    this.#clock = new EventClock(external, (why) => this.#reject(why));
    this.#pairer = new EventPairer(external, (why) => this.#reject(why));
    this.#name = name;
    this.#external = external;
    this.#readsHaveResults = !external;
  }

  /** The number of the last line that was consumed. */
  get lineNumber(): number {
    return this.#lineNumber;
  }

  get hasHeader(): boolean {
    return this.#header !== undefined;
  }

  /** Consumes an event record that the parser of another format has extracted. */
  record(record: Json, text: string, line: number): void {
    if (hasOnlyCoreValues(record)) {
      const mayBeAmbiguous =
        this.#survey.mayBeAmbiguous || hasAmbiguousString(record as unknown as HistoryEvent);
      if (this.recordIfRegular(record, line, mayBeAmbiguous)) return;
    }
    this.#setLocation(text, line);
    this.#object(record);
  }

  /** Accepts an event of a known process that needs no normalization, repair or error message. */
  recordIfRegular(record: Json, line: number, mayBeAmbiguous: boolean): boolean {
    // The record itself becomes the event, to avoid a copy. It is kept only if it passes the checks below.
    const event = record as unknown as HistoryEvent;
    const { f, key, value } = event;
    if (key !== undefined && typeof key !== 'string' && !Number.isSafeInteger(key)) return false;
    const isNormal = this.#importer?.isNormal(record) ?? (typeof f === 'string' && f !== '');
    if (value === undefined || !isNormal || this.#exported !== undefined) return false;
    if (!this.#pairer.isRegular(event) || !this.#clock.assignIfRegular(record)) return false;
    this.#pairer.acceptRegular(event, line);
    this.#lineNumber = line;
    this.count++;
    this.#events[this.#survey.length] = event;
    this.#survey.add(event, mayBeAmbiguous);
    return true;
  }

  /**
   * Reserves space for the events of the whole input, given the fraction that has been parsed. Growing the list instead
   * would allocate three times its final size.
   */
  reserve(fraction: number): void {
    const { length } = this.#survey;
    if (length < this.#events.length || fraction < RESERVE_AFTER_FRACTION || fraction > 1) return;
    this.#events.length = Math.max(length, Math.min(Math.ceil(length / fraction), RESERVED_MAX));
  }

  truncated(line: number): void {
    this.note(
      `line ${line} is truncated (the recorder was stopped while writing it) and was skipped`,
    );
  }

  markReadsHaveResults(): void {
    this.#readsHaveResults = true;
  }

  outerField(name: string, value: Value): void {
    this.#outerFields.set(JSON.stringify([name, value]), [name, value]);
  }

  setClock(clock: FileClock): void {
    this.#fileClock = clock;
  }

  note(what: string): void {
    this.#notes.push(`${this.#name}: ${what}`);
  }

  reject(why: string, text: string, line: number): never {
    this.#setLocation(text, line);
    return this.#reject(why);
  }

  /** Consumes one complete line of a JSON Lines history. */
  line(text: string): void {
    this.#setLocation(text, this.#lineNumber + 1);
    if (text.trim() !== '') this.#object(this.#json());
  }

  /**
   * Finishes parsing and returns the history. `last` is the text after the final line break, which may be a truncated
   * event.
   */
  finish(last: string): ReadHistory {
    if (last.trim() !== '') {
      this.#setLocation(last, this.#lineNumber + 1);
      if (parseRecord(last) === undefined && !isTooDeep(last)) this.truncated(this.#lineNumber);
      else this.#object(this.#json());
    }
    for (const { record, text, line } of this.#importer?.release(this) ?? []) {
      this.#setLocation(text, line);
      this.#event(record);
    }
    this.#events.length = this.#survey.length;
    const { clampedTimes } = this.#clock;
    if (clampedTimes > 0) this.note(clampedTimesNote(clampedTimes));
    this.#validateLogMessages();
    const { hasHeader } = this;
    if (!hasHeader && this.#events.length > 0 && !this.#external)
      this.note('no header line; the model and initial value are taken from the flags');
    const history: History = {
      header: this.#header ?? { hermes: 1 },
      events: this.#pairer.drains.rewrite(this.#events),
      nemesis: this.#nemesis,
      ...(this.#observer.length > 0 && { observer: this.#observer }),
      ...(this.#final.length > 0 && { final: this.#final }),
    };
    const nilRead =
      headerNilRead(history.header) ?? (this.#readsHaveResults || hasHeader ? 'unset' : 'any');
    const external = this.#external && !hasHeader;
    const annotations = this.#importer?.annotations;
    const clock = this.#fileClock ?? { originNs: this.#clock.origin ?? 0n, inferredUnitNs: 1 };
    const outerFields = [...this.#outerFields.values()];
    const notes = this.#notes;
    const isOrderStated = this.#clock.hasIndices || clampedTimes > 0;
    return {
      isOrderStated,
      history,
      external,
      nilRead,
      hasHeader,
      annotations,
      outerFields,
      clock,
      notes,
    };
  }

  #setLocation(text: string, line: number): void {
    this.#text = text;
    this.#lineNumber = line;
  }

  #json(): Json {
    const json = parseRecord(this.#text);
    if (json !== undefined)
      return 'hermes' in json ? json : (this.#importer?.convertValues(json) ?? json);
    if (isTooDeep(this.#text)) this.#reject(`${TOO_DEEP}.`);
    return this.#reject('expected a JSON object; each line must contain one event.');
  }

  #object(json: Json): void {
    this.count++;
    const exported = this.count === 1 ? readHeaderEvent(json) : undefined;
    this.#exported?.restore(json);
    this.#exported ??= exported;
    if (exported !== undefined) this.#takeHeader(exported.header);
    else if ('hermes' in json && !('type' in json)) this.#takeHeader(json);
    else if (this.#importer?.accept(json, this.#text, this.#lineNumber, this.#clock) !== false)
      this.#event(json);
  }

  #event(json: Json): void {
    this.#clock.assign(json);
    if (isSample(json)) Object.assign(json, json['value'], { process: 'final' });
    if (json['process'] === 'nemesis')
      this.#nemesis.push(
        nemesisEvent(json) ??
          this.#reject(
            `"f" is ${describeValue(json['f'])}; expected the name of a nemesis action.`,
          ),
      );
    else if (json['process'] === 'final') this.#final.push(this.#sample(json));
    else if (json['process'] === 'observer' && hasObserver(this.#header))
      this.#observer.push(
        observerEvent(json) ?? this.#reject('an observation needs "f" and an object as "value".'),
      );
    else this.#client(json);
  }

  #takeHeader(json: Json): void {
    if (this.count !== 1) this.#reject('a header is allowed only on the first line.');
    if (json['hermes'] !== 1)
      this.#reject(
        `unsupported format version ${describeValue(json['hermes'])}; expected version 1.`,
      );
    this.#header = json as unknown as HistoryHeader;
    this.#importer = undefined;
    // The text before a header cannot override it.
    this.#outerFields.clear();
    this.#value(json, 'initial');
    this.#pairer.hasHeader = true;
  }

  #client(json: Json): void {
    const { process, type } = json;
    if (process === undefined) {
      const hasSpareField = Object.keys(json).some((name) => !STANDARD_FIELDS.has(name));
      this.#reject(
        `"process" is missing, and this event does not match exactly one open operation: ${hasSpareField ? 'specify the field with --map process=FIELD' : 'record the client of each event'}.`,
      );
    }
    if (!(
      typeof process === 'string' ||
      (Number.isSafeInteger(process) && (process as number) >= 0)
    ))
      this.#reject(
        `"process" is ${describeValue(process)}; expected a number, "nemesis" or "final".`,
      );
    this.#values(json);
    if (type === 'info' && this.#isLogMessage(json)) return;
    if (type === 'invoke') this.#pairer.invoke(json, process as number | string, this.#lineNumber);
    else if (type === 'ok' || type === 'fail' || type === 'info')
      this.#pairer.complete(json, process as number | string);
    else
      this.#reject(`"type" is ${describeValue(type)}; expected "invoke", "ok", "fail" or "info".`);
    // The checks above have rejected any record that is not an event.
    const event = json as unknown as HistoryEvent;
    this.#events[this.#survey.length] = event;
    this.#survey.add(event, this.#survey.mayBeAmbiguous || hasAmbiguousString(event));
  }

  /** Returns whether the event is just a log message that an external client emitted between operations. */
  #isLogMessage(json: Json): boolean {
    const { process, f } = json;
    if (!this.#external || this.#pairer.isOpen(process as number | string)) return false;
    if (typeof f !== 'string' || isOperation(f)) return false;
    if (!this.#logMessages.has(f))
      this.#logMessages.set(f, { record: json, text: this.#text, line: this.#lineNumber });
    return true;
  }

  /**
   * Rejects `info` events that were skipped as log messages if some process invoked an operation with the same name,
   * because they must then be unpaired completions.
   */
  #validateLogMessages(): void {
    for (const [name, { record, text, line }] of this.#logMessages) {
      if (this.#events.some(({ f }) => f === name))
        this.reject(noOpenOperationMessage(record), text, line);
      this.note(`"${name}" events belong to no operation and were skipped`);
    }
  }

  #values(json: Json): void {
    json['value'] ??= null;
    this.#value(json, 'value');
    this.#value(json, 'result');
    this.#value(json, 'observed');
    if (json['key'] === null) delete json['key'];
    const { key } = json;
    if (key !== undefined && typeof key !== 'string' && !Number.isSafeInteger(key))
      this.#reject(`"key" is ${describeValue(key)}; expected an integer or a string.`);
  }

  /** Validates a field that holds a value. Without a header, objects and booleans have already been converted. */
  #value(json: Json, field: string): void {
    const value = json[field];
    if (value === undefined || isValue(value)) return;
    const expected = this.hasHeader ? JSON_TYPES : VALUE_TYPES;
    if (!this.hasHeader || !isJson(value))
      this.#reject(`"${field}" is ${describeValue(value)}; expected ${expected}.`);
    json[field] = copySorted(value);
  }

  #sample(json: Json): FinalSample {
    this.#values(json);
    if (json['key'] === undefined || typeof json['node'] !== 'string')
      this.#reject(
        'an event of the process "final", which records a replica\'s final value, must have "key" and "node".',
      );
    if (json['type'] !== 'ok' && json['type'] !== 'fail')
      this.#reject(`"type" is ${describeValue(json['type'])}; expected "ok" or "fail".`);
    json['f'] = 'peek';
    return json as unknown as FinalSample;
  }

  #reject(why: string): never {
    const text = this.#text.slice(0, 1000).replaceAll(/[\t\r\n]\s*/g, ' ');
    const excerpt = text.length > 100 ? `${text.slice(0, 99)}…` : text;
    throw new UserError(
      `${this.#name}, line ${this.#lineNumber}: ${why}`,
      `Line: ${printable(excerpt)}`,
    );
  }
}

/** Returns the meaning of a read of nil that the header specifies, or undefined if it specifies no valid one. */
export function headerNilRead({ nilRead }: HistoryHeader): 'any' | 'unset' | undefined {
  return nilRead === 'any' || nilRead === 'unset' ? nilRead : undefined;
}

/** Returns whether a record meets the precondition of `recordIfRegular`. */
function hasOnlyCoreValues(record: Json): boolean {
  for (const name in record)
    if (fieldCode(name) === -1 || !isValue(record[name] ?? null)) return false;
  return true;
}

/** An earlier estimate could reserve far more memory than the events use, and exhaust a small heap at once. */
const RESERVE_AFTER_FRACTION = 1 / 16;

const STANDARD_FIELDS = new Set(['process', 'type', 'f', 'key', 'value', 'error', 'index', 'time']);
