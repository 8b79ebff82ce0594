/**
 * The key records of one node. A key that is Valid and has no pending work is *idle*, and exists only as a row of a flat
 * table. A lookup loads it into a `KeyRecord`, on which the protocol's rules operate, and the end of a step unloads it
 * again once it is idle. The heap therefore holds only the keys in use, and a view change examines only those.
 *
 * An unloaded record is reused for another key, so only a step or a pending request may keep one.
 */
import type { KeyLike } from '../../../base/key-view.ts';
import type { Key, NodeRef } from '../../../base/operation.ts';
import { Pool } from '../../../base/pool.ts';
import { KeyTable, MAX_CACHED_KEYS, NO_ROW } from '../../table/key-table.ts';
import { KeyRecord } from './key-record.ts';
import type { KeyState } from './state.ts';
import { type Ts, ZERO } from './timestamp.ts';

/**
 * The offsets of a row's fields. `WRITER` is twice the index of the last writer, plus the RMW flag. While the key is
 * loaded, it is instead the bitwise complement of the record's slot, and the other fields are stale.
 */
const VERSION = 0;
const COORDINATOR = 4;
const GENERATION = 8;
const WRITER = 12;
const FIELD_BYTES = 16;
const PREFETCHED_ROWS = 32;
const MAX_FIELD = 0x7fff_ffff;

export class KeyRecords {
  #table = new KeyTable(FIELD_BYTES);
  #loaded = this.#newPool();
  /** The record that `borrow` returns for every idle key. */
  #borrowed: KeyRecord | undefined;
  #expectedSlot = 0;
  /** The records that were loaded or may have become idle since the end of the last step. */
  #candidates: KeyRecord[] = [];
  /** The incarnations that rows name as their last writer. */
  #writers: NodeRef[] = [];
  /** The record or a copy of each key, as long as the table is small and keys are loaded by their strings. */
  readonly #latest = new Map<Key, KeyRecord>();

  get size(): number {
    return this.#table.size;
  }

  get(key: KeyLike): KeyRecord | undefined {
    // A cached copy is never loaded, so that the simulator reads the rows as a server does.
    const row = this.#findRow(key);
    if (row === NO_ROW) return undefined;
    return this.#findLoaded(row) ?? this.#load(this.#read(row, key, this.#loaded.take()), key);
  }

  /** Like `get`, but returns only a copy of an idle key, which need not be stored again and must not be changed. */
  peek(key: KeyLike): KeyRecord | undefined {
    const cached = this.#findCached(key);
    if (cached !== undefined) return cached;
    const row = this.#table.find(key);
    if (row === NO_ROW) return undefined;
    return this.#findLoaded(row) ?? this.#read(row, key, new KeyRecord(this.#table));
  }

  /** Like `peek`, but the copy is valid only until the next call. */
  borrow(key: KeyLike): KeyRecord | undefined {
    const row = this.#findRow(key);
    if (row === NO_ROW) return undefined;
    this.#borrowed ??= new KeyRecord(this.#table);
    return this.#findLoaded(row) ?? this.#read(row, key, this.#borrowed);
  }

  /**
   * Like `get`, for the key of an ACK or a VAL. These messages arrive in the order in which their keys were loaded, so
   * the successor of the last such record usually matches, which saves hashing the key and searching the table.
   */
  getInUse(key: KeyLike): KeyRecord | undefined {
    if (this.#expectedSlot % PREFETCHED_ROWS === 0) this.#prefetchInUse();
    const expected = this.#loaded.find(this.#expectedSlot);
    const rec = expected?.hasKey(key) === true ? expected : this.get(key);
    if (rec !== undefined) this.#expectedSlot = rec.slot + 1;
    return rec;
  }

  /** Announces a lookup to the next call of `prefetch`. */
  expect(key: KeyLike): void {
    if (typeof key !== 'string') this.#table.expect(key);
  }

  prefetch(): void {
    this.#table.prefetch();
  }

  /** Adds a key that has never been written. */
  add(key: KeyLike, state: KeyState, self: NodeRef): KeyRecord {
    const rec = this.#loaded.take();
    rec.moveTo(this.#table.add(key), key);
    rec.ts = ZERO;
    rec.rmw = false;
    rec.lastWriter = self;
    rec.state = state;
    return this.#load(rec, key);
  }

  clear(): void {
    this.#table = new KeyTable(FIELD_BYTES);
    this.#loaded = this.#newPool();
    this.#borrowed = undefined;
    this.#candidates = [];
    this.#writers = [];
    this.#latest.clear();
  }

  /** Yields all keys in the order of insertion. */
  keys(): Iterable<Key> {
    return this.#table.keys();
  }

  /** Loads all records, in the order of insertion. */
  values(): KeyRecord[] {
    return Array.from(this.keys(), (key) => this.get(key) as KeyRecord);
  }

  /** Returns the loaded records, in no particular order. They include all that are not idle. */
  loaded(): KeyRecord[] {
    return this.#loaded.lent();
  }

  /** Notes that a change may have made the record idle, and returns whether it has. */
  mayBeIdle(rec: KeyRecord): boolean {
    if (!isIdle(rec)) return false;
    this.#candidates.push(rec);
    return true;
  }

  /** Unloads the records that have become idle. It must be the last action of a step. */
  storeIdle(): void {
    const candidates = this.#candidates;
    while (candidates.length > 0) {
      const rec = candidates.pop() as KeyRecord;
      if (this.#loaded.find(rec.slot) === rec && isIdle(rec) && fitsInRow(rec.ts))
        this.#unload(rec);
    }
  }

  /** Loads the rows that the next calls of `getInUse` are likely to read. */
  #prefetchInUse(): void {
    for (let i = 0; i < PREFETCHED_ROWS; i++)
      this.#table.expectRow(this.#loaded.find(this.#expectedSlot + i)?.row ?? NO_ROW);
    this.#table.prefetch();
  }

  #findCached(key: KeyLike): KeyRecord | undefined {
    return typeof key === 'string' && this.#latest.size > 0 ? this.#latest.get(key) : undefined;
  }

  #findRow(key: KeyLike): number {
    return this.#findCached(key)?.row ?? this.#table.find(key);
  }

  #findLoaded(row: number): KeyRecord | undefined {
    const writer = this.#table.int(row, WRITER);
    return writer < 0 ? this.#loaded.find(~writer) : undefined;
  }

  #newPool(): Pool<KeyRecord> {
    return new Pool((slot) => new KeyRecord(this.#table, slot));
  }

  /** Reads the row of an idle key into an idle record. */
  #read(row: number, key: KeyLike, rec: KeyRecord): KeyRecord {
    const fields = this.#table.fields(row);
    const at = this.#table.offset(row);
    const writer = fields.getInt32(at + WRITER, true);
    rec.v = fields.getInt32(at + VERSION, true);
    rec.c = fields.getInt32(at + COORDINATOR, true);
    rec.g = fields.getInt32(at + GENERATION, true);
    rec.rmw = (writer & 1) === 1;
    rec.lastWriter = this.#writers[writer >> 1] as NodeRef;
    rec.moveTo(row, key);
    return rec;
  }

  #load(rec: KeyRecord, key: KeyLike): KeyRecord {
    this.#table.setInt(rec.row, WRITER, ~rec.slot);
    this.#candidates.push(rec);
    if (typeof key === 'string' && this.size <= MAX_CACHED_KEYS) this.#latest.set(key, rec);
    else if (this.#latest.size > 0) this.#latest.clear();
    return rec;
  }

  #unload(rec: KeyRecord): void {
    const { row, ts } = rec;
    const writer = 2 * this.#writerIndex(rec.lastWriter) + (rec.rmw ? 1 : 0);
    const fields = this.#table.fields(row);
    const at = this.#table.offset(row);
    fields.setInt32(at + VERSION, ts.v, true);
    fields.setInt32(at + COORDINATOR, ts.c, true);
    fields.setInt32(at + GENERATION, ts.g, true);
    fields.setInt32(at + WRITER, writer, true);
    if (this.#latest.size > 0) this.#latest.set(rec.key, rec.copyIdle());
    rec.moveTo(NO_ROW, '');
    this.#loaded.release(rec);
  }

  /** The search runs backwards, because the current members are the most recent entries. */
  #writerIndex(writer: NodeRef): number {
    const writers = this.#writers;
    for (let i = writers.length - 1; i >= 0; i--) {
      const { id, inc } = writers[i] as NodeRef;
      if (id === writer.id && inc === writer.inc) return i;
    }
    return writers.push(writer) - 1;
  }
}

export function inKeyOrder(records: readonly KeyRecord[]): KeyRecord[] {
  return records.toSorted((a, b) => (a.key < b.key ? -1 : 1));
}

function isIdle(rec: KeyRecord): boolean {
  return (
    rec.state === 'V' &&
    rec.pend === undefined &&
    rec.waiting === undefined &&
    rec.tally === undefined &&
    rec.turns === undefined &&
    !rec.touched &&
    !rec.replayArmed
  );
}

/** A key that has been written a billion times stays loaded, which spares all other rows a wider field. */
function fitsInRow({ v, c, g }: Ts): boolean {
  return v <= MAX_FIELD && c <= MAX_FIELD && g <= MAX_FIELD;
}
