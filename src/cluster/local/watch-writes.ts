/** Reports the writes to a data directory on this machine. */
import { type FSWatcher, readdirSync, watch } from 'node:fs';
import { join } from 'node:path';
import { SAME_WRITE_MS } from '../../nemesis/disk-steps.ts';

/** Logs are near the top of a data directory, and the kernel limits the watches of all of a user's processes together. */
const MAX_DIRECTORIES = 200;

/** Calls `onWrite` for each group of changes, until the returned function is called. */
export function watchWrites(dataDir: string, onWrite: () => void): () => void {
  let lastMs = -Infinity;
  const onChange = (): void => {
    if (performance.now() - lastMs < SAME_WRITE_MS) return;
    lastMs = performance.now();
    onWrite();
  };
  const watchers: FSWatcher[] = [];
  // A recursive watch would open every file, of which a database may have thousands.
  const directories = [dataDir];
  for (const directory of directories) {
    if (watchers.length === MAX_DIRECTORIES) break;
    try {
      watchers.push(watch(directory, { persistent: false }, onChange).on('error', () => {}));
      for (const entry of readdirSync(directory, { withFileTypes: true }))
        if (entry.isDirectory()) directories.push(join(directory, entry.name));
    } catch {
      // The node may have removed the directory. If none can be watched, the run lists the crash as not tested.
    }
  }
  return () => watchers.forEach((watcher) => watcher.close());
}
