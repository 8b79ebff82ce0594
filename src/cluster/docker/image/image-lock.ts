/**
 * Lets only one process at a time build images on an engine. The lock is a file in the user's cache directory that
 * contains the owner's pid.
 */
import { createHash } from 'node:crypto';
import { readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { homedir } from 'node:os';
import { join } from 'node:path';
import { makeDirectory } from '../../../history/make-directory.ts';

const POLL_INTERVAL_MS = 100;
/**
 * A lock older than this is ignored. That is safe, because two processes that build the same image merely duplicate
 * work.
 */
const STALE_MS = 15 * 60_000;

/** Runs `work` while holding the image lock of the engine with this URL, or of the snapshot with this name. */
export async function withImageLock<T>(
  url: string,
  onStep: (text: string) => void,
  work: () => Promise<T>,
  signal?: AbortSignal,
): Promise<T> {
  const file = lockFile(url);
  let notified = false;
  while (!tryAcquire(file)) {
    signal?.throwIfAborted();
    if (!notified) onStep('image: waiting for another hermes process to build it');
    notified = true;
    await new Promise((resolve) => setTimeout(resolve, POLL_INTERVAL_MS));
  }
  try {
    return await work();
  } finally {
    rmSync(file, { force: true });
  }
}

/** Returns the directory that holds locks and cached engine probes, creating it if necessary. */
export function cacheDirectory(): string {
  const cache =
    process.env['XDG_CACHE_HOME'] ||
    join(homedir() || `/tmp/${process.getuid?.() ?? -1}`, '.cache');
  const directory = join(cache, 'hermes');
  makeDirectory(directory, 0o700);
  return directory;
}

function lockFile(url: string): string {
  const name = createHash('sha256').update(url).digest('hex').slice(0, 12);
  return join(cacheDirectory(), `image-${name}.lock`);
}

/** Tries to acquire the lock and returns whether it succeeded. A stale lock is removed for the next attempt. */
function tryAcquire(file: string): boolean {
  try {
    writeFileSync(file, `${process.pid}\n`, { flag: 'wx' });
    return true;
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'EEXIST') throw error;
  }
  if (isStale(file)) rmSync(file, { force: true });
  return false;
}

function isStale(file: string): boolean {
  try {
    const pid = Number(readFileSync(file, 'utf8'));
    if (Date.now() - statSync(file).mtimeMs > STALE_MS) return true;
    // An empty file means that the owner is about to write its pid.
    if (!(pid > 0)) return false;
    process.kill(pid, 0);
    return false;
  } catch (error) {
    return (error as NodeJS.ErrnoException).code === 'ESRCH';
  }
}
