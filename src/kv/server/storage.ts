/**
 * The durable log of a replica, with group commit. One group is written at a time, and records appended meanwhile go
 * into the next, so at most one group is unsynced. A checkpoint replaces everything before it. A failed write is never
 * retried, because the contents of the disk are then unknown; the process exits instead.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { concatBytes } from '../../base/memory.ts';
import { toBytes } from '../codec/lazy-bytes.ts';
import type { LogSizes } from '../protocols/protocol.ts';
import { FileLog, type OpenFile } from './file-log.ts';
import type { LargeRecord, SlicedGroup } from './log-file.ts';
import type { LogGroup, StreamedLog } from './replica-log.ts';

export interface StorageOptions {
  /** Called when the log is durable up to `lsn`. */
  readonly onDurable: (lsn: number) => void;
  /** Called when a write or sync fails, after which the process must exit. */
  readonly onFailure: (error: Error) => void;
  /** Reports whether a fuzzy checkpoint must be abandoned, so that the log itself does not run out of space. */
  readonly isDiskExhausted?: () => boolean;
  /** Opens a file for writing. The default uses the real file system. */
  readonly openFile?: OpenFile;
  /** Whether the default log is synced when it is read. The default is true. */
  readonly syncsAtRecovery?: boolean;
  /** The underlying log. The default is a file in the data directory. */
  readonly log?: StreamedLog | undefined;
}

/** A checkpoint that has not been started yet. */
interface Checkpoint {
  /** Its first record, if that is too large to encode at once. */
  readonly first: LargeRecord | undefined;
  /** Its slices, if it is fuzzy. */
  readonly fuzzy?: Pick<SlicedGroup, 'slices' | 'confirm'>;
  /** Its other records, and those that were appended since. */
  readonly records: Buffer[];
  /** Whether the old log stays in use while the checkpoint is written. */
  readonly isBackground: boolean;
}

export class Storage {
  readonly #log: StreamedLog;
  readonly #options: StorageOptions;
  #pending: Buffer[] = [];
  #last: number;
  #durable: number;
  #checkpoint: Checkpoint | undefined;
  /** The checkpoint that is being written in the background. */
  #compaction: Promise<void> | undefined;
  #busy: Promise<void> | undefined;
  #failed = false;
  /** Whether the latest fuzzy checkpoint must not replace the log. */
  #isAbandoned = false;
  syncs = 0;

  private constructor(log: StreamedLog, last: number, options: StorageOptions) {
    this.#log = log;
    this.#last = last;
    this.#durable = last;
    this.#options = options;
  }

  /** Opens and reads a replica's log, by default the one in `dir`. Errors from the log are propagated. */
  static async open(
    dir: string,
    options: StorageOptions,
  ): Promise<{ storage: Storage; records: Iterable<Uint8Array>; cutBytes: number }> {
    const log = options.log ?? new FileLog(dir, options.openFile, options.syncsAtRecovery);
    const { records, last = [...records].length, cutBytes = 0 } = await log.read();
    return { storage: new Storage(log, last, options), records, cutBytes };
  }

  get durableLsn(): number {
    return this.#durable;
  }

  /** The position of the last appended record. */
  get lastLsn(): number {
    return this.#last;
  }

  /** Returns the additional disk space that the log needs until the next checkpoint has replaced it. */
  countNeededBytes(sizes: LogSizes): number {
    return this.#log instanceof FileLog ? this.#log.countNeededBytes(sizes) : 0;
  }

  /** Buffers a copy of a record and returns its position. Nothing is written until `flush`. */
  append(record: Uint8Array): number {
    const copy = Buffer.from(record);
    this.#pending.push(copy);
    this.#checkpoint?.records.push(copy);
    return ++this.#last;
  }

  /**
   * Replaces everything appended so far with `first` and `records`, and returns their position. A large checkpoint that
   * is redundant (see `Effects.checkpoint`) is written in the background, or skipped if another is in progress.
   */
  checkpoint(records: Iterable<Uint8Array>, first?: LargeRecord, isRedundant = false): number {
    const copies = Array.from(records, (record) => Buffer.from(record));
    const isBackground = first !== undefined && isRedundant && this.#log instanceof FileLog;
    if (isBackground && (this.#checkpoint !== undefined || this.#compaction !== undefined)) {
      first.body.discard();
    } else {
      this.#isAbandoned = true;
      this.#checkpoint?.first?.body.discard();
      this.#checkpoint = { first, records: copies, isBackground };
    }
    return ++this.#last;
  }

  /** See `Effects.compact`. The checkpoint is skipped if another is in progress. */
  compact(readSlice: () => Uint8Array | undefined, records: readonly Uint8Array[]): boolean {
    if (!(this.#log instanceof FileLog)) return false;
    if (this.#checkpoint !== undefined || this.#compaction !== undefined) return true;
    this.#isAbandoned = false;
    const fuzzy = { slices: this.#readSlices(readSlice), confirm: () => this.#confirmSlices() };
    const copies = records.map((record) => Buffer.from(record));
    this.#checkpoint = { first: undefined, fuzzy, records: copies, isBackground: true };
    this.#last++;
    return true;
  }

  *#readSlices(readSlice: () => Uint8Array | undefined): Generator<Uint8Array, void> {
    for (;;) {
      this.#isAbandoned ||= this.#options.isDiskExhausted?.() === true;
      const slice = this.#isAbandoned ? undefined : readSlice();
      if (slice === undefined) return;
      yield slice;
    }
  }

  /** The slices may reflect any record so far, so the new log must have them all. */
  async #confirmSlices(): Promise<boolean> {
    const last = this.#last;
    while (this.#durable < last && !this.#isAbandoned && !this.#failed) await sleep(1);
    return !this.#isAbandoned && !this.#failed;
  }

  /** Starts writing the pending records. If a write is already in progress, they are written automatically after it. */
  flush(): void {
    if (this.#busy === undefined && this.#last > this.#durable) void this.#startWriting();
  }

  async #startWriting(): Promise<void> {
    if (this.#failed) return;
    this.#busy = this.#writeGroups().catch((error: unknown) => {
      this.#busy = undefined;
      this.#fail(error);
    });
    await this.#busy;
  }

  #fail(error: unknown): void {
    if (this.#failed) return;
    this.#failed = true;
    this.#options.onFailure(error as Error);
  }

  /** Writes and syncs a group, even an empty one, to trigger an injected disk fault. */
  async probe(): Promise<void> {
    while (this.#busy !== undefined) {
      await this.#busy;
    }
    await this.#startWriting();
  }

  /** Resolves when the pending records and checkpoints have been written, or have failed. A fuzzy one is abandoned. */
  async drain(): Promise<void> {
    this.#isAbandoned = true;
    this.flush();
    await this.#busy;
    await this.#compaction;
  }

  /** Reads the log again, for a new incarnation. Nothing may be appended meanwhile, because a read resets the log's end. */
  async reload(): Promise<Iterable<Uint8Array>> {
    await this.drain();
    return (await this.#log.read()).records;
  }

  /** Syncs the pending records and closes the log. */
  async close(): Promise<void> {
    await this.drain();
    await this.#log.close();
  }

  async #writeGroups(): Promise<void> {
    do {
      const checkpoint = this.#checkpoint;
      const group = { records: this.#pending, last: this.#last };
      this.#checkpoint = undefined;
      this.#pending = [];
      this.syncs++;
      // Groups must be written sequentially to preserve their order.
      await (checkpoint === undefined
        ? this.#log.append(group)
        : this.#writeCheckpoint(checkpoint, group));
      if (group.last > this.#durable) {
        this.#durable = group.last;
        this.#options.onDurable(group.last);
      }
    } while (this.#durable < this.#last);
    this.#busy = undefined;
  }

  async #writeCheckpoint(checkpoint: Checkpoint, group: LogGroup): Promise<void> {
    if (!checkpoint.isBackground) {
      await this.#compaction;
      return this.#replace(checkpoint, group.last);
    }
    const appended = this.#log.append(group);
    this.#compaction = appended
      .then(() => this.#replace(checkpoint, group.last))
      .catch((error: unknown) => this.#fail(error))
      .finally(() => (this.#compaction = undefined));
    await appended;
  }

  #replace({ first, fuzzy, records }: Checkpoint, last: number): Promise<void> {
    const log = this.#log;
    if (first === undefined) return log.replace({ ...fuzzy, records, last });
    if (log instanceof FileLog) return log.replace({ first, records, last });
    return log.replace({
      records: [concatBytes([first.head, toBytes(first.body)]), ...records],
      last,
    });
  }
}
