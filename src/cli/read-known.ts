import { readFile } from 'node:fs/promises';
import { decodeText } from '../base/decode-text.ts';
import { fileError } from '../base/file-error.ts';

/** Reads the signatures of `--known`. Blank lines and lines that start with `#` are ignored. */
export async function readKnown(file: string | undefined): Promise<Set<string>> {
  if (file === undefined) return new Set();
  const bytes = await readFile(file).catch((error: unknown) => {
    throw fileError(file, 'read', error);
  });
  const lines = decodeText(bytes, file)
    .split(/[\r\n]/)
    .map((line) => line.trim());
  return new Set(lines.filter((line) => line !== '' && !line.startsWith('#')));
}
