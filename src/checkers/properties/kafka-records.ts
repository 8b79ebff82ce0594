/**
 * Stores the sent and polled messages of a Kafka history in columns, because there are several times as many as
 * operations. A *record* is one occurrence of a message in a send or in the result of a poll. Records are numbered in
 * invocation order, and then in the order within each operation.
 */
import { clientOf } from '../../history/event.ts';
import { IntList } from '../../base/int-list.ts';
import type { Value } from '../../base/operation.ts';
import { type Call, type Id, valueId } from '../calls.ts';
import { NONE, ValueIndex } from '../value-index.ts';

/** A record as an object, for explanations and for the verifier. */
export interface LogRecord {
  readonly call: Call;
  readonly key: Id;
  readonly message: Id;
  /** The offset, which is undefined if the client did not learn it. */
  readonly offset: number | undefined;
}

const OK = 1;
const FAILED = 2;

export class LogRecords {
  readonly calls: readonly Call[];
  /** The IDs of the logs, and of the messages and offsets in the scope of their log. A *slot* is an offset's ID. */
  readonly keys = new ValueIndex();
  readonly messages: ValueIndex;
  readonly slots: ValueIndex;
  /** The sends and the polls, each in ascending order. */
  readonly sent: IntList;
  readonly polled: IntList;
  /** The positions of the operations that may move a consumer: `assign`, `subscribe` and polls with an unknown result. */
  readonly assignments: number[] = [];
  /** The positions of the final operations. */
  readonly finals: number[] = [];
  /**
   * For each operation, a rank between its invocation and its return: the return if it polled a message, and otherwise
   * the invocation. The order of these ranks respects real time.
   */
  readonly ranks: Int32Array;
  /** The outcome and the process ID of each operation, which saves visiting its events again. */
  readonly #outcome: Uint8Array;
  readonly #process: Int32Array;
  readonly #processes = new ValueIndex();
  readonly #operation: IntList;
  readonly #message: IntList;
  readonly #slot: IntList;
  /** The record that sent each message, or `NONE`. */
  readonly #send: IntList;

  constructor(calls: readonly Call[]) {
    const { length } = calls;
    this.calls = calls;
    this.ranks = new Int32Array(length);
    this.#outcome = new Uint8Array(length);
    this.#process = new Int32Array(length);
    this.messages = new ValueIndex(length);
    this.slots = new ValueIndex(length);
    this.sent = new IntList(length);
    this.#send = new IntList(length);
    // Unused capacity costs no memory until it is written, whereas growing a column copies it.
    this.polled = new IntList(4 * length);
    this.#operation = new IntList(4 * length);
    this.#message = new IntList(4 * length);
    this.#slot = new IntList(4 * length);
  }

  /** Registers an operation, before any of its records. */
  addOperation(operation: number, { invoke, end, call }: Call): void {
    this.ranks[operation] = call;
    this.#outcome[operation] = end?.type === 'ok' ? OK : end?.type === 'fail' ? FAILED : 0;
    this.#process[operation] = this.#processes.add(clientOf(invoke));
    if (invoke.f === 'assign' || invoke.f === 'subscribe') this.assignments.push(operation);
    if (invoke.final === true) this.finals.push(operation);
  }

  /**
   * Adds a send to the log with the ID `key`. A failed send has no effect, so a message is attributed to its send that
   * did not fail, if it has one. Returns false if it already has one.
   */
  addSend(operation: number, key: number, message: Value, offset: number | null): boolean {
    const record = this.#add(operation, key, message, offset);
    const earlier = this.sendOf(record);
    this.sent.push(record);
    if (earlier !== NONE && !this.isFailed(earlier)) return this.isFailed(record);
    this.#send.items[this.messageOf(record)] = record;
    return true;
  }

  addPoll(operation: number, key: number, message: Value, offset: number | null): void {
    this.ranks[operation] = (this.calls[operation] as Call).ret;
    this.polled.push(this.#add(operation, key, message, offset));
  }

  /** Counts the records of a list whose operations succeeded. */
  countOk({ items, length }: IntList): number {
    let count = 0;
    for (let i = 0; i < length; i++) if (this.isOk(items[i] as number)) count++;
    return count;
  }

  /** Returns the position of a record's operation in `calls`. */
  operationOf(record: number): number {
    return this.#operation.items[record] as number;
  }

  callOf(record: number): Call {
    return this.calls[this.operationOf(record)] as Call;
  }

  /** Returns whether the operation of a record succeeded. */
  isOk(record: number): boolean {
    return this.#outcome[this.operationOf(record)] === OK;
  }

  isFailed(record: number): boolean {
    return this.#outcome[this.operationOf(record)] === FAILED;
  }

  /** Returns the ID of the process that ran an operation. */
  processOf(operation: number): number {
    return this.#process[operation] as number;
  }

  keyOf(record: number): number {
    return this.messages.scopeAt(this.messageOf(record));
  }

  messageOf(record: number): number {
    return this.#message.items[record] as number;
  }

  /** Returns `NONE` if the client did not learn the offset. */
  slotOf(record: number): number {
    return this.#slot.items[record] as number;
  }

  offsetOf(record: number): number | undefined {
    const slot = this.slotOf(record);
    return slot === NONE ? undefined : (this.slots.valueAt(slot) as number);
  }

  /** Returns the record that sent the message of a record, or `NONE`. */
  sendOf(record: number): number {
    return this.#send.items[this.messageOf(record)] as number;
  }

  at(record: number): LogRecord {
    return {
      call: this.callOf(record),
      key: this.keys.valueAt(this.keyOf(record)) as Id,
      message: valueId(this.messages.valueAt(this.messageOf(record))),
      offset: this.offsetOf(record),
    };
  }

  #add(operation: number, key: number, message: Value, offset: number | null): number {
    const id = this.messages.add(message, key);
    if (id === this.#send.length) this.#send.push(NONE);
    this.#message.push(id);
    this.#slot.push(offset === null ? NONE : this.slots.add(offset, key));
    return this.#operation.push(operation);
  }
}

/** Calls `visit` with each record of a list. */
export function forEachRecord({ items, length }: IntList, visit: (record: number) => void): void {
  for (let i = 0; i < length; i++) visit(items[i] as number);
}
