import { readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';

/** The repository's root directory, with a trailing separator. */
export const ROOT: string = fileURLToPath(new URL('../..', import.meta.url));

/** Returns the absolute path of a file in `docs/`. */
export function docPath(path: string): string {
  return `${ROOT}docs/${path}`;
}

/** Reads a file in `docs/`. */
export function readDoc(path: string): string {
  return readFileSync(docPath(path), 'utf8');
}
