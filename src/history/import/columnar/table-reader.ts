/**
 * The columnar reader for tables. The first row with each layout is interpreted by the general table parser, and later
 * rows with that layout match a learned template. Tables with decreasing event times or multi-line strings are left to
 * the general reader.
 */
import { isRead, canonicalName } from '../../conventions/vocabulary.ts';
import type { Operation, Row } from '../rows/order-by-time.ts';
import type { Timestamp } from '../rows/timestamps.ts';
import type { Json, RecordSink } from '../../formats/record-sink.ts';
import {
  FAILURE,
  type Fields,
  isEmpty,
  isIncidental,
  isTransient,
  isZero,
  roleOf,
  statesCondition,
} from '../../conventions/field-roles.ts';
import type { Rows } from '../rows/rows.ts';
import type { EventPicker } from '../../columnar/event-picker.ts';
import { LineReader } from '../../columnar/line-reader.ts';
import { OperationRows } from './operation-rows.ts';
import type { ColumnBuilder } from '../../columnar/column-builder.ts';
import { tryParse, rejectingSink } from './rejecting-sink.ts';
import { type ScannedEvent, toRecord } from '../../columnar/scanned.ts';

/**
 * The interface of the general reader's row parsers, which the columnar reader calls for rows that match no template.
 */
export interface Table {
  readonly rows: Rows;
  /** Whether the last row continues on the next line. */
  readonly isOpen: boolean;
  line(text: string, number?: number): void;
  finish(): void;
}

/**
 * Up to this many events, evidence from a reordered table is retrieved by parsing the whole file again. In larger
 * tables, the evidence omits node names and error messages.
 */
const REREAD_EVENTS_MAX = 200_000;

export class TableReader extends LineReader {
  readonly #table: Table;
  /**
   * A second table parser with the same columns. It parses the synthetic rows that template learning generates, so that
   * they do not affect the real parser's state.
   */
  readonly #templateParser: Table;
  /** Orders the events of a table in which each row holds a whole operation. */
  #operations: OperationRows | undefined;
  /** The first timestamp in the table. */
  #firstTime: Timestamp | undefined;
  #hasFirstRow = false;
  /** Whether rows have a node or an error message, which the columns do not store. */
  #hasExtraFields = false;
  readonly #capacity: number;
  /** The remaining fields of the first row with each operation name and type, as JSON. */
  readonly #firstFields = new Map<string, string>();
  /** The type and the remaining fields of the last row with each operation name, which need no second look. */
  readonly #plainShapes = new Map<unknown, string>();
  /** The unknown columns that mix digits with other characters, so that a cell of only digits is a coincidence. */
  readonly #identifiers = new Set<string>();

  /** Creates a reader that buffers up to `capacity` whole-operation rows before it emits their events. */
  constructor(
    builder: ColumnBuilder,
    picker: EventPicker | undefined,
    { table, capacity }: { readonly table: (sink: RecordSink) => Table; readonly capacity: number },
  ) {
    super({ notation: 'table', builder, picker });
    this.#capacity = capacity;
    this.#table = table(rejectingSink((note) => builder.notes.push(note)));
    this.#templateParser = table(rejectingSink());
  }

  protected override scanEvents(last: boolean): number {
    const consumed = this.rows(last);
    if (consumed < 0 || !last) return consumed;
    const { rows } = this.#table;
    rows.withoutEndTime += this.#operations?.withoutEndTime ?? 0;
    if (!tryParse(() => this.#table.finish())) return -1;
    const notes = this.#operations === undefined ? [] : this.#operations.finish();
    this.builder.notes.push(...(notes ?? []));
    this.builder.reordered =
      this.#operations !== undefined &&
      this.lastIndex < REREAD_EVENTS_MAX &&
      (this.#hasExtraFields || !this.#operations.isStreaming);
    return notes === undefined ? -1 : consumed;
  }

  /** Consumes all complete rows and returns the number of bytes used, or −1 if the table needs the general reader. */
  protected rows(last: boolean): number {
    return super.scanEvents(last);
  }

  protected override take(event: ScannedEvent, from: number): boolean {
    return this.#operations?.add(event) ?? super.take(event, from);
  }

  /**
   * Returns the record of an event. For a buffered operation, the record is rebuilt from the numeric event, because the
   * text of its row is no longer available.
   */
  protected override recordAt(from: number, event: ScannedEvent): Json | undefined {
    if (this.#operations === undefined) return super.recordAt(from, event);
    return { ...toRecord(event, this.builder), process: this.#operations.process };
  }

  protected override line(text: string, from: number, to: number): boolean {
    const row = text.replace(/\n$/, '');
    if (!tryParse(() => this.#table.line(row, this.builder.line)) || this.#table.isOpen)
      return false;
    if (!this.#hasFirstRow) tryParse(() => this.#templateParser.line(row));
    const parsedRow = this.#table.rows.popLast();
    if (parsedRow === undefined) return true;
    if (!this.#hasFirstRow) this.#begin(parsedRow);
    if ('begins' in parsedRow !== (this.#operations !== undefined)) return false;
    this.builder.readsHaveResults ||= this.#table.rows.readsHaveResults;
    this.builder.mayBeMisread ||= this.#table.rows.hasTwoResponses;
    const times = 'begins' in parsedRow ? [parsedRow.begins, parsedRow.ends] : [parsedRow.at];
    if (!times.every((time) => isSameRepresentation(this.#firstTime, time))) return false;
    if ('begins' in parsedRow && isNonClientEvent(parsedRow.invoke)) return false;
    const record = this.#toRecord(parsedRow);
    this.#hasExtraFields ||= 'node' in record || 'error' in record;
    const { fields = {} } = 'begins' in parsedRow ? parsedRow.invoke : parsedRow.record;
    if (this.#mayHaveData(fields as Fields)) return false;
    // Whether an empty string is a value or means nil can be decided only from the whole table.
    if (record['value'] === '' || this.#table.rows.needsAllRows) return false;
    return this.#hasPlainFields(record) && this.record(record, from, to);
  }

  /** Only the whole table shows whether an unknown column holds versions, flags or previous values. */
  #mayHaveData(fields: Fields): boolean {
    for (const name in fields) {
      if (this.#identifiers.has(name) || !isIncidental(name, fields[name])) continue;
      const text = String(fields[name]);
      if (/^\d+$/.test(text) || isEmpty(fields[name])) return true;
      if (/\d/.test(text)) this.#identifiers.add(name);
    }
    return false;
  }

  /** Returns whether the remaining fields of a row can be ignored, which otherwise only the general checker can tell. */
  #hasPlainFields(record: Json): boolean {
    const shape = `${String(record['f'])} ${String(record['type'])} ${'key' in record} ${JSON.stringify(record['fields'])}`;
    if (shape === this.#plainShapes.get(record['f'])) return true;
    this.#plainShapes.set(record['f'], shape);
    const { f, type, fields = {} } = record;
    const isWrite = canonicalName(String(f)) === 'write';
    const entries = Object.entries(fields as Fields).filter(([name, value]) => {
      // An update that is recorded as failed may be indeterminate instead, and another field may be part of the key.
      const isCause =
        type === 'fail' &&
        !isRead(f) &&
        (isWrite
          ? /success|error|status/.test(roleOf(name) ?? '')
          : isTransient(String(value)) && value !== 'false');
      this.builder.mayBeMisread ||= isCause || value === null || !isZero(value);
      return !isCause;
    });
    const isUnset = ([name, value]: [string, unknown]): boolean =>
      isZero(value) &&
      (isWrite ? /^(?!version|success)/ : /expected|unknown|error|status|missing/).test(
        roleOf(name) ?? '',
      );
    const isPlain = ([name, value]: [string, unknown]): boolean =>
      roleOf(name) === undefined && !FAILURE.test(String(value));
    // A field beside the operation is metadata only if every row has it, whatever the operation.
    const text = JSON.stringify(entries.filter(([, value]) => value !== null));
    const incidental = entries.filter(([, value]) => value === null).join();
    return (
      entries.every((entry) => (isPlain(entry) || isUnset(entry)) && !statesCondition(...entry)) &&
      this.#firstFields.getOrInsertComputed(`${String(f)} ${type === 'invoke'}`, () => text) ===
        text &&
      this.#firstFields.getOrInsert(`${type === 'invoke'}`, incidental) === incidental
    );
  }

  #begin(parsedRow: Row | Operation): void {
    this.#hasFirstRow = true;
    this.#templateParser.rows.popLast();
    this.#firstTime = 'begins' in parsedRow ? parsedRow.begins : parsedRow.at;
    this.tick = this.#firstTime && this.#table.rows.tick(this.#firstTime);
    if ('begins' in parsedRow) this.#operations = this.#operationRows();
    if (!this.#hasFractions) return;
    // Fractional times are converted to nanoseconds since the first time. Templates would skip that conversion for
    // integers in the same column, so they are disabled.
    this.learns = false;
    this.tick = 1;
  }

  #operationRows(): OperationRows {
    const { builder } = this;
    const take = (event: ScannedEvent): boolean => super.take(event, 0);
    return new OperationRows({ words: builder.words, take }, this.#capacity);
  }

  get #hasFractions(): boolean {
    return this.#firstTime !== undefined && this.#firstTime.rest !== 0;
  }

  protected override parse(text: string): Json | undefined {
    if (!tryParse(() => this.#templateParser.line(text.replace(/\n$/, '')))) return undefined;
    const parsedRow = this.#templateParser.rows.popLast();
    // Rejecting rows from another run keeps the run ID literal in the template, so that a row from a second run never
    // matches it.
    return this.#templateParser.rows.runs.isOther
      ? undefined
      : parsedRow && this.#toRecord(parsedRow);
  }

  /**
   * Converts a parsed row to an event record with its original times. A row that holds a whole operation becomes the
   * completion event, with both times.
   */
  #toRecord(parsedRow: Row | Operation): Json {
    if (!('begins' in parsedRow))
      return {
        ...withEmptyReadAsNil(parsedRow.record),
        fields: maskFields(parsedRow.record),
        ...this.#time('time', parsedRow.at),
      };
    const { begins, ends, invoke, end } = parsedRow;
    return {
      ...(end && withEmptyReadAsNil(end)),
      fields: maskFields(invoke, end),
      ...this.#time('time', begins),
      ...this.#time('ends', ends),
    };
  }

  /** Returns an object with the timestamp in the field `name`. A 64-bit time is stored as a string of digits. */
  #time(name: string, at: Timestamp | undefined): Json {
    if (at === undefined) return {};
    const { whole, rest } = at;
    if (!this.#hasFractions)
      return { [name]: whole <= Number.MAX_SAFE_INTEGER ? Number(whole) + rest : String(whole) };
    const seconds = Number(whole) - Number(this.#firstTime?.whole);
    return { [name]: 1e9 * seconds + Math.round(1e9 * rest) };
  }
}

/** Returns whether two times in a column use the same representation, so that they can be compared numerically. */
function isSameRepresentation(first: Timestamp | undefined, time: Timestamp | undefined): boolean {
  if (time === undefined) return true;
  if (first === undefined) return false;
  if (first.whole > Number.MAX_SAFE_INTEGER !== time.whole > Number.MAX_SAFE_INTEGER) return false;
  return (
    typeof first.whole === typeof time.whole &&
    (first.rest !== 0 || time.rest === 0 || first.whole === 0)
  );
}

/** Treats an empty string returned by a read as nil, because some languages use it for an absent value. */
function withEmptyReadAsNil(event: Json): Json {
  return event['value'] === '' && isRead(event['f']) ? { ...event, value: null } : event;
}

/** Returns an event's remaining fields, with null for the values that may vary within a template. */
function maskFields(...events: readonly (Json | undefined)[]): Fields {
  const masked: Json = {};
  for (const event of events) {
    const fields = event?.['fields'] as Fields | undefined;
    for (const name in fields)
      masked[name] = isIncidental(name, fields[name]) ? null : fields[name];
  }
  return masked;
}

function isNonClientEvent({ process }: Json): boolean {
  return process === 'nemesis' || process === 'final';
}
