/** Keeps the links between a run's pages current, because checking or shrinking can add files later. */
import { access, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { writeAtomically } from '../../history/write-atomically.ts';
import { LINKS, replaceLinks, type RunFile, runLinks } from './run-links.ts';

/** Returns the files in `LINKS` that exist in a run directory. */
export async function listRunFiles(dir: string): Promise<RunFile[]> {
  const found = await Promise.all(
    LINKS.map(([path]) =>
      access(join(dir, path)).then(
        () => [path],
        () => [],
      ),
    ),
  );
  return found.flat();
}

/** Updates the links on all pages in a run directory. */
export async function updateLinks(dir: string): Promise<void> {
  const existing = await listRunFiles(dir);
  for (const path of existing.filter((each) => each.endsWith('.html'))) {
    const before = await readFile(join(dir, path), 'utf8');
    const after = replaceLinks(before, runLinks(existing, path).text);
    if (after !== before) await writeAtomically(join(dir, path), [after]);
  }
}
