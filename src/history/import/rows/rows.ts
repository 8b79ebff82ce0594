/**
 * Converts table rows, or JSON objects with custom field names, to events. A row holds either one event or a whole
 * operation.
 */
import { plural } from '../../../base/format.ts';
import { CLIENT_FIELD_HINT } from './untimed.ts';
import {
  type ColumnMap,
  type FieldColumns,
  type Field,
  countSpareColumns,
  isSuccessColumn,
} from './fields.ts';
import type { Operation, SourceLocation, Row } from './order-by-time.ts';
import { type Timestamp, compareTimestamps } from './timestamps.ts';
import { isClockName, isOutcome, sideOf } from '../../conventions/field-roles.ts';
import type { Json, RecordSink } from '../../formats/record-sink.ts';
import {
  ERROR,
  selectCells,
  type ParsedRow,
  setResult,
  rowArgument,
  baseEvent,
  isAbsence,
  quoteCell,
  outcomeInResult,
  cellText,
} from './row-record.ts';
import { addRemainingFields } from './remaining-fields.ts';
import { RowConventions } from './row-conventions.ts';
import { RowOrder } from './row-order.ts';
import { RowRuns } from './row-runs.ts';
import { type ValueMap, createValueMap, translateRow } from './value-map.ts';
import { RowTimes, type LocatedRow } from './row-times.ts';
import { UnknownTypes } from './unknown-types.ts';
import { parseCall, withCall } from './call-syntax.ts';
import { isRead, normalizeOperationName, parseOutcome } from '../../conventions/vocabulary.ts';

/**
 * These patterns match placeholders for a missing end time: the largest 64-bit integer, and a zero time that precedes
 * the start.
 */
const MAX_INT64_END = /^9223372036854775807$/;
const ZERO_END = /^(?:0|-1|(?:0001|1970)-01-01[T ]00:00:00.*)$/;

/**
 * Matches a status that explicitly reports success. Other completion words, such as `done`, say only that the operation
 * ended.
 */
const SUCCESS_STATUS = /^:?(?:ok|success|true|2\d\d$)/i;

const TOTAL_LABEL = /^(?:(?:grand )?total|sum|average):?$/i;

type SourceRow = LocatedRow & ParsedRow;

/** Collects the rows of a table, and emits their events once all rows have been read and their order is known. */
export class Rows {
  readonly #sink: RecordSink;
  readonly valueMap: ValueMap;
  readonly #map: ColumnMap;
  readonly #times: RowTimes;
  readonly #order: RowOrder;
  /** The name of each process's current operation, which is needed because a completion row may omit it. */
  readonly #currentOperation = new Map<unknown, unknown>();
  #hasJepsenNames = false;
  /** Whether an invocation had no time, in which case a column such as `ts` may hold versions instead. */
  #hasUntimedInvocation = false;
  /** Whether some row has a cell that `--map` could assign to a missing field. */
  #hasSpareColumn = false;
  /** Whether transactions have no client but an unmapped cell, which matters for models with session order. */
  #mayHaveClientColumn = false;
  #lastColumns: FieldColumns | undefined;
  /** Whether the table has a transaction ID column, so that its rows may be statements of transactions. */
  #hasStatements = false;
  /** Whether 1 and 0 in the outcome column mean success and failure. */
  #hasSuccessColumn = false;
  /** These counters track all rows read, the rows without a client, and the rows whose end time is a placeholder. */
  count = 0;
  #withoutClient = 0;
  withoutEndTime = 0;
  /** The note for the user that shows how the first operation in call syntax, such as `get(x)`, was parsed. */
  #callNote: string | undefined;
  readonly #conventions = new RowConventions();
  readonly #unknownTypes = new UnknownTypes();
  readonly runs = new RowRuns();

  constructor(sink: RecordSink, map: ColumnMap = {}) {
    this.#sink = sink;
    this.#times = new RowTimes(sink);
    this.#order = new RowOrder(sink, this.#times);
    this.valueMap = createValueMap(map);
    this.#map = map;
  }

  /** Receives the column names of the table, which may reveal time units, a run column and how success is encoded. */
  named(names: readonly string[], columns: FieldColumns): void {
    const { type, outcome } = columns;
    this.#hasSuccessColumn = isSuccessColumn(names[outcome ?? type ?? -1] ?? '');
    this.runs.named(names, columns);
    this.#times.named(names, columns);
  }

  /** Consumes one table row, in which empty cells are null. */
  take(
    columns: FieldColumns,
    recorded: readonly unknown[],
    text: string,
    line: number,
    names: readonly string[] = [],
  ): void {
    const cells = translateRow(this.valueMap, columns, recorded);
    // Without an operation column, a row is a write if it has an argument.
    const isUnnamed =
      columns.f === undefined && columns.start !== undefined && 'result' in this.#map;
    const valueCell = cells[columns.value ?? -1] ?? null;
    const hasArgument = isUnnamed && !/^(?:null|<nil>|-|)$/.test(cellText(valueCell));
    const name = isUnnamed ? (hasArgument ? 'write' : 'read') : cells[columns.f ?? -1];
    const call = parseCall(name);
    // An operation name such as `write value` is not call syntax if the row's value column holds something else.
    if (call !== undefined && (valueCell === null || valueCell === (call.value ?? valueCell))) {
      this.#callNote ??= `operations are written as calls: ${quoteCell(name)} was parsed as ${Object.entries(
        call,
      )
        .map(([field, reported]) => `${field}=${cellText(reported)}`)
        .join(',')}; use --map read=NAME if it is an operation name`;
      return this.take(...withCall(columns, recorded, call), text, line, names);
    }
    const client = cells[columns.process ?? -1];
    const cell: unknown =
      name ?? (isEnd(columns, cells) ? this.#currentOperation.get(client) : null) ?? null;
    const f = typeof cell === 'string' ? normalizeOperationName(cell) : cell;
    if (cell !== null) this.#currentOperation.set(client, cell);
    const lacksProcess = columns.process === undefined && columns.start !== undefined;
    const rowNumber = this.count++;
    const byField = selectCells(columns, cells);
    byField.f = f;
    if (lacksProcess) byField.process = rowNumber;
    // Each client may number its own transactions, so a transaction's name includes the client.
    if (byField.txn !== null)
      byField.txn = { name: JSON.stringify([client, byField.txn]), row: rowNumber };
    const row = { byField, isAbsent: isAbsence(byField), cells, names, columns, text, line };
    this.#hasJepsenNames ||= columns.hasJepsenNames === true;
    if (columns !== this.#lastColumns) {
      this.#hasSpareColumn ||= countSpareColumns(columns, cells.length) > 0;
      if (columns.process === undefined && (f === 'txn' || columns.txn !== undefined))
        this.#mayHaveClientColumn ||= cells.some((_, at) => !Object.values(columns).includes(at));
    }
    this.#lastColumns = columns;
    if (lacksProcess) this.#withoutClient++;
    this.#hasStatements ||= columns.txn !== undefined && f !== 'txn';
    const hasOperationName = f !== null && typeof f !== 'number' && f !== 'true' && f !== 'false';
    // Rows below a table that hold a total or a comment are skipped. They have no operation, and either no time or a
    // label such as "Total".
    if (
      !hasOperationName &&
      byField.type === null &&
      (byField.start === null || TOTAL_LABEL.test(String(cells[0])))
    )
      return this.#sink.note(`line ${line} contains no operation and was skipped`);
    if (!hasOperationName && f !== null)
      this.#reject(
        row,
        `the operation is ${f}: specify what it means, as in --map read=0,write=1.`,
      );
    this.runs.observe(byField.run);
    if (columns.start === undefined) this.#event(row);
    else this.#operation(row);
  }

  /**
   * Removes and returns the most recently parsed row. The columnar reader uses this, because it orders the events
   * itself.
   */
  popLast(): Row | Operation | undefined {
    return this.#order.events.pop() ?? this.#order.operations.pop();
  }

  /** Whether the meaning of some rows can be decided only after the whole table has been read. */
  get needsAllRows(): boolean {
    const { runColumn } = this.runs;
    return (
      this.#hasStatements ||
      this.#unknownTypes.first !== undefined ||
      this.#conventions.needsAllRows ||
      this.#times.mayWrapAround ||
      runColumn !== undefined
    );
  }

  /** Whether reads fill two fields, which may differ in a row that the columnar reader does not pass on. */
  get hasTwoResponses(): boolean {
    return this.#conventions.responses.hasValues;
  }

  /** Returns the length of one time unit in nanoseconds, inferred from the first time. */
  tick(first: Timestamp): number {
    return this.#times.tick(first);
  }

  /** Whether any read so far had a result, so that a read without one means that the key was absent. */
  get readsHaveResults(): boolean {
    return this.#conventions.readsHaveResults && !this.#hasJepsenNames;
  }

  finish(): void {
    const { first } = this.#unknownTypes;
    if (first !== undefined)
      this.#reject(
        first,
        `the type is ${quoteCell(first.cell)}; expected invoke, ok, fail or info. ${this.#unknownTypes.advise()}`,
      );
    for (const note of this.#conventions.resolve(this.#sink.chooseReading)) this.#sink.note(note);
    if (this.readsHaveResults) this.#sink.markReadsHaveResults();
    const { valuelessWrite } = this.#conventions;
    if (valuelessWrite !== undefined)
      this.#reject(
        valuelessWrite,
        `no write has a value${this.#hasSpareColumn ? ': specify the field with --map value=FIELD' : ''}.`,
      );
    if (this.#callNote !== undefined) this.#sink.note(this.#callNote);
    if (this.#withoutClient > 0)
      this.#sink.note('no client is specified, so each operation is assigned to its own client');
    if (this.#mayHaveClientColumn) this.#sink.note(CLIENT_FIELD_HINT);
    if (this.withoutEndTime > 0)
      this.#sink.note(
        `${plural(this.withoutEndTime, 'operation')} without an end time (marked by 0, −1, or the minimum or maximum time)`,
      );
    this.#order.finish(this.runs.runColumn, this.#hasSpareColumn);
  }

  #reject({ text, line }: SourceLocation, why: string): never {
    return this.#sink.reject(why, text, line);
  }

  /**
   * Returns the type of a row's event. For a completion, an outcome column such as `status` takes precedence over the
   * type column.
   */
  #type(row: SourceRow): string | undefined {
    if (row.isAbsent) return 'ok';
    const type = this.#parseStatus(row, 'type');
    return type === 'invoke' ? type : (this.#parseStatus(row, 'outcome') ?? type);
  }

  #observe(record: Json, row: SourceRow): void {
    const { byField, isAbsent, columns } = row;
    if (columns.uncertain?.has('key') === true) this.#conventions.observeKey(record);
    const hasResult = columns.result !== undefined && !isOutcome(byField.result, byField.value);
    this.#conventions.observe(record, row, hasResult || isAbsent);
  }

  #observeResult(end: Json, { byField, columns, names, isAbsent }: SourceRow): void {
    const { value, result } = byField;
    if (columns.result === undefined || end['type'] !== 'ok' || !isRead(end['f'])) return;
    if ('result' in this.#map || columns.value === undefined || (value ?? result) === null) return;
    if (result !== null && isOutcome(result, value)) return;
    // A field of the request never holds what a read returned.
    if (sideOf(names[columns.value] ?? '') === 'input') return;
    const mayBeVersion = typeof result === 'number' && columns.version === undefined;
    this.#conventions.responses.observe({
      end,
      result,
      value: isAbsent || value === '' ? null : value,
      mayBeVersion,
    });
  }

  #parseStatus(row: SourceRow, field: Field): string | undefined {
    const cell = row.byField[field];
    return cell === null ? undefined : parseOutcome(cell, this.#hasSuccessColumn);
  }

  #event(row: SourceRow): void {
    const { byField, text, line } = row;
    const hasTypeColumn = row.columns.type !== undefined;
    const reportedType = hasTypeColumn ? this.#type(row) : 'ok';
    // The check interprets other outcomes, but an event's type must be known.
    if (byField.type !== null && row.columns.uncertain?.has('type') !== true)
      this.#unknownTypes.observe(row, row.isAbsent ? 'ok' : this.#parseStatus(row, 'type'));
    const isTypeFinal =
      reportedType !== 'ok' ||
      !hasError(row) ||
      SUCCESS_STATUS.test(cellText(byField.outcome ?? byField.type));
    const type = isTypeFinal || row.isAbsent ? reportedType : 'info';
    const index = byField.index;
    const at = this.#times.of(row, 'time');
    const record = baseEvent(byField, type);
    setResult(record, row, type !== 'invoke');
    this.#observeResult(record, row);
    this.#observe(record, row);
    if (index !== null) record['index'] = index;
    this.#hasUntimedInvocation ||= type === 'invoke' && at === undefined;
    const timeName = row.names[row.columns.time ?? -1] ?? '';
    if (this.#hasUntimedInvocation && timeName !== 'time' && isClockName(timeName))
      record[timeName] = byField.time;
    addRemainingFields(row, this.#map, record, record);
    this.#order.events.push({ record, at, run: byField.run, text, line });
  }

  /**
   * Converts a row that holds a whole operation to an invocation and a completion. An operation without an end time is
   * indeterminate.
   */
  #operation(row: SourceRow): void {
    const { byField, columns, text, line } = row;
    const begins =
      this.#times.of(row, 'start') ?? this.#reject(row, 'the operation has no start time.');
    let ends = this.#times.of(row, 'end') ?? this.#times.endOf(begins, row);
    const endText = cellText(byField.end);
    if (ends && (compareTimestamps(ends, begins) < 0 ? ZERO_END : MAX_INT64_END).test(endText)) {
      ends = undefined;
      this.withoutEndTime++;
    }
    const f = String(byField.f).trim().toLowerCase();
    const reportedType = this.#type(row) ?? outcomeInResult(byField.result, f);
    const type = reportedType ?? (hasError(row) ? 'info' : 'ok');
    const invoke = baseEvent(byField, 'invoke');
    invoke['value'] = isRead(f) ? null : rowArgument(row);
    if (columns.process === undefined) invoke['unknownClient'] = true;
    this.#observe(invoke, row);
    const end = baseEvent(byField, type);
    setResult(end, row, true);
    this.#observeResult(end, row);
    this.#observe(end, row);
    addRemainingFields(row, this.#map, invoke, end);
    if (reportedType === undefined && type === 'ok') this.#conventions.observeMessage(end);
    const statusCodeField = (['type', 'outcome'] as const).find((field) =>
      columns.uncertain?.has(field),
    );
    if (statusCodeField !== undefined) this.#conventions.observeCode(end, byField[statusCodeField]);
    this.#order.operations.push({ begins, ends, run: byField.run, invoke, end, text, line });
  }
}

/**
 * Returns whether the row reports an error. A message in a column with an ambiguous name counts only if it contains a
 * word such as "fail" or "timeout".
 */
function hasError({ byField, columns }: SourceRow): boolean {
  const error = byField.error;
  const isComment = columns.uncertain?.has('error') === true && !ERROR.test(cellText(error));
  return error !== null && !isComment;
}

/** Returns whether a row is a completion event rather than an invocation or a whole operation. */
function isEnd({ start, type = -1 }: FieldColumns, cells: readonly unknown[]): boolean {
  const reported = cells[type] ?? null;
  return start === undefined && reported !== null && parseOutcome(reported) !== 'invoke';
}
