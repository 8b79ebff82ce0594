import { cp, readFile, writeFile } from 'node:fs/promises';
import type { RunDirectory } from '../../history/store.ts';

/** Copies a finished run, and updates the paths in its results. */
export async function copyRun(from: RunDirectory, into: RunDirectory): Promise<void> {
  await cp(from.dir, into.dir, { recursive: true });
  const stored = await readFile(into.results, 'utf8');
  await writeFile(
    into.results,
    stored.replaceAll(from.dir, () => into.dir),
  );
}
