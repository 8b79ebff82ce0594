/** Observes the writes to a data directory. This module is shipped to containers. */
import { type FSWatcher, readdirSync, watch } from 'node:fs';
import { join } from 'node:path';

/** Logs are near the top of a data directory, and the kernel limits the watches of all of a user's processes together. */
const MAX_DIRECTORIES = 200;
/** A caller in another process cannot cancel the wait, so it repeats a short one. */
const TIMEOUT_MS = 2_000;

/** Resolves with true at the next change in the directory, or with false if there is none within the timeout. */
export function awaitWrite(dataDir: string, timeoutMs: number = TIMEOUT_MS): Promise<boolean> {
  const { promise, resolve } = Promise.withResolvers<boolean>();
  const timer = setTimeout(resolve, timeoutMs, false);
  const watchers: FSWatcher[] = [];
  // A recursive watch would open every file, of which a database may have thousands.
  const directories = [dataDir];
  for (const directory of directories) {
    if (watchers.length === MAX_DIRECTORIES) break;
    try {
      watchers.push(watch(directory, () => resolve(true)).on('error', () => {}));
      for (const entry of readdirSync(directory, { withFileTypes: true }))
        if (entry.isDirectory()) directories.push(join(directory, entry.name));
    } catch {
      // The node may have removed the directory. If none can be watched, the run lists the crash as not tested.
    }
  }
  return promise.finally(() => {
    clearTimeout(timer);
    for (const watcher of watchers) watcher.close();
  });
}
