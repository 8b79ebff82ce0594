/**
 * A simulated disk: a node's log and the effects that wait for it. All hosts that run in virtual time share this
 * implementation of the durability contract of `Effects`. It uses group commit: one sync is in progress at a time, and
 * records appended meanwhile go into the next.
 */

type Entry =
  | { readonly lsn: number; readonly record: unknown }
  | { readonly lsn: number; readonly checkpoint: readonly unknown[] };

/** A fuzzy checkpoint, whose slices are read one per sync so that steps come in between. */
interface Compaction {
  readonly lsn: number;
  readonly readSlice: (maxBytes: number) => unknown;
  readonly slices: unknown[];
  readonly records: readonly unknown[];
  /** The last position at the time when the last slice was read. */
  endLsn?: number;
}

interface Deferred<E> {
  readonly after: number;
  readonly effect: E;
}

/**
 * A simulated write-ahead log. `E` is the type of effect that may be deferred until a sync, such as a message or a
 * response.
 */
export class Disk<E> {
  /** The position of the last appended record. */
  lsn = 0;
  /** The position up to which the log is durable. */
  durableLsn = 0;
  /** The position up to which the log will be durable when the current sync finishes. */
  syncingLsn = 0;
  /** The position up to which the log survives a power loss, if that is below `durableLsn`. */
  #syncedLsn: number | undefined;
  #log: Entry[] = [];
  #backup: readonly Entry[] | undefined;
  #deferred: Deferred<E>[] = [];
  #compaction: Compaction | undefined;
  /** The records of the first `entryCount` entries, which are durable. */
  #synced = { records: [] as unknown[], entryCount: 0 };

  append(record: unknown): number {
    this.#log.push({ lsn: ++this.lsn, record });
    return this.lsn;
  }

  checkpoint(records: readonly unknown[]): number {
    this.#compaction = undefined;
    this.#log.push({ lsn: ++this.lsn, checkpoint: records });
    return this.lsn;
  }

  /** See `Effects.compact`. As on a real disk, it is skipped if another is in progress. */
  compact(readSlice: Compaction['readSlice'], records: readonly unknown[]): void {
    this.#compaction ??= { lsn: this.lsn, readSlice, slices: [], records };
  }

  get isCompacting(): boolean {
    return this.#compaction !== undefined;
  }

  #advanceCompaction(compaction: Compaction): void {
    const { lsn, readSlice, slices, records } = compaction;
    // The slices grow, so that a store of any size needs few syncs.
    const slice = compaction.endLsn === undefined ? readSlice(4 ** slices.length) : undefined;
    if (slice !== undefined) return void slices.push(slice);
    compaction.endLsn ??= this.lsn;
    if (compaction.endLsn > this.durableLsn) return;
    const later = this.#log.filter((entry) => entry.lsn > lsn);
    this.#replaceLog([{ lsn, checkpoint: [...slices, ...records] }, ...later]);
  }

  #replaceLog(entries: Entry[]): void {
    this.#log = entries;
    this.#compaction = undefined;
    this.#synced = { records: [], entryCount: 0 };
  }

  /**
   * Returns true if the log is durable up to `after`, so that the effect may be performed now. Otherwise the effect is
   * stored until `release` returns it.
   */
  releaseOrDefer(after: number, effect: E): boolean {
    if (after <= this.durableLsn) return true;
    this.#deferred.push({ after, effect });
    return false;
  }

  /** Starts syncing the appended records. Returns false if there are none or a sync is already in progress. */
  startSync(): boolean {
    if (this.syncingLsn > this.durableLsn || this.lsn === this.durableLsn) return false;
    this.syncingLsn = this.lsn;
    return true;
  }

  /** Completes the sync in progress, if any. */
  finishSync(): void {
    if (this.syncingLsn > this.durableLsn) this.#syncedLsn = undefined;
    this.durableLsn = Math.max(this.durableLsn, this.syncingLsn);
    if (this.#compaction !== undefined) this.#advanceCompaction(this.#compaction);
  }

  /**
   * Leaves the write in progress in the page cache, where it passes for durable until the next sync or `losePower`. Only
   * the injected bug `unsynced-log` (A8) calls this method, because a correct recovery syncs what it reads.
   */
  keepInPageCache(): void {
    this.#syncedLsn ??= this.durableLsn;
    this.durableLsn = this.syncingLsn;
  }

  /** Makes the next `dropUnsynced` discard the page cache too. */
  losePower(): void {
    this.durableLsn = this.#syncedLsn ?? this.durableLsn;
    this.#syncedLsn = undefined;
  }

  /** Makes all appended records durable, and abandons a compaction, because the state that it reads is about to end. */
  syncAll(): void {
    this.#compaction = undefined;
    this.syncingLsn = this.lsn;
    this.finishSync();
  }

  /** Removes and returns, in order, the deferred effects whose log positions are now durable. */
  release(): readonly E[] {
    const ready = this.#deferred.filter(({ after }) => after <= this.durableLsn);
    if (ready.length === 0) return EMPTY;
    this.#deferred = this.#deferred.filter(({ after }) => after > this.durableLsn);
    return ready.map(({ effect }) => effect);
  }

  /** Simulates a crash, which discards unsynced records and the effects that wait for them. */
  dropUnsynced(): void {
    this.#deferred = [];
    this.#replaceLog(this.#log.filter((entry) => entry.lsn <= this.durableLsn));
    this.lsn = this.durableLsn;
    this.syncingLsn = this.durableLsn;
  }

  /** Takes a backup of the durable records. */
  backUp(): void {
    this.#backup = this.#log.filter(({ lsn }) => lsn <= this.durableLsn);
  }

  /** Replaces the log of a stopped node with the backup. Returns the number of entries that differ. */
  restore(): number {
    const backup = this.#backup ?? this.#log;
    const kept = new Set(backup);
    const lostCount = this.#log.filter((entry) => !kept.has(entry)).length;
    this.#replaceLog([...backup]);
    return lostCount;
  }

  /**
   * Removes a percentage of the entries from the end of a stopped node's log, and returns their number. The first entry
   * remains, because a real log without it is rejected.
   */
  truncate(percent: number): number {
    const { length } = this.#log;
    const lostCount = Math.max(0, Math.min(Math.ceil((length * percent) / 100), length - 1));
    this.#replaceLog(this.#log.slice(0, length - lostCount));
    return lostCount;
  }

  /** Simulates replacing the disk with an empty one. */
  wipe(): void {
    this.#replaceLog([]);
  }

  /** Returns the records that the next incarnation recovers: the last checkpoint and everything appended after it. */
  records(): readonly unknown[] {
    let records: unknown[] = [];
    for (const entry of this.#log)
      if ('checkpoint' in entry) records = [...entry.checkpoint];
      else records.push(entry.record);
    return records;
  }

  /** Returns the records that a power loss would leave. The array grows in place until a checkpoint or a crash. */
  syncedRecords(): readonly unknown[] {
    const synced = this.#synced;
    for (
      ;
      (this.#log[synced.entryCount]?.lsn ?? Infinity) <= this.durableLsn;
      synced.entryCount++
    ) {
      const entry = this.#log[synced.entryCount] as Entry;
      if ('checkpoint' in entry) synced.records = [...entry.checkpoint];
      else synced.records.push(entry.record);
    }
    return synced.records;
  }

  /** Keeps only the first of the deferred effects that have the same key. */
  dropRepeatedEffects(getKey: (effect: E) => string): void {
    const groups = Map.groupBy(this.#deferred, ({ effect }) => getKey(effect));
    this.#deferred = Array.from(groups.values(), ([first]) => first as Deferred<E>);
  }

  /** Returns an independent copy, so that the explorer can branch. */
  copy(): Disk<E> {
    const copy = new Disk<E>();
    Object.assign(copy, {
      lsn: this.lsn,
      durableLsn: this.durableLsn,
      syncingLsn: this.syncingLsn,
    });
    copy.#log = [...this.#log];
    copy.#deferred = [...this.#deferred];
    return copy;
  }

  /**
   * The disk's state as plain data, for comparison. Positions are relative to the durable position, because the number
   * of earlier records does not affect later behaviour.
   */
  get contents(): unknown {
    const records = this.records();
    const unsyncedCount = this.#log.filter(({ lsn }) => lsn > this.durableLsn).length;
    const deferred = this.#deferred.map(({ after, effect }) => [after - this.durableLsn, effect]);
    return [records, unsyncedCount, deferred];
  }
}

const EMPTY: readonly never[] = [];
