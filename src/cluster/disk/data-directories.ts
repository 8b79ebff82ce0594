/** Applies disk requests to all data directories of a node. */
import { realpathSync } from 'node:fs';
import { random } from '../../base/random.ts';
import { damageInTurn, wipeDirectories } from './damage/damage-file.ts';
import { findFiles, ifExists } from './damage/data-files.ts';
import { SavedCopies } from './damage/saved-copies.ts';
import { mountDirectory } from './fuse/mount.ts';
import type { DiskRequest, DiskResult } from '../../nemesis/disk-requests.ts';
import type { DiskMode, NodeDisk } from './node-disk.ts';

export async function openDirectories(paths: readonly string[], mode: DiskMode): Promise<NodeDisk> {
  const directories = outermost(paths.map((path) => realpathSync(path)));
  const copies = new SavedCopies(directories[0] as string);
  const mounts: NodeDisk[] = [];
  const close = async (): Promise<void> => {
    await Promise.all(mounts.map((mount) => mount.close()));
  };
  try {
    if (mode === 'mounted')
      for (const directory of directories) mounts.push(await mountDirectory(directory));
  } catch (error) {
    await close();
    throw error;
  }

  // A node may have removed a directory, or replaced it with a link to one that the run has not created.
  const isOwn = (path: string): boolean => {
    const real = ifExists(() => realpathSync(path)) ?? '';
    return directories.some((directory) => `${real}/`.startsWith(`${directory}/`));
  };
  const request = async (request: DiskRequest): Promise<DiskResult> => {
    if (request.op === 'copy') {
      copies.save(findFiles(paths.filter(isOwn), request.files));
      return { counters: {} };
    }
    if (request.op === 'damage') {
      const { damage, files, seed, turn } = request;
      if (damage === 'wipe') return wipeDirectories(directories.filter(isOwn));
      return damageInTurn(
        damage,
        findFiles(paths.filter(isOwn), files),
        turn,
        copies,
        random(seed),
      );
    }
    if (mode === 'plain') throw new Error(`the disk request "${request.op}" needs a mounted disk`);
    const results = mounts.map((mount) => mount.request(request));
    // Each directory has its own breakpoint, and the first that trips stops the node.
    if (request.op === 'await-breakpoint') return Promise.race(results);
    return mergeResults(await Promise.all(results));
  };
  return { request, close };
}

/** Omits the directories that lie in another one, because the outer mount covers them. */
export function outermost(directories: readonly string[]): string[] {
  return [...new Set(directories)].filter(
    (directory) => !directories.some((other) => directory.startsWith(`${other}/`)),
  );
}

function mergeResults(results: readonly DiskResult[]): DiskResult {
  const counters: Record<string, number> = {};
  for (const [name, count] of results.flatMap((result) => Object.entries(result.counters)))
    counters[name] = (counters[name] ?? 0) + count;
  const detail = results.flatMap((result) => result.detail ?? []).join('; ');
  return detail === '' ? { counters } : { counters, detail };
}
