/**
 * The columnar reader for tables. The general table parser interprets the first row of each template. Tables with
 * decreasing event times or multi-line strings are left to the general reader.
 */
import type { Operation, Row } from '../formats/order-by-time.ts';
import type { Timestamp } from '../formats/timestamps.ts';
import type { RecordSink } from '../formats/record-sink.ts';
import { READ_OPERATIONS } from '../formats/row-record.ts';
import type { Rows } from '../formats/rows.ts';
import type { EventPicker } from './event-picker.ts';
import { LineReader } from './line-reader.ts';
import { OperationRows } from './operation-rows.ts';
import type { ColumnBuilder } from './column-builder.ts';
import { tryParse, rejectingSink } from './rejecting-sink.ts';
import { type ScannedEvent, toRecord } from './scanned.ts';

type Json = Record<string, unknown>;

/** The general parser for rows. */
export interface Table {
  readonly rows: Rows;
  /** Whether the last row continues on the next line. */
  readonly isOpen: boolean;
  line(text: string, number?: number): void;
  finish(): void;
}

/** Above this number of events, the evidence omits the nodes and errors that only the general reader retains. */
const READ_AGAIN_MAX = 200_000;

export class TableReader extends LineReader {
  readonly #table: Table;
  /** A second parser with the same columns, used for the synthetic rows that template learning generates. */
  readonly #trial: Table;
  /** The buffer for rows that hold whole operations. */
  #operations: OperationRows | undefined;
  /** The first timestamp in the table. */
  #first: Timestamp | undefined;
  #begun = false;
  /** Whether rows have fields that the columns do not retain. */
  #hasExtraFields = false;
  readonly #capacity: number;

  /** `capacity` is the number of operation rows to buffer before emitting events. */
  constructor(
    builder: ColumnBuilder,
    picker: EventPicker | undefined,
    {
      table,
      room: capacity,
    }: { readonly table: (sink: RecordSink) => Table; readonly room: number },
  ) {
    super({ notation: 'table', packer: builder, picker });
    this.#capacity = capacity;
    this.#table = table(rejectingSink((note) => builder.notes.push(note)));
    this.#trial = table(rejectingSink());
  }

  protected override events(last: boolean): number {
    const taken = this.rows(last);
    if (taken < 0 || !last) return taken;
    const { rows } = this.#table;
    rows.endless += this.#operations?.endless ?? 0;
    if (!tryParse(() => this.#table.finish())) return -1;
    const notes = this.#operations === undefined ? [] : this.#operations.finish();
    this.packer.notes.push(...(notes ?? []));
    this.packer.reordered =
      this.#operations !== undefined &&
      this.lastIndex < READ_AGAIN_MAX &&
      (this.#hasExtraFields || !this.#operations.isStreaming);
    return notes === undefined ? -1 : taken;
  }

  /** Consumes the complete rows. The return value is as for `scan`. */
  protected rows(last: boolean): number {
    return super.events(last);
  }

  protected override take(event: ScannedEvent, from: number): boolean {
    return this.#operations?.add(event) ?? super.take(event, from);
  }

  /** The row of a buffered operation is no longer available, so its record is reconstructed. */
  protected override recordAt(from: number, event: ScannedEvent): Json | undefined {
    if (this.#operations === undefined) return super.recordAt(from, event);
    return { ...toRecord(event, this.packer), process: this.#operations.process };
  }

  protected override line(text: string, from: number, to: number): boolean {
    const row = text.replace(/\n$/, '');
    if (!tryParse(() => this.#table.line(row, this.packer.line)) || this.#table.isOpen)
      return false;
    if (!this.#begun) tryParse(() => this.#trial.line(row));
    const found = this.#table.rows.popLast();
    if (found === undefined) return true;
    if (!this.#begun) this.#begin(found);
    if ('begins' in found !== (this.#operations !== undefined)) return false;
    this.packer.readsHaveResults ||= this.#table.rows.readsHaveResults;
    const times = 'begins' in found ? [found.begins, found.ends] : [found.at];
    if (!times.every((time) => isSameRepresentation(this.#first, time))) return false;
    if ('begins' in found && isFault(found.invoke)) return false;
    const record = this.#toRecord(found);
    this.#hasExtraFields ||= 'node' in record || 'error' in record;
    // The meaning of an empty string can only be decided from the whole table.
    return (
      record['value'] !== '' && !this.#table.rows.needsAllRows && this.record(record, from, to)
    );
  }

  #begin(found: Row | Operation): void {
    this.#begun = true;
    this.#trial.rows.popLast();
    this.#first = 'begins' in found ? found.begins : found.at;
    this.tick = this.#first && this.#table.rows.tick(this.#first);
    if ('begins' in found) this.#operations = this.#operationRows();
    if (!this.#hasFractions) return;
    // Fractional times are converted to nanoseconds since the first one, which a template would not do for integers in
    // the same column.
    this.learns = false;
    this.tick = 1;
  }

  #operationRows(): OperationRows {
    const { packer: builder } = this;
    const take = (event: ScannedEvent): boolean => super.take(event, 0);
    return new OperationRows({ words: builder.words, take }, this.#capacity);
  }

  get #hasFractions(): boolean {
    return this.#first !== undefined && this.#first.rest !== 0;
  }

  protected override parse(text: string): Json | undefined {
    if (!tryParse(() => this.#trial.line(text.replace(/\n$/, '')))) return undefined;
    const found = this.#trial.rows.popLast();
    // The run ID has to be checked in every row, so it must not become a hole.
    return this.#trial.rows.runs.isOther ? undefined : found && this.#toRecord(found);
  }

  /** Converts a row to a record with its original times. An operation row becomes its completion. */
  #toRecord(found: Row | Operation): Json {
    if (!('begins' in found)) return { ...withNil(found.record), ...this.#time('time', found.at) };
    const { begins, ends, end } = found;
    return { ...(end && withNil(end)), ...this.#time('time', begins), ...this.#time('ends', ends) };
  }

  /** Converts a time to a record field, using a digit string for 64-bit times. */
  #time(name: string, at: Timestamp | undefined): Json {
    if (at === undefined) return {};
    const { whole, rest } = at;
    if (!this.#hasFractions)
      return { [name]: whole <= Number.MAX_SAFE_INTEGER ? Number(whole) + rest : String(whole) };
    const seconds = Number(whole) - Number(this.#first?.whole);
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
function withNil(event: Json): Json {
  return event['value'] === '' && READ_OPERATIONS.has(String(event['f']))
    ? { ...event, value: null }
    : event;
}

function isFault({ process }: Json): boolean {
  return process === 'nemesis' || process === 'final';
}
