/** Sorts the parsed rows into events in time order. */
import { asConcurrentEvents, knownOrderNote } from './untimed.ts';
import { inTimeOrder } from './reorder.ts';
import type { TimedRow } from './clock-wraparound.ts';
import { type Operation, type SourceLocation, type Row, pairByTime } from './order-by-time.ts';
import { type Timestamp, compareTimestamps, isBefore, sinceFirst } from './timestamps.ts';
import type { Json, RecordSink } from '../../formats/record-sink.ts';
import { type TxnStep } from './row-record.ts';
import { isRead } from '../../conventions/vocabulary.ts';
import { type RunRow, type RunColumn, areIndependentRuns, separateRuns } from './row-runs.ts';
import type { RowTimes } from './row-times.ts';

export class RowOrder {
  readonly #sink: RecordSink;
  readonly #times: RowTimes;
  readonly operations: Operation[] = [];
  readonly events: Row[] = [];

  constructor(sink: RecordSink, times: RowTimes) {
    this.#sink = sink;
    this.#times = times;
  }

  /**
   * Emits all events. `runs` is the run column, if the rows belong to several runs. Errors suggest `--map` only if
   * `hasSpareColumn` is set.
   */
  finish(runs: RunColumn | undefined, hasSpareColumn: boolean): void {
    this.#unwrapClock();
    this.#reverseIfDescending();
    if (runs !== undefined) this.#separateRuns(runs);
    if (this.#hasOnlyCompletions) return this.#emitConcurrently();
    const [first] = this.operations;
    if (first !== undefined) {
      this.#validateEnds(first, hasSpareColumn);
      this.#emit(inTimeOrder(this.operations, this.#sink));
    }
    const firstDecrease = this.events.find(({ at }, i) => isBefore(at, this.events[i - 1]?.at));
    const paired = firstDecrease === undefined ? undefined : pairByTime(this.events);
    if (firstDecrease === undefined || paired === undefined) return this.#emit(this.events);
    this.#sink.note(
      `the times decrease on line ${firstDecrease.line}, so events were sorted by time`,
    );
    this.#emit(inTimeOrder(paired, this.#sink, { isInProcessOrder: true }));
  }

  #validateEnds(first: Operation, hasSpareColumn: boolean): void {
    const backwardOperation = this.operations.find(({ begins, ends }) => isBefore(ends, begins));
    if (backwardOperation !== undefined)
      this.#reject(backwardOperation, 'the operation ends before it starts.');
    if (this.operations.every(({ ends }) => ends === undefined))
      this.#reject(
        first,
        `no operation has an end time, so every outcome is indeterminate${hasSpareColumn ? ': specify the column with --map end=COLUMN' : ''}.`,
      );
  }

  /** Corrects times of day if the clock wrapped around during the run, for example at midnight. */
  #unwrapClock(): void {
    if (!this.#times.mayWrapAround) return;
    const unwrap = this.#times.createUnwrapper(
      this.#rows.filter((row): row is TimedRow & RunRow => 'begins' in row),
    );
    if (unwrap === undefined) return;
    for (const row of this.events) row.at &&= unwrap(row.at);
    for (const row of this.operations) {
      row.begins = unwrap(row.begins);
      row.ends &&= unwrap(row.ends);
    }
  }

  #reverseIfDescending(): void {
    const lastIndex = this.events.length - 1;
    const isDescending =
      isBefore(this.events[lastIndex]?.at, this.events[0]?.at) &&
      !this.events.some(({ at }, i) => isBefore(this.events[i - 1]?.at, at));
    if (!isDescending) return;
    this.events.reverse();
    this.#sink.note('the newest row comes first, so the rows were read in reverse order');
  }

  #separateRuns({ name, isUnambiguous }: RunColumn): void {
    const rows = this.#rows;
    const transactionRow = rows.find(({ events }) => events.some(({ f }) => f === 'txn'));
    if (transactionRow !== undefined)
      this.#reject(
        transactionRow,
        `the column ${name} identifies several runs: save each in a separate file.`,
      );
    const areSeparate = isUnambiguous || areIndependentRuns(rows);
    if (areSeparate) separateRuns(rows);
    this.#sink.note(
      areSeparate
        ? `the column ${name} identifies several runs, each checked with its own keys and clients; remove that column to treat all rows as one history`
        : `all rows are treated as one history regardless of their ${name}; use --map run=${name} if each is a separate run`,
    );
  }

  get #rows(): readonly (RunRow & SourceLocation)[] {
    const events = this.events.map(({ record, at, ...row }) => ({
      ...row,
      ...(at && { begins: at }),
      ends: undefined,
      client: record['process'],
      events: [record],
    }));
    const operations = this.operations.map(({ invoke, end, ...row }) => ({
      ...row,
      client: invoke['process'],
      events: end === undefined ? [invoke] : [invoke, end],
    }));
    return [...events, ...operations];
  }

  /** Whether the rows are transaction statements that have only completions. */
  get #hasOnlyCompletions(): boolean {
    const { events } = this;
    return (
      events.some(({ record }) => 'txn' in record) &&
      events.every(({ record }) => record['type'] !== 'invoke')
    );
  }

  /**
   * Emits all operations as overlapping, because their start times are unknown, while preserving the order of each
   * client.
   */
  #emitConcurrently(): void {
    const { events } = this;
    if (events.every(({ at }) => at !== undefined))
      events.sort((a, b) => compareTimestamps(a.at as Timestamp, b.at as Timestamp));
    // Statements are joined in the order of their row numbers, which must reflect any sorting.
    for (const [row, { record }] of events.entries())
      if ('txn' in record) record['txn'] = { ...(record['txn'] as TxnStep), row };
    this.#sink.note(`no row has a start time: ${knownOrderNote(events)}`);
    const argumentOf = ({ f, value }: Json): unknown => (isRead(f) ? null : value);
    for (const { record, text, line } of asConcurrentEvents(events, argumentOf))
      this.#sink.record(record, text, line);
  }

  #emit(events: Iterable<Row>): void {
    let first: Timestamp | undefined;
    for (const { record, at, text, line } of events) {
      if (at !== undefined)
        record['time'] = sinceFirst(at, (first ??= at)) * this.#times.tick(first);
      this.#sink.record(record, text, line);
    }
    if (first !== undefined) this.#sink.setClock?.(this.#times.describeClock(first));
  }

  #reject({ text, line }: SourceLocation, why: string): never {
    return this.#sink.reject(why, text, line);
  }
}
