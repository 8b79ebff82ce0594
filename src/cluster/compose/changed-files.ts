/** Saves what a service has written to its container's own file system, where its data is unless it has a volume. */
import { mkdirSync } from 'node:fs';
import { resolve } from 'node:path/posix';
import type { Readable } from 'node:stream';
import type { Engine } from '../docker/engine.ts';
import { observeChild } from '../observe-child.ts';
import type { ContainerMount } from './data-directories.ts';

/** Copies the files that differ from the image. Files under /run are omitted, because Compose puts secrets there. */
export async function copyChangedFiles(
  engine: Engine,
  container: string,
  mounts: readonly ContainerMount[],
  directory: string,
): Promise<void> {
  const diff = await engine.step('list the changed files', ['diff', container], { timeoutMs: 0 });
  const changed = new Set(diff.matchAll(/^[AC] (?!\/run\/)(.+)$/gm).map(([, path]) => path));
  for (const { Destination } of mounts) changed.delete(Destination);
  if (changed.size === 0) return;
  const { extract } = await import('tar');
  mkdirSync(directory);
  const child = engine.spawn(['export', container]);
  const { ended, output } = observeChild(child);
  await extract({
    input: child.stdout as Readable,
    cwd: directory,
    strict: true,
    preserveOwner: false,
    // A strict extraction would fail on a link that leads out of the directory.
    filter: (path, { type }) =>
      changed.has(resolve('/', path)) && /^(?:File|Directory)$/.test(type),
  });
  // The process can exit only once the padding of the archive has been read.
  child.stdout?.resume();
  if ((await ended) !== 'exit 0') throw new Error(`docker export failed: ${output().trim()}`);
}
