/** Resolves the argument of `--regions`, which is the built-in example or the path of a file. */
import { readFile } from 'node:fs/promises';
import { decodeText } from '../../base/decode-text.ts';
import { errorReason } from '../../base/file-error.ts';
import { UserError } from '../../base/user-error.ts';
import { EXAMPLE, EXAMPLE_REGIONS, type Regions } from './regions.ts';

/** Returns the regions. Throws a `UserError` if the file cannot be read or is not a complete matrix. */
export async function loadRegions(argument: string): Promise<Regions> {
  if (argument === EXAMPLE) return EXAMPLE_REGIONS;
  const bytes = await readFile(argument).catch((error: unknown) => {
    throw new UserError(
      `--regions ${argument} cannot be read: ${errorReason(error)}.`,
      `Give a CSV file of round-trip times, or use --regions ${EXAMPLE} for five built-in regions.`,
    );
  });
  const text = decodeText(bytes, argument);
  if (text.includes('\0'))
    throw new UserError(`${argument} is not a text file.`, 'Save the table as CSV.');
  const { parseRegions } = await import('./parse-regions.ts');
  return parseRegions(text, argument);
}
