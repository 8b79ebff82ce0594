/**
 * Maps event objects from other programs, such as `{"client":0,"op":"write",…}`, to standard fields using `--map` or
 * else their names. Events that already use Jepsen's names pass through unchanged.
 */
import { shellQuote } from '../../../base/shell-quote.ts';
import { isMicros } from '../../conventions/value-forms.ts';
import {
  type ColumnMap,
  type FieldColumns,
  mappedColumns,
  resolveColumns,
  findColumn,
  hasNonstandardNames,
  formatColumnMap,
} from '../rows/fields.ts';
import type { Json, RecordSink } from '../../formats/record-sink.ts';
import { jsonRecord } from './json-events.ts';
import { withNamedMicros } from './named-micros.ts';
import { Rows } from '../rows/rows.ts';
import { MultipleRunDetector } from '../rows/multiple-runs.ts';
import { type ParsedCall, fromArguments, withCall } from '../rows/call-syntax.ts';
import { translateCell } from '../rows/value-map.ts';
import { parseEventType } from '../../conventions/vocabulary.ts';

export class NamedFields {
  /** The sink that receives the events once their fields have standard names. */
  readonly sink: RecordSink;
  readonly runs = new MultipleRunDetector();
  readonly #map: ColumnMap | undefined;
  readonly rows: Rows;
  /** A cache of the field mapping for each distinct set of field names. Most files have only a few such sets. */
  readonly #columns = new Map<string, FieldColumns>();
  /** The field names of all records and their micro-operations. */
  readonly #names = new Set<string>();
  /** The paths of the nested objects whose fields are the event's own. */
  readonly #containers = new Set<string>();
  /** The path of `--map events=PATH`, and whether a list had it. */
  readonly eventsPath: string | undefined;
  hasEventsPath = false;
  /**
   * The first list of micro-operations and the clients so far. It becomes null once something shows that such lists are
   * transactions rather than all operations of a client.
   */
  #doubtfulList: { name: string; text: string; line: number } | null | undefined;
  readonly #clients = new Set<unknown>();
  /**
   * The mappings from event fields to the file's field names that were inferred, in `--map` syntax, for a note to the
   * user.
   */
  readonly #inferred = new Set<string>();
  /** Whether the file uses Jepsen's field names, as determined by its first record. */
  isStandard: boolean | undefined;

  constructor(sink: RecordSink, map: ColumnMap | undefined) {
    this.sink = sink;
    const { events, ...others } = map ?? {};
    this.eventsPath = events?.replace(/^\./, '').replaceAll(/\[(\d+)\]/g, '.$1');
    this.#map = Object.keys(others).length === 0 ? undefined : others;
    for (const [, column] of mappedColumns(others))
      for (const { index } of column.matchAll(/\./g)) this.#containers.add(column.slice(0, index));
    this.rows = new Rows(sink, map);
  }

  /** Consumes an event from a Jepsen log, whose fields are positional. */
  logged(record: Json, text: string, line: number): void {
    const { valueMap } = this.rows;
    for (const field of valueMap.keys())
      if (field in record) record[field] = translateCell(valueMap, field, record[field]);
    this.sink.record(record, text, line);
  }

  fromJson(json: Json): Json {
    return jsonRecord(json, this.#containers);
  }

  withMicros(record: Json): Json {
    return withNamedMicros(record, this.#map);
  }

  /** Unlike `isEvent`, this accepts Jepsen's events that lack a process or an operation. */
  mayBeFirstEvent(record: Json): boolean {
    return hasStandardNames(record) || this.isEvent(record);
  }

  /** Returns whether the object is an event. A completion may omit the operation name. */
  isEvent(record: Json): boolean {
    if (Object.values(this.withMicros(record)).some(isMicros)) return true;
    const names = Object.keys(record);
    if (this.#map !== undefined && mappedColumns(this.#map).length > 0)
      return mappedColumns(this.#map).some(([, name]) => findColumn(name, names) !== -1);
    const values = Object.values(record);
    const columns = resolveColumns(names, {}, { values, mayOmitOperation: this.count > 0 });
    if (typeof columns === 'string') return false;
    return columns.f !== undefined || parseEventType(values[columns.type ?? -1]) !== undefined;
  }

  /** The number of events consumed. */
  count = 0;

  record(original: Json, text: string, line: number): void {
    const record = withNamedMicros(original, this.#map, this.#names);
    this.count++;
    this.isStandard ??= this.#map === undefined && hasStandardNames(record);
    if (this.isStandard) return this.sink.record(record, text, line);
    const names = Object.keys(record);
    const layoutKey = names.join('\n');
    let columns = this.#columns.get(layoutKey);
    if (columns === undefined) {
      columns = this.#resolveColumns(record, text, line);
      this.#columns.set(layoutKey, columns);
    }
    const values = Object.values(record);
    if (this.runs.goesBackInTime(columns, values)) this.rejectMultipleRuns(text, line);
    if (record !== original) this.#observeList(columns, names, values, { text, line });
    const call = findCall(columns, values, names);
    if (call === undefined) return this.rows.take(columns, values, text, line, names);
    this.rows.take(...withCall(columns, values, call), text, line, names);
  }

  #observeList(
    { process = -1, value = -1, txn, type, start }: FieldColumns,
    names: readonly string[],
    values: readonly unknown[],
    location: { text: string; line: number },
  ): void {
    const name = names[value] ?? '';
    const isBare = [txn, type, start].every((at) => at === undefined);
    const isNewClient = this.#clients.size < this.#clients.add(values[process]).size;
    const isNamed =
      this.#map?.['value'] !== undefined || /txn|transaction|mops|micro|^value$/i.test(name);
    const isPerClient =
      isBare && isNewClient && process !== -1 && !/id$/i.test(names[process] ?? '');
    if (isNamed || (this.count > 1 && !isPerClient)) this.#doubtfulList = null;
    else if (this.#doubtfulList === undefined) this.#doubtfulList = { name, ...location };
  }

  /** `lists` are those among which `--map events=PATH` can select. */
  rejectMultipleRuns(
    text: string,
    line: number,
    lists: readonly { path: readonly string[] }[] = [],
  ): never {
    const paths = lists.map(({ path }) => shellQuote(path.join('.')));
    const others =
      paths.length > 1
        ? ` (or ${paths.slice(1, 6).join(', ')}${paths.length > 6 ? ', …' : ''})`
        : '';
    const advice = `select one with --map events=${paths[0]}${others}`;
    if (this.eventsPath !== undefined && !this.hasEventsPath)
      this.sink.reject(
        `there is no list of operations at "${this.eventsPath}"${paths.length > 0 ? `: ${advice}` : ''}.`,
        text,
        line,
      );
    return this.sink.reject(
      `the file has several lists of operations, which may be separate runs: ${paths.length > 0 ? `${advice}, or ` : ''}save the operations of one run as a single list in its own file.`,
      text,
      line,
    );
  }

  finish(): void {
    if (this.eventsPath !== undefined && !this.hasEventsPath) this.rejectMultipleRuns('', 1);
    const names = [...this.#names];
    for (const [field, name] of mappedColumns(this.#map ?? {}))
      if (findColumn(name, names) === -1)
        this.sink.reject(
          `there is no field "${name}" for --map ${field}=${name}; the fields are ${names.join(', ')}.`,
          '',
          1,
        );
    const { name, text = '', line = 1 } = this.#doubtfulList ?? {};
    if (name !== undefined)
      this.sink.reject(
        `the operations in ${name} have neither times nor event types. If each such list is one transaction, use --map value=${name}. Otherwise, name their fields with --map process=FIELD,start=FIELD,end=FIELD.`,
        text,
        line,
      );
    if (this.#inferred.size > 0)
      this.sink.note(
        `fields: ${[...this.#inferred].join(',')} (inferred from their names; override with --map)`,
      );
    this.rows.finish();
  }

  #resolveColumns(record: Json, text: string, line: number): FieldColumns {
    const names = Object.keys(record);
    const map = this.#map ?? {};
    // A field from `--map` may be missing in this event but present in others, so only the present ones are resolved.
    const presentMappings = mappedColumns(map).filter(([, name]) => findColumn(name, names) !== -1);
    for (const name of names) this.#names.add(name);
    const isFirstLayout = this.#columns.size === 0;
    if (isFirstLayout && names.includes('valid?'))
      this.sink.reject(
        "this is the output of a Jepsen checker, not a history: pass that test's history.edn instead.",
        text,
        line,
      );
    const values = Object.values(record);
    const txnField = names[values.findIndex(isMicros)];
    const effectiveMap = {
      ...(txnField !== undefined && { value: txnField }),
      ...Object.fromEntries(presentMappings),
      ...(map['ignore'] !== undefined && { ignore: map['ignore'] }),
    };
    const columns = resolveColumns(names, effectiveMap, {
      values,
      mayOmitOperation: !isFirstLayout,
      isTransaction: txnField !== undefined,
    });
    if (typeof columns === 'string') return this.sink.reject(columns, text, line);
    if (isFirstLayout) this.rows.named(names, columns);
    if (this.#map === undefined)
      for (const entry of formatColumnMap(columns, names)) this.#inferred.add(entry);
    return columns;
  }
}

/**
 * Recognizes a record that has an operation name and an `args` list, or micro-operations without an operation name.
 * Returns undefined for any other record.
 */
function findCall(
  { f = -1, value = -1 }: FieldColumns,
  values: readonly unknown[],
  names: readonly string[],
): ParsedCall | undefined {
  const name = values[f];
  const args = values[value];
  if (f === -1 && isMicros(args)) return { f: 'txn' };
  const hasArgumentList = Array.isArray(args) && /^(?:args|arguments)$/i.test(names[value] ?? '');
  return hasArgumentList && typeof name === 'string' ? fromArguments(name, args) : undefined;
}

/**
 * Returns whether an event record can be used without renaming its fields, because it has Jepsen's field names or no
 * recognizable alternatives.
 */
export function hasStandardNames(record: Json): boolean {
  const { process, type, f, time } = record;
  const names = Object.keys(record);
  if (parseEventType(type) === undefined || (typeof time === 'string' && !/^\d+$/.test(time)))
    return false;
  if (process !== undefined && f !== undefined) return !hasNonstandardNames(names);
  const columns = resolveColumns(names, {}, { values: Object.values(record) });
  if (typeof columns === 'string') return true;
  const lacksClient = [columns.process, columns.start, columns.txn].every((at) => at === undefined);
  return lacksClient && f !== undefined && !hasNonstandardNames(names);
}
