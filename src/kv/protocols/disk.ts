/**
 * The log of one machine and what waits for it, as every host in virtual time keeps them: the law of
 * `Effects` about the disk, written once. One group is being written at a time; everything that is appended
 * meanwhile goes into the next.
 */

type Entry =
  | { readonly lsn: number; readonly record: unknown }
  | { readonly lsn: number; readonly checkpoint: readonly unknown[] };

interface Held<E> {
  readonly after: number;
  readonly effect: E;
}

/** @typeParam E what may have to wait: a message, an answer */
export class Disk<E> {
  /** Last position given out. */
  lsn = 0;
  /** Everything up to here is on disk. */
  durableLsn = 0;
  /** Everything up to here will be, once the group that is being written is. */
  syncingLsn = 0;
  #log: Entry[] = [];
  #held: Held<E>[] = [];

  append(record: unknown): number {
    this.#log.push({ lsn: ++this.lsn, record });
    return this.lsn;
  }

  checkpoint(records: readonly unknown[]): number {
    this.#log.push({ lsn: ++this.lsn, checkpoint: records });
    return this.lsn;
  }

  /** True: the effect may leave now. Else it is kept until `release` hands it out. */
  passes(after: number, effect: E): boolean {
    if (after <= this.durableLsn) return true;
    this.#held.push({ after, effect });
    return false;
  }

  /** What was appended begins to be written. False: there is nothing new, or a group is under way already. */
  startSync(): boolean {
    if (this.syncingLsn > this.durableLsn || this.lsn === this.durableLsn) return false;
    this.syncingLsn = this.lsn;
    return true;
  }

  /** The group that is being written, if there is one, has reached the disk. */
  finishSync(): void {
    this.durableLsn = Math.max(this.durableLsn, this.syncingLsn);
  }

  /** Everything that was appended is on disk. */
  syncAll(): void {
    this.syncingLsn = this.lsn;
    this.finishSync();
  }

  /** The effects that waited for positions which are on disk now, in their order. */
  release(): readonly E[] {
    const ready = this.#held.filter(({ after }) => after <= this.durableLsn);
    if (ready.length === 0) return NOTHING;
    this.#held = this.#held.filter(({ after }) => after > this.durableLsn);
    return ready.map(({ effect }) => effect);
  }

  /** The process ended: what is not on disk is gone, and so is whatever waited for it. */
  lose(): void {
    this.#held = [];
    this.#log = this.#log.filter((entry) => entry.lsn <= this.durableLsn);
    this.lsn = this.durableLsn;
    this.syncingLsn = this.durableLsn;
  }

  /** A new disk. */
  wipe(): void {
    this.#log = [];
  }

  /** What the next life finds: the last checkpoint, and what was appended after it. */
  records(): readonly unknown[] {
    let records: unknown[] = [];
    for (const entry of this.#log)
      if ('checkpoint' in entry) records = [...entry.checkpoint];
      else records.push(entry.record);
    return records;
  }

  /** Another one that stands as this does: an explorer tries both ways on. */
  copy(): Disk<E> {
    const copy = new Disk<E>();
    Object.assign(copy, {
      lsn: this.lsn,
      durableLsn: this.durableLsn,
      syncingLsn: this.syncingLsn,
    });
    copy.#log = [...this.#log];
    copy.#held = [...this.#held];
    return copy;
  }

  /**
   * All that tells it from another one, as plain data. Positions count from what is on disk: how many records
   * came before makes no difference to what can happen.
   */
  get contents(): unknown {
    const records = this.records();
    const waiting = this.#log.filter(({ lsn }) => lsn > this.durableLsn).length;
    const held = this.#held.map(({ after, effect }) => [after - this.durableLsn, effect]);
    return [records, waiting, held];
  }
}

const NOTHING: readonly never[] = [];
