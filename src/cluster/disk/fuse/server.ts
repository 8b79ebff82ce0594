/** Mounts the file system over a directory and serves the kernel's requests and the agent's. */
import { spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { openSync, read, readFileSync, readSync, writeSync } from 'node:fs';
import { setImmediate } from 'node:timers/promises';
import { promisify } from 'node:util';
import { Worker } from 'node:worker_threads';
import { given } from '../../../base/given.ts';
import { random } from '../../../base/random.ts';
import { createHandler, Rpc } from '../../control/rpc.ts';
import type { AgentCalls } from '../agent.ts';
import { BackingStore } from '../fs/backing-store.ts';
import { FileSystem } from '../fs/file-system.ts';
import { importDirectory } from '../fs/import-directory.ts';
import { cutPower } from '../fs/power-loss.ts';
import type { DiskRequest, DiskResult } from '../../../nemesis/disk-requests.ts';
import { findNamedCall, type UnsupportedError } from '../unsupported-calls.ts';
import { FailureInjector } from './failure-injector.ts';
import { createOperations } from './operations.ts';
import { FuseRequest, MAX_REQUEST_BYTES, OPCODE } from './protocol.ts';
import { BreakpointHandler } from './breakpoint-handler.ts';
import { SyncSentinels } from './sync-sentinels.ts';

/** The agent holds the other end of this pipe. The server unmounts and exits when it closes, and reports syncs on it. */
export const LIFELINE_FD = 3;
export const UNMOUNT_FLAGS = ['-l', '-n', '-c', '-i'];

const BACKING_DIRECTORY = '.hermes-disk';

/** This runs in a thread of its own, because the main thread is usually blocked on the device. */
const WATCHDOG = `
  try {
    require('node:fs').readSync(${LIFELINE_FD}, Buffer.alloc(1));
  } finally {
    require('node:child_process').spawnSync('umount', require('node:worker_threads').workerData);
    process.kill(process.pid, 'SIGKILL');
  }`;

interface Mount {
  readonly device: number;
  readonly fs: FileSystem;
  readonly failures: FailureInjector;
  readonly breakpoint: BreakpointHandler;
  readonly sentinels: SyncSentinels;
  readonly unsupported: ReadonlyMap<string, UnsupportedError>;
}

export async function runServer(directory: string): Promise<void> {
  // A signal to the process group must not end the server before the agent has had it unmount.
  for (const signal of ['SIGTERM', 'SIGINT', 'SIGHUP']) process.on(signal, () => {});
  process.on('uncaughtException', (error) => exit(error.stack));
  const starting = start(directory);
  const handler = createHandler<AgentCalls>('the FUSE server', {
    ready: async () => {
      await starting;
    },
    request: async (request) => control(await starting, request),
  });
  new Rpc(process.stdin, process.stdout, handler);
  const started = await starting.catch(() => undefined);
  if (started !== undefined) await serve(started);
}

async function start(directory: string): Promise<Mount> {
  // The working directory stays beneath the mount, so relative paths reach the backing files and never the mount.
  process.chdir(directory);
  const device = openSync('/dev/fuse', 'r+');
  const fs = new FileSystem(new BackingStore(BACKING_DIRECTORY));
  importDirectory(fs, '.', BACKING_DIRECTORY);
  const owner = `user_id=${process.getuid?.()},group_id=${process.getgid?.()}`;
  const options = `fd=3,rootmode=40000,${owner},default_permissions${hasOtherUsers() ? ',allow_other' : ''}`;
  const args = ['-i', '-n', '-c', '-t', 'fuse', '-o', options, 'hermes', directory];
  const { status, error, stderr } = spawnSync('mount', args, {
    stdio: ['ignore', 'ignore', 'pipe', device],
  });
  if (status !== 0)
    throw new Error(
      `cannot mount FUSE on ${directory}: ${error?.message ?? String(stderr).trim()}`,
    );
  const workerData = [...UNMOUNT_FLAGS, directory];
  await once(new Worker(WATCHDOG, { eval: true, workerData }), 'online');
  const failures = new FailureInjector(fs, process.ppid);
  const unsupported = new Map<string, UnsupportedError>();
  const breakpoint = new BreakpointHandler(
    fs,
    createOperations(fs, failures, unsupported),
    process.ppid,
  );
  const sentinels = new SyncSentinels(fs, () => writeSync(LIFELINE_FD, '\n'));
  return { device, fs, failures, breakpoint, sentinels, unsupported };
}

/** `allow_other` shuts out all processes outside the user namespace, including the one that runs the target's code. */
function hasOtherUsers(): boolean {
  return !/^\s*\d+ +\d+ +1\s*$/.test(readFileSync('/proc/self/uid_map', 'latin1'));
}

/**
 * Reads requests with blocking calls, which is several times faster than the thread pool. The event loop runs only
 * while a request is waiting, and after `statfs`, with which the agent announces a request.
 */
async function serve({ device, failures, breakpoint, sentinels }: Mount): Promise<never> {
  const buffer = Buffer.alloc(MAX_REQUEST_BYTES);
  const readAsync = promisify(read);
  // The agent sends no `statfs` for `ready`, so the event loop keeps running until the first one.
  let announced = false;
  for (;;) {
    let length: number;
    try {
      if (announced && !failures.hasWaiters && !breakpoint.isTripped)
        length = readSync(device, buffer);
      else length = (await readAsync(device, buffer, 0, buffer.length, null)).bytesRead;
    } catch (error) {
      const { code } = error as NodeJS.ErrnoException;
      if (code === 'ENODEV' || code === 'ECONNABORTED') exit('the directory was unmounted');
      if (code === 'EINTR' || code === 'ENOENT' || code === 'EAGAIN') continue;
      throw error;
    }
    const request = new FuseRequest(device, buffer.subarray(0, length));
    const response = sentinels.intercept(request);
    if (response === undefined) breakpoint.handle(request);
    else request.respond(response);
    if (request.opcode !== OPCODE.statfs) continue;
    announced = true;
    // Only the second turn is certain to include a poll for input.
    await setImmediate();
    await setImmediate();
  }
}

async function control(mount: Mount, request: DiskRequest): Promise<DiskResult> {
  const { fs, failures, breakpoint, sentinels, unsupported } = mount;
  switch (request.op) {
    case 'flush':
      await sentinels.settle(false);
      fs.flush();
      return { counters: {} };
    case 'fail':
      fs.suspendWriteback(request.failures.sync !== undefined);
      return { counters: failures.replace(request.failures) };
    case 'breakpoint':
      return { counters: breakpoint.replace(request.breakpoint, request.wasKilled === true) };
    case 'await-breakpoint':
      return { counters: {}, ...given({ detail: await breakpoint.wait(request.timeoutMs) }) };
    case 'cut':
      failures.abortWaiters();
      breakpoint.abortHeld();
      await sentinels.settle(true);
      return cutPower(fs, request.loss, random(request.seed));
    case 'unsupported':
      return { counters: {}, ...given({ detail: findNamedCall(unsupported, request.log) }) };
    default:
      throw new Error(`unknown disk request "${request.op}"`);
  }
}

/** `process.exit` would wait for the threads that are blocked in `read`. */
function exit(reason: string | undefined): void {
  try {
    writeSync(2, `${reason}\n`);
  } finally {
    process.kill(process.pid, 'SIGKILL');
  }
}
