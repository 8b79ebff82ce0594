import { realpathSync } from 'node:fs';
import { fileURLToPath } from 'node:url';

/** Whether `node` was started with this file (its `import.meta.url`): `import.meta.main`, also before Node 24.2. */
export function isProgram(url: string): boolean {
  try {
    return realpathSync(process.argv[1] ?? '') === fileURLToPath(url);
  } catch {
    return false; // `node -e … word`: no file
  }
}
