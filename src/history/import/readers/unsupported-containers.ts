/** Recognizes archives and binary formats that hermes cannot read, and suggests a command that extracts the history. */
import { basename } from 'node:path';
import { shellQuote } from '../../../base/shell-quote.ts';
import { UserError } from '../../../base/user-error.ts';

/**
 * For each unsupported file format, its signature as decoded text, a description, and a hint in which `@` stands for
 * the file's path.
 */
const CONTAINERS: readonly (readonly [RegExp, string, string])[] = [
  [/^PK\p{Cc}{2}[^]*?(?:xl\/|\[Content_Types\])/u, 'a spreadsheet', 'Save the sheet as CSV.'],
  [/^PK\p{Cc}{2}/u, 'a zip archive', 'unzip -p @ | hermes check -'],
  [/^\uFFFD7zXZ/, 'compressed with xz', 'xzcat @ | hermes check -'],
  [/^\(\uFFFD\/\uFFFD/, 'compressed with zstd', 'zstdcat @ | hermes check -'],
  [/^BZh\d/, 'compressed with bzip2', 'bzcat @ | hermes check -'],
  [/^[^]{257}ustar/, 'a tar archive', 'tar -xOf @ NAME | hermes check -'],
  [
    /^SQLite format 3/,
    'a SQLite database',
    "sqlite3 -csv -header @ 'SELECT * FROM operations' | hermes check -",
  ],
  [/^PAR1/, 'a Parquet file', 'Convert the file to CSV or JSON.'],
  [/^%PDF/, 'a PDF', 'Provide the history as plain text.'],
];

/** Throws a `UserError` if the start of the file shows that it is an archive or another unsupported binary format. */
export function rejectContainer(prefix: string, path: string): void {
  const [, description, hint] = CONTAINERS.find(([signature]) => signature.test(prefix)) ?? [];
  if (description !== undefined && hint !== undefined)
    throw new UserError(
      `${basename(path)} is ${description}.`,
      hint.replace('@', shellQuote(path)),
    );
}
