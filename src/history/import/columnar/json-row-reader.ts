/**
 * The columnar reader for JSON objects with custom field names, which are treated as the rows of a table. The objects
 * may be concatenated or in one array. Each row includes the whitespace and commas before its object.
 */
import type { ColumnMap } from '../rows/fields.ts';
import { JsonObjects } from '../readers/json-objects.ts';
import { NamedFields } from '../readers/named-fields.ts';
import type { RecordSink } from '../../formats/record-sink.ts';
import { CLOSE_MAP, OPEN_MAP, valueEnd } from '../../columnar/characters.ts';
import type { EventPicker } from '../../columnar/event-picker.ts';
import type { ColumnBuilder } from '../../columnar/column-builder.ts';
import { type Table, TableReader } from './table-reader.ts';

/**
 * An object longer than this many bytes may wrap the whole history rather than be one row, so it is left to the general
 * reader.
 */
const ROW_BYTES_MAX = 1 << 16;

export class JsonRowReader extends TableReader {
  #isFirst = true;

  constructor(
    builder: ColumnBuilder,
    picker: EventPicker | undefined,
    { map, capacity }: { readonly map: ColumnMap | undefined; readonly capacity: number },
  ) {
    super(builder, picker, { table: (sink) => createTable(sink, map), capacity });
  }

  protected override rows(last: boolean): number {
    const { bytes, builder } = this;
    if (this.#isFirst) {
      const [opening = ''] = /^\s*\[?/.exec(bytes.toString('latin1', 0, ROW_BYTES_MAX)) ?? [];
      this.at = opening.length;
      builder.line = opening.split('\n').length;
      this.#isFirst = false;
    }
    for (const lastRowEnd = bytes.lastIndexOf(CLOSE_MAP); this.at < lastRowEnd;) {
      const matchedLines = this.matchTemplate();
      const lines = matchedLines === -1 ? this.#parseNextRow() : matchedLines;
      if (lines === -1) break;
      if (lines < 0) return -1;
      builder.line += lines;
    }
    if (bytes.length - this.at > ROW_BYTES_MAX) return -1;
    if (!last) return this.at;
    return /^[\s,\]]*$/.test(bytes.toString('latin1', this.at)) ? bytes.length : -1;
  }

  /**
   * Consumes a row that matches no learned template, and returns the number of newlines in the row. Returns −1 if the
   * row is incomplete, and −2 if it needs the general reader.
   */
  #parseNextRow(): number {
    const { bytes, at: from } = this;
    const to = valueEnd(bytes, from, OPEN_MAP, CLOSE_MAP);
    if (to === 0) return -1;
    const text = bytes.toString('utf8', from, to);
    this.at = to;
    const isRow = to - from <= ROW_BYTES_MAX && /^[\s,]*\{\s*"/.test(text);
    return isRow && this.line(text, from, to) ? text.split('\n').length - 1 : -2;
  }
}

function createTable(sink: RecordSink, map: ColumnMap | undefined): Table {
  const fields = new NamedFields(sink, map);
  return {
    rows: fields.rows,
    isOpen: false,
    line(text, line = 1) {
      const { count } = fields;
      new JsonObjects(fields, { line }).push(text);
      if (fields.count !== count + 1) sink.reject('expected exactly one row.', text, line);
    },
    finish: () => fields.finish(),
  };
}
