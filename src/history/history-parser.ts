/**
 * Builds a history from one record per event, for every input format. The parser validates the fields, checks that each
 * process's invocations and completions alternate, and reports errors with their line.
 */
import { plural } from '../base/format.ts';
import type { Value } from '../base/operation.ts';
import { printable } from '../base/printable.ts';
import { UserError } from '../base/user-error.ts';
import { isTooDeep } from './bracket-scanner.ts';
import { RESERVED_MAX, TOO_DEEP } from './limits.ts';
import { EventNormalizer } from './normalize/event-normalizer.ts';
import type { LocatedRecord } from './normalize/untimed.ts';
import type { FinalSample, History, HistoryEvent, HistoryHeader, NemesisEvent } from './event.ts';
import { externalNemesisValue } from './jepsen-faults.ts';
import { jsonRecord, parseRecord } from './formats/json-events.ts';
import type { RecordSink } from './formats/record-sink.ts';
import { isObject } from './formats/flatten.ts';
import { isOperation } from './formats/vocabulary.ts';
import { withDefaultChecker } from './normalize/default-checkers.ts';
import { matchInvocation } from './normalize/canonical-text.ts';
import { ProcessMap } from './process-map.ts';
import { Survey, hasAmbiguousString } from './survey.ts';
import type { TimeoutPolicy } from './timed-out.ts';
import { addsVersion, contradicts, outcomeIn } from './written.ts';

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
  /** The reader's notes, for example about a truncated line or a missing header. */
  readonly notes: readonly string[];
}

type Json = Record<string, unknown>;
/** The open invocation of a process, if it has one, and the line of that invocation. */
interface OpenOperation {
  event: HistoryEvent | undefined;
  line: number;
}

/** The options of `HistoryParser`, which depend on the input format. */
export interface ParserOptions {
  /** The file name to use in messages. */
  readonly name: string;
  /**
   * Enables lenient parsing for histories from other tools. Out-of-order indices are reassigned, decreasing times are
   * raised to the previous time with a note, and no header is expected. The order of the lines defines the order of
   * events.
   */
  readonly external?: boolean;
  /** How to interpret a failure caused by a timeout in a history without a header. Defaults to `failed`. */
  readonly timedOut?: TimeoutPolicy | undefined;
}

/** Builds a history from events that arrive one at a time, and throws a `UserError` for invalid input. */
export class HistoryParser implements RecordSink {
  readonly #name: string;
  readonly #events: HistoryEvent[] = [];
  readonly #survey = new Survey(this.#events);
  readonly #nemesis: NemesisEvent[] = [];
  readonly #final: FinalSample[] = [];
  readonly #open = new ProcessMap<OpenOperation>();
  readonly #notes: string[] = [];
  readonly #external: boolean;
  #readsHaveResults: boolean;
  readonly #normalizer: EventNormalizer;
  /**
   * The `drain` operations of a queue whose dequeues were also recorded individually, and the processes that are
   * running such a drain. These drains are dropped from the history.
   */
  readonly #drains = new Set<HistoryEvent>();
  readonly #draining = new Set<number | string>();
  /** For each name, the first `info` event that belongs to no operation and may therefore be only a log message. */
  readonly #logMessages = new Map<string, LocatedRecord>();
  #header: HistoryHeader | undefined;
  /** The text and number of the line being parsed, for error messages. */
  #text = '';
  #lineNumber = 0;
  #clampedTimes = 0;
  #index = -1;
  #time = 0;
  #firstLongTime: bigint | undefined;
  /** The number of records consumed so far. */
  count = 0;

  constructor({ name, external = false, timedOut = 'failed' }: ParserOptions) {
    this.#normalizer = new EventNormalizer(timedOut);
    this.#name = name;
    this.#external = external;
    this.#readsHaveResults = !external;
  }

  /** Consumes an event record that the parser of another format has extracted. */
  record(record: Json, text: string, line: number): void {
    this.#setLocation(text, line);
    this.#object(record);
  }

  /** Accepts an event of a known process that needs no normalization, repair or error message. */
  recordIfRegular(record: Json, line: number, mayBeAmbiguous: boolean): boolean {
    // The record itself becomes the event, to avoid a copy. It is kept only if it passes the checks below.
    const event = record as unknown as HistoryEvent;
    const { process, type, f, key, value } = event;
    const { index = this.#index + 1, time = this.#time } = record as Partial<HistoryEvent>;
    const open = this.#open.get(process);
    if (open === undefined || value === undefined || this.#draining.size > 0) return false;
    if (!Number.isSafeInteger(index) || index <= this.#index) return false;
    if (!Number.isFinite(time) || time < this.#time) return false;
    if (key !== undefined && typeof key !== 'string' && !Number.isSafeInteger(key)) return false;
    const invocation = open.event;
    if (type === 'invoke') {
      if (invocation !== undefined || !this.#normalizer.isNormal(record)) return false;
      open.event = event;
      open.line = line;
    } else {
      if ((type !== 'ok' && type !== 'fail') || invocation === undefined) return false;
      if (f !== invocation.f || key !== invocation.key) return false;
      if (!this.#normalizer.isNormal(record) || contradicts(f, invocation.value, value))
        return false;
      open.event = undefined;
    }
    record['index'] = this.#index = index;
    record['time'] = this.#time = time;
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
    if (length < this.#events.length || !(fraction > 0 && fraction < 1)) return;
    this.#events.length = Math.max(length, Math.min(RESERVED_MAX, Math.ceil(length / fraction)));
  }

  truncated(line: number): void {
    this.note(
      `line ${line} is truncated (the recorder was stopped while writing it) and was skipped`,
    );
  }

  markReadsHaveResults(): void {
    this.#readsHaveResults = true;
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
    const { firstUnpaired } = this.#normalizer;
    if (firstUnpaired !== undefined)
      this.reject(
        noOpenOperationMessage(firstUnpaired.record),
        firstUnpaired.text,
        firstUnpaired.line,
      );
    for (const { record, text, line } of this.#normalizer.deferredEvents()) {
      this.#setLocation(text, line);
      this.#event(record);
    }
    this.#events.length = this.#survey.length;
    for (const note of this.#normalizer.notes()) this.note(note);
    if (this.#clampedTimes > 0) this.note(clampedTimesNote(this.#clampedTimes));
    this.#validateLogMessages();
    const hasHeader = this.#header !== undefined;
    if (!hasHeader && this.#events.length > 0 && !this.#external)
      this.note('no header line; the model and initial value are taken from the flags');
    const recorded: History = {
      header: this.#header ?? { hermes: 1 },
      events:
        this.#drains.size === 0 ? this.#events : this.#events.filter((e) => !this.#drains.has(e)),
      nemesis: this.#nemesis,
      ...(this.#final.length > 0 && { final: this.#final }),
    };
    const { history, notes } = hasHeader
      ? { history: recorded, notes: [] }
      : withDefaultChecker(recorded);
    for (const note of notes) this.note(note);
    const nilRead = headerNilRead(history.header) ?? (this.#readsHaveResults ? 'unset' : 'any');
    return { history, external: this.#external, nilRead, hasHeader, notes: this.#notes };
  }

  #setLocation(text: string, line: number): void {
    this.#text = text;
    this.#lineNumber = line;
  }

  #json(): Json {
    const parsed = parseRecord(this.#text);
    // Histories from other programs may have booleans and objects as values, which must be converted to hermes's value
    // types.
    const isFromOtherProgram =
      this.#header === undefined && parsed !== undefined && !('hermes' in parsed);
    const json =
      isFromOtherProgram && Object.values(parsed).some(needsNormalizing)
        ? jsonRecord(parsed)
        : parsed;
    if (json !== undefined) return json;
    if (isTooDeep(this.#text)) this.#reject(`${TOO_DEEP}.`);
    return this.#reject('expected a JSON object; each line must contain one event.');
  }

  #object(json: Json): void {
    this.count++;
    if ('hermes' in json && !('type' in json)) this.#takeHeader(json);
    else if (
      this.#header !== undefined ||
      this.#normalizer.normalize(json, this.#text, this.#lineNumber)
    )
      this.#event(json);
  }

  #event(json: Json): void {
    this.#assignIndexAndTime(json);
    if (isSample(json)) Object.assign(json, json['value'], { process: 'final' });
    if (json['process'] === 'nemesis')
      this.#nemesis.push(
        nemesisEvent(json) ??
          this.#reject(
            `"f" is ${describeValue(json['f'])}; expected the name of a nemesis action.`,
          ),
      );
    else if (json['process'] === 'final') this.#final.push(this.#sample(json));
    else this.#client(json);
  }

  #takeHeader(json: Json): void {
    if (this.#lineNumber !== 1) this.#reject('a header is allowed only on the first line.');
    if (json['hermes'] !== 1)
      this.#reject(
        `unsupported format version ${describeValue(json['hermes'])}; expected version 1.`,
      );
    if ('initial' in json && !isValue(json['initial']))
      this.#reject(`"initial" is ${describeValue(json['initial'])}; expected ${VALUE_TYPES}.`);
    this.#header = json as unknown as HistoryHeader;
  }

  /** Sets the index and time of an event. Either may be missing in the input, but neither may decrease. */
  #assignIndexAndTime(json: Json): void {
    json['time'] = this.#sinceFirst(json['time']);
    if (this.#external) this.#repairIndexAndTime(json);
    const { index = this.#index + 1, time = this.#time } = json;
    if (typeof index !== 'number' || !Number.isSafeInteger(index) || index < 0)
      this.#reject(`"index" is ${describeValue(index)}; expected a non-negative integer.`);
    if (index <= this.#index)
      this.#reject(`"index" is ${index} after ${this.#index}; event indices must increase.`);
    if (typeof time !== 'number' || !Number.isFinite(time))
      this.#reject(`"time" is ${describeValue(time)}; expected nanoseconds since the run began.`);
    if (time < this.#time)
      this.#reject(
        `the time decreases from ${this.#time} to ${time}; lines must be in event order.`,
      );
    this.#index = index;
    this.#time = time;
    json['index'] = index;
    json['time'] = time;
  }

  /**
   * Converts a 64-bit time, such as nanoseconds since the epoch, to an offset from the first one so that it fits in a
   * double.
   */
  #sinceFirst(time: unknown): unknown {
    if (typeof time !== 'string' || !/^\d{16,}$/.test(time)) return time;
    this.#firstLongTime ??= BigInt(time);
    return Number(BigInt(time) - this.#firstLongTime);
  }

  /**
   * Repairs an event from another tool by dropping an invalid index or time, and by raising a decreasing time to the
   * previous one.
   */
  #repairIndexAndTime(json: Json): void {
    const { index, time } = json;
    if (!Number.isSafeInteger(index) || (index as number) <= this.#index) json['index'] = undefined;
    if (typeof time !== 'number' || !Number.isFinite(time)) json['time'] = undefined;
    else if (time < this.#time) {
      this.#clampedTimes++;
      json['time'] = this.#time;
    }
  }

  #client(json: Json): void {
    const { process, type } = json;
    if (process === undefined) {
      const hasSpareField = Object.keys(json).some((name) => !STANDARD_FIELDS.has(name));
      this.#reject(
        `"process" is missing, and this event does not match exactly one open operation: ${hasSpareField ? 'specify the field with --map process=FIELD' : 'record the client of each event'}.`,
      );
    }
    if (
      !(typeof process === 'string' || (Number.isSafeInteger(process) && (process as number) >= 0))
    )
      this.#reject(
        `"process" is ${describeValue(process)}; expected a number, "nemesis" or "final".`,
      );
    this.#values(json);
    if (type === 'info' && this.#isLogMessage(json)) return;
    if (type === 'invoke') this.#invoke(json, process as number | string);
    else if (json['f'] === 'drain' && this.#draining.delete(process as number | string)) return;
    else if (type === 'ok' || type === 'fail' || type === 'info')
      this.#complete(json, process as number | string);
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
    if (!this.#external || this.#open.get(process as number | string)?.event !== undefined)
      return false;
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
    this.#validate('value', json['value']);
    this.#validate('result', json['result']);
    this.#validate('observed', json['observed']);
    if (json['key'] === null) delete json['key'];
    const { key } = json;
    if (key !== undefined && typeof key !== 'string' && !Number.isSafeInteger(key))
      this.#reject(`"key" is ${describeValue(key)}; expected an integer or a string.`);
  }

  #validate(field: string, value: unknown): void {
    if (value !== undefined && !isValue(value))
      this.#reject(`"${field}" is ${describeValue(value)}; expected ${VALUE_TYPES}.`);
  }

  #invoke(json: Json, process: number | string): void {
    const open = this.#open.get(process);
    if (open?.event?.f === 'drain' && json['f'] === 'dequeue') {
      this.#drains.add(open.event);
      this.#draining.add(process);
    } else if (open?.event !== undefined)
      this.#reject(
        `an "invoke" for process ${process}, whose "${open.event.f}" on line ${open.line} is still open.`,
      );
    if (this.#draining.size > 0 && this.#draining.has(process)) json['final'] = true;
    if (typeof json['f'] !== 'string' || json['f'] === '')
      this.#reject(
        `"f" is ${describeValue(json['f'])}; expected an operation name such as read or write.`,
      );
    this.#open.set(process, { event: json as unknown as HistoryEvent, line: this.#lineNumber });
  }

  #complete(json: Json, process: number | string): void {
    const { event: open, line } = this.#open.get(process) ?? {};
    if (open === undefined) return this.#reject(noOpenOperationMessage(json));
    if (open.f === 'txn' && this.#header === undefined) json['f'] = 'txn';
    json['f'] ??= open.f;
    if (open.key !== undefined) json['key'] ??= open.key;
    const field = json['f'] !== open.f ? 'f' : json['key'] !== open.key ? 'key' : undefined;
    if (field !== undefined)
      this.#reject(
        `"${field}" is ${describeValue(json[field])}, but process ${process} invoked ${describeValue(open[field])}.`,
      );
    const [invoked, completed] = [open.value, json['value'] as Value];
    const differs = json['type'] === 'ok' && contradicts(open.f, invoked, completed);
    if (differs && !(this.#external && addsVersion(open.f, invoked, completed))) {
      const isLenient = this.#header === undefined;
      const outcome = isLenient ? outcomeIn(open.f, invoked, completed) : undefined;
      const resolvedValue =
        outcome !== undefined
          ? invoked
          : isLenient
            ? matchInvocation(open.f, invoked, completed)
            : undefined;
      json['type'] = outcome ?? 'ok';
      if (resolvedValue === undefined)
        this.#reject(
          `an "ok" of "${open.f}" with ${describeValue(completed)}, but process ${process} invoked it with ${describeValue(invoked)} on line ${line}; the written value must be the same in both.`,
        );
      json['value'] = resolvedValue;
    }
    this.#open.set(process, { event: undefined, line: 0 });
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

/** Converts a record to a nemesis event with all standard fields, or returns undefined if it names no action. */
export function nemesisEvent(json: Json): NemesisEvent | undefined {
  const { f, value } = json;
  if (typeof f !== 'string') return undefined;
  if (!isObject(value))
    return { ...json, type: 'info', value: externalNemesisValue(value) } as unknown as NemesisEvent;
  const { id, nodes, links } = value;
  const completeValue = {
    ...value,
    id: typeof id === 'number' ? id : 0,
    nodes: isStringList(nodes) ? nodes : [],
    links:
      Array.isArray(links) && links.every((l) => isStringList(l) && l.length === 2) ? links : [],
  };
  return { ...json, type: 'info', value: completeValue } as unknown as NemesisEvent;
}

/** Returns whether the record is a final replica sample that was exported as a nemesis event. */
export function isSample({ process, f, value }: Json): boolean {
  return process === 'nemesis' && f === 'peek' && isObject(value) && 'node' in value;
}

/** Returns the note that says how many decreasing timestamps were raised to the previous time. */
export function clampedTimesNote(count: number): string {
  const summary = `${plural(count, 'timestamp')} decreased and ${count === 1 ? 'was' : 'were'} clamped`;
  return `${summary}; the order of the lines defines the order of events`;
}

function noOpenOperationMessage({ type, process }: Json): string {
  const processName =
    process === undefined ? 'an unnamed process' : `process ${describeValue(process)}`;
  return `an "${String(type)}" for ${processName}, which has no open operation.`;
}

/** Returns the meaning of a read of nil that the header specifies, or undefined if it specifies no valid one. */
export function headerNilRead({ nilRead }: HistoryHeader): 'any' | 'unset' | undefined {
  return nilRead === 'any' || nilRead === 'unset' ? nilRead : undefined;
}

/** The list of supported history formats, for error messages. */
export const SUPPORTED_FORMATS =
  "the supported formats are JSON, Jepsen's EDN, history.txt and logs, tables with a header row, and the text format of Plume and PolySI, each optionally gzipped";

/** The error message for input that contains no event. */
export const NO_EVENTS_MESSAGE = `no events were found: ${SUPPORTED_FORMATS}.`;

const STANDARD_FIELDS = new Set(['process', 'type', 'f', 'key', 'value', 'error', 'index', 'time']);

const VALUE_TYPES = 'null, a number up to 2^53, a string, {"b64": …}, or a list of these';

function needsNormalizing(x: unknown): boolean {
  const hasObject = (item: unknown): boolean =>
    isObject(item) || (Array.isArray(item) && item.some(isObject));
  return typeof x === 'boolean' || isObject(x) || (Array.isArray(x) && x.some(hasObject));
}

function isStringList(x: unknown): x is string[] {
  return Array.isArray(x) && x.every((name) => typeof name === 'string');
}

/** The maximum nesting depth of a value, which protects recursive code from stack overflows. */
const VALUE_DEPTH_MAX = 32;

/**
 * Returns whether `x` can be the value of an event: null, a number up to 2^53, a string, base64 bytes, or a list of
 * these.
 */
export function isValue(x: unknown, depth = 0): x is Value {
  if (x === null || typeof x === 'string') return true;
  if (typeof x === 'number') return Math.abs(x) <= 2 ** 53;
  if (Array.isArray(x)) {
    if (depth >= VALUE_DEPTH_MAX) return false;
    for (let i = 0; i < x.length; i++) if (!isValue(x[i], depth + 1)) return false;
    return true;
  }
  return isObject(x) && typeof x['b64'] === 'string' && Object.keys(x).length === 1;
}

function describeValue(x: unknown): string {
  if (x === undefined) return 'missing';
  let text: string;
  try {
    text = JSON.stringify(x);
  } catch {
    return 'nested too deeply';
  }
  return text.length > 40 ? `${text.slice(0, 39)}…` : text;
}
