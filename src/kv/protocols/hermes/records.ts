/**
 * The key records of one node. A key that is Valid and has no pending work is *idle*, and exists only as a row of a flat
 * table. A lookup loads it into a `KeyRecord`, on which the protocol's rules operate, and the end of a step unloads it
 * again once it is idle. The heap therefore holds only the keys in use, and a view change examines only those.
 *
 * Unloading a record invalidates the object, so only a step or a pending request may keep one.
 */
import { isSameKey, type KeyLike, type KeyView } from '../../../base/key-view.ts';
import type { Bytes, Key, NodeRef } from '../../../base/operation.ts';
import { KeyTable, MAX_CACHED_KEYS, NO_ROW } from '../../table/key-table.ts';
import { SlotList } from '../../table/slot-list.ts';
import type { TimerId, TimerOwner } from '../machine.ts';
import type { KeyState, KeyWaiters, PendingUpdate, WitnessSet } from './state.ts';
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
const MAX_FIELD = 0x7fff_ffff;
const NOT_LOADED = -1;

export class KeyRecord implements TimerOwner {
  /** The key, in the form in which it was looked up. */
  key: KeyLike;
  readonly row: number;
  /** The record's number among the loaded records. */
  slot = NOT_LOADED;
  /** The slot of the record that was loaded after this one. It is only a hint, because slots are reused. */
  nextSlot = 0;
  ts = ZERO;
  state: KeyState = 'V';
  pend: PendingUpdate | undefined = undefined;
  waiting: KeyWaiters | undefined = undefined;
  /**
   * Whether the key changed in the current step and is already listed in `unsettled`, so that its waiting requests will
   * be re-examined.
   */
  touched = false;
  /** Whether the update at `ts` is a read-modify-write. */
  rmw = false;
  /** The sender of the latest INV for `ts`, which is its coordinator or a node that replayed it. */
  lastWriter: NodeRef;
  replayArmed = false;
  tally: WitnessSet | undefined = undefined;
  /** The host's handle of the retransmission timer. */
  timer: number | undefined = undefined;
  readonly #table: KeyTable;
  /** The value is copied out of the table only on demand, because most updates replace it unread. */
  #value: Bytes | null | undefined = undefined;

  constructor(table: KeyTable, row: number, key: KeyLike, lastWriter: NodeRef) {
    this.#table = table;
    this.row = row;
    this.key = key;
    this.lastWriter = lastWriter;
  }

  get timerId(): TimerId {
    return `retransmit ${String(this.key)}`;
  }

  get hasValue(): boolean {
    return this.#table.hasValue(this.row);
  }

  get value(): Bytes | null {
    return (this.#value ??= this.#table.value(this.row));
  }

  set value(value: Bytes | null) {
    this.#value = value;
    this.#table.setValue(this.row, value);
  }
}

export class KeyRecords {
  #table = new KeyTable(FIELD_BYTES);
  #loaded = new SlotList<KeyRecord>();
  #lastLoadedSlot = 0;
  #expectedSlot = 0;
  /** The slots of the records that were loaded or may have become idle since the end of the last step. */
  #candidates: number[] = [];
  /** The incarnations that rows name as their last writer. */
  #writers: NodeRef[] = [];
  /** The latest record of each key, loaded or not, as long as the table is small and keys are loaded by their strings. */
  readonly #latest = new Map<Key, KeyRecord>();

  get size(): number {
    return this.#table.size;
  }

  get(key: KeyLike): KeyRecord | undefined {
    // A cached copy is never loaded again, so that the simulator reads the rows as a server does.
    const rec = this.#read(this.#findCached(key)?.row ?? this.#table.find(key), key);
    return rec === undefined || rec.slot !== NOT_LOADED ? rec : this.#load(rec);
  }

  /** Like `get`, but returns only a copy of an idle key, which need not be stored again and must not be changed. */
  peek(key: KeyLike): KeyRecord | undefined {
    return this.#findCached(key) ?? this.#read(this.#table.find(key), key);
  }

  /**
   * Like `get`, for the key of an ACK or a VAL. These messages arrive in the order in which their keys were loaded, so
   * the successor of the last such record usually matches, which saves hashing the key and searching the table.
   */
  getInUse(key: KeyLike): KeyRecord | undefined {
    const expected = this.#loaded.find(this.#expectedSlot);
    const rec = expected !== undefined && isSameKey(expected.key, key) ? expected : this.get(key);
    if (rec !== undefined) this.#expectedSlot = rec.nextSlot;
    return rec;
  }

  prefetch(keys: readonly KeyView[]): void {
    this.#table.prefetch(keys);
  }

  /** Adds a key that has never been written. */
  add(key: KeyLike, state: KeyState, self: NodeRef): KeyRecord {
    const rec = new KeyRecord(this.#table, this.#table.add(key), key, self);
    rec.state = state;
    return this.#load(rec);
  }

  clear(): void {
    this.#table = new KeyTable(FIELD_BYTES);
    this.#loaded = new SlotList();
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
    return this.#loaded.values();
  }

  /** Notes that a change may have made the record idle. */
  mayBeIdle(rec: KeyRecord): void {
    if (rec.slot === NOT_LOADED) return;
    if (isIdle(rec)) this.#candidates.push(rec.slot);
    // A witness set may last until the next view, and its record must not retain a receive buffer for that long.
    else if (rec.tally !== undefined) rec.key = String(rec.key);
  }

  /** Unloads the records that have become idle. It must be the last action of a step. */
  storeIdle(): void {
    const candidates = this.#candidates;
    while (candidates.length > 0) {
      const rec = this.#loaded.find(candidates.pop() as number);
      if (rec !== undefined && isIdle(rec) && fitsInRow(rec.ts)) this.#unload(rec);
    }
  }

  #findCached(key: KeyLike): KeyRecord | undefined {
    return typeof key === 'string' && this.#latest.size > 0 ? this.#latest.get(key) : undefined;
  }

  /** Returns the row's loaded record, or else a new record that is not loaded. */
  #read(row: number, key: KeyLike): KeyRecord | undefined {
    if (row === NO_ROW) return undefined;
    const table = this.#table;
    const writer = table.int(row, WRITER);
    if (writer < 0) return this.#loaded.at(~writer);
    const rec = new KeyRecord(table, row, key, this.#writers[writer >> 1] as NodeRef);
    rec.rmw = (writer & 1) === 1;
    rec.ts = {
      v: table.int(row, VERSION),
      c: table.int(row, COORDINATOR),
      g: table.int(row, GENERATION),
    };
    return rec;
  }

  #load(rec: KeyRecord): KeyRecord {
    const previous = this.#loaded.find(this.#lastLoadedSlot);
    const slot = (rec.slot = this.#lastLoadedSlot = this.#loaded.add(rec));
    if (previous !== undefined) previous.nextSlot = slot;
    this.#table.setInt(rec.row, WRITER, ~slot);
    this.#candidates.push(slot);
    this.#cache(rec);
    return rec;
  }

  #cache(rec: KeyRecord): void {
    if (typeof rec.key === 'string' && this.size <= MAX_CACHED_KEYS) this.#latest.set(rec.key, rec);
    else if (this.#latest.size > 0) this.#latest.clear();
  }

  #unload(rec: KeyRecord): void {
    const table = this.#table;
    const { row, ts, lastWriter } = rec;
    table.setInt(row, VERSION, ts.v);
    table.setInt(row, COORDINATOR, ts.c);
    table.setInt(row, GENERATION, ts.g);
    table.setInt(row, WRITER, 2 * this.#writerIndex(lastWriter) + Number(rec.rmw));
    this.#loaded.remove(rec.slot);
    rec.slot = NOT_LOADED;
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
  return records
    .map((rec) => [String(rec.key), rec] as const)
    .sort(([a], [b]) => (a < b ? -1 : 1))
    .map(([, rec]) => rec);
}

function isIdle(rec: KeyRecord): boolean {
  return (
    rec.state === 'V' &&
    rec.pend === undefined &&
    rec.waiting === undefined &&
    rec.tally === undefined &&
    !rec.touched &&
    !rec.replayArmed
  );
}

/** A key that has been written a billion times stays loaded, which spares all other rows a wider field. */
function fitsInRow({ v, c, g }: Ts): boolean {
  return v <= MAX_FIELD && c <= MAX_FIELD && g <= MAX_FIELD;
}
