/** Creates directories recursively. */
import { mkdirSync, statSync } from 'node:fs';
import { dirname, resolve } from 'node:path';

/**
 * Creates a directory like `mkdir -p` and returns the created paths, outermost first. Node's `recursive` option is not
 * used, because it loops forever where mkdir always fails with ENOENT, as in /proc. System errors are propagated.
 */
export function makeFolder(path: string, mode = 0o777): string[] {
  const missing: string[] = [];
  for (let at = resolve(path); !isFolder(at) && at !== dirname(at); at = dirname(at))
    missing.unshift(at);
  return missing.filter((folder) => {
    try {
      mkdirSync(folder, { mode });
      return true;
    } catch (error) {
      // Another process created it concurrently.
      if (isFolder(folder)) return false;
      throw error;
    }
  });
}

function isFolder(path: string): boolean {
  return statSync(path, { throwIfNoEntry: false })?.isDirectory() === true;
}
