/**
 * Reads events written as JSON arrays or Python tuples, such as `[(0, 'invoke', 'write', 1), …]`, in one list or one
 * per line.
 */
import { type ColumnMap, type FieldColumns, mappedColumns, columnIndex } from '../rows/fields.ts';
import { parsePrinted } from '../rows/printed.ts';
import type { RecordSink } from '../../formats/record-sink.ts';
import { Rows } from '../rows/rows.ts';
import { parseEventType } from '../../conventions/vocabulary.ts';

/** Returns whether the text starts with a flat list that contains an event type. */
export function isListRows(prefix: string): boolean {
  const [, row = ''] = /^\[?\s*[[(]([^[\](){}:]*)/.exec(prefix) ?? [];
  return row.split(',').some((cell) => /^\s*(['"])\w+\1\s*$/.test(cell) && isType(cell));
}

function isType(cell: string): boolean {
  return parseEventType(cell.replaceAll(/['"]/g, '')) !== undefined;
}

/** Parses the whole text of a history whose events are lists or tuples. */
export function readLists(text: string, sink: RecordSink, map: ColumnMap = {}): void {
  const rows = new Rows(sink, map);
  const parsed = parseLists(text, sink);
  const [first] = parsed;
  const lists =
    parsed.length === 1 && Array.isArray(first) && Array.isArray(first[0]) ? first : parsed;
  for (const [i, list] of lists.entries()) {
    const columns = Array.isArray(list) ? listLayout(list, map) : undefined;
    if (columns === undefined)
      return sink.reject(
        'expected an event such as [0, "invoke", "write", 1]. For another layout, use --map process=1,type=2,f=3,value=4.',
        JSON.stringify(list),
        i + 1,
      );
    rows.take(columns, list as unknown[], JSON.stringify(list), i + 1);
  }
  rows.finish();
}

function parseLists(text: string, sink: RecordSink): unknown[] {
  try {
    return parsePrinted(`[${text}]`) as unknown[];
  } catch (error) {
    return sink.reject(`${(error as Error).message}.`, text, 1);
  }
}

/**
 * Returns the positions of the event fields in a list. They come from `--map`, and otherwise the order is process,
 * type, operation, optional key and value.
 */
function listLayout(list: readonly unknown[], map: ColumnMap): FieldColumns | undefined {
  const mapped = mappedColumns(map).map(([f, at]) => [f, columnIndex(at, list.length)]);
  if (mapped.length > 0) return Object.fromEntries(mapped) as FieldColumns;
  if (parseEventType(list[1]) === undefined || typeof list[2] !== 'string' || list.length > 5)
    return undefined;
  const valueColumns = list.length === 5 ? { key: 3, value: 4 } : { value: 3 };
  return { process: 0, type: 1, f: 2, ...valueColumns, hasJepsenNames: true };
}
