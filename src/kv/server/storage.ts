/**
 * The durable log of a replica. Appended records are written in groups, one at a time; what is appended meanwhile goes
 * into the next group, so that at most one group is unsynced. A checkpoint replaces everything before it. A failed
 * write is never repeated: the content of the disk is then unknown, and the process ends.
 */
import { FileLog, type OpenFile } from './file-log.ts';
import type { ReplicaLog } from './replica-log.ts';

export interface StorageOptions {
  /** Called when everything up to `lsn` is on disk. */
  readonly onDurable: (lsn: number) => void;
  /** Writing or syncing failed: the process has to end. */
  readonly onFailure: (error: Error) => void;
  /** How a file is opened for writing (default: the file system). */
  readonly openFile?: OpenFile;
  /** Default: a file in the folder. */
  readonly log?: ReplicaLog | undefined;
}

export class Storage {
  readonly #log: ReplicaLog;
  readonly #options: StorageOptions;
  #pending: Buffer[] = [];
  #last: number;
  #durable: number;
  /** True: the pending group begins with a checkpoint and replaces everything before it. */
  #fresh = false;
  #busy: Promise<void> | undefined;
  #failed = false;
  syncs = 0;

  private constructor(log: ReplicaLog, last: number, options: StorageOptions) {
    this.#log = log;
    this.#last = last;
    this.#durable = last;
    this.#options = options;
  }

  /** Opens and reads the log of a replica, by default the one in that folder. Throws errors of the log. */
  static async open(
    dir: string,
    options: StorageOptions,
  ): Promise<{ storage: Storage; records: readonly Uint8Array[]; cutBytes: number }> {
    const log = options.log ?? new FileLog(dir, options.openFile);
    const { records, last = records.length, cutBytes = 0 } = await log.read();
    return { storage: new Storage(log, last, options), records, cutBytes };
  }

  get durableLsn(): number {
    return this.#durable;
  }

  /** Position of the last record appended. */
  get lastLsn(): number {
    return this.#last;
  }

  /** Appends the bytes of a record (copied) and returns its position. Nothing is written yet. */
  append(record: Uint8Array): number {
    this.#pending.push(Buffer.from(record));
    return ++this.#last;
  }

  /** Replaces everything appended so far by these records; returns their position. */
  checkpoint(records: Iterable<Uint8Array>): number {
    this.#pending = Array.from(records, (record) => Buffer.from(record));
    this.#fresh = true;
    return ++this.#last;
  }

  /** Writes pending records. If a group is under way, they follow it by themselves. */
  flush(): void {
    if (this.#busy === undefined && this.#last > this.#durable) void this.#begin();
  }

  async #begin(): Promise<void> {
    if (this.#failed) return;
    this.#busy = this.#writeGroups().catch((error: unknown) => {
      this.#failed = true;
      this.#busy = undefined;
      this.#options.onFailure(error as Error);
    });
    await this.#busy;
  }

  /** Writes and syncs a group, even an empty one, so that a fault of the disk has its effect. */
  async probe(): Promise<void> {
    while (this.#busy !== undefined) {
      await this.#busy;
    }
    await this.#begin();
  }

  /** Writes everything, then reads the log again, for a machine that is reborn. */
  async reload(): Promise<readonly Uint8Array[]> {
    this.flush();
    await this.#busy;
    return (await this.#log.read()).records;
  }

  /** Writes and syncs what is pending, and closes. */
  async close(): Promise<void> {
    this.flush();
    await this.#busy;
    await this.#log.close();
  }

  async #writeGroups(): Promise<void> {
    do {
      const fresh = this.#fresh;
      const group = { records: this.#pending, last: this.#last };
      this.#fresh = false;
      this.#pending = [];
      this.syncs++;
      // Never two groups at once: their order matters.
      await (fresh ? this.#log.replace(group) : this.#log.append(group));
      if (group.last > this.#durable) {
        this.#durable = group.last;
        this.#options.onDurable(group.last);
      }
    } while (this.#durable < this.#last);
    this.#busy = undefined;
  }
}
