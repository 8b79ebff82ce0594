/** Checks for optional programs. */
import { existsSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { findTool, runTool } from '../../cluster/netns/tool.ts';
import { failed, passed, type Finding } from './finding.ts';

export async function examinePrograms(): Promise<Finding[]> {
  return [await checkRedisCli(), checkLibfaketime()];
}

async function checkRedisCli(): Promise<Finding> {
  const fix = 'hermes repl works without it. To install it on Debian: apt-get install redis-tools.';
  if (findTool('redis-cli') === undefined)
    return failed('programs', 'redis-cli', 'not installed', fix);
  try {
    return passed('programs', 'redis-cli', (await runTool(['redis-cli', '--version'])).trim());
  } catch (error) {
    return failed('programs', 'redis-cli', (error as Error).message, fix);
  }
}

/** The directories that may contain libfaketime. Debian adds a subdirectory named after the architecture. */
const LIBRARY_DIRECTORIES = ['/usr/lib', '/usr/lib64', '/usr/local/lib'];

/** Checks whether libfaketime is installed. hermes never loads it, but a user's target may. */
function checkLibfaketime(): Finding {
  const path = LIBRARY_DIRECTORIES.flatMap((directory) => [
    join(directory, 'faketime'),
    ...listDirectory(directory).map((name) => join(directory, name, 'faketime')),
  ])
    .map((directory) => join(directory, 'libfaketime.so.1'))
    .find((file) => existsSync(file));
  if (path !== undefined)
    return passed('programs', 'libfaketime', `${path} (targets can preload it)`);
  const fix =
    'hermes skews clocks without it, so it is needed only if your target preloads it. To install it on Debian: apt-get install libfaketime.';
  return failed('programs', 'libfaketime', 'not installed', fix);
}

function listDirectory(directory: string): string[] {
  return existsSync(directory) ? readdirSync(directory) : [];
}
