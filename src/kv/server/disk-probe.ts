/**
 * Tests a replica's disk before the state machine starts an optional write to its log. A failed write to the log stops the
 * replica, and replicas that share a full disk would stop together and lose their data.
 */
import { rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Log } from './log.ts';

/** This is more than the log grows between two compactions. */
const PROBE_BYTES = 64 * 1024;
const MAX_SYNC_MS = 250;
const RETRY_MS = 1000;

export interface DiskProbeOptions {
  readonly dataDir: string;
  readonly timeScale: number;
  readonly log: Log;
  readonly hasInjectedFault: () => boolean;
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
        log.warn('deleted keys cannot be freed until the disk recovers', fields);
      this.#hasFailed = true;
      await sleep(RETRY_MS, undefined, { ref: false });
    }
    this.#isBusy = false;
  }

  async #write(): Promise<void> {
    const { dataDir, timeScale, hasInjectedFault } = this.#options;
    if (hasInjectedFault()) throw new Error('a disk fault is injected');
    const path = join(dataDir, 'probe');
    const startMs = performance.now();
    try {
      await writeFile(path, Buffer.alloc(PROBE_BYTES, 1), { flush: true });
    } finally {
      await rm(path, { force: true });
    }
    const ms = Math.round(performance.now() - startMs);
    if (ms > MAX_SYNC_MS * timeScale) throw new Error(`a synced write took ${ms} ms`);
  }
}
