/**
 * The key records of one node. A key that is Valid and has no pending work is *idle*, and exists only as a row of a flat
 * table. A lookup loads it into a `KeyRecord`, on which the protocol's rules operate, and the end of a step unloads it
 * again once it is idle. The heap therefore holds only the keys in use, and a view change examines only those.
 *
 * An unloaded record is reused for another key, so only a step or a pending request may keep one.
 */
import { isSameKey, type KeyLike } from '../../../base/key-view.ts';
import type { Key, NodeRef } from '../../../base/operation.ts';
import { Pool } from '../../../base/pool.ts';
import { KeyTable, MAX_CACHED_KEYS, NO_ROW } from '../../table/key-table.ts';
import { KeyRecord } from './key-record.ts';
import { LoadedKeys } from './loaded-keys.ts';
import type { KeyState } from './state.ts';
import { ZERO } from './timestamp.ts';
import { Tombstones } from './tombstones.ts';

/**
 * The offsets of a row's fields. `ORIGIN` holds the coordinator's virtual id, the index of the last writer and the RMW flag.
 * `SLOT` is the record into which the key was last loaded, which may hold another key by now, or the mark of a tombstone.
 */
const VERSION = 0;
const GENERATION = 4;
const ORIGIN = 8;
const SLOT = 12;
const FIELD_BYTES = 16;
const MAX_FIELD = 0x7fff_ffff;
const MAX_HALF_FIELD = 0x7fff;
/** The time between two deletions of dead rows, which leaves most of it to requests. */
const RECLAIM_INTERVAL_US = 4000;

export class KeyRecords {
  #table = new KeyTable(FIELD_BYTES);
  #tombstones = new Tombstones(this.#table, SLOT);
  #nextReclaimUs = 0;
  #loaded = this.#newPool();
  #loadedKeys = new LoadedKeys();
  /** The record that `borrow` returns for every idle key. */
  #borrowed: KeyRecord | undefined;
  #expectedSlot = 0;
  /** The slots of the records that were loaded or may have become idle since the end of the last step. */
  #candidates: number[] = [];
  /** The incarnations that rows name as their last writer. */
  #writers: NodeRef[] = [];
  /** The record or a copy of each key, as long as the table is small and keys are loaded by their strings. */
  readonly #latest = new Map<Key, KeyRecord>();

  get size(): number {
    return this.#table.size - this.#tombstones.deadRows;
  }

  get rowCount(): number {
    return this.#table.rowCount;
  }

  get dataBytes(): number {
    return this.#table.dataBytes;
  }

  /** The size of the idle records without a value. */
  get deletedBytes(): number {
    return this.#tombstones.bytes;
  }

  /** Drops the idle records without a value, and returns their number. `reclaim` frees their memory. */
  dropDeleted(): number {
    this.#latest.clear();
    return this.#tombstones.sweep();
  }

  /** Frees the memory of some dropped records. The protocol cannot observe this, so it needs no timer of its own. */
  reclaim(nowUs: number): void {
    if (this.#tombstones.deadRows === 0 || nowUs < this.#nextReclaimUs) return;
    this.#nextReclaimUs = nowUs + RECLAIM_INTERVAL_US;
    this.#tombstones.deleteSome();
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
    const row = this.#findRow(key);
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

  /** Like `borrow`, for a row that may be free. */
  borrowRow(row: number): KeyRecord | undefined {
    if (this.#table.isFree(row) || this.#tombstones.isDead(row)) return undefined;
    this.#borrowed ??= new KeyRecord(this.#table);
    return this.#findLoaded(row) ?? this.#read(row, this.#table.borrowKey(row), this.#borrowed);
  }

  /**
   * Like `get`, for the key of an ACK or a VAL. These messages arrive in the order in which their keys were loaded, so
   * the successor of the last such record usually matches, which saves hashing the key and searching the table.
   */
  getInUse(key: KeyLike): KeyRecord | undefined {
    const expected = this.#loaded.find(this.#expectedSlot);
    const rec =
      expected !== undefined && isSameKey(key, this.borrowKey(expected)) ? expected : this.get(key);
    if (rec !== undefined) this.#expectedSlot = rec.slot + 1;
    return rec;
  }

  /** Returns the key of a record without copying it. A view is valid only until the next call. */
  borrowKey(rec: KeyRecord): KeyLike {
    return (rec.slot < 0 ? undefined : this.#loadedKeys.borrowKey(rec.slot)) ?? rec.borrowKey();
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
    rec.isTombstone = false;
    return this.#load(rec, key);
  }

  clear(): void {
    this.#table = new KeyTable(FIELD_BYTES);
    this.#tombstones = new Tombstones(this.#table, SLOT);
    this.#loaded = this.#newPool();
    this.#loadedKeys = new LoadedKeys();
    this.#borrowed = undefined;
    this.#candidates = [];
    this.#writers = [];
    this.#latest.clear();
  }

  /** Yields all keys in the order of their rows. */
  *keys(): Generator<Key, void> {
    for (let row = 0; row < this.rowCount; row++) {
      const key = this.keyAt(row);
      if (key !== undefined) yield key;
    }
  }

  get freeBytes(): number {
    return this.#table.freeBytes;
  }

  keyAt(row: number): Key | undefined {
    return this.#tombstones.isDead(row) ? undefined : this.#table.name(row);
  }

  /** Loads all records, in the order of their rows. */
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
    this.#candidates.push(rec.slot);
    return true;
  }

  /**
   * Unloads the records that have become idle. It must be the last action of a step. A record that stays loaded is stored
   * too, because its row is in the processor's cache now, but will not be when the ACKs or the VAL arrive.
   */
  storeIdle(): void {
    const candidates = this.#candidates;
    while (candidates.length > 0) {
      const rec = this.#loaded.find(candidates.pop() as number);
      if (rec === undefined) continue;
      if (!rec.isStored) this.#store(rec);
      if (rec.isStored && isIdle(rec)) this.#unload(rec);
    }
  }

  #findCached(key: KeyLike): KeyRecord | undefined {
    return typeof key === 'string' && this.#latest.size > 0 ? this.#latest.get(key) : undefined;
  }

  #findRow(key: KeyLike): number {
    const row = this.#findCached(key)?.row ?? this.#table.find(key);
    if (row === NO_ROW || !this.#tombstones.isDead(row)) return row;
    this.#tombstones.deleteDead(row);
    return NO_ROW;
  }

  #findLoaded(row: number): KeyRecord | undefined {
    const slot = this.#table.int(row, SLOT);
    return slot >= 0 && this.#loadedKeys.rows[slot] === row ? this.#loaded.find(slot) : undefined;
  }

  #newPool(): Pool<KeyRecord> {
    return new Pool((slot) => new KeyRecord(this.#table, slot));
  }

  /** Reads the row of an idle key into an idle record. */
  #read(row: number, key: KeyLike, rec: KeyRecord): KeyRecord {
    const fields = this.#table.fields(row);
    const at = this.#table.offset(row);
    const origin = fields.getInt32(at + ORIGIN, true);
    rec.v = fields.getInt32(at + VERSION, true);
    rec.c = origin >> 16;
    rec.g = fields.getInt32(at + GENERATION, true);
    rec.rmw = (origin & 1) === 1;
    rec.lastWriter = this.#writers[(origin >> 1) & MAX_HALF_FIELD] as NodeRef;
    rec.isStored = true;
    rec.isTombstone = fields.getInt32(at + SLOT, true) < 0;
    rec.moveTo(row, key);
    return rec;
  }

  #load(rec: KeyRecord, key: KeyLike): KeyRecord {
    const { row, slot } = rec;
    if (rec.isTombstone) this.#tombstones.remove(row);
    this.#table.setInt(row, SLOT, slot);
    this.#candidates.push(slot);
    this.#loadedKeys.set(slot, row, key);
    if (typeof key === 'string' && this.size <= MAX_CACHED_KEYS) this.#latest.set(key, rec);
    else if (this.#latest.size > 0) this.#latest.clear();
    return rec;
  }

  /** A key whose numbers are too large, as after a billion writes, stays loaded. That spares all other rows wider fields. */
  #store(rec: KeyRecord): void {
    const { row, v, c, g } = rec;
    const writer = this.#writerIndex(rec.lastWriter);
    if (v > MAX_FIELD || g > MAX_FIELD || c > MAX_HALF_FIELD || writer > MAX_HALF_FIELD) return;
    const origin = (c << 16) | (writer << 1) | (rec.rmw ? 1 : 0);
    const fields = this.#table.fields(row);
    const at = this.#table.offset(row);
    fields.setInt32(at + VERSION, v, true);
    fields.setInt32(at + GENERATION, g, true);
    fields.setInt32(at + ORIGIN, origin, true);
    rec.isStored = true;
    rec.isTombstone = !rec.hasValue;
  }

  #unload(rec: KeyRecord): void {
    if (this.#latest.size > 0) this.#latest.set(rec.key, rec.copyIdle());
    if (rec.isTombstone) this.#tombstones.add(rec.row);
    this.#loadedKeys.rows[rec.slot] = NO_ROW;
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

export function isIdle(rec: KeyRecord): boolean {
  return (
    rec.state === 'V' &&
    rec.pend === undefined &&
    rec.waiting === undefined &&
    rec.tally === undefined &&
    rec.turns === undefined &&
    rec.locks === 0 &&
    !rec.touched &&
    !rec.replayArmed
  );
}
