/**
 * Maps event objects from other programs, such as `{"client":0,"op":"write",…}`, to standard fields using `--map` or
 * else their names. Events that already use Jepsen's names pass through unchanged.
 */
import { isMicros } from '../normalize/customs.ts';
import {
  type ColumnMap,
  type Columns,
  columnsIn,
  columnsOf,
  placeOf,
  speaksOtherwise,
  toldMap,
} from './fields.ts';
import type { RecordSink } from './record-sink.ts';
import { Rows } from './rows.ts';
import { SeveralRuns } from './several-runs.ts';
import { type ToldCall, callOf, withCall } from './told-call.ts';
import { typeOf } from './words.ts';

type Json = Record<string, unknown>;

export class NamedFields {
  /** The destination of the events. */
  readonly sink: RecordSink;
  readonly runs = new SeveralRuns();
  readonly #map: ColumnMap | undefined;
  readonly rows: Rows;
  /** The resolved columns, keyed by a record's field names. There are only a few distinct layouts. */
  readonly #columns = new Map<string, Columns>();
  /** The fields in `--map` that no record has had yet. */
  readonly #unmet: Set<string>;
  /** The field names of the first record. */
  #names: readonly string[] = [];
  /** The inferred field assignments, in `--map` syntax. */
  readonly #told = new Set<string>();
  /** Whether the file uses the standard names, as determined by its first record. */
  #ours: boolean | undefined;

  constructor(sink: RecordSink, map: ColumnMap | undefined) {
    this.sink = sink;
    this.#map = map;
    this.#unmet = new Set(columnsIn(map ?? {}).map(([field]) => field));
    this.rows = new Rows(sink, map);
  }

  /** Consumes an event from a Jepsen log, whose fields are positional. */
  logged(record: Json, text: string, line: number): void {
    const f = this.rows.called.get(record['f']);
    this.sink.record(f === undefined ? record : { ...record, f }, text, line);
  }

  /** Returns whether the object is an event. A completion may omit the operation name. */
  isEvent(record: Json): boolean {
    const names = Object.keys(record);
    if (this.#map !== undefined)
      return columnsIn(this.#map).some(([, name]) => placeOf(name, names) !== -1);
    if (isMicros(record['value'])) return true;
    const values = Object.values(record);
    const columns = columnsOf(names, {}, { values, isLater: this.count > 0 });
    if (typeof columns === 'string') return false;
    return columns.f !== undefined || typeOf(values[columns.type ?? -1]) !== undefined;
  }

  /** The number of events consumed. */
  count = 0;

  record(record: Json, text: string, line: number): void {
    this.count++;
    this.#ours ??= this.#map === undefined && hasOurNames(record);
    if (this.#ours) return this.sink.record(record, text, line);
    const names = Object.keys(record);
    const form = names.join('\n');
    let columns = this.#columns.get(form);
    if (columns === undefined) {
      columns = this.#columnsOf(record, text, line);
      this.#columns.set(form, columns);
    }
    const values = Object.values(record);
    if (this.runs.isBack(columns, values)) this.refuseRuns(text, line);
    const call = callAmong(columns, values, names);
    if (call === undefined) return this.rows.take(columns, values, text, line);
    this.rows.take(...withCall(columns, values, call), text, line);
  }

  refuseRuns(text: string, line: number): never {
    return this.sink.refuse(
      'its lists may be separate runs or contain more than operations: save the operations of one run as a single list in its own file.',
      text,
      line,
    );
  }

  finish(): void {
    const [field = ''] = this.#unmet;
    const name = this.#map?.[field];
    if (name !== undefined)
      this.sink.refuse(
        `there is no field "${name}" for --map ${field}=${name}; the fields are ${this.#names.join(', ')}.`,
        '',
        1,
      );
    if (this.#told.size > 0)
      this.sink.note(
        `fields: ${[...this.#told].join(',')} (inferred from their names; override with --map)`,
      );
    this.rows.finish();
  }

  #columnsOf(record: Json, text: string, line: number): Columns {
    const names = Object.keys(record);
    const map = this.#map ?? {};
    // A field that this event lacks may be present in others.
    const there = columnsIn(map).filter(([, name]) => placeOf(name, names) !== -1);
    for (const [field] of there) this.#unmet.delete(field);
    const first = this.#columns.size === 0;
    if (first) this.#names = names;
    if (first && names.includes('valid?'))
      this.sink.refuse(
        "this is the output of a Jepsen checker, not a history: pass that test's history.edn instead.",
        text,
        line,
      );
    const values = Object.values(record);
    const txn = names[values.findIndex(isMicros)];
    const told = { ...(txn !== undefined && { value: txn }), ...Object.fromEntries(there) };
    const columns = columnsOf(names, told, { values, isLater: !first || txn !== undefined });
    if (typeof columns === 'string') return this.sink.refuse(columns, text, line);
    if (first) this.rows.named(names, columns);
    if (this.#map === undefined) for (const one of toldMap(columns, names)) this.#told.add(one);
    return columns;
  }
}

/** Recognizes an operation name with an argument list, or a transaction without a name. */
function callAmong(
  { f = -1, value = -1 }: Columns,
  values: readonly unknown[],
  names: readonly string[],
): ToldCall | undefined {
  const [name, given] = [values[f], values[value]];
  if (f === -1 && isMicros(given)) return { f: 'txn', value: given };
  const listed = Array.isArray(given) && /^(?:args|arguments)$/i.test(names[value] ?? '');
  return listed && typeof name === 'string' ? callOf(name, given) : undefined;
}

/** Returns whether the record uses the standard field names, or has no other recognizable ones. */
export function hasOurNames(record: Json): boolean {
  const { process, type, f, time } = record;
  const names = Object.keys(record);
  if (typeOf(type) === undefined || (typeof time === 'string' && !/^\d+$/.test(time))) return false;
  if (process !== undefined && f !== undefined) return !speaksOtherwise(names);
  return typeof columnsOf(names, {}) === 'string';
}
