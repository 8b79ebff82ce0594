/**
 * The key records of one node. A key that is Valid and has no pending work is *idle*, and exists only as a row of a flat
 * table. A lookup loads it into a `KeyRecord`, on which the protocol's rules operate, and the end of a step stores it
 * again once it is idle. The heap therefore holds only the keys in use, and a view change examines only those.
 *
 * Storing a record invalidates the object, so only a step or a pending request may keep one.
 */
import type { KeyLike, KeyView } from '../../../base/key-view.ts';
import type { Bytes, Key, NodeRef } from '../../../base/operation.ts';
import { KeyTable, NO_ROW } from '../../table/key-table.ts';
import { SlotList } from '../../table/slot-list.ts';
import type { TimerId, TimerOwner } from '../machine.ts';
import type { KeyState, KeyWaiters, PendingUpdate, WitnessSet } from './state.ts';
import { type Ts, ZERO } from './timestamp.ts';

/** The offsets of a row's fields. `WRITER` is twice the index of the last writer, plus the RMW flag. */
const VERSION = 0;
const COORDINATOR = 4;
const GENERATION = 8;
const WRITER = 12;
/** This field is the slot of the loaded record, or `STORED`. */
const SLOT = 16;
const FIELD_BYTES = 20;
const STORED = -1;
const MAX_FIELD = 0x7fff_ffff;

export class KeyRecord implements TimerOwner {
  /** The key, in the form in which it was looked up. */
  key: KeyLike;
  readonly row: number;
  slot = STORED;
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
  timer: unknown = undefined;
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
  /** The records that may have become idle since the end of the last step. */
  #candidates: KeyRecord[] = [];
  /** The incarnations that rows name as their last writer. */
  #writers: NodeRef[] = [];

  get size(): number {
    return this.#table.size;
  }

  get(key: KeyLike): KeyRecord | undefined {
    const row = this.#table.find(key);
    return row === NO_ROW ? undefined : this.#at(row, key);
  }

  /** Like `get`, but returns only a copy of an idle key, which need not be stored again and must not be changed. */
  peek(key: KeyLike): KeyRecord | undefined {
    const row = this.#table.find(key);
    return row === NO_ROW ? undefined : this.#read(row, key);
  }

  prefetch(keys: readonly KeyView[]): void {
    this.#table.prefetch(keys);
  }

  /** Adds a key that has never been written. */
  add(key: KeyLike, state: KeyState, self: NodeRef): KeyRecord {
    const rec = this.#register(new KeyRecord(this.#table, this.#table.add(key), key, self));
    rec.state = state;
    return rec;
  }

  clear(): void {
    this.#table = new KeyTable(FIELD_BYTES);
    this.#loaded = new SlotList();
    this.#candidates = [];
    this.#writers = [];
  }

  /** Yields all keys in the order of insertion. */
  keys(): Iterable<Key> {
    return this.#table.keys();
  }

  /** Loads all records, in the order of insertion. */
  values(): KeyRecord[] {
    return Array.from(this.#table.rows(), (row) => this.#at(row, String(this.#table.key(row))));
  }

  /** Returns the loaded records, in no particular order. They include all that are not idle. */
  loaded(): KeyRecord[] {
    return this.#loaded.values();
  }

  /** Notes that a change may have made the record idle. */
  mayBeIdle(rec: KeyRecord): void {
    if (isIdle(rec)) this.#candidates.push(rec);
  }

  /** Stores the records that have become idle. It must be the last action of a step. */
  storeIdle(): void {
    const candidates = this.#candidates;
    while (candidates.length > 0) {
      const rec = candidates.pop() as KeyRecord;
      if (rec.slot !== STORED && isIdle(rec) && fitsInRow(rec.ts)) this.#store(rec);
    }
  }

  #at(row: number, key: KeyLike): KeyRecord {
    const rec = this.#read(row, key);
    return rec.slot === STORED ? this.#register(rec) : rec;
  }

  #read(row: number, key: KeyLike): KeyRecord {
    const table = this.#table;
    const slot = table.int(row, SLOT);
    if (slot !== STORED) return this.#loaded.at(slot);
    const writer = table.int(row, WRITER);
    const rec = new KeyRecord(table, row, key, this.#writers[writer >> 1] as NodeRef);
    rec.rmw = (writer & 1) === 1;
    rec.ts = {
      v: table.int(row, VERSION),
      c: table.int(row, COORDINATOR),
      g: table.int(row, GENERATION),
    };
    return rec;
  }

  #register(rec: KeyRecord): KeyRecord {
    // A view into the table does not retain the buffer that the key arrived in.
    if (typeof rec.key !== 'string') rec.key = this.#table.key(rec.row);
    rec.slot = this.#loaded.add(rec);
    this.#table.setInt(rec.row, SLOT, rec.slot);
    this.#candidates.push(rec);
    return rec;
  }

  #store(rec: KeyRecord): void {
    const table = this.#table;
    const { row, ts } = rec;
    table.setInt(row, VERSION, ts.v);
    table.setInt(row, COORDINATOR, ts.c);
    table.setInt(row, GENERATION, ts.g);
    table.setInt(row, WRITER, 2 * this.#writerIndex(rec.lastWriter) + Number(rec.rmw));
    table.setInt(row, SLOT, STORED);
    this.#loaded.remove(rec.slot);
    rec.slot = STORED;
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

export function sortByKey(records: readonly KeyRecord[]): KeyRecord[] {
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
