/** Provides a tmpfs directory for data that need not be durable, where fsync is equally cheap for every store. */
import { existsSync, mkdirSync, rmdirSync, statfsSync } from 'node:fs';
import { join } from 'node:path';

/** The magic number of tmpfs in `statfs`. */
const TMPFS = 0x01_02_19_94;
const SHARED_MEMORY = '/dev/shm';

/** Returns this user's directory on tmpfs, or undefined if the machine has no tmpfs. */
export function memoryFolder(): string | undefined {
  if (!existsSync(SHARED_MEMORY) || statfsSync(SHARED_MEMORY).type !== TMPFS) return undefined;
  const folder = join(SHARED_MEMORY, `hermes-bench-${process.getuid?.() ?? 0}`);
  mkdirSync(folder, { recursive: true, mode: 0o700 });
  return folder;
}

/** Removes the directory unless another benchmark is using it. */
export function leaveMemory(): void {
  const folder = memoryFolder();
  if (folder === undefined) return;
  try {
    rmdirSync(folder);
  } catch {
    // The directory is not empty.
  }
}

/** Runs `work` with the cluster state in `dir`, or in the default location if `dir` is undefined. */
export async function withState<T>(folder: string | undefined, work: () => Promise<T>): Promise<T> {
  const before = process.env['HERMES_STATE'];
  if (folder !== undefined) process.env['HERMES_STATE'] = folder;
  try {
    return await work();
  } finally {
    if (before === undefined) delete process.env['HERMES_STATE'];
    else process.env['HERMES_STATE'] = before;
  }
}
