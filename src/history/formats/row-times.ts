/** Parses the times in rows, including their unit and the end time that a duration implies. */
import { type Columns, type Field, unitOf } from './fields.ts';
import { type Shown, beginOf, inRound } from './day-clock.ts';
import type { Place } from './in-time.ts';
import {
  type Moment,
  isUnclearDay,
  later,
  momentOf,
  nanosecondsOf,
  passed,
  roundOf,
  slashDay,
  spanOf,
} from './moments.ts';
import type { RecordSink } from './record-sink.ts';
import { type Cells, shown, worded } from './row-record.ts';

/** A row with its source location. */
export interface Timed extends Place {
  readonly of: Cells;
}

export class RowTimes {
  readonly #sink: RecordSink;
  /** The first date that was written with slashes. */
  #day: string | undefined;
  #dated = false;
  /** The first time of day, the period after which that clock wraps, and whether any other time is far from it. */
  #shown: Moment | undefined;
  #round = 0;
  #isFar = false;
  /** The units of times and durations, if known. */
  #unit: string | undefined;
  #durationUnit: string | undefined;

  constructor(sink: RecordSink) {
    this.#sink = sink;
  }

  /** Takes the units from the column names, if they contain any. */
  named(names: readonly string[], { start, time, duration }: Columns): void {
    this.#unit = unitOf(names[start ?? time ?? -1] ?? '');
    this.#durationUnit = unitOf(names[duration ?? -1] ?? '');
  }

  /** Parses a time field of a row, or returns undefined if it is empty. */
  of(row: Timed, field: Field): Moment | undefined {
    const cell = withDate(row.of(field), row.of('date'));
    if (cell === null) return undefined;
    this.#dated ||= typeof cell === 'string' && cell.includes(':');
    const day = slashDay(cell);
    // If all rows have the same date, it does not matter which number is the month.
    if (day !== undefined && day !== (this.#day ??= day) && [day, this.#day].some(isUnclearDay))
      this.#refuse(
        row,
        `the ${field} is ${shown(cell)} and an earlier date is ${this.#day}, so the month is ambiguous. Save dates as 2026-03-01.`,
      );
    const at =
      momentOf(cell) ??
      this.#refuse(
        row,
        `the ${field} is ${shown(cell)}; expected a number, or a date with a time.`,
      );
    const round = roundOf(cell);
    if (round > 0) {
      this.#round = Math.max(round, this.#round);
      this.#isFar ||= Math.abs(passed((this.#shown ??= at), at)) > 0.4 * round;
    }
    return at;
  }

  /** Whether the times of day are so far apart that all rows are needed to interpret them. */
  get isUnsure(): boolean {
    return this.#isFar;
  }

  /** Returns a function that corrects times for a clock wraparound, or undefined if there was none. */
  anew(rows: readonly Shown[]): ((at: Moment) => Moment) | undefined {
    const round = this.#round;
    const first = this.#isFar ? beginOf(rows, round) : undefined;
    const next = round > 3600e9 ? 'day' : 'hour';
    if (typeof first === 'object')
      return this.#refuse(
        first,
        `the times jump backward, which may or may not be the next ${next}. Save them with their dates, as in 2026-03-01 09:05:00.5.`,
      );
    if (first === undefined) return undefined;
    this.#sink.note(`the clock wraps around: earlier times are assigned to the next ${next}`);
    return (at) => inRound(at, first, round);
  }

  /**
   * Computes the end time from a duration. Start times and durations often have different units, so the column names
   * must specify them.
   */
  endOf(begins: Moment, row: Timed): Moment | undefined {
    const told = row.of('duration');
    // The cell is a placeholder such as a dash or `n/a`.
    if (told === null || !/\d/.test(worded(told))) return undefined;
    const [span, number, tick] = [spanOf(told), Number(told), this.tick(begins)];
    if (span === undefined && Number.isNaN(number))
      this.#refuse(row, `the duration is ${shown(told)}; expected a number with an optional unit.`);
    const ask = (what: string, example: string): never =>
      this.#refuse(
        row,
        `the ${what}, but its unit is unknown. Add the unit to the column name, as in ${example}.`,
      );
    const known = span !== undefined || this.#durationUnit !== undefined;
    const since = Number(begins.whole) * tick > 1e18;
    if (!known && (this.#dated || this.#unit !== undefined || (since && tick !== 1e6)))
      ask(`duration is ${number}`, 'latency_ms');
    if (known && !this.#dated && this.#unit === undefined && !since)
      ask(`start is ${worded(row.of('start'))}`, 'start_ms');
    if (!known) return later(begins, number);
    return later(begins, (span ?? number * nanosecondsOf(this.#durationUnit, begins)) / tick);
  }

  /**
   * Returns the length of one time unit in nanoseconds, inferred from the first time. Dates are always in nanoseconds.
   */
  tick(first: Moment): number {
    return this.#dated ? 1 : nanosecondsOf(this.#unit, first);
  }

  #refuse({ text, line }: Place, why: string): never {
    return this.#sink.refuse(why, text, line);
  }
}

/** Prepends the date to a time of day if it has its own column. */
function withDate(time: unknown, date: unknown): unknown {
  if (date === null || roundOf(time) === 0) return time;
  return `${worded(date).replace(/[T ].*$/, '')} ${time}`;
}
