/**
 * Decides whether a replica's disk is too full to admit writes. All replicas log the same data, so without a limit their
 * disks would fill together, and a failed write stops a replica.
 */
import { statfs } from 'node:fs/promises';

/** The space for the writes until the next check, for deletions and for a restart. A small disk reserves only a share. */
const RESERVE_BYTES = 64 * 1024 * 1024;
const MAX_RESERVE_SHARE = 0.1;
const CHECK_MS = 100;
/** Within this many reserves of the limit, the free space is also checked after every sync. */
const NEAR_RESERVES = 4;

export class DiskLimit {
  /** Whether the free space, less a reserve, would not hold the log until the next checkpoint has replaced it. */
  isExceeded = false;
  /** Whether that would also take half of the reserve, so that only whole keys may be deleted. */
  isCritical = false;
  /** Whether half of the reserve is gone, as when several replicas on one disk write their checkpoints at once. */
  isExhausted = false;
  readonly #dir: string;
  readonly #countNeededBytes: () => number | undefined;
  #timer: NodeJS.Timeout | undefined;
  #isNear = false;
  #isChecking = false;

  /** There is no limit while `countNeededBytes` returns undefined. */
  constructor(dir: string, countNeededBytes: () => number | undefined) {
    this.#dir = dir;
    this.#countNeededBytes = countNeededBytes;
  }

  async start(): Promise<void> {
    this.#timer = setInterval(() => void this.#check(), CHECK_MS).unref();
    await this.#check();
  }

  stop(): void {
    clearInterval(this.#timer);
  }

  onSync(): void {
    if (this.#isNear) void this.#check();
  }

  async #check(): Promise<void> {
    const neededBytes = this.#countNeededBytes();
    if (this.#isChecking || neededBytes === undefined) return;
    this.#isChecking = true;
    // A disk that fails is noticed by the next write to the log.
    const disk = await statfs(this.#dir).catch(() => undefined);
    this.#isChecking = false;
    if (disk === undefined || disk.blocks === 0) return;
    const freeBytes = disk.bavail * disk.frsize;
    const reserveBytes = Math.min(RESERVE_BYTES, MAX_RESERVE_SHARE * disk.blocks * disk.frsize);
    const spareBytes = freeBytes - reserveBytes - neededBytes;
    this.isExceeded = spareBytes < 0;
    this.isCritical = spareBytes < -reserveBytes / 2;
    this.isExhausted = freeBytes < reserveBytes / 2;
    this.#isNear = spareBytes < NEAR_RESERVES * reserveBytes;
  }
}
