/** Checks for optional programs. */
import { existsSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { findTool } from '../../harness/cluster/netns/tool.ts';
import { readOutput } from '../../harness/cluster/run-program.ts';
import { fails, works, type Finding } from './finding.ts';

export async function examinePrograms(): Promise<Finding[]> {
  return [await redisCli(), libfaketime()];
}

async function redisCli(): Promise<Finding> {
  const mend =
    'hermes repl works without it. To install it on Debian: apt-get install redis-tools.';
  if (findTool('redis-cli') === undefined)
    return fails('programs', 'redis-cli', 'not installed', mend);
  try {
    return works('programs', 'redis-cli', (await readOutput(['redis-cli', '--version'])).trim());
  } catch (error) {
    return fails('programs', 'redis-cli', (error as Error).message, mend);
  }
}

/** The directories that may contain libfaketime. Debian adds a subdirectory named after the architecture. */
const LIBRARY_FOLDERS = ['/usr/lib', '/usr/lib64', '/usr/local/lib'];

/** Checks that the library exists. hermes never loads it, but a user's target may. */
function libfaketime(): Finding {
  const path = LIBRARY_FOLDERS.flatMap((folder) => [
    join(folder, 'faketime'),
    ...below(folder).map((name) => join(folder, name, 'faketime')),
  ])
    .map((folder) => join(folder, 'libfaketime.so.1'))
    .find((file) => existsSync(file));
  if (path !== undefined)
    return works('programs', 'libfaketime', `${path} (targets can preload it)`);
  const mend =
    'It is needed only to skew the clocks of your own target. To install it on Debian: apt-get install libfaketime.';
  return fails('programs', 'libfaketime', 'not installed', mend);
}

function below(folder: string): string[] {
  return existsSync(folder) ? readdirSync(folder) : [];
}
