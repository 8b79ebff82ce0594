/** Splits the rows of CSV files and other tables into cells. */

export const SEPARATORS = ['\t', ';', ',', '|'];

/**
 * The separators of tables whose columns are aligned with spaces. A single space is accepted only if every word in the
 * header is a known field name, or if there is no header and `--map` numbers the columns.
 */
export const SPACE_SEPARATORS = ['  ', ' '];

/** Splits a row into cells, or returns undefined if it ends inside quotes. */
export function splitRow(row: string, separator: string): string[] | undefined {
  if (SPACE_SEPARATORS.includes(separator))
    return row.trim().split(separator === ' ' ? /\s+/ : /\s{2,}/);
  if (!row.includes('"')) return row.split(separator);
  const cells: string[] = [];
  // Text is appended in runs from the offset `from`, because appending each character takes 32 bytes of memory.
  let cell = '';
  let from = 0;
  let quoted = false;
  for (let i = 0; i < row.length; i++) {
    const c = row[i] as string;
    if (c !== '"' && (quoted || c !== separator)) continue;
    cell += row.slice(from, i);
    from = i + 1;
    if (c !== '"') {
      cells.push(cell);
      cell = '';
    } else if (quoted && row[i + 1] === '"') from = ++i;
    else if (quoted || cell.trim() === '') quoted = !quoted;
    else from = i;
  }
  cells.push(cell + row.slice(from));
  return quoted ? undefined : cells;
}
