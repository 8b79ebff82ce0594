import { realpathSync } from 'node:fs';
import { fileURLToPath } from 'node:url';

/**
 * Returns whether the module with this `import.meta.url` is the entry point. `import.meta.main` would be false
 * if the bundler moved the module into a shared chunk.
 */
export function isProgram(url: string): boolean {
  try {
    return realpathSync(process.argv[1] ?? '') === fileURLToPath(url);
  } catch {
    return false; // With `node -e`, the first argument is not a file.
  }
}
