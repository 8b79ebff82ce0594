/** The lines of earlier sessions, for the arrow keys. The file has the oldest line first. */
import { readFileSync, writeFileSync } from 'node:fs';
import { dirname } from 'node:path';
import { makeFolder } from '../../history/make-folder.ts';

const MOST_LINES = 500;

/** Earlier lines, the newest first, as node:readline wants them; empty if there is no file. */
export function loadHistory(path: string): string[] {
  try {
    return readFileSync(path, 'utf8').split('\n').filter(Boolean).reverse();
  } catch {
    return [];
  }
}

/** Saves the newest lines. A history that cannot be saved is no error. */
export function saveHistory(path: string, newestFirst: readonly string[]): void {
  const lines = newestFirst.slice(0, MOST_LINES).reverse();
  try {
    makeFolder(dirname(path), 0o700);
    writeFileSync(path, lines.map((line) => `${line}\n`).join(''), { mode: 0o600 });
  } catch {
    // The next session begins without a history.
  }
}
