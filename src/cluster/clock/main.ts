/**
 * Sets the clock errors of every other process in this PID namespace, and prints the counters of `setClocks` as JSON.
 * It runs in a container that shares a node's PID namespace, where no packages are installed.
 *
 *     node main.ts '{"wall":{"offsetMs":10000},"monotonic":{}}' [--freeze]
 *
 * With `--freeze`, it prints `freeze` to have its caller freeze the container, waits for a line on stdin, and prints
 * `thaw` when the container may continue.
 */
import { once } from 'node:events';
import { readdirSync, readlinkSync } from 'node:fs';
import type { ClockErrors } from './clock-errors.ts';
import { setClocks } from './set-clocks.ts';

/** The kernel gives the initial PID namespace a fixed inode number. */
const HOST_PID_NAMESPACE = 'pid:[4026531836]';

/** Pids are allocated in ascending order, so parents precede their children. */
function listOthers(): number[] {
  const pids = readdirSync('/proc').map(Number);
  return pids.filter((pid) => pid > 0 && pid !== process.pid).sort((a, b) => a - b);
}

async function whileFrozen<T>(action: () => T): Promise<T> {
  process.stdout.write('freeze\n');
  await once(process.stdin.resume(), 'data');
  try {
    return action();
  } finally {
    process.stdout.write('thaw\n');
  }
}

try {
  if (process.arch !== 'x64') throw new Error(`clock faults need x86-64, not ${process.arch}`);
  if (readlinkSync('/proc/self/ns/pid') === HOST_PID_NAMESPACE)
    throw new Error("refusing to set clocks in the host's PID namespace");
  // A /proc that was mounted in an outer namespace lists that namespace's processes.
  if (readlinkSync('/proc/self') !== String(process.pid))
    throw new Error('refusing to set clocks, because /proc belongs to another PID namespace');
  const { wall = {}, monotonic = {} } = JSON.parse(process.argv[2] ?? '') as Partial<ClockErrors>;
  const processes = {
    list: listOthers,
    isPaused: (): boolean => false,
    whileFrozen: process.argv[3] === '--freeze' ? whileFrozen : undefined,
  };
  process.stdout.write(`${JSON.stringify(await setClocks(processes, { wall, monotonic }))}\n`);
} catch (error) {
  process.stderr.write(`${(error as Error).message}\n`);
  process.exitCode = 1;
}
