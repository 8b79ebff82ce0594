/**
 * Histories as tables: perhaps a title and empty rows, a row of names, then one row per event, or one per operation
 * with the times at which it began and ended. Without names `--map` numbers the columns.
 */
import { exactNumber, parseJson } from '../exact-numbers.ts';
import { ednValue, formAt } from './edn.ts';
import {
  type ColumnMap,
  type Columns,
  columnsIn,
  columnsOf,
  fieldsIn,
  numbered,
  toldMap,
} from './fields.ts';
import { momentOf } from './moments.ts';
import { Numerals, THOUSANDS } from './numerals.ts';
import { parsePrinted } from './printed.ts';
import type { RecordSink } from './record-sink.ts';
import { Rows } from './rows.ts';
import { isOperation, outcomeOf, typeOf } from './words.ts';

const SEPARATORS = ['\t', ';', ',', '|'];
/** Columns under each other, as programs print them; in one blank only where every word is a name that we know. */
const BLANKS = ['  ', ' '];
/** Rows that may stand before the names. */
const ABOVE = 20;

/** Does a text begin with a row of names that tell what is what? */
export function isCsv(begin: string): boolean {
  return begin
    .split(/\r?\n/, ABOVE)
    .some((row) => typeof headerOf(row, [...SEPARATORS, ...BLANKS], {}) === 'object');
}

interface Header {
  readonly columns: Columns;
  readonly separator: string;
  /** Undefined: the row holds no names, but an event. */
  readonly names: readonly string[] | undefined;
}

/** Most tables have a few words that stand in every row. */
const WORDS_MAX = 1000;

/** Takes a table line by line. */
export class CsvEvents {
  readonly #sink: RecordSink;
  readonly #map: ColumnMap;
  readonly rows: Rows;
  #separators = [...SEPARATORS, ...BLANKS];
  #header: Header | undefined;
  /** The likeliest row of names so far, and what is wrong with it. */
  #refused: { why: string; row: string; line: number; fields: number } | undefined;
  /** A row that goes on in the next line: a quote is open. */
  #open = '';
  #line = 0;
  #numerals = new Numerals('');
  /** Cells without digits that were met, and what they hold. */
  readonly #words = new Map<string, string | null>();

  constructor(sink: RecordSink, map: ColumnMap = {}) {
    this.#sink = sink;
    this.#map = map;
    this.rows = new Rows(sink, map);
  }

  /** `number`: where it stands; default: behind the one before. */
  line(text: string, number = this.#line + 1): void {
    this.#line = number;
    const row = this.#open + text.replace(/\r$/, '');
    if (this.#header === undefined) return this.#above(row);
    const cells = cellsOf(row, this.#header.separator);
    this.#open = cells === undefined ? `${row}\n` : '';
    if (cells !== undefined) this.#take(cells, row);
  }

  /** Is a quote open at the end of the last line? */
  get isOpen(): boolean {
    return this.#open !== '';
  }

  finish(): void {
    if (this.#open !== '') this.#sink.torn(this.#line);
    if (this.#header === undefined) this.#refuseNames();
    const { unclear } = this.#numerals;
    if (unclear !== undefined) this.#sink.refuse(unclear.why, '', unclear.at);
    this.rows.finish();
  }

  /** A row that may hold the names, or stand above them. */
  #above(row: string): void {
    const [, separator] = /^"?sep=(.)"?$/i.exec(row.trim()) ?? [];
    if (separator !== undefined) {
      this.#separators = [separator];
      return;
    }
    if (row.trim() === '' || /^[\s;,|]*$/.test(row)) return;
    const found = headerOf(row, this.#separators, this.#map);
    // A first event below names that are not clear tells nothing of them.
    if (typeof found === 'object' && found.names === undefined && (this.#refused?.fields ?? 0) > 1)
      this.#refuseNames();
    if (typeof found === 'string') {
      const fields = Math.max(...this.#separators.map((s) => fieldsIn(cellsOf(row, s) ?? [])));
      if (this.#refused === undefined || fields > this.#refused.fields)
        this.#refused = { why: found, row, line: this.#line, fields };
      if (this.#line > ABOVE) this.#refuseNames();
      return;
    }
    this.#header = found;
    this.#numerals = new Numerals(found.separator);
    const { columns, names, separator: by } = found;
    if (names !== undefined) this.rows.named(names, columns);
    if (names === undefined) this.#take(cellsOf(row, by) ?? [], row);
    else if (Object.keys(this.#map).length === 0)
      this.#sink.note(
        `columns: ${toldMap(columns, names).join(',')} (by the ${this.#line === 1 ? 'first row' : `row of names, line ${this.#line}`}; --map says otherwise)`,
      );
    else if (numbered(this.#map['start'] ?? this.#map['type'] ?? '', names.length) !== -1)
      this.#sink.note(
        `line ${this.#line} is taken as the names of the columns, and as no operation`,
      );
  }

  #refuseNames(): void {
    const { why, row, line } = this.#refused ?? { why: 'the table is empty.', row: '', line: 1 };
    this.#sink.refuse(why, row, line);
  }

  #take(cells: readonly string[], row: string): void {
    if (cells.every((cell) => RULE.test(cell.trim()))) return;
    const { columns, separator, names } = this.#header as Header;
    // The names stand again where files were put together.
    if (names?.every((name, i) => name === cells[i]?.trim()) === true) return;
    if (names !== undefined && BLANKS.includes(separator) && cells.length !== names.length) {
      // pandas numbers the rows, and has no name for that.
      if (cells.length === names.length + 1) return this.#take(cells.slice(1), row);
      this.#sink.refuse(
        `${cells.length} words stand under ${names.length} names: which is missing? Save the table with tabs or commas.`,
        row,
        this.#line,
      );
    }
    const { time, start, end } = columns;
    const values = cells.map((cell, i) => {
      const number = naturalIn(cell);
      if (number >= 0) return number;
      const word = this.#words.get(cell);
      if (word !== undefined) return word;
      const isTime = i === time || i === start || i === end;
      const value = this.#value(plainWidth(cell.trim()), separator !== ',', isTime, row);
      const isWord = value === null || (typeof value === 'string' && !/\d/.test(cell));
      if (isWord && this.#words.size < WORDS_MAX) this.#words.set(cell, value);
      return value;
    });
    this.rows.take(columns, values, row, this.#line);
  }

  /** A cell as a value: a number, a list, nothing, or text. `loose`: numbers may have marks of all kinds; times always. */
  #value(cell: string, loose: boolean, isTime: boolean, row: string): unknown {
    if (/^(nil|null|none|nan)?$/i.test(cell)) return null;
    if (/^[-+]?\d/.test(cell)) return this.#number(cell, loose, isTime, row);
    if (/^:[\w-]+$/.test(cell)) return cell.slice(1);
    return /^[["{]|^\(\s*[-\d'"]/.test(cell) ? formOf(cell) : cell;
  }

  /** What is no number stays text, and so do long fractions: a double would round them. */
  #number(cell: string, loose: boolean, isTime: boolean, row: string): unknown {
    const plain =
      loose || isTime || THOUSANDS.test(cell)
        ? this.#numerals.plain(cell, this.#line, isTime)
        : cell;
    const [, digits = '', exponent] = /^\d(?:[.,](\d+))?e\+(\d\d)$/i.exec(cell) ?? [];
    if (exponent !== undefined) {
      if (digits.length >= Number(exponent)) return Number(plain.replace(',', '.'));
      this.#sink.refuse(
        `"${cell}" is a number that a spreadsheet has shortened: its last digits are lost. Export the table again with that column as text.`,
        row,
        this.#line,
      );
    }
    return /^[-+]?(0|[1-9]\d*)(\.\d{1,6})?$/.test(plain) ? exactNumber(plain) : plain;
  }
}

/** The whole number that a cell holds, as programs write it; −1: it is none, or a long one. */
function naturalIn(cell: string): number {
  const { length } = cell;
  if (length === 0 || length > 15 || (length > 1 && cell.startsWith('0'))) return -1;
  let x = 0;
  for (let i = 0; i < length; i++) {
    const digit = cell.charCodeAt(i) - 0x30;
    if (digit < 0 || digit > 9) return -1;
    x = 10 * x + digit;
  }
  return x;
}

/** Nothing, or what parts the names from the rows in a table of Markdown. */
const RULE = /^[-:=+]*$/;

/** Letters and digits as wide as Chinese characters become ordinary ones. */
function plainWidth(cell: string): string {
  return /[\uFF01-\uFF5E]/.test(cell) ? cell.normalize('NFKC') : cell;
}

/** A list, as JSON, Python or EDN write it; else the text itself. */
function formOf(cell: string): unknown {
  try {
    return /^\(|'/.test(cell) ? parsePrinted(cell) : parseJson(cell);
  } catch {
    // It may be EDN.
  }
  const found = formAt(cell);
  return found?.isLast === true ? ednValue(found.form) : cell;
}

/** What a row of names, or with numbered columns a first event, says; a sentence: why it is neither. */
function headerOf(row: string, separators: readonly string[], map: ColumnMap): Header | string {
  let why: { text: string; fields: number } | undefined;
  for (const separator of separators) {
    const names = cellsOf(row, separator)?.map((name) => name.trim());
    if (names === undefined || (names.length < 2 && separators.length > 1)) continue;
    if (separator === ' ' && fieldsIn(names) < names.length) continue;
    const columns = asTold(names) ?? unnamed(names, map);
    if (columns !== undefined) return { columns, separator, names: undefined };
    const found = columnsOf(names, map);
    if (typeof found === 'object') return { columns: found, separator, names };
    const fields = fieldsIn(names);
    if (why === undefined || fields > why.fields) why = { text: found, fields };
  }
  const alone = columnsOf([row.trim()], map);
  return why?.text ?? (typeof alone === 'string' ? alone : 'it has one column only.');
}

/** Jepsen's `history.txt`, as a spreadsheet saves it: process, type, operation, value, error; also without colons. */
function asTold([process = '', type = '', f = '']: readonly string[]): Columns | undefined {
  const told = /^:\w/.test(f) || isOperation(f);
  return /^:?[\w.-]+$/.test(process) && told && typeOf(type) !== undefined
    ? { process: 0, type: 1, f: 2, value: 3, error: 4, isJepsens: true }
    : undefined;
}

/** The columns of a table that begins with an event: all are numbered, and the cells are what they should be. */
function unnamed(cells: readonly string[], map: ColumnMap): Columns | undefined {
  // Empty cells at the end of a row may be left out.
  const places = columnsIn(map).map(([field, told]) => [field, numbered(told, Infinity)]);
  if (places.length === 0 || places.some(([, at]) => at === -1)) return undefined;
  const { outcome, ...others } = Object.fromEntries(places) as Columns;
  const columns = {
    ...others,
    ...(outcome !== undefined && { [others.type === undefined ? 'type' : 'outcome']: outcome }),
  };
  const { process, f = -1, type = -1, start } = columns;
  if ((process ?? start) === undefined || cells[f] === undefined) return undefined;
  const fits =
    start === undefined ? outcomeOf(cells[type]) !== undefined : tellsTime(cells[start] ?? '');
  return fits ? columns : undefined;
}

/** With whatever marks between its digits. */
function tellsTime(cell: string): boolean {
  return (
    /^[-+]?\d[\d\s.,'’]*(?:e[-+]?\d+)?$/i.test(plainWidth(cell)) || momentOf(cell) !== undefined
  );
}

/** The cells of a row; undefined: a quote is open at its end. */
function cellsOf(row: string, separator: string): string[] | undefined {
  if (BLANKS.includes(separator)) return row.trim().split(separator === ' ' ? /\s+/ : /\s{2,}/);
  if (!row.includes('"')) return row.split(separator);
  const cells: string[] = [];
  let cell = '';
  let quoted = false;
  for (let i = 0; i < row.length; i++) {
    const c = row[i] as string;
    if (quoted && c === '"' && row[i + 1] === '"') cell += row[++i];
    else if (c === '"' && (quoted || cell.trim() === '')) quoted = !quoted;
    else if (c === separator && !quoted) {
      cells.push(cell);
      cell = '';
    } else cell += c;
  }
  cells.push(cell);
  return quoted ? undefined : cells;
}
