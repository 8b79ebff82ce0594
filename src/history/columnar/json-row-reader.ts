/**
 * Reads JSON objects with custom field names as the rows of a table, either concatenated or in one array. A row
 * consists of an object and the whitespace and commas before it.
 */
import type { ColumnMap } from '../formats/fields.ts';
import { JsonObjects } from '../formats/json-objects.ts';
import { NamedFields } from '../formats/named-fields.ts';
import type { RecordSink } from '../formats/record-sink.ts';
import { CLOSE_MAP, OPEN_MAP, valueEnd } from './characters.ts';
import type { EventPicker } from './event-picker.ts';
import type { ColumnBuilder } from './column-builder.ts';
import { type Table, TableReader } from './table-reader.ts';

/** A longer object may be a wrapper around the whole history rather than a row. */
const LENGTH_MAX = 1 << 16;

export class JsonRowReader extends TableReader {
  #isFirst = true;

  constructor(
    packer: ColumnBuilder,
    picker: EventPicker | undefined,
    { map, room: capacity }: { readonly map: ColumnMap | undefined; readonly room: number },
  ) {
    super(packer, picker, { table: (sink) => createTable(sink, map), room: capacity });
  }

  protected override rows(last: boolean): number {
    const { bytes, packer } = this;
    if (this.#isFirst) {
      const [before = ''] = /^\s*\[?/.exec(bytes.toString('latin1', 0, LENGTH_MAX)) ?? [];
      this.at = before.length;
      packer.line = before.split('\n').length;
      this.#isFirst = false;
    }
    for (const whole = bytes.lastIndexOf(CLOSE_MAP); this.at < whole;) {
      const known = this.matchTemplate();
      const lines = known === -1 ? this.#next() : known;
      if (lines === -1) break;
      if (lines < 0) return -1;
      packer.line += lines;
    }
    if (bytes.length - this.at > LENGTH_MAX) return -1;
    if (!last) return this.at;
    return /^[\s,\]]*$/.test(bytes.toString('latin1', this.at)) ? bytes.length : -1;
  }

  /**
   * Consumes a row that matches no template, and returns the number of newlines in it. Returns −1 if it is incomplete
   * and −2 if it is unsupported.
   */
  #next(): number {
    const { bytes, at: from } = this;
    const to = valueEnd(bytes, from, OPEN_MAP, CLOSE_MAP);
    if (to === 0) return -1;
    const text = bytes.toString('utf8', from, to);
    this.at = to;
    const isRow = to - from <= LENGTH_MAX && /^[\s,]*\{\s*"/.test(text);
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
