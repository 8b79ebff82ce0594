/** Sorts the parsed rows into events in time order. */
import { within } from '../../base/within.ts';
import type { Shown } from './day-clock.ts';
import { type Operation, type Place, type Row, inTime, pairedByTime } from './in-time.ts';
import { type Moment, compareMoments, passed, sinceFirst } from './moments.ts';
import type { RecordSink } from './record-sink.ts';
import { ASKING } from './row-record.ts';
import { type Ran, type RunColumn, areAnew, partRuns } from './row-runs.ts';
import type { RowTimes } from './row-times.ts';

type Json = Record<string, unknown>;

export class RowOrder {
  readonly #sink: RecordSink;
  readonly #times: RowTimes;
  readonly operations: Operation[] = [];
  readonly events: Row[] = [];

  constructor(sink: RecordSink, times: RowTimes) {
    this.#sink = sink;
    this.#times = times;
  }

  /** Emits all events. `runs` is the run column, if the rows belong to several runs. */
  finish(runs: RunColumn | undefined): void {
    this.#anew();
    this.#newestFirst();
    if (runs !== undefined) this.#part(runs);
    if (this.#areStepsAlone) return this.#allAtOnce();
    const [first] = this.operations;
    if (first !== undefined) {
      this.#lookAtEnds(first);
      this.#inTime(this.operations);
    }
    const back = this.events.find(({ at }, i) => isBefore(at, this.events[i - 1]?.at));
    const paired = back === undefined ? undefined : pairedByTime(this.events);
    if (back === undefined || paired === undefined) return this.#asTheyStand();
    this.#sink.note(`the times decrease on line ${back.line}, so events were sorted by time`);
    this.#inTime(paired);
  }

  #lookAtEnds(first: Operation): void {
    const odd = this.operations.find(({ begins, ends }) => isBefore(ends, begins));
    if (odd !== undefined) this.#refuse(odd, 'it ends before it starts.');
    if (this.operations.every(({ ends }) => ends === undefined))
      this.#refuse(
        first,
        'no operation has an end time, so every outcome is indeterminate: specify the column with --map end=COLUMN.',
      );
  }

  /** Corrects the times if the clock wrapped around. */
  #anew(): void {
    if (!this.#times.isUnsure) return;
    const anew = this.#times.anew(this.#rows.filter((row): row is Shown & Ran => 'begins' in row));
    if (anew === undefined) return;
    for (const row of this.events) row.at &&= anew(row.at);
    for (const row of this.operations) {
      row.begins = anew(row.begins);
      row.ends &&= anew(row.ends);
    }
  }

  #newestFirst(): void {
    const last = this.events.length - 1;
    const isTurned =
      isBefore(this.events[last]?.at, this.events[0]?.at) &&
      !this.events.some(({ at }, i) => isBefore(this.events[i - 1]?.at, at));
    if (!isTurned) return;
    this.events.reverse();
    this.#sink.note('the newest row comes first, so the rows were read in reverse order');
  }

  #part({ name, isSure }: RunColumn): void {
    const rows = this.#rows;
    const odd = rows.find(({ events }) => events.some(({ f }) => f === 'txn'));
    if (odd !== undefined)
      this.#refuse(
        odd,
        `the column ${name} identifies several runs: save each in a separate file.`,
      );
    const isApart = isSure || areAnew(rows);
    if (isApart) partRuns(rows);
    this.#sink.note(
      isApart
        ? `the column ${name} identifies several runs, each checked with its own keys and clients; remove that column to treat all rows as one history`
        : `all rows are treated as one history regardless of their ${name}; use --map run=${name} if each is a separate run`,
    );
  }

  get #rows(): readonly (Ran & Place)[] {
    const events = this.events.map(({ record, at, ...row }) => ({
      ...row,
      ...(at && { begins: at }),
      ends: undefined,
      who: record['process'],
      events: [record],
    }));
    const operations = this.operations.map(({ invoke, end, ...row }) => ({
      ...row,
      who: invoke['process'],
      events: end === undefined ? [invoke] : [invoke, end],
    }));
    return [...events, ...operations];
  }

  /** Whether the rows are transaction statements that have only completions. */
  get #areStepsAlone(): boolean {
    const { events } = this;
    return (
      events.some(({ record }) => 'txn' in record) &&
      events.every(({ record }) => record['type'] !== 'invoke')
    );
  }

  /** Emits all operations as concurrent, because their start times are unknown. */
  #allAtOnce(): void {
    this.#sink.note(
      'no row has a start time, so the real-time and session order of transactions is unknown',
    );
    for (const [process, { record, text, line }] of this.events.entries()) {
      const value = ASKING.has(String(record['f'])) ? null : record['value'];
      this.#sink.record({ ...record, process, type: 'invoke', value }, text, line);
    }
    for (const [process, { record, text, line }] of this.events.entries())
      this.#sink.record({ ...record, process }, text, line);
  }

  #asTheyStand(): void {
    const first = this.events.find(({ at }) => at !== undefined)?.at;
    for (const { record, at, text, line } of this.events) {
      if (at !== undefined) record['time'] = this.#nanoseconds(at, first as Moment);
      this.#sink.record(record, text, line);
    }
  }

  #inTime(given: readonly Operation[]): void {
    const operations = given.toSorted((a, b) => a.line - b.line);
    const since = (operations[0] as Operation).begins;
    const processes = new Map<unknown, number>();
    const { events, lanes, notes } = inTime({
      begins: Float64Array.from(operations, ({ begins }) => passed(since, begins)),
      ends: Float64Array.from(operations, ({ ends }) => (ends ? passed(since, ends) : Number.NaN)),
      process: Int32Array.from(operations, ({ invoke }) =>
        within(processes, invoke['process'], () => processes.size),
      ),
    });
    const first = operations[(events[0] as number) >> 1]?.begins as Moment;
    for (const event of events) {
      const { begins, ends, invoke, end, text, line } = operations[event >> 1] as Operation;
      const [record, at] = (event & 1) === 0 ? [invoke, begins] : [end as Json, ends as Moment];
      const lane = lanes[event >> 1] as number;
      if (lane > 0) record['process'] = `${String(record['process'])}/${lane + 1}`;
      record['time'] = this.#nanoseconds(at, first);
      this.#sink.record(record, text, line);
    }
    for (const note of notes) this.#sink.note(note);
  }

  #nanoseconds(at: Moment, first: Moment): number {
    return sinceFirst(at, first) * this.#times.tick(first);
  }

  #refuse({ text, line }: Place, why: string): never {
    return this.#sink.refuse(why, text, line);
  }
}

function isBefore(a: Moment | undefined, b: Moment | undefined): boolean {
  return a !== undefined && b !== undefined && compareMoments(a, b) < 0;
}
