/** Rows of a table, or JSON objects with names of their own, as events: one per row, or both ends of an operation. */
import { plural } from '../../base/figures.ts';
import { type ColumnMap, type Columns, type Field, isTruth, operationsIn } from './fields.ts';
import type { Operation, Place, Row } from './in-time.ts';
import { type Moment, compareMoments } from './moments.ts';
import type { RecordSink } from './record-sink.ts';
import {
  ASKING,
  type Cells,
  ERROR,
  FAILURE,
  NO_ERROR,
  type Told,
  answer,
  askedOf,
  common,
  isAbsence,
  isOutcome,
  shown,
  toldBy,
  worded,
} from './row-record.ts';
import { RowHabits, isAnswered } from './row-habits.ts';
import { RowOrder } from './row-order.ts';
import { RowRuns } from './row-runs.ts';
import { RowTimes, type Timed } from './row-times.ts';
import { callIn, withCall } from './told-call.ts';
import { nameOf, outcomeOf } from './words.ts';

type Json = Record<string, unknown>;

/** How programs say that an operation has not ended: never, or before it began. */
const NEVER = /^9223372036854775807$/;
const NO_END = /^(?:0|-1|(?:0001|1970)-01-01[T ]00:00:00.*)$/;

/** Other words for an end say that it is over, and not how it went. */
const SUCCESS = /^:?(?:ok|success|true|2\d\d$)/i;

const SUM = /^(?:(?:grand )?total|sum|average):?$/i;

interface Given extends Timed, Told {
  readonly cells: readonly unknown[];
}

/** Takes rows; hands on their events at the end, since only then their order is known. */
export class Rows {
  readonly #sink: RecordSink;
  /** Operations, by what the rows call them. */
  readonly called: ReadonlyMap<unknown, string>;
  /** Somebody said which column holds the answers. */
  readonly #isTold: boolean;
  readonly #times: RowTimes;
  readonly #order: RowOrder;
  /** What each process does: its ends may not say that again. */
  readonly #doing = new Map<unknown, unknown>();
  #isJepsens = false;
  /** Rows may be steps of transactions. */
  #hasSteps = false;
  /** 1 and 0 say whether it succeeded. */
  #truth = false;
  /** Operations that were taken; those of nobody known; those that say in their own way that they did not end. */
  #count = 0;
  #alone = 0;
  endless = 0;
  /** How the first operation that was told as a call was taken. */
  #call: string | undefined;
  /** What a field that was not taken says of a failure. */
  #failed: string | undefined;
  readonly #habits = new RowHabits();
  readonly runs = new RowRuns();

  constructor(sink: RecordSink, map: ColumnMap = {}) {
    this.#sink = sink;
    this.#times = new RowTimes(sink);
    this.#order = new RowOrder(sink, this.#times);
    this.called = operationsIn(map);
    this.#isTold = 'result' in map;
  }

  /** Names of the columns; that of a time may tell its unit. */
  named(names: readonly string[], columns: Columns): void {
    const { type, outcome } = columns;
    this.#truth = isTruth(names[outcome ?? type ?? -1] ?? '');
    this.runs.named(names, columns);
    this.#times.named(names, columns);
  }

  /** `cells`: values; null where there is nothing. */
  take(columns: Columns, cells: readonly unknown[], text: string, line: number): void {
    const name = cells[columns.f ?? -1];
    const call = this.called.has(name) ? undefined : callIn(name);
    const given = cells[columns.value ?? -1] ?? null;
    // `write value` beside a value is a name.
    if (call !== undefined && (given === null || given === (call.value ?? given))) {
      this.#call ??= `operations are told as calls: ${shown(name)} is taken as ${Object.entries(
        call,
      )
        .map(([field, told]) => `${field}=${worded(told)}`)
        .join(',')}; --map read=NAME if it is a name`;
      return this.take(...withCall(columns, cells, call), text, line);
    }
    const who = cells[columns.process ?? -1];
    const cell: unknown = name ?? (isEnd(columns, cells) ? this.#doing.get(who) : null) ?? null;
    const f = this.called.get(String(cell)) ?? (typeof cell === 'string' ? nameOf(cell) : cell);
    if (cell !== null) this.#doing.set(who, cell);
    const own = columns.process === undefined && columns.start !== undefined;
    const number = this.#count++;
    const of: Cells = (field) => {
      const at = columns[field];
      if (field === 'f') return f;
      if (field === 'process' && own) return number;
      const cell = at === undefined ? null : (cells[at] ?? null);
      // Clients may number their transactions each for itself.
      if (field === 'txn' && cell !== null)
        return { name: JSON.stringify([who, cell]), row: number };
      return field === 'error' && NO_ERROR.test(worded(cell)) ? null : cell;
    };
    const row = { of, isAbsent: isAbsence(of), cells, columns, text, line };
    this.#isJepsens ||= columns.isJepsens === true;
    if (own) this.#alone++;
    this.#hasSteps ||= columns.txn !== undefined && f !== 'txn';
    const isNamed = f !== null && typeof f !== 'number' && f !== 'true' && f !== 'false';
    // Sums and remarks below a table say neither what was done nor when, or are called so.
    if (!isNamed && of('type') === null && (of('start') === null || SUM.test(String(cells[0]))))
      return this.#sink.note(`line ${line} holds no operation and was left out`);
    if (!isNamed && f !== null)
      this.#refuse(row, `the operation is ${f}: say what that means, as in --map read=0,write=1.`);
    this.runs.look(of('run'));
    if (columns.start === undefined) this.#event(row);
    else this.#operation(row);
  }

  /** What the last row held, which is forgotten here: for whoever puts events in order without this. */
  handOn(): Row | Operation | undefined {
    return this.#order.events.pop() ?? this.#order.operations.pop();
  }

  /** Does it take all rows to say what some of them mean? */
  get isUnsure(): boolean {
    const { several } = this.runs;
    return this.#hasSteps || this.#habits.isUnsure || this.#times.isUnsure || several !== undefined;
  }

  /** Nanoseconds that a time counts, by the first of them. */
  tick(first: Moment): number {
    return this.#times.tick(first);
  }

  /** Was a read answered so far, so that one without an answer says that nothing was there? */
  get answered(): boolean {
    return this.#habits.answered && !this.#isJepsens;
  }

  finish(): void {
    for (const note of this.#habits.settle()) this.#sink.note(note);
    if (this.answered) this.#sink.answered();
    const { idle } = this.#habits;
    if (idle !== undefined)
      this.#refuse(idle, 'no write has a value: say which field holds it with --map value=FIELD.');
    for (const note of [this.#call, this.#failed]) if (note !== undefined) this.#sink.note(note);
    if (this.#alone > 0)
      this.#sink.note('no client is named: each operation is taken as that of a client of its own');
    if (this.endless > 0)
      this.#sink.note(
        `${plural(this.endless, 'operation')} without an end (0, −1, or the first or last moment that there is stands for it)`,
      );
    this.#order.finish(this.runs.several);
  }

  #refuse({ text, line }: Place, why: string): never {
    return this.#sink.refuse(why, text, line);
  }

  /** What an event is; where its end and its outcome stand apart, the outcome. */
  #type(row: Given): string | undefined {
    if (row.isAbsent) return 'ok';
    const type = this.#word(row, 'type');
    return type === 'invoke' ? type : (this.#word(row, 'outcome') ?? type);
  }

  #look(record: Json, row: Given): void {
    const { of, isAbsent, columns } = row;
    if (columns.unsure?.has('key') === true) this.#habits.lookAtKey(record);
    const answers = columns.result !== undefined && !isOutcome(of('result'), of('value'));
    this.#habits.look(record, row, answers || isAbsent);
  }

  /** Does a field that was not taken say that the operation failed? */
  #lookAtOthers(end: Json, { cells, columns, line }: Given): void {
    const taken = Object.entries(columns).flatMap(([field, at]) =>
      field !== 'key' && columns.unsure?.has(field as Field) === true ? [] : [at],
    );
    const word = cells.find(
      (cell, i) => typeof cell === 'string' && FAILURE.test(cell) && !taken.includes(i),
    );
    if (word === undefined) return;
    end['type'] = 'info';
    this.#failed ??= `line ${line} says ${shown(word)} in a field that may tell something else: nobody knows whether such operations happened; --map type=FIELD if it tells`;
  }

  #lookAtAnswer(end: Json, of: Cells): void {
    const other = of('value');
    if (other !== null && other !== '' && !this.#isTold)
      this.#habits.lookAtAnswer(end, of('result'), other);
  }

  #word(row: Given, field: Field): string | undefined {
    const cell = row.of(field);
    if (cell === null) return undefined;
    return (
      outcomeOf(cell, this.#truth) ??
      (row.columns.unsure?.has(field) === true
        ? undefined
        : this.#refuse(
            row,
            `the type is ${shown(cell)}; expected invoke, ok, fail or info, or a word that says the same.`,
          ))
    );
  }

  #event(row: Given): void {
    const { of, text, line } = row;
    const isTyped = row.columns.type !== undefined;
    const told = isTyped ? this.#type(row) : 'ok';
    const isSure = told !== 'ok' || SUCCESS.test(worded(of('outcome') ?? of('type')));
    const type = isSure || !hasError(row) ? told : 'info';
    const index = of('index');
    const at = this.#times.of(row, 'time');
    const record = common(of, type);
    answer(record, row, type !== 'invoke');
    this.#lookAtAnswer(record, of);
    this.#look(record, row);
    if (index !== null) record['index'] = index;
    this.#order.events.push({ record, at, run: of('run'), text, line });
  }

  /** One row, two events; without an end nobody knows what became of it. */
  #operation(row: Given): void {
    const { of, columns, text, line } = row;
    const begins = this.#times.of(row, 'start') ?? this.#refuse(row, 'the start is missing.');
    let ends = this.#times.of(row, 'end') ?? this.#times.endOf(begins, row);
    const last = worded(of('end'));
    if (ends && (compareMoments(ends, begins) < 0 ? NO_END : NEVER).test(last)) {
      ends = undefined;
      this.endless++;
    }
    const f = String(of('f')).trim().toLowerCase();
    const told = this.#type(row) ?? toldBy(of('result'), f);
    const type = told ?? (hasError(row) ? 'info' : 'ok');
    const invoke = common(of, 'invoke');
    invoke['value'] = ASKING.has(f) ? null : askedOf(row);
    this.#look(invoke, row);
    const end = common(of, type);
    answer(end, row, true);
    this.#lookAtAnswer(end, of);
    this.#look(end, row);
    if (told === undefined && type === 'ok') {
      this.#habits.lookAtRemark(end);
      if (!isAnswered(end)) this.#lookAtOthers(end, row);
    }
    const code = (['type', 'outcome'] as const).find((field) => columns.unsure?.has(field));
    if (code !== undefined) this.#habits.lookAtCode(end, of(code));
    this.#order.operations.push({ begins, ends, run: of('run'), invoke, end, text, line });
  }
}

/** Was it told of an error? Who was, and of nothing else, does not know what happened. */
function hasError({ of, columns }: Given): boolean {
  const error = of('error');
  const isRemark = columns.unsure?.has('error') === true && !ERROR.test(worded(error));
  return error !== null && !isRemark;
}

/** Does a row tell the end of an operation, and not all of it? */
function isEnd({ start, type = -1 }: Columns, cells: readonly unknown[]): boolean {
  const told = cells[type] ?? null;
  return start === undefined && told !== null && outcomeOf(told) !== 'invoke';
}
