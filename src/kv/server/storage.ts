/**
 * The durable log of a replica, with group commit. One group is written at a time, and records appended meanwhile go
 * into the next, so at most one group is unsynced. A checkpoint replaces everything before it. A failed write is never
 * retried, because the contents of the disk are then unknown; the process exits instead.
 */
import { FileLog, type OpenFile } from './file-log.ts';
import type { ReplicaLog } from './replica-log.ts';

export interface StorageOptions {
  /** Called when the log is durable up to `lsn`. */
  readonly onDurable: (lsn: number) => void;
  /** Called when a write or sync fails, after which the process must exit. */
  readonly onFailure: (error: Error) => void;
  /** Opens a file for writing. The default uses the real file system. */
  readonly openFile?: OpenFile;
  /** Whether the default log is synced when it is read. The default is true. */
  readonly syncsAtRecovery?: boolean;
  /** The underlying log. The default is a file in the data directory. */
  readonly log?: ReplicaLog | undefined;
}

export class Storage {
  readonly #log: ReplicaLog;
  readonly #options: StorageOptions;
  #pending: Buffer[] = [];
  #last: number;
  #durable: number;
  /** Whether the records that are waiting to be written start with a checkpoint, and therefore replace the log. */
  #replacesLog = false;
  #busy: Promise<void> | undefined;
  #failed = false;
  syncs = 0;

  private constructor(log: ReplicaLog, last: number, options: StorageOptions) {
    this.#log = log;
    this.#last = last;
    this.#durable = last;
    this.#options = options;
  }

  /** Opens and reads a replica's log, by default the one in `dir`. Errors from the log are propagated. */
  static async open(
    dir: string,
    options: StorageOptions,
  ): Promise<{ storage: Storage; records: readonly Uint8Array[]; cutBytes: number }> {
    const log = options.log ?? new FileLog(dir, options.openFile, options.syncsAtRecovery);
    const { records, last = records.length, cutBytes = 0 } = await log.read();
    return { storage: new Storage(log, last, options), records, cutBytes };
  }

  get durableLsn(): number {
    return this.#durable;
  }

  /** The position of the last appended record. */
  get lastLsn(): number {
    return this.#last;
  }

  /** Buffers a copy of a record and returns its position. Nothing is written until `flush`. */
  append(record: Uint8Array): number {
    this.#pending.push(Buffer.from(record));
    return ++this.#last;
  }

  /** Replaces everything appended so far with these records, and returns their position. */
  checkpoint(records: Iterable<Uint8Array>): number {
    this.#pending = Array.from(records, (record) => Buffer.from(record));
    this.#replacesLog = true;
    return ++this.#last;
  }

  /** Starts writing the pending records. If a write is already in progress, they are written automatically after it. */
  flush(): void {
    if (this.#busy === undefined && this.#last > this.#durable) void this.#startWriting();
  }

  async #startWriting(): Promise<void> {
    if (this.#failed) return;
    this.#busy = this.#writeGroups().catch((error: unknown) => {
      this.#failed = true;
      this.#busy = undefined;
      this.#options.onFailure(error as Error);
    });
    await this.#busy;
  }

  /** Writes and syncs a group, even an empty one, to trigger an injected disk fault. */
  async probe(): Promise<void> {
    while (this.#busy !== undefined) {
      await this.#busy;
    }
    await this.#startWriting();
  }

  /** Writes all pending records and then reads the log again, for a new incarnation. */
  async reload(): Promise<readonly Uint8Array[]> {
    this.flush();
    await this.#busy;
    return (await this.#log.read()).records;
  }

  /** Syncs the pending records and closes the log. */
  async close(): Promise<void> {
    this.flush();
    await this.#busy;
    await this.#log.close();
  }

  async #writeGroups(): Promise<void> {
    do {
      const replacesLog = this.#replacesLog;
      const group = { records: this.#pending, last: this.#last };
      this.#replacesLog = false;
      this.#pending = [];
      this.syncs++;
      // Groups must be written sequentially to preserve their order.
      await (replacesLog ? this.#log.replace(group) : this.#log.append(group));
      if (group.last > this.#durable) {
        this.#durable = group.last;
        this.#options.onDurable(group.last);
      }
    } while (this.#durable < this.#last);
    this.#busy = undefined;
  }
}
