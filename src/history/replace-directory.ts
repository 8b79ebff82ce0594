/** Replaces a directory only after its new contents are complete, so that a failure or a signal cannot lose both. */
import { existsSync, globSync, renameSync } from 'node:fs';
import { readFile, rm, writeFile } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import { makeDirectory } from './make-directory.ts';

/**
 * Lets `write` fill a staging directory, and then renames that to `dir`. Paths in its JSON and HTML files are updated.
 * If `write` throws, `dir` is unchanged.
 */
export async function replaceDirectory<T>(
  dir: string,
  write: (staging: string) => T | Promise<T>,
): Promise<T> {
  const staging = join(dirname(dir), `.${basename(dir)}-${crypto.randomUUID()}`);
  const replaced = `${staging}-replaced`;
  makeDirectory(staging);
  try {
    const result = await write(staging);
    for (const name of globSync('*.{json,html}', { cwd: staging })) {
      const text = await readFile(join(staging, name), 'utf8');
      await writeFile(join(staging, name), text.replaceAll(basename(staging), basename(dir)));
    }
    // These calls are synchronous, so that no signal handler runs between them.
    if (existsSync(dir)) renameSync(dir, replaced);
    renameSync(staging, dir);
    await rm(replaced, { recursive: true, force: true });
    return result;
  } finally {
    await rm(staging, { recursive: true, force: true });
  }
}
