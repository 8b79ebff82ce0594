/**
 * Tests a replica's disk before the state machine starts an optional write to its log. A failed write to the log stops the
 * replica, and replicas that share a full disk would stop together and lose their data.
 */
import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { type DiskFault, FaultyDisk } from './faulty-disk.ts';
import { openLogFile } from './file-log.ts';
import type { Log } from './log.ts';

/** This is more than the log grows between two compactions. */
const PROBE_BYTES = 64 * 1024;
export const MAX_SYNC_MS = 250;
const RETRY_MS = 1000;

export interface DiskProbeOptions {
  readonly dataDir: string;
  readonly timeScale: number;
  readonly log: Log;
  readonly getInjectedFault: () => DiskFault | undefined;
  readonly onHealthy: () => void;
}

export class DiskProbe {
  readonly #options: DiskProbeOptions;
  #isBusy = false;
  #hasFailed = false;

  constructor(options: DiskProbeOptions) {
    this.#options = options;
  }

  /** Starts a probe, unless one is running or has just failed. */
  start(): void {
    if (!this.#isBusy) void this.#run();
  }

  async #run(): Promise<void> {
    const { log, onHealthy } = this.#options;
    this.#isBusy = true;
    try {
      await this.#write();
      this.#hasFailed = false;
      onHealthy();
    } catch (error) {
      const fields = { error: (error as Error).message };
      if (!this.#hasFailed)
        log.warn(
          'the disk is too full or too slow: deleted keys are freed only while a majority has healthy disks',
          fields,
        );
      this.#hasFailed = true;
      await sleep(RETRY_MS, undefined, { ref: false });
    }
    this.#isBusy = false;
  }

  async #write(): Promise<void> {
    const { dataDir, timeScale, getInjectedFault } = this.#options;
    // The probe gets its own copy of an injected fault, so that it neither changes the log's counters nor crashes the process.
    const disk = new FaultyDisk(openLogFile, () => Promise.reject(new Error('the write was lost')));
    const fault = getInjectedFault();
    if (fault !== undefined) disk.begin(fault);
    const path = join(dataDir, 'probe');
    const startMs = performance.now();
    try {
      const file = await disk.open(path, true);
      await file
        .write(Buffer.alloc(PROBE_BYTES, 1), 0)
        .then(() => file.sync())
        .finally(() => file.close());
    } finally {
      await rm(path, { force: true });
    }
    const ms = Math.round(performance.now() - startMs);
    if (ms > MAX_SYNC_MS * timeScale) throw new Error(`a synced write took ${ms} ms`);
  }
}
