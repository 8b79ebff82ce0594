/** Selects the columnar reader for a file of another tool. */
import { ColumnBuilder } from '../../columnar/column-builder.ts';
import type { EventPicker } from '../../columnar/event-picker.ts';
import type { EventReader } from '../../columnar/event-reader.ts';
import { JsonlReader } from '../../columnar/jsonl-reader.ts';
import type { TxnBuilder } from '../../columnar/txn-builder.ts';
import { parseRecord } from '../../formats/json-record.ts';
import type { Independent } from '../../independent.ts';
import type { TimeoutPolicy } from '../../timed-out.ts';
import { CsvEvents } from '../readers/csv-events.ts';
import { detectFileFormat, isNativeJson } from '../readers/sniff.ts';
import { hasFence } from '../readers/fences.ts';
import { readPreamble } from '../readers/surrounding-text.ts';
import type { ColumnMap } from '../rows/fields.ts';
import { createValueMap } from '../rows/value-map.ts';
import { FormReader } from './form-reader.ts';
import { JsonRowReader } from './json-row-reader.ts';
import { LogReader } from './log-reader.ts';
import { TableReader } from './table-reader.ts';

interface ColumnarImport {
  readonly independent?: Independent | undefined;
  readonly map?: ColumnMap | undefined;
  readonly timedOut?: TimeoutPolicy | undefined;
  readonly rows?: number;
  /** The builder that receives the transactions, if the history is transactional. */
  readonly columns: TxnBuilder | undefined;
  readonly picker: EventPicker | undefined;
}

const DEFAULT_BUFFERED_ROWS = 1_000_000;
const READERS = { jsonl: JsonlReader, edn: FormReader, json: FormReader, log: LogReader } as const;

/** Returns the reader for a file that starts with `prefix`, or undefined if the file needs the general reader. */
export function createColumnarImport(
  path: string,
  prefix: string,
  {
    independent,
    map,
    timedOut,
    rows: capacity = DEFAULT_BUFFERED_ROWS,
    columns,
    picker,
  }: ColumnarImport,
): EventReader | undefined {
  // The templates of the columnar readers copy keys and values without translating them.
  if ([...createValueMap(map ?? {}).keys()].some((field) => field !== 'f')) return undefined;
  const start = prefix.slice(0, 4096);
  // After a hermes header, the fields are fixed, so no text can state an initial value.
  const hasHeader = parseRecord(prefix.split('\n', 1).join())?.['hermes'] === 1;
  if (!hasHeader && (hasFence(start) || readPreamble(start).length > 0)) return undefined;
  const format = detectFileFormat(path, start, map);
  const builder = new ColumnBuilder({ external: format !== 'jsonl', independent, timedOut });
  const hasCustomFieldNames = format === 'json' && (map !== undefined || !isNativeJson(prefix));
  // Transactions in tables are rare, so they are left to the general reader.
  if (format === 'csv' || hasCustomFieldNames) {
    if (columns !== undefined) return undefined;
    if (hasCustomFieldNames) return new JsonRowReader(builder, picker, { map, capacity });
    return new TableReader(builder, picker, {
      table: (sink) => new CsvEvents(sink, map),
      capacity,
    });
  }
  if (!(format in READERS) || map !== undefined) return undefined;
  const Reader = READERS[format as keyof typeof READERS];
  const notation = format.startsWith('json') ? 'json' : 'edn';
  return new Reader({ notation, builder, columns, picker });
}
