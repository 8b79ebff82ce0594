/**
 * Implements `--drop-root`: the replica drops root privileges before it reads its data or any client input. Node.js,
 * the sources and the state directory may all be under root's home directory, so the process cannot simply start as
 * another user.
 */
import { chownSync, fchownSync } from 'node:fs';
import { join } from 'node:path';
import { lockInKernel } from './directory-lock.ts';
import { createDurableDirectory } from './file-log.ts';
import { EarlyListener } from './listen.ts';
import type { ReplicaOptions } from './replica-options.ts';
import { openForTrace } from './replica-trace.ts';

const NOBODY = 65_534;

/**
 * Opens the files that only root can reach, changes to `nobody`, and returns options that refer to the open files.
 * Returns the options unchanged if this process is not root or has no other id to change to.
 */
export async function dropRoot(options: ReplicaOptions): Promise<ReplicaOptions> {
  const { dataDir, socket, access, tracePath } = options;
  if (process.getuid?.() !== 0 || !(await chownToNobody(dataDir))) return options;
  const listener = socket === undefined ? undefined : await EarlyListener.open(socket, access);
  const trace = tracePath === undefined ? undefined : openForTrace(tracePath);
  if (trace !== undefined) fchownSync(trace, NOBODY, NOBODY);
  const lock = lockInKernel(dataDir, NOBODY);
  // Paths relative to the working directory need no access to its ancestors.
  process.chdir(dataDir);
  process.setgid?.(NOBODY);
  process.setuid?.(NOBODY);
  return {
    ...options,
    dataDir: '.',
    listener,
    lock,
    tracePath: trace === undefined ? undefined : `/dev/fd/${trace}`,
    traceName: tracePath ?? join(dataDir, 'trace.jsonl'),
  };
}

/**
 * Makes the user `nobody` the owner of the data directory. Returns false if that fails, as it does in an unprivileged
 * user namespace and for a root without capabilities.
 */
async function chownToNobody(dataDir: string): Promise<boolean> {
  try {
    process.setgroups?.([]);
    await createDurableDirectory(dataDir);
    chownSync(dataDir, NOBODY, NOBODY);
    return true;
  } catch {
    return false;
  }
}
