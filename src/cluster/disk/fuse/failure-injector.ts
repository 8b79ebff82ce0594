/** Fails writes, and fails or delays fsyncs. */
import { readFileSync, readlinkSync } from 'node:fs';
import { constants } from 'node:os';
import type { Counters } from '../../../nemesis/fault-site.ts';
import type { DiskFailures } from '../../../nemesis/disk-requests.ts';
import type { FileSystem } from '../fs/file-system.ts';
import type { Inode } from '../fs/inode.ts';
import { type FuseRequest, OK, type Response } from './protocol.ts';

const { EINTR, EIO } = constants.errno;
export const KILL_POLL_MS = 10;
const NO_COUNTS = { writesFailed: 0, syncsFailed: 0, syncsDelayed: 0 };

/** An fsync that awaits its response. */
interface Waiter {
  readonly request: FuseRequest;
  readonly inode: Inode;
  delay?: NodeJS.Timeout;
  killPoll?: NodeJS.Timeout;
}

export class FailureInjector {
  readonly #fs: FileSystem;
  readonly #agentPid: number;
  readonly #waiters = new Map<bigint, Waiter>();
  #failures: DiskFailures = {};
  #counts = { ...NO_COUNTS };

  /** The agent's own requests never fail, so that it can damage files on a failing disk. */
  constructor(fs: FileSystem, agentPid: number) {
    this.#fs = fs;
    this.#agentPid = agentPid;
  }

  get hasWaiters(): boolean {
    return this.#waiters.size > 0;
  }

  get isFull(): boolean {
    return this.#failures.write === 'ENOSPC';
  }

  /** Applies new failures, also to the waiting fsyncs, and returns the counters of the previous ones. */
  replace(failures: DiskFailures): Counters {
    const counts = this.#counts;
    this.#counts = { ...NO_COUNTS };
    this.#failures = failures;
    for (const waiter of this.#waiters.values()) this.#schedule(waiter);
    return counts;
  }

  /** Returns how many bytes of a range may be written, and the error of the others. A short write counts as failed. */
  limitWrite(
    { pid }: FuseRequest,
    { contents }: Inode,
    offset: number,
    length: number,
  ): { count: number; errno: Response } {
    const { write, sparesOverwrites } = this.#failures;
    if (write === undefined || pid === this.#agentPid) return { count: length, errno: OK };
    const count = sparesOverwrites ? contents.blocks.countWritable(offset, length) : 0;
    if (count === length) return { count, errno: OK };
    this.#counts.writesFailed += 1;
    return { count, errno: constants.errno[write] };
  }

  /** Responds to an fsync, now or later. */
  sync(request: FuseRequest, inode: Inode): void {
    if (request.pid === this.#agentPid) this.syncNow(request, inode);
    else this.#schedule({ request, inode });
  }

  syncNow(request: FuseRequest, inode: Inode): void {
    const fails = this.#failures.sync === 'EIO' && request.pid !== this.#agentPid;
    if (fails) this.#counts.syncsFailed += 1;
    else this.#fs.sync(inode);
    if (fails && !this.#failures.staysDirty) this.#fs.failSync(inode);
    request.respond(fails ? EIO : OK);
  }

  /**
   * Handles a signal to the caller of an fsync. A local file system never returns EINTR to a process that survives, and
   * the kernel reports only the first signal, so the caller is polled until it is killed. If it is not visible, as in
   * another container, the fsync completes early, which is correct for any signal.
   */
  interrupt(unique: bigint): void {
    const waiter = this.#waiters.get(unique);
    if (waiter === undefined) return;
    const poll = (): void => {
      const killed = isKilled(waiter.request.pid);
      if (killed === undefined) this.#complete(waiter);
      else if (killed) this.#abort(waiter, EINTR);
    };
    waiter.killPoll ??= setInterval(poll, KILL_POLL_MS);
  }

  /** Fails the waiting fsyncs, which must not report success for data that a power loss has discarded. */
  abortWaiters(): void {
    for (const waiter of this.#waiters.values()) this.#abort(waiter, EIO);
  }

  #schedule(waiter: Waiter): void {
    const { syncDelayMs = 0 } = this.#failures;
    if (syncDelayMs <= 0) return this.#complete(waiter);
    clearTimeout(waiter.delay);
    this.#waiters.set(waiter.request.unique, waiter);
    this.#counts.syncsDelayed += 1;
    waiter.delay = setTimeout(() => this.#complete(waiter), syncDelayMs);
  }

  #complete(waiter: Waiter): void {
    this.#remove(waiter);
    this.syncNow(waiter.request, waiter.inode);
  }

  #abort(waiter: Waiter, errno: number): void {
    this.#remove(waiter);
    waiter.request.respond(errno);
  }

  #remove({ request, delay, killPoll }: Waiter): void {
    clearTimeout(delay);
    clearInterval(killPoll);
    this.#waiters.delete(request.unique);
  }
}

/** Returns whether a thread has SIGKILL pending, as it has after any fatal signal, or nothing if that is unknown. */
export function isKilled(pid: number): boolean | undefined {
  try {
    // `/proc` may belong to another PID namespace.
    if (readlinkSync('/proc/self') !== String(process.pid)) return undefined;
    const mask = /^SigPnd:\s*(\w+)/m.exec(readFileSync(`/proc/${pid}/status`, 'latin1'))?.[1];
    return ((BigInt(`0x${mask}`) >> BigInt(constants.signals.SIGKILL - 1)) & 1n) === 1n;
  } catch {
    return undefined;
  }
}
