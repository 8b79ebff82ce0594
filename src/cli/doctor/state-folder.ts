/** Checks that the state directory is writable and supports Unix sockets, and measures its fsync latency. */
import {
  closeSync,
  fdatasyncSync,
  mkdtempSync,
  openSync,
  rmdirSync,
  rmSync,
  writeSync,
} from 'node:fs';
import { createServer } from 'node:net';
import { join } from 'node:path';
import {
  clusterDir,
  FILES,
  makeStateRoot,
  stateRoot,
} from '../../harness/cluster/state/state-folder.ts';
import { fails, works, type Finding } from './finding.ts';

/** The number of fsync calls to time. */
const SYNCS = 15;
/** Above this latency, fsync slows down clusters that have a durable log. */
const SLOW_SYNC_MS = 20;
/** The kernel's limit on the length of a Unix socket path, excluding the terminating NUL. */
const SOCKET_PATH_BYTES = process.platform === 'linux' ? 107 : 103;

/** Runs the checks in a temporary subdirectory and removes everything that it created. */
export async function examineStateFolder(): Promise<Finding[]> {
  const root = stateRoot();
  const mend = 'Set HERMES_STATE to a directory that you own on a local disk.';
  let made: readonly string[] = [];
  let folder: string | undefined;
  try {
    made = makeStateRoot();
    folder = mkdtempSync(join(root, '.doctor-'));
    const socket = await socketTrouble(join(folder, 's'));
    return [
      works('machine', 'state-folder', `${root}, writable`, true),
      socket === undefined
        ? sockets()
        : fails('machine', 'sockets', `in ${root}: ${socket}`, mend, true),
      disk(syncTimes(join(folder, 'log'))),
    ];
  } catch (error) {
    return [fails('machine', 'state-folder', (error as Error).message, mend, true)];
  } finally {
    if (folder !== undefined) rmSync(folder, { recursive: true, force: true });
    removeEmpty(made.toReversed());
  }
}

function sockets(): Finding {
  const longest = Buffer.byteLength(FILES.control(clusterDir('default')));
  return works(
    'machine',
    'sockets',
    `control socket path is ${longest} bytes (limit ${SOCKET_PATH_BYTES})`,
    true,
  );
}

function disk(times: readonly number[]): Finding {
  const sorted = times.toSorted((a, b) => a - b);
  const median = sorted[Math.floor(sorted.length / 2)] as number;
  const worst = sorted.at(-1) as number;
  const says = `fsync median ${median.toFixed(2)} ms, max ${worst.toFixed(1)} ms (${times.length} writes)`;
  if (median <= SLOW_SYNC_MS) return works('machine', 'disk', says);
  return fails('machine', 'disk', says, 'Set HERMES_STATE to a directory on a faster disk.');
}

/** Returns the duration of each append plus fdatasync, in milliseconds. */
function syncTimes(path: string): number[] {
  const file = openSync(path, 'w');
  try {
    return Array.from({ length: SYNCS }, () => {
      const began = performance.now();
      writeSync(file, Buffer.alloc(256));
      fdatasyncSync(file);
      return performance.now() - began;
    });
  } finally {
    closeSync(file);
  }
}

/** Tries to bind a Unix socket at `path`. Returns the error message on failure. */
function socketTrouble(path: string): Promise<string | undefined> {
  return new Promise((resolve) => {
    const server = createServer();
    server.on('error', (error) => resolve(error.message));
    server.listen(path, () => server.close(() => resolve(undefined)));
  });
}

/** Removes the directories in order, stopping at the first one that is not empty. */
function removeEmpty(folders: readonly string[]): void {
  try {
    for (const folder of folders) rmdirSync(folder);
  } catch {
    // This directory is in use, so its parents are too.
  }
}
