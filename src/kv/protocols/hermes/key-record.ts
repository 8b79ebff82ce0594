/** The state of a key that is in use. Its key and value stay in the table, and are copied out only on demand. */
import { type BytesLike, ByteView } from '../../../base/byte-view.ts';
import type { KeyLike } from '../../../base/key-view.ts';
import type { Bytes, Key, NodeRef } from '../../../base/operation.ts';
import { type KeyTable, NO_ROW } from '../../table/key-table.ts';
import type { TimerId, TimerOwner } from '../machine.ts';
import type { KeyState, KeyWaiters, PendingUpdate, Turns, WitnessSet } from './state.ts';
import { type Ts, copyTs } from './timestamp.ts';

const NOT_LOADED = -1;
const NO_WRITER: NodeRef = { id: 0, inc: 0 };

class ReplayTimer implements TimerOwner {
  timer: number | undefined = undefined;
  readonly #rec: KeyRecord;

  constructor(rec: KeyRecord) {
    this.#rec = rec;
  }

  get timerId(): TimerId {
    return `replay ${this.#rec.key}`;
  }
}

export class KeyRecord implements TimerOwner, Ts {
  row = NO_ROW;
  /** The record is its own timestamp, because a separate object would cost a cache miss in every step. Use `ts`. */
  v = 0;
  c = 0;
  g = 0;
  /** The record's number in the pool of loaded records, or `NOT_LOADED` for a copy. */
  readonly slot: number;
  state: KeyState = 'V';
  pend: PendingUpdate | undefined = undefined;
  /** The object of an earlier write, which the next write reuses. */
  spareWrite: PendingUpdate | undefined = undefined;
  waiting: KeyWaiters | undefined = undefined;
  /** The empty queues of earlier requests, which the next waiting request reuses. */
  spareWaiters: KeyWaiters | undefined = undefined;
  /**
   * Whether the key changed in the current step and is already listed in `unsettled`, so that its waiting requests will
   * be re-examined.
   */
  touched = false;
  /** Whether the update at `ts` is a read-modify-write. It changes only in a step that sets `ts`. */
  rmw = false;
  /** Whether the row holds the current `ts`, `rmw` and `lastWriter`. */
  isStored = false;
  /** Whether the key had no value when it was last read or stored, so that unloading it need not touch its row. */
  isTombstone = false;
  replayArmed = false;
  tally: WitnessSet | undefined = undefined;
  turns: Turns | undefined = undefined;
  /** The number of open groups that write the key. */
  locks = 0;
  /** The host's handle of the retransmission timer. */
  timer: number | undefined = undefined;
  readonly #table: KeyTable;
  #lastWriter = NO_WRITER;
  #replayTimer: TimerOwner | undefined = undefined;
  #key: Key | undefined = undefined;
  #value: Bytes | null | undefined = undefined;

  constructor(table: KeyTable, slot = NOT_LOADED) {
    this.slot = slot;
    this.#table = table;
  }

  get key(): Key {
    return (this.#key ??= String(this.#table.key(this.row)));
  }

  /** Returns the key without copying it. A view is valid only until the next call on any record. */
  borrowKey(): KeyLike {
    return this.#key ?? this.#table.borrowKey(this.row);
  }

  get timerId(): TimerId {
    return `retransmit ${this.key}`;
  }

  get replayTimer(): TimerOwner {
    return (this.#replayTimer ??= new ReplayTimer(this));
  }

  /** The key's timestamp. The returned object changes with the record, so it must be copied with `copyTs` to be kept. */
  get ts(): Ts {
    return this;
  }

  set ts({ v, c, g }: Ts) {
    if (this.pend !== undefined) this.#unshare(this.pend);
    this.v = v;
    this.c = c;
    this.g = g;
    this.isStored = false;
  }

  /** The sender of the latest INV for `ts`, which is its coordinator or a node that replayed it. */
  get lastWriter(): NodeRef {
    return this.#lastWriter;
  }

  set lastWriter(writer: NodeRef) {
    this.#lastWriter = writer;
    this.isStored = false;
  }

  get hasValue(): boolean {
    return this.#table.hasValue(this.row);
  }

  get value(): Bytes | null {
    return (this.#value ??= this.#table.value(this.row));
  }

  set value(value: BytesLike | null) {
    if (this.pend !== undefined) this.#unshare(this.pend);
    this.#value = value instanceof ByteView ? undefined : value;
    this.#table.setValue(this.row, value);
  }

  /** Returns the value without copying it. A view is valid only until the next call on any record. */
  borrowValue(): BytesLike | null {
    return this.#value ?? this.#table.borrowValue(this.row);
  }

  /** Makes an idle record represent another row. */
  moveTo(row: number, key: KeyLike): void {
    this.row = row;
    this.#key = typeof key === 'string' ? key : undefined;
    this.#value = undefined;
  }

  /** Returns a copy of an idle record. The copy is not loaded. */
  copyIdle(): KeyRecord {
    const copy = new KeyRecord(this.#table);
    copy.moveTo(this.row, this.key);
    copy.ts = this.ts;
    copy.#value = this.#value;
    copy.rmw = this.rmw;
    copy.lastWriter = this.lastWriter;
    return copy;
  }

  /** Gives the pending update its own timestamp and value, before those that it shares with the key are overwritten. */
  #unshare(pending: PendingUpdate): void {
    if (pending.value !== undefined) return;
    pending.ts = copyTs(pending.ts);
    pending.value = this.value;
    this.spareWrite = undefined;
  }
}
