import { realpathSync } from 'node:fs';
import { fileURLToPath } from 'node:url';

/**
 * Returns whether the module with this `import.meta.url` is the entry point. It replaces `import.meta.main`, which
 * needs Node 24.2.
 */
export function isProgram(url: string): boolean {
  try {
    return realpathSync(process.argv[1] ?? '') === fileURLToPath(url);
  } catch {
    return false; // With `node -e`, the first argument is not a file.
  }
}
