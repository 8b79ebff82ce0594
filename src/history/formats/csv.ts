/** Splits the rows of CSV files and other tables into cells. */

export const SEPARATORS = ['\t', ';', ',', '|'];

/**
 * The separators of tables whose columns are aligned with spaces. A single space is accepted only if every word in the
 * header is a known field name, or if there is no header and `--map` numbers the columns.
 */
export const SPACE_SEPARATORS = ['  ', ' '];

const QUOTE = 0x22;

/** Splits a row into cells, or returns undefined if it ends inside quotes. */
export function splitRow(row: string, separator: string): string[] | undefined {
  if (SPACE_SEPARATORS.includes(separator))
    return row.trim().split(separator === ' ' ? /\s+/ : /\s{2,}/);
  const cells: string[] = [];
  // Text is appended in runs from the offset `from`, because appending each character takes 32 bytes of memory.
  let cell = '';
  let from = 0;
  let quoted = false;
  const separatorCode = separator.charCodeAt(0);
  for (let i = 0; i < row.length; i++) {
    if (quoted) i = row.indexOf('"', i);
    if (i === -1) return undefined;
    const c = row.charCodeAt(i);
    if (c !== QUOTE && c !== separatorCode) continue;
    cell += row.slice(from, i);
    from = i + 1;
    if (c !== QUOTE) {
      cells.push(cell);
      cell = '';
    } else if (quoted && row[i + 1] === '"') from = ++i;
    else if (quoted || cell.trim() === '') quoted = !quoted;
    else from = i;
  }
  cells.push(cell + row.slice(from));
  return quoted ? undefined : cells;
}
