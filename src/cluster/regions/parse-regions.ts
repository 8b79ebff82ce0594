/**
 * Parses a table of round-trip times. It is either a full or triangular matrix with the regions' names in the first
 * row and column, or a list with two regions and their time in each row.
 */
import { didYouMean } from '../../base/nearest.ts';
import { MAX_NODES } from '../../base/node-name.ts';
import { printable } from '../../base/printable.ts';
import { UserError } from '../../base/user-error.ts';
import { SEPARATORS, SPACE_SEPARATORS, splitRow } from '../../history/formats/csv.ts';
import { LocalizedNumbers } from '../../history/formats/localized-numbers.ts';
import type { Regions } from './regions.ts';

/** No terrestrial or satellite link is this slow, so a larger value is probably in another unit. */
const MAX_ROUND_TRIP_MS = 1000;
/** Measurements in opposite directions differ slightly. A larger ratio between them indicates a misplaced cell. */
const MAX_ASYMMETRY = 2;

const EMPTY = /^(?:[-–—:=+]*|x|n\/?a|nan|null|none)$/i;
const TIME = /^([-+]?[.,]?\d[\d.,' ]*(?:e[-+]?\d+)?) ?(ms|s|[uμ]s)?$/i;
const MS_PER_UNIT: Readonly<Record<string, number>> = { ms: 1, s: 1000, us: 0.001, μs: 0.001 };

interface Row {
  readonly line: number;
  readonly cells: readonly string[];
}

/** A cell that holds the time between two regions. */
interface Entry {
  readonly line: number;
  readonly from: string;
  readonly to: string;
  readonly text: string;
}

interface Table {
  /** The regions in order. A name may occur more than once. */
  readonly names: readonly string[];
  readonly entries: readonly Entry[];
}

type Reject = (line: number | undefined, message: string, hint: string) => never;

/** Parses the contents of `file`. Throws a `UserError` that names the offending cell. */
export function parseRegions(text: string, file: string): Regions {
  const reject: Reject = (line, message, hint) => {
    const where = line === undefined ? file : `${file}, line ${line}`;
    throw new UserError(printable(`${where}: ${message}`), printable(hint));
  };
  for (const separator of [...SEPARATORS, ...SPACE_SEPARATORS]) {
    const rows = splitRows(text, separator);
    const table = readPairs(rows, reject) ?? readMatrix(rows, reject);
    if (table !== undefined) return toRegions(table, separator, reject);
  }
  return reject(
    undefined,
    'expected a row of region names, followed by rows of round-trip times.',
    'For example, these three lines describe two regions 80 ms apart: ",east,west", "east,0,80" and "west,80,0".',
  );
}

/** Splits the text into cells that are safe to print, and omits comments and empty rows and columns. */
function splitRows(text: string, separator: string): Row[] {
  const clean = (cell: string): string =>
    printable(cell.normalize().replaceAll(/\s+/g, ' ').trim());
  const rows = text
    .split(/\r?\n/)
    .map((row, i) => ({ line: i + 1, cells: (splitRow(row, separator) ?? [row]).map(clean) }))
    .filter(({ cells }) => !cells.every(isEmpty) && !cells[0]?.startsWith('#'));
  // A title or a note in the first column does not make that column part of the table.
  const usedColumns = new Set(
    rows
      .filter(({ cells }) => cells.findLastIndex(Boolean) > 0)
      .flatMap(({ cells }) => [...cells.keys()].filter((i) => cells[i] !== '')),
  );
  return rows.map(({ line, cells }) => {
    const used = cells.filter((_, i) => usedColumns.has(i));
    return { line, cells: used.slice(0, used.findLastIndex(Boolean) + 1) };
  });
}

const isEmpty = (cell: string): boolean => EMPTY.test(cell);
const isTime = (cell: string): boolean => TIME.test(cell.normalize('NFKC'));
const isName = (cell: string): boolean => !isEmpty(cell) && !isTime(cell);
const toKey = (name: string): string => name.normalize('NFKC').toLowerCase();
const hasTime = (row: Row | undefined): boolean => row?.cells.some(isTime) === true;

/** Reads a list of pairs, such as `east,west,80`. Returns undefined if the table has another form. */
function readPairs(rows: readonly Row[], reject: Reject): Table | undefined {
  const isPair = ({ cells: [from = '', to = '', time = ''] }: Row): boolean =>
    isName(from) && isName(to) && isTime(time);
  if (2 * rows.filter(isPair).length <= rows.filter(hasTime).length) return undefined;
  const body = rows.slice(rows.findIndex(isPair)).filter(({ cells }) => cells.length > 1);
  const entries = body.map(({ line, cells: [from = '', to = '', text = ''] }) => {
    if (isName(from) && isName(to)) return { line, from, to, text };
    return reject(line, 'expected two regions and a time.', 'Complete the row, or remove it.');
  });
  return { names: entries.flatMap(({ from, to }) => [from, to]), entries };
}

/** Reads a matrix. Returns undefined if the table has no header row. */
function readMatrix(rows: readonly Row[], reject: Reject): Table | undefined {
  const isHeader = (row: Row | undefined): boolean =>
    row?.cells.slice(1).some(isName) === true && !hasTime(row);
  // The first row of a lower triangle may have no times.
  const at = rows.findIndex(
    (row, i) =>
      isHeader(row) && (hasTime(rows[i + 1]) || (!isHeader(rows[i + 1]) && hasTime(rows[i + 2]))),
  );
  const header = rows[at];
  if (header === undefined) return undefined;
  const body = labelRows(header, rows.slice(at + 1));
  const labels = body.map(({ cells }) => cells[0] ?? '');
  // The header starts with a corner cell, unless its first cell already names a region.
  const hasCorner = !labels.map(toKey).includes(toKey(header.cells[0] ?? ''));
  const columns = header.cells.slice(hasCorner ? 1 : 0);
  const names = matchNames(header, columns, body, reject);
  // Rows that shrink to a single time are an upper triangle without padding. With two regions, that would be ambiguous.
  const isUpper =
    new Set(names.map(toKey)).size > 2 &&
    body.every(({ cells }, i) => cells.length - 1 === body.length - i);
  const entries = body.flatMap(({ line, cells: [from = '', ...times] }) => {
    if (times.length > columns.length)
      reject(
        line,
        `the row of ${from} has ${times.length} times, but the header has ${columns.length} regions.`,
        'Remove the extra cells. In a comma-separated file, write decimals with a point.',
      );
    const offset = isUpper ? columns.length - times.length : 0;
    return times.map((text, i) => ({ line, from, to: columns[offset + i] as string, text }));
  });
  return { names, entries };
}

/** Returns the rows of a matrix without any notes below it, and adds the regions' names if the rows have none. */
function labelRows(header: Row, rows: readonly Row[]): Row[] {
  const keys = header.cells.map(toKey);
  const end = rows.findLastIndex((row) => hasTime(row) || keys.includes(toKey(row.cells[0] ?? '')));
  const body = rows.slice(0, end + 1);
  if (body.length !== keys.length || body.some(({ cells }) => isName(cells[0] ?? ''))) return body;
  return body.map(({ line, cells }, i) => ({ line, cells: [header.cells[i] as string, ...cells] }));
}

/** Returns the regions in order, after checking that the rows and the columns name the same ones. */
function matchNames(
  header: Row,
  columns: readonly string[],
  body: readonly Row[],
  reject: Reject,
): string[] {
  const labels = body.map(({ cells }) => cells[0] ?? '');
  for (const [kind, list] of [['column', columns] as const, ['row', labels] as const])
    for (const [i, name] of list.entries()) {
      const { line } = kind === 'row' ? (body[i] as Row) : header;
      if (!isName(name))
        reject(line, `${kind} ${i + 1} has no region name.`, 'Give it a name such as us-east.');
      if (list.map(toKey).indexOf(toKey(name)) < i)
        reject(line, `${name} has more than one ${kind}.`, 'Remove or rename one of them.');
    }
  // A triangle without its diagonal may lack the first row and the last column, or the reverse.
  const isShifted = (a: readonly string[], b: readonly string[]): boolean =>
    a.length === b.length && a.slice(1).every((name, i) => toKey(name) === toKey(b[i] as string));
  if (isShifted(labels, columns)) return [...labels, ...columns];
  if (isShifted(columns, labels)) return [...columns, ...labels];
  const unknown = labels.findIndex((name) => !columns.map(toKey).includes(toKey(name)));
  const name = labels[unknown];
  if (name !== undefined)
    reject(
      body[unknown]?.line,
      `the row of ${name} has no matching column.`,
      `${didYouMean(name, columns)}Use the same names in the header and in the first column, or remove the row.`,
    );
  return [...columns];
}

function toRegions(table: Table, separator: string, reject: Reject): Regions {
  const spellings = Map.groupBy(table.names, toKey);
  const keys = [...spellings.keys()];
  const names = [...spellings.values()].map(([name]) => name as string);
  if (names.length > MAX_NODES)
    reject(
      undefined,
      `it has ${names.length} regions, but a cluster has at most ${MAX_NODES} nodes.`,
      'Keep only the regions that should have nodes.',
    );
  const numbers = new LocalizedNumbers(separator);
  const cells = names.map((): (Entry & { readonly ms: number })[] => []);
  for (const entry of table.entries.filter(({ text }) => !isEmpty(text))) {
    const row = cells[keys.indexOf(toKey(entry.from))] ?? [];
    const column = keys.indexOf(toKey(entry.to));
    const ms = parseTime(entry, numbers, reject);
    const earlier = row[column];
    if (earlier !== undefined && earlier.ms !== ms)
      reject(
        entry.line,
        `${describe(entry)}, but line ${earlier.line} says "${earlier.text}".`,
        'Remove one of the two lines.',
      );
    row[column] = { ...entry, ms };
  }
  const roundTripMs = names.map((from, i) =>
    names.map((to, j) => {
      const cell = cells[i]?.[j];
      const mirror = cells[j]?.[i];
      if (cell && mirror && cell.ms > MAX_ASYMMETRY * mirror.ms + 1)
        reject(
          cell.line,
          `${describe(cell)}, but line ${mirror.line} says "${mirror.text}" for the opposite direction.`,
          'A round trip takes equally long from either end. Correct one of the cells, or leave it empty.',
        );
      const ms = (cell ?? mirror)?.ms ?? (i === j ? 0 : undefined);
      if (ms !== undefined) return ms;
      return reject(
        undefined,
        `the round-trip time between ${from} and ${to} is missing.`,
        'Add it in either direction.',
      );
    }),
  );
  return { names, roundTripMs };
}

function parseTime(entry: Entry, numbers: LocalizedNumbers, reject: Reject): number {
  const [, digits = 'NaN', unit = 'ms'] = TIME.exec(entry.text.normalize('NFKC')) ?? [];
  const value = Number(numbers.normalize(digits.trim(), entry.line, true));
  const ms = Math.round(value * (MS_PER_UNIT[unit.toLowerCase()] as number) * 1000) / 1000;
  if (ms >= 0 && ms <= MAX_ROUND_TRIP_MS) return ms;
  return reject(
    entry.line,
    `${describe(entry)}; expected 0 to ${MAX_ROUND_TRIP_MS} ms.`,
    'Write milliseconds such as 72.5, or add a unit as in 72500 us. Remove any column that is not a region.',
  );
}

function describe({ from, to, text }: Entry): string {
  return `the round-trip time from ${from} to ${to} is "${text}"`;
}
