/**
 * Controls the FUSE server of one directory.
 *
 * The server is a separate process because the agent accesses the mount. A process that both holds `/dev/fuse` open and
 * waits for a FUSE response cannot be killed: the wait ends only when the device is closed, and vice versa.
 */
import { spawn } from 'node:child_process';
import { statfs } from 'node:fs/promises';
import type { Readable } from 'node:stream';
import { setTimeout as sleep } from 'node:timers/promises';
import { AGENT_ENTRY, connectDisk } from '../agent-client.ts';
import type { DiskRequest, DiskResult } from '../../../nemesis/disk-requests.ts';
import { runTool } from '../../netns/tool.ts';
import type { NodeDisk } from '../node-disk.ts';
import { CACHE_TIMEOUT_MS } from './protocol.ts';
import { LIFELINE_FD, UNMOUNT_FLAGS } from './server.ts';
import { startSyncWatcher } from './sync-watcher.ts';

/** The kernel measures cache timeouts in ticks of up to 10 ms, and rounds up. */
const CACHE_EXPIRY_MS = CACHE_TIMEOUT_MS + 30;
const WAKE_INTERVAL_MS = 20;

export async function mountDirectory(directory: string): Promise<NodeDisk> {
  const child = spawn(process.execPath, [AGENT_ENTRY, 'serve', directory], {
    stdio: ['pipe', 'pipe', 'pipe', 'pipe'],
  });
  // The server may be blocked on the device, where it does not notice that its standard input has closed.
  const stop = (): void => void child.stdio[LIFELINE_FD]?.destroy();
  child.stdin.once('finish', stop);
  const server = await connectDisk(child, (reason) => {
    // The agent exits with its server, so that its own parent learns of the loss.
    process.stderr.write(`${reason}\n`);
    process.kill(process.pid, 'SIGTERM');
  });
  const wake = (): Promise<unknown> => statfs(directory).catch(() => {});
  let lastWake = wake();
  await lastWake;
  const caveat = await startSyncWatcher(directory, child.stdio[LIFELINE_FD] as Readable).then(
    () => undefined,
    ({ message }: Error) =>
      `only fsync counted, because this Node cannot observe sync and syncfs (${message})`,
  );

  const request = async (request: DiskRequest): Promise<DiskResult> => {
    // Pages that were modified through mmap are still in the kernel.
    if (request.op === 'flush')
      await runTool(['sync', '-f', directory], { timeoutMs: 0 }).catch(() => {});
    // The kernel's queue is ordered, so this waits for the asynchronous requests of processes that have exited.
    // The calls are chained, because the removal of a breakpoint could otherwise overtake the request that sets it.
    await (lastWake = lastWake.then(wake));
    const response = server.request(request);
    const settled = Promise.allSettled([response]);
    do await wake();
    while (!(await Promise.race([settled, sleep(WAKE_INTERVAL_MS, false)])));
    if (request.op !== 'cut') return response;
    // Invalidating the caches with a notification could block on a lock whose holder is waiting for the server.
    await sleep(CACHE_EXPIRY_MS);
    const result = await response;
    return caveat && result.detail ? { ...result, detail: `${result.detail}; ${caveat}` } : result;
  };

  const close = async (): Promise<void> => {
    const closed = server.close();
    stop();
    await closed;
    // A server that was killed has left its mount behind. Any other mount at this path is not ours.
    await statfs(directory).catch(async ({ code }: NodeJS.ErrnoException) => {
      if (code === 'ENOTCONN')
        await runTool(['umount', ...UNMOUNT_FLAGS, directory]).catch(() => {});
    });
  };
  return { request, close };
}
