/** Checks that the state directory is writable and supports Unix sockets, and measures its fsync latency. */
import {
  closeSync,
  fdatasyncSync,
  mkdtempDisposableSync,
  openSync,
  rmdirSync,
  writeSync,
} from 'node:fs';
import { createServer } from 'node:net';
import { join } from 'node:path';
import {
  clusterDir,
  FILES,
  makeStateRoot,
  stateRoot,
} from '../../cluster/state/state-directory.ts';
import { failed, passed, type Finding } from './finding.ts';

/** The number of fsync calls to time. */
const SYNC_SAMPLES = 15;
/** Above this latency, fsync slows down clusters that have a durable log. */
const SLOW_SYNC_MS = 20;
/** The kernel's limit on the length of a Unix socket path, excluding the terminating NUL. */
const SOCKET_PATH_BYTES = process.platform === 'linux' ? 107 : 103;

/** Runs the checks in a temporary subdirectory and removes everything that it created. */
export async function examineStateDirectory(): Promise<Finding[]> {
  const root = stateRoot();
  const fix = 'Set HERMES_STATE to a directory that you own on a local disk.';
  let created: readonly string[] = [];
  try {
    created = makeStateRoot();
    using directory = mkdtempDisposableSync(join(root, '.doctor-'));
    const socket = await tryBindSocket(join(directory.path, 's'));
    return [
      passed('machine', 'state-folder', `${root}, writable`, true),
      socket === undefined
        ? socketFinding()
        : failed('machine', 'sockets', `in ${root}: ${socket}`, fix, true),
      diskFinding(syncTimes(join(directory.path, 'log'))),
    ];
  } catch (error) {
    return [failed('machine', 'state-folder', (error as Error).message, fix, true)];
  } finally {
    removeEmpty(created.toReversed());
  }
}

function socketFinding(): Finding {
  const longest = Buffer.byteLength(FILES.control(clusterDir('default')));
  return passed(
    'machine',
    'sockets',
    `control socket path is ${longest} bytes (limit ${SOCKET_PATH_BYTES})`,
    true,
  );
}

function diskFinding(times: readonly number[]): Finding {
  const sorted = times.toSorted((a, b) => a - b);
  const median = sorted[Math.floor(sorted.length / 2)] as number;
  const worst = sorted.at(-1) as number;
  const description = `fsync median ${median.toFixed(2)} ms, max ${worst.toFixed(1)} ms (${times.length} writes)`;
  if (median <= SLOW_SYNC_MS) return passed('machine', 'disk', description);
  return failed(
    'machine',
    'disk',
    description,
    'Set HERMES_STATE to a directory on a faster disk.',
  );
}

/** Returns the duration of each append plus fdatasync, in milliseconds. */
function syncTimes(path: string): number[] {
  const file = openSync(path, 'w');
  try {
    return Array.from({ length: SYNC_SAMPLES }, () => {
      const startedAt = performance.now();
      writeSync(file, Buffer.alloc(256));
      fdatasyncSync(file);
      return performance.now() - startedAt;
    });
  } finally {
    closeSync(file);
  }
}

/** Tries to bind a Unix socket at `path`. Returns the error message on failure. */
function tryBindSocket(path: string): Promise<string | undefined> {
  return new Promise((resolve) => {
    const server = createServer();
    server.on('error', (error) => resolve(error.message));
    server.listen(path, () => server.close(() => resolve(undefined)));
  });
}

/** Removes the directories in order, stopping at the first one that is not empty. */
function removeEmpty(directories: readonly string[]): void {
  try {
    for (const directory of directories) rmdirSync(directory);
  } catch {
    // A directory that cannot be removed is still in use, and so are its parents.
  }
}
