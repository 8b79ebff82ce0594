/**
 * Keeps a page of the mount dirty for `sync-sentinels.ts`. Only a mapped page can be dirty, and Node has no `mmap` of its
 * own. The work is done in a thread of the agent, because it waits for the server.
 */
import { once } from 'node:events';
import { fdatasyncSync, futimesSync, openSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Readable } from 'node:stream';
import { parentPort, Worker } from 'node:worker_threads';
import { AGENT_ENTRY } from '../agent-client.ts';
import { PAGE } from '../fs/allocated-blocks.ts';
import { SENTINEL_NAMES } from './sync-sentinels.ts';

const PROT_READ_WRITE = 3;
const MAP_SHARED = 1;
/** The kernel writes back a file that has been dirty for 30 s, which would look like a call, so two files take turns. */
const TURN_MS = 10_000;

interface Sentinel {
  readonly descriptor: number;
  readonly page: Buffer;
}

/** Starts the thread. `writebacks` has a byte for each writeback. Rejects if this build of Node lacks `node:ffi`. */
export async function startSyncWatcher(directory: string, writebacks: Readable): Promise<void> {
  const execArgv = ['--experimental-ffi', '--no-warnings'];
  const worker = new Worker(AGENT_ENTRY, { argv: ['watch', directory], execArgv });
  writebacks.on('data', ({ length }: Buffer) => worker.postMessage(length));
  await once(worker, 'message');
  // The thread fails only with the server, whose exit is reported.
  worker.on('error', () => {}).unref();
}

export function runSyncWatcher(directory: string): void {
  const ffi = process.getBuiltinModule('node:ffi');
  const { mmap, syncfs } = ffi.dlopen(null, {
    mmap: { arguments: ['u64', 'u64', 'i32', 'i32', 'i32', 'i64'], return: 'i64' },
    syncfs: { arguments: ['i32'], return: 'i32' },
  }).functions;
  reserveDirtyPages(directory);
  const sentinels = SENTINEL_NAMES.map((name): Sentinel => {
    const descriptor = openSync(join(directory, name), 'r+');
    const address = mmap(0n, BigInt(PAGE), PROT_READ_WRITE, MAP_SHARED, descriptor, 0n);
    if (address <= 0n) throw new Error('mmap failed');
    return { descriptor, page: ffi.toBuffer(address, PAGE, false) };
  }) as [current: Sentinel, other: Sentinel];

  parentPort?.on('message', (writebacks: number) => {
    const [{ descriptor, page }] = sentinels;
    for (let i = 0; i < writebacks; i++) {
      // The node's own mapped pages may follow the sentinel, and must reach the server first.
      page[0] = 0;
      syncfs(descriptor);
      page[0] = 1;
      futimesSync(descriptor, 0, 0);
    }
  });
  setInterval(() => {
    const [previous, next] = sentinels;
    sentinels.reverse();
    next.page[0] = 1;
    previous.page[0] = 0;
    fdatasyncSync(previous.descriptor);
  }, TURN_MS);
  sentinels[0].page[0] = 1;
  parentPort?.postMessage('ready');
}

/** Older kernels allow an idle mount no dirty page at all, and write it back every 5 s. The setting ends with the mount. */
function reserveDirtyPages(directory: string): void {
  const { dev } = statSync(directory);
  const minor = (dev & 0xff) | ((dev >>> 12) & 0xfff00);
  try {
    writeFileSync(`/sys/class/bdi/0:${minor}/min_ratio`, '1', { flag: 'r+' });
  } catch {
    // Only root outside a container may do this. An early writeback causes no false alarm.
  }
}
