/**
 * Reads events written as JSON arrays or Python tuples, such as `[(0, 'invoke', 'write', 1), …]`, in one list or one
 * per line.
 */
import { type ColumnMap, type Columns, columnsIn, numbered } from './fields.ts';
import { parsePrinted } from './printed.ts';
import type { RecordSink } from './record-sink.ts';
import { Rows } from './rows.ts';
import { typeOf } from './words.ts';

/** Returns whether the text starts with a flat list that contains an event type. */
export function isListRows(begin: string): boolean {
  const [, row = ''] = /^\[?\s*[[(]([^[\](){}:]*)/.exec(begin) ?? [];
  return row.split(',').some((cell) => /^\s*(['"])\w+\1\s*$/.test(cell) && isType(cell));
}

function isType(cell: string): boolean {
  return typeOf(cell.replaceAll(/['"]/g, '')) !== undefined;
}

/** Parses a whole text. */
export function readLists(text: string, sink: RecordSink, map: ColumnMap = {}): void {
  const rows = new Rows(sink, map);
  const all = listsIn(text, sink);
  const [first] = all;
  const lists = all.length === 1 && Array.isArray(first) && Array.isArray(first[0]) ? first : all;
  for (const [i, list] of lists.entries()) {
    const columns = Array.isArray(list) ? columnsOf(list, map) : undefined;
    if (columns === undefined)
      return sink.refuse(
        'expected an event such as [0, "invoke", "write", 1]. For another layout, use --map process=1,type=2,f=3,value=4.',
        JSON.stringify(list),
        i + 1,
      );
    rows.take(columns, list as unknown[], JSON.stringify(list), i + 1);
  }
  rows.finish();
}

function listsIn(text: string, sink: RecordSink): unknown[] {
  try {
    return parsePrinted(`[${text}]`) as unknown[];
  } catch (error) {
    return sink.refuse(`${(error as Error).message}.`, text, 1);
  }
}

/** Returns the layout from `--map`, or else the default of process, type, operation, optional key and value. */
function columnsOf(list: readonly unknown[], map: ColumnMap): Columns | undefined {
  const told = columnsIn(map).map(([f, at]) => [f, numbered(at, list.length)]);
  if (told.length > 0) return Object.fromEntries(told) as Columns;
  if (typeOf(list[1]) === undefined || typeof list[2] !== 'string' || list.length > 5)
    return undefined;
  const value = list.length === 5 ? { key: 3, value: 4 } : { value: 3 };
  return { process: 0, type: 1, f: 2, ...value, isJepsens: true };
}
