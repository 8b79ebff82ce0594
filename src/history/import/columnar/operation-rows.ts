/**
 * Converts table rows that each hold a whole operation to events in time order. Rows are buffered until the order of
 * their events is known. They are usually almost sorted by start time, in which case the events that precede all future
 * rows are emitted early and only the open operations stay in the buffer.
 */
import { IntList } from '../../../base/int-list.ts';
import { type EventOrder, orderByTime, overlapNotes } from '../rows/order-by-time.ts';
import { TieCounter } from '../rows/tied-times.ts';
import { isRead } from '../../conventions/vocabulary.ts';
import { INVOKE, NO_END, type ScannedEvent, emptyEvent } from '../../columnar/scanned.ts';
import { NIL, NONE } from '../../columnar/values.ts';

/** Each buffered operation is a run of integers, with its fields at these offsets. */
const PROCESS = 0;
const LANE = 1;
const KIND = 2;
const KEY = 3;
const VALUE = 4;
const SECOND = 5;
const RESULT = 6;
const CLIENT = 7;
const STRIDE = 8;

/** Thrown if a row starts before events that were already emitted. All rows must then be sorted together. */
export class OutOfOrderRow extends Error {}

interface EventReceiver {
  /** The names of the history's operations, indexed by name ID. */
  readonly words: readonly string[];
  /** Consumes the next event in time order. Returns false if the event needs the general reader. */
  take(event: ScannedEvent): boolean;
}

export class OperationRows {
  readonly #receiver: EventReceiver;
  #begins = new Float64Array(1024);
  #ends = new Float64Array(1024);
  readonly #fields = new IntList();
  readonly #processes = new Map<number | string, number>();
  #names: readonly (number | string)[] = [];
  /** The buffer offset of the operation whose event is being emitted. */
  #at = 0;
  /**
   * The process numbers that have no open operation. Each emitted operation takes one of them, so that no two
   * overlapping operations share a process.
   */
  readonly #idleProcesses: number[] = [];
  #clients = 0;
  readonly #event = emptyEvent();
  #overlapping = 0;
  /** The processes with concurrent operations, and the others whose ties have been ordered. */
  readonly #concurrent = new Set<number | string>();
  readonly #ordered = new Set<number | string>();
  readonly #ties = new TieCounter();
  #n = 0;
  readonly #minCapacity: number;
  /** The number of rows to buffer before emitting events. */
  #capacity: number;
  /** The time before which all events have already been emitted. */
  #emittedUntil = Number.NEGATIVE_INFINITY;
  #timeOrigin: number | undefined;
  #hasEndTime = false;
  /** The number of rows whose end time is a placeholder, such as 0 or −1, for an operation that never completed. */
  withoutEndTime = 0;

  constructor(receiver: EventReceiver, capacity: number) {
    this.#receiver = receiver;
    this.#minCapacity = this.#capacity = capacity;
  }

  /**
   * Buffers a row, given as a completion event with a start and an end time. Returns false if the row needs the general
   * reader.
   */
  add(event: ScannedEvent): boolean {
    const { process, type, f, key, value, second, third, result, time, timedOut } = event;
    if (Number.isNaN(time) || f < 0 || type === INVOKE || third !== NONE) return false;
    let { ends } = event;
    if (ends === NO_END && time !== 0) {
      ends = Number.NaN;
      this.withoutEndTime++;
    }
    if (ends < time) return false;
    if (time < this.#emittedUntil) throw new OutOfOrderRow();
    this.#hasEndTime ||= !Number.isNaN(ends);
    if (this.#n === this.#begins.length) {
      this.#begins = growColumn(this.#begins);
      this.#ends = growColumn(this.#ends);
    }
    this.#begins[this.#n] = time;
    this.#ends[this.#n++] = ends;
    const at = this.#fields.grow(STRIDE);
    const fields = this.#fields.items;
    fields[at + PROCESS] = this.#idOf(process);
    fields[at + LANE] = -1;
    fields[at + KIND] = 8 * f + 4 * Number(timedOut) + type;
    fields[at + KEY] = key;
    fields[at + VALUE] = value;
    fields[at + SECOND] = second;
    fields[at + RESULT] = result;
    return this.#n < this.#capacity || this.#flushPrefix();
  }

  /**
   * The process of the event being emitted, with the same suffix for overlapping operations that the general reader
   * adds, as in `3/2`.
   */
  get process(): number | string {
    const fields = this.#fields.items;
    const name = this.#names[fields[this.#at + PROCESS] as number] as number | string;
    const lane = fields[this.#at + LANE] as number;
    return lane === 0 ? name : `${name}/${lane + 1}`;
  }

  /** Whether any events were emitted before the last row was read. */
  get isStreaming(): boolean {
    return this.#emittedUntil > Number.NEGATIVE_INFINITY;
  }

  /**
   * Emits the remaining events and returns notes for the user. Returns undefined if an event needs the general reader,
   * no operation completed, or equal times have several readings.
   */
  finish(): readonly string[] | undefined {
    if (!this.#hasEndTime || !this.#emitUntil(Infinity)) return undefined;
    return this.#ties.plausible.length === 1 ? overlapNotes(this.#overlapping) : undefined;
  }

  /**
   * Emits the events that precede every start time in the last quarter of the buffer, provided that this frees at least
   * half of the buffer.
   */
  #flushPrefix(): boolean {
    const begins = this.#begins.subarray(0, this.#n);
    let until = Infinity;
    for (const begin of begins.subarray(0.75 * this.#n)) if (begin < until) until = begin;
    let emittableRows = 0;
    for (const begin of begins) if (begin < until) emittableRows++;
    if (2 * emittableRows > this.#n) {
      if (!this.#emitUntil(until)) return false;
      this.#discardUntil(until);
    }
    this.#capacity = Math.max(this.#minCapacity, 2 * this.#n);
    return true;
  }

  /** Emits all events before the time `until` in order. Returns false if an event needs the general reader. */
  #emitUntil(until: number): boolean {
    const begins = this.#begins.subarray(0, this.#n);
    const ends = this.#ends.subarray(0, this.#n);
    const fields = this.#fields.items;
    this.#names = [...this.#processes.keys()];
    const process = new Int32Array(this.#n);
    const assignedLanes = new Int32Array(this.#n);
    // Operations that start at or after `until` are ordered in a later call, so each gets a temporary process of its
    // own and cannot affect the others.
    for (let i = 0, nextSpareProcess = this.#processes.size; i < this.#n; i++) {
      const processId = fields[STRIDE * i + PROCESS] as number;
      process[i] = (begins[i] as number) >= until ? nextSpareProcess++ : processId;
      assignedLanes[i] = fields[STRIDE * i + LANE] as number;
    }
    const concurrent = this.#names.flatMap((name, id) => (this.#concurrent.has(name) ? id : []));
    const order = orderByTime({ begins, ends, process, lanes: assignedLanes, concurrent });
    const { events, lanes, ties } = order;
    if (this.#needsClientOrder(ties)) return false;
    this.#overlapping += order.overlapping;
    this.#ties.add({ begins, ends }, events);
    // 64-bit times are relative to the first row, so earlier rows can have negative times.
    this.#timeOrigin ??= Math.min(0, begins[(events[0] as number) >> 1] as number);
    const isReadByName = this.#receiver.words.map(isRead);
    for (const event of events) {
      const i = event >> 1;
      const isEnd = (event & 1) === 1;
      const time = (isEnd ? ends : begins)[i] as number;
      if (time >= until) break;
      if (time < this.#emittedUntil) continue;
      if (!isEnd) fields[STRIDE * i + LANE] = lanes[i] as number;
      if (!this.#emit(STRIDE * i, isEnd, time, isReadByName)) return false;
    }
    return true;
  }

  /** Returns whether the order of some client is in doubt, or more than the order of the events can express. */
  #needsClientOrder({ tied, equalStarts, concurrent, unordered }: EventOrder['ties']): boolean {
    const nameOf = (id: number): number | string => this.#names[id] as number | string;
    for (const id of concurrent) this.#concurrent.add(nameOf(id));
    for (const id of tied.difference(concurrent)) this.#ordered.add(nameOf(id));
    const wasMisjudged = !this.#ordered.isDisjointFrom(this.#concurrent);
    return wasMisjudged || unordered.size > 0 || !equalStarts.isSubsetOf(concurrent);
  }

  /** Emits the invocation or completion of the operation at offset `at`. */
  #emit(at: number, isEnd: boolean, time: number, isReadByName: readonly boolean[]): boolean {
    const fields = this.#fields.items;
    const event = this.#event;
    const kind = fields[at + KIND] as number;
    event.f = kind >> 3;
    event.type = isEnd ? kind & 3 : INVOKE;
    event.timedOut = isEnd && (kind & 4) !== 0;
    event.time = time - (this.#timeOrigin as number);
    event.key = fields[at + KEY] as number;
    const isReadInvocation = !isEnd && isReadByName[event.f] === true;
    event.value = isReadInvocation ? NIL : (fields[at + VALUE] as number);
    event.second = isReadInvocation ? NONE : (fields[at + SECOND] as number);
    event.result = isEnd ? (fields[at + RESULT] as number) : NONE;
    if (!isEnd) fields[at + CLIENT] = this.#idleProcesses.pop() ?? this.#clients++;
    event.process = fields[at + CLIENT] as number;
    this.#at = at;
    if (isEnd) this.#idleProcesses.push(event.process);
    return this.#receiver.take(event);
  }

  /** Discards the operations that completed before `until`. */
  #discardUntil(until: number): void {
    const fields = this.#fields.items;
    this.#processes.clear();
    let n = 0;
    for (let i = 0; i < this.#n; i++) {
      if ((this.#ends[i] as number) < until) continue;
      this.#begins[n] = this.#begins[i] as number;
      this.#ends[n] = this.#ends[i] as number;
      const at = STRIDE * n++;
      fields.copyWithin(at, STRIDE * i, STRIDE * (i + 1));
      fields[at + PROCESS] = this.#idOf(
        this.#names[fields[at + PROCESS] as number] as number | string,
      );
    }
    this.#n = n;
    this.#fields.length = STRIDE * n;
    this.#emittedUntil = until;
  }

  #idOf(process: number | string): number {
    return this.#processes.getOrInsertComputed(process, () => this.#processes.size);
  }
}

function growColumn(column: Float64Array<ArrayBuffer>): Float64Array<ArrayBuffer> {
  const grown = new Float64Array(2 * column.length);
  grown.set(column);
  return grown;
}
