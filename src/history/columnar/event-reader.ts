/**
 * Reads the events of a file into typed arrays without allocating an object or string per event. A subclass for each
 * format finds where events begin and end. Fields are extracted with templates: patterns of literal text and variable
 * parts that are learned from earlier events. Unsupported input is declined, so that the slower general reader handles
 * the file or reports the error.
 */
import type { FinalSample, HistoryHeader } from '../event.ts';
import { clampedTimesNote } from '../event-clock.ts';
import { isValue } from '../event-values.ts';
import { mayHoldValue, significantFields } from '../conventions/field-roles.ts';
import { isMicros } from '../conventions/value-forms.ts';
import { readHeaderEvent } from '../formats/exported-header.ts';
import { isSample, nemesisEvent } from '../nemesis-records.ts';
import { timedOutNote } from '../timed-out.ts';
import { AnnotationSample } from './annotation-sample.ts';
import { valueEnd } from './characters.ts';
import type { EventPicker } from './event-picker.ts';
import { learnTemplate } from './learn-template.ts';
import { MicroReader } from './micro-reader.ts';
import { FAIL, INFO } from './operations.ts';
import type { ColumnBuilder } from './column-builder.ts';
import {
  INVOKE,
  type ScannedEvent,
  emptyEvent,
  toScannedEvent,
  readIndexAndTime,
} from './scanned.ts';
import { SLACK, TemplateMatcher } from './templates.ts';
import type { TxnBuilder } from './txn-builder.ts';
import { TxnPairer } from './txn-pairer.ts';
import { NIL, NONE } from './values.ts';

/**
 * The number of event templates that are learned without delay. Beyond this number, the reader waits for more and more
 * events between attempts, because a file with so many layouts gains little from templates.
 */
const EAGER_TEMPLATES_MAX = 200;

export interface ReaderOptions {
  readonly notation: 'json' | 'edn' | 'table';
  readonly builder: ColumnBuilder;
  /** The builder that receives the transactions, if the history is transactional. */
  readonly columns?: TxnBuilder | undefined;
  /** With a picker, the reader keeps only the events that the picker selects and builds no columns. */
  readonly picker: EventPicker | undefined;
}

export abstract class EventReader {
  protected readonly isEdn: boolean;
  readonly #isTable: boolean;
  readonly builder: ColumnBuilder;
  /** Pairs the invocations and completions of transactions, if the history is transactional. */
  readonly txns: TxnPairer | undefined;
  protected bytes: Buffer = Buffer.alloc(0);
  protected at = 0;
  /** Whether the reader learns templates from events that needed the full parser. */
  protected learns = true;
  /** The length of the file's time unit in nanoseconds. Defaults to 1. */
  protected tick: number | undefined;
  readonly #picker: EventPicker | undefined;
  readonly #event = emptyEvent();
  readonly #templates: TemplateMatcher;
  readonly #sample = new AnnotationSample();
  #count = 0;
  #learnedTemplates = 0;
  #eventsUntilLearning = 0;
  #lastIndex = -1;
  #lastTime = 0;
  #completedBy: number | string | undefined;
  #clampedTimes = 0;
  #timeouts = 0;

  constructor({ notation, builder, columns, picker }: ReaderOptions) {
    this.isEdn = notation === 'edn';
    this.#isTable = notation === 'table';
    this.builder = builder;
    this.#picker = picker;
    const micros = columns && new MicroReader(this.isEdn, columns);
    this.txns = columns && micros && new TxnPairer(columns, micros);
    this.#templates = new TemplateMatcher(
      builder,
      micros ? (b, from) => micros.read(b, from) : valueEnd,
      !this.#isTable,
    );
  }

  /** The event index of the most recently consumed event, or −1 before the first. */
  get lastIndex(): number {
    return this.#lastIndex;
  }

  /** The number of events found so far. */
  get count(): number {
    return this.#count;
  }

  /**
   * Consumes all complete events and returns the number of bytes used, or −1 if the input is unsupported. If `last` is
   * set, no more input follows, and an incomplete event counts as a truncated tail.
   */
  scan(input: Buffer, last: boolean): number {
    const bytes = withPadding(input);
    this.bytes = bytes;
    this.#templates.setBuffer(bytes);
    this.at = 0;
    const consumed = this.scanEvents(last);
    if (consumed < 0) return -1;
    if (last && this.#clampedTimes > 0)
      this.builder.notes.push(clampedTimesNote(this.#clampedTimes));
    if (last && this.#timeouts > 0)
      this.builder.notes.push(timedOutNote(this.#timeouts, this.builder.timedOut));
    return consumed;
  }

  /** Reads the events in the current block. Returns the number of bytes consumed, or −1 if the file needs the general reader. */
  protected abstract scanEvents(last: boolean): number;

  /** Parses one event with the format's full parser, or returns undefined if the text is not an event. */
  protected abstract parse(text: string): Record<string, unknown> | undefined;

  protected noteTruncated(line: number): void {
    this.builder.notes.push(
      `line ${line} is truncated (the recorder was stopped while writing it) and was skipped`,
    );
  }

  /**
   * Consumes the next event if it matches a learned template, and returns the number of newlines in the event. Returns
   * −1 if no template matches, and −2 if the event needs the general reader.
   */
  protected matchTemplate(): number {
    const from = this.at;
    const end = this.#templates.match(from, this.#event);
    if (end < 0) return -1;
    this.at = end;
    this.#count++;
    return this.take(this.#event, from) ? this.#templates.lines : -2;
  }

  /**
   * Parses the event in the given byte range with the format's full parser. Returns false if the event needs the
   * general reader.
   */
  protected parseUnmatched(from: number, to: number): boolean {
    this.at = to;
    const record = this.parse(this.bytes.toString('utf8', from, to));
    return record !== undefined && this.record(record, from, to);
  }

  /**
   * Consumes an event that the full parser has returned, and may learn a template from it. Returns false if the event
   * needs the general reader.
   */
  protected record(record: Record<string, unknown>, from: number, to: number): boolean {
    const { process, value = null } = record;
    this.#count++;
    if (process === 'nemesis' || process === 'final') return this.#consumeNonClient(record);
    if (this.builder.header === undefined) {
      if (significantFields(record) !== undefined || !this.#sample.add(record)) return false;
      if (!('value' in record) && Object.values(record).some(isMicros)) return false;
      if (Object.keys(record).some((name) => mayHoldValue(record, name))) return false;
      this.builder.mayBeMisread ||= this.#sample.formsGroups;
    }
    // The value is omitted here if it is a transaction, which is read directly from the bytes, or if the reader is only
    // selecting events.
    const valueInPlace =
      (this.#picker !== undefined && !this.#isTable) || (this.txns !== undefined && value !== null);
    const event = toScannedEvent(
      valueInPlace ? { ...record, value: null } : record,
      this.builder,
      this.builder,
    );
    if (event === undefined) return false;
    if (valueInPlace && this.txns !== undefined) {
      // A template would ignore a value that is not a list of micro-operations, which only a failure may have.
      const isList = Array.isArray(value) && value.every(Array.isArray);
      if (!isList && event.type !== FAIL && event.type !== INFO) return false;
      this.at = from;
      return this.#learn(from, to, event, []) && this.matchTemplate() >= 0;
    }
    const unmodifiedEvent = { ...event };
    if (!this.take(event, from)) return false;
    if (this.learns && !this.#sample.isOpen && this.#eventsUntilLearning-- <= 0) {
      this.#learn(from, to, unmodifiedEvent, this.#sample.constants(record['type']));
      this.#eventsUntilLearning = Math.max(0, ++this.#learnedTemplates - EAGER_TEMPLATES_MAX);
    }
    return true;
  }

  #learn(from: number, to: number, event: ScannedEvent, constants: readonly string[]): boolean {
    const template = learnTemplate(this.bytes.subarray(from, to), event, {
      txns: !this.#isTable && (this.txns !== undefined || this.#picker !== undefined),
      isTable: this.#isTable,
      constants,
      parse: (text) => this.parse(text),
      scanned: (record, numbering) => toScannedEvent(record, numbering, this.builder),
    });
    return template !== undefined && this.#templates.add(template);
  }

  /**
   * Adds a scanned event to the columns, or passes it to the picker. Returns false if the event needs the general
   * reader.
   */
  protected take(event: ScannedEvent, from: number): boolean {
    if (event.index === -1) this.#observeTie(event);
    if (!this.#advanceClock(event.index, event.time)) return false;
    const { txns, builder } = this;
    if (event.timedOut && event.type === FAIL && builder.header === undefined) {
      if (builder.words[event.f] !== 'read') this.#timeouts++;
      if (builder.timedOut === 'unknown') event.type = INFO;
    }
    if (this.#picker !== undefined) return this.#pick(this.#picker, event, from);
    if (txns === undefined) return builder.add(event, this.#lastIndex);
    const needsOperationName = event.f >= 0 || event.type === INVOKE;
    if ((needsOperationName && builder.words[event.f] !== 'txn') || event.key >= 0) return false;
    if (event.value !== NONE && event.value !== NIL) return false;
    return txns.add(event, this.#lastIndex);
  }

  /** The order of the lines is in doubt if one client completes an operation in the tick in which another then invokes one. */
  #observeTie({ time, type, process }: ScannedEvent): void {
    if (time !== this.#lastTime) this.#completedBy = undefined;
    if (Number.isNaN(time) || this.builder.header !== undefined) return;
    if (type !== INVOKE) this.#completedBy ??= process;
    else if ((this.#completedBy ?? process) !== process) this.builder.mayBeMisread = true;
  }

  /** Parses the event that was just scanned from offset `from` into a record. */
  protected recordAt(from: number, _event: ScannedEvent): Record<string, unknown> | undefined {
    return this.parse(this.bytes.toString('utf8', from, this.at));
  }

  #pick(picker: EventPicker, event: ScannedEvent, from: number): boolean {
    if (!picker.wants(event, this.#lastIndex)) return true;
    const record = this.recordAt(from, event);
    if (record === undefined) return false;
    if (event.type === INFO) record['type'] = 'info';
    picker.take(record, this.#lastIndex, this.#time, this.builder.line);
    return true;
  }

  /** The time of the last event, in nanoseconds. */
  get #time(): number {
    return this.#lastTime * (this.tick ?? 1);
  }

  /**
   * Advances the current event index and time by the same rules as the general reader. Returns false if they are out of
   * order and cannot be repaired.
   */
  #advanceClock(index: number, time: number): boolean {
    const { external } = this.builder;
    if (index > this.#lastIndex) this.#lastIndex = index;
    else if (index === -1) this.#lastIndex++;
    else return false;
    if (time >= this.#lastTime) this.#lastTime = time;
    else if (!Number.isNaN(time)) {
      // Without indices, events whose times decrease have to be sorted, which only the general reader does.
      if (!external || this.#isTable || index === -1) return false;
      this.#clampedTimes++;
    }
    return true;
  }

  /** Records a nemesis event or a sample of a replica's final state. Returns false if the record is malformed. */
  #consumeNonClient(json: Record<string, unknown>): boolean {
    if (readHeaderEvent(json) !== undefined) return false;
    const indexAndTime = readIndexAndTime(json, this.builder.external, this.builder.longTimes);
    if (indexAndTime === undefined || !this.#advanceClock(...indexAndTime) || isSample(json))
      return false;
    const recordWithTime = { ...json, index: this.#lastIndex, time: this.#time };
    if (json['process'] === 'nemesis') {
      const event = nemesisEvent(recordWithTime);
      if (event !== undefined) this.builder.nemesis.push(event);
      return event !== undefined;
    }
    const { type, node, key, value = null } = json;
    if (typeof node !== 'string' || (typeof key !== 'string' && !Number.isSafeInteger(key)))
      return false;
    if ((type !== 'ok' && type !== 'fail') || !isValue(value)) return false;
    this.builder.final.push({ ...recordWithTime, value, f: 'peek' } as unknown as FinalSample);
    return true;
  }

  /** Records the header line of a hermes history. Returns false if the header is invalid or not on the first line. */
  protected header(json: Record<string, unknown>): boolean {
    if (this.builder.line !== 1 || json['hermes'] !== 1) return false;
    if ('initial' in json && !isValue(json['initial'])) return false;
    this.builder.header = json as unknown as HistoryHeader;
    return true;
  }
}

function withPadding(bytes: Buffer): Buffer {
  const spareBytes = bytes.buffer.byteLength - bytes.byteOffset - bytes.length;
  return spareBytes >= SLACK
    ? bytes
    : Buffer.concat([bytes, Buffer.alloc(SLACK)]).subarray(0, bytes.length);
}
