/**
 * Maps event objects from other programs, such as `{"client":0,"op":"write",…}`, to standard fields using `--map` or
 * else their names. Events that already use Jepsen's names pass through unchanged.
 */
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
  /** The fields that `--map` names but that no record has contained so far. */
  readonly #unseenFields: Set<string>;
  /** The field names of the first record. */
  #names: readonly string[] = [];
  /**
   * The mappings from event fields to the file's field names that were inferred, in `--map` syntax, for a note to the
   * user.
   */
  readonly #inferred = new Set<string>();
  /** Whether the file uses Jepsen's field names, as determined by its first record. */
  isStandard: boolean | undefined;

  constructor(sink: RecordSink, map: ColumnMap | undefined) {
    this.sink = sink;
    this.#map = map;
    this.#unseenFields = new Set(mappedColumns(map ?? {}).map(([field]) => field));
    this.rows = new Rows(sink, map);
  }

  /** Consumes an event from a Jepsen log, whose fields are positional. */
  logged(record: Json, text: string, line: number): void {
    const { valueMap } = this.rows;
    for (const field of valueMap.keys())
      if (field in record) record[field] = translateCell(valueMap, field, record[field]);
    this.sink.record(record, text, line);
  }

  /** Returns whether the object is an event. A completion may omit the operation name. */
  isEvent(record: Json): boolean {
    const names = Object.keys(record);
    if (this.#map !== undefined && mappedColumns(this.#map).length > 0)
      return mappedColumns(this.#map).some(([, name]) => findColumn(name, names) !== -1);
    if (isMicros(record['value'])) return true;
    const values = Object.values(record);
    const columns = resolveColumns(names, {}, { values, mayOmitOperation: this.count > 0 });
    if (typeof columns === 'string') return false;
    return columns.f !== undefined || parseEventType(values[columns.type ?? -1]) !== undefined;
  }

  /** The number of events consumed. */
  count = 0;

  record(record: Json, text: string, line: number): void {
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
    const call = findCall(columns, values, names);
    if (call === undefined) return this.rows.take(columns, values, text, line, names);
    this.rows.take(...withCall(columns, values, call), text, line, names);
  }

  rejectMultipleRuns(text: string, line: number): never {
    return this.sink.reject(
      'the file has several lists, which may be separate runs or contain more than operations: save the operations of one run as a single list in its own file.',
      text,
      line,
    );
  }

  finish(): void {
    const [field = ''] = this.#unseenFields;
    const name = this.#map?.[field];
    if (name !== undefined)
      this.sink.reject(
        `there is no field "${name}" for --map ${field}=${name}; the fields are ${this.#names.join(', ')}.`,
        '',
        1,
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
    for (const [field] of presentMappings) this.#unseenFields.delete(field);
    const isFirstLayout = this.#columns.size === 0;
    if (isFirstLayout) this.#names = names;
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
      mayOmitOperation: !isFirstLayout || txnField !== undefined,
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
  if (f === -1 && isMicros(args)) return { f: 'txn', value: args };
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
