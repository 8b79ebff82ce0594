/**
 * Reads tables. What a row means the reader of tables says when a row of that shape is met first. Left to the ordinary
 * reader: events whose times go back, and texts over several lines.
 */
import type { Operation, Row } from '../formats/in-time.ts';
import type { Moment } from '../formats/moments.ts';
import type { RecordSink } from '../formats/record-sink.ts';
import { ASKING } from '../formats/row-record.ts';
import type { Rows } from '../formats/rows.ts';
import type { EventPicker } from './event-picker.ts';
import { LineReader } from './line-reader.ts';
import { OperationRows } from './operation-rows.ts';
import type { Packer } from './packer.ts';
import { asks, refusingSink } from './refusing-sink.ts';
import { type Scanned, recordOf } from './scanned.ts';

type Json = Record<string, unknown>;

/** The ordinary reader of rows. */
export interface Table {
  readonly rows: Rows;
  /** The last row goes on. */
  readonly isOpen: boolean;
  line(text: string, number?: number): void;
  finish(): void;
}

/** Of more events than these, evidence does without the nodes and errors that only the ordinary reader keeps. */
const READ_AGAIN_MAX = 200_000;

export class TableReader extends LineReader {
  readonly #table: Table;
  /** Knows the same columns, and takes rows that stand in no file. */
  readonly #trial: Table;
  /** Rows that hold whole operations. */
  #operations: OperationRows | undefined;
  /** The first time. */
  #first: Moment | undefined;
  #begun = false;
  /** Rows say more of an operation than is kept of it. */
  #saysMore = false;
  readonly #room: number;

  /** `room`: rows with whole operations that may be held before some are handed on. */
  constructor(
    packer: Packer,
    picker: EventPicker | undefined,
    { table, room }: { readonly table: (sink: RecordSink) => Table; readonly room: number },
  ) {
    super({ notation: 'table', packer, picker });
    this.#room = room;
    this.#table = table(refusingSink((note) => packer.notes.push(note)));
    this.#trial = table(refusingSink());
  }

  protected override events(last: boolean): number {
    const taken = this.rows(last);
    if (taken < 0 || !last) return taken;
    const { rows } = this.#table;
    rows.endless += this.#operations?.endless ?? 0;
    if (!asks(() => this.#table.finish())) return -1;
    const notes = this.#operations === undefined ? [] : this.#operations.finish();
    this.packer.notes.push(...(notes ?? []));
    this.packer.reordered =
      this.#operations !== undefined &&
      this.lastIndex < READ_AGAIN_MAX &&
      (this.#saysMore || !this.#operations.areInPieces);
    return notes === undefined ? -1 : taken;
  }

  /** Takes the rows that are whole; answers as `scan` does. */
  protected rows(last: boolean): number {
    return super.events(last);
  }

  protected override take(event: Scanned, from: number): boolean {
    return this.#operations?.add(event) ?? super.take(event, from);
  }

  /** The row of an operation is no longer at hand. */
  protected override recordAt(from: number, event: Scanned): Json | undefined {
    if (this.#operations === undefined) return super.recordAt(from, event);
    return { ...recordOf(event, this.packer), process: this.#operations.process };
  }

  protected override line(text: string, from: number, to: number): boolean {
    const row = text.replace(/\n$/, '');
    if (!asks(() => this.#table.line(row, this.packer.line)) || this.#table.isOpen) return false;
    if (!this.#begun) asks(() => this.#trial.line(row));
    const found = this.#table.rows.handOn();
    if (found === undefined) return true;
    if (!this.#begun) this.#begin(found);
    if ('begins' in found !== (this.#operations !== undefined)) return false;
    this.packer.answered ||= this.#table.rows.answered;
    const times = 'begins' in found ? [found.begins, found.ends] : [found.at];
    if (!times.every((time) => isAlike(this.#first, time))) return false;
    if ('begins' in found && isFault(found.invoke)) return false;
    const record = this.#recordOf(found);
    this.#saysMore ||= 'node' in record || 'error' in record;
    // Where somebody writes an empty text, all rows tell together what it is.
    return record['value'] !== '' && !this.#table.rows.isUnsure && this.record(record, from, to);
  }

  #begin(found: Row | Operation): void {
    this.#begun = true;
    this.#trial.rows.handOn();
    this.#first = 'begins' in found ? found.begins : found.at;
    this.tick = this.#first && this.#table.rows.tick(this.#first);
    if ('begins' in found) this.#operations = this.#operationRows();
    if (!this.#hasFractions) return;
    // They count from the first, in nanoseconds: whole numbers in the same column would not.
    this.learns = false;
    this.tick = 1;
  }

  #operationRows(): OperationRows {
    const { packer } = this;
    const take = (event: Scanned): boolean => super.take(event, 0);
    return new OperationRows({ words: packer.words, take }, this.#room);
  }

  get #hasFractions(): boolean {
    return this.#first !== undefined && this.#first.rest !== 0;
  }

  protected override parse(text: string): Json | undefined {
    if (!asks(() => this.#trial.line(text.replace(/\n$/, '')))) return undefined;
    const found = this.#trial.rows.handOn();
    // Which run it is has to be looked at in each row.
    return this.#trial.rows.runs.isOther ? undefined : found && this.#recordOf(found);
  }

  /** With its times as they stand there; an operation as its end. */
  #recordOf(found: Row | Operation): Json {
    if (!('begins' in found)) return { ...withNil(found.record), ...this.#time('time', found.at) };
    const { begins, ends, end } = found;
    return { ...(end && withNil(end)), ...this.#time('time', begins), ...this.#time('ends', ends) };
  }

  /** Long ones by their digits. */
  #time(name: string, at: Moment | undefined): Json {
    if (at === undefined) return {};
    const { whole, rest } = at;
    if (!this.#hasFractions)
      return { [name]: whole <= Number.MAX_SAFE_INTEGER ? Number(whole) + rest : String(whole) };
    const seconds = Number(whole) - Number(this.#first?.whole);
    return { [name]: 1e9 * seconds + Math.round(1e9 * rest) };
  }
}

/** Are two times of one column written alike, so that their numbers can be compared? */
function isAlike(first: Moment | undefined, time: Moment | undefined): boolean {
  if (time === undefined) return true;
  if (first === undefined) return false;
  if (first.whole > Number.MAX_SAFE_INTEGER !== time.whole > Number.MAX_SAFE_INTEGER) return false;
  return (
    typeof first.whole === typeof time.whole &&
    (first.rest !== 0 || time.rest === 0 || first.whole === 0)
  );
}

/** Some languages answer with an empty text where there is nothing. */
function withNil(event: Json): Json {
  return event['value'] === '' && ASKING.has(String(event['f']))
    ? { ...event, value: null }
    : event;
}

function isFault({ process }: Json): boolean {
  return process === 'nemesis' || process === 'final';
}
