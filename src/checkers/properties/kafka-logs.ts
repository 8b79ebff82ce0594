/**
 * Reconstructs the logs of a Kafka history from the offsets that clients saw, and finds the anomalies in their
 * contents. Gaps between offsets are normal, because transaction markers take up offsets.
 */
import { firstWhere } from '../../base/first-where.ts';
import { minusOnes } from '../../base/int-list.ts';
import { type Call, type Id, isOk } from '../calls.ts';
import { FinalPolls } from './kafka-final-polls.ts';
import type { LogFindings } from './kafka-findings.ts';
import { lacksPollResult } from './kafka-operations.ts';
import { type LogRecord, type LogRecords, forEachRecord } from './kafka-records.ts';
import { nameOperation } from './property.ts';
import { NONE, ValueIndex } from '../value-index.ts';

/** The contents of the Kafka logs, as far as sends and polls revealed them. The columns hold a record or `NONE`. */
export class Logs {
  readonly records: LogRecords;
  /** The number of logs that were polled or received a committed message. */
  readonly size: number;
  /** The number of acknowledged messages that no poll returned, and that none had to return. */
  unpolled = 0;
  /** The number of committed messages that only a poll without a recorded result may have returned. */
  unrecorded = 0;
  readonly #findings: LogFindings;
  /** Whether a message that was never polled is an anomaly. If the history has final reads, they decide instead. */
  readonly #reportsUnseen: boolean;
  /** The first send or poll that placed a message in a log, by slot and by message. */
  readonly #bySlot: Int32Array;
  readonly #byMessage: Int32Array;
  /** Flags for the logs in use, the messages that a successful poll returned, and the operations that sent those. */
  readonly #isUsed: Uint8Array;
  readonly #isDelivered: Uint8Array;
  readonly #hasDelivery: Uint8Array;
  /** The contradictory pairs of a message and a slot that have already been reported. */
  readonly #conflicts = new ValueIndex();
  /** The known offsets of each log in ascending order. */
  #offsets: readonly Float64Array[] | undefined;

  /**
   * Builds the logs and reports the anomalies in them. The offsets come from committed sends and from all polls,
   * because a consumer must see only committed messages even if its own transaction aborts.
   */
  constructor(records: LogRecords, findings: LogFindings, reportsUnseen: boolean) {
    const { keys, messages, slots, calls, sent, polled } = records;
    this.records = records;
    this.#findings = findings;
    this.#reportsUnseen = reportsUnseen;
    this.#bySlot = minusOnes(slots.size);
    this.#byMessage = minusOnes(messages.size);
    this.#isUsed = new Uint8Array(keys.size);
    this.#isDelivered = new Uint8Array(messages.size);
    this.#hasDelivery = new Uint8Array(calls.length);
    forEachRecord(polled, (poll) => records.isOk(poll) && this.#deliver(poll));
    forEachRecord(sent, (send) => this.#isCommitted(send) && this.#place(send));
    forEachRecord(polled, (poll) => this.#place(poll));
    this.#checkDeliveries();
    this.size = this.#isUsed.reduce((sum, isUsed) => sum + isUsed, 0);
  }

  /**
   * Returns the offset of a sent or polled message, or undefined if the message is not known to be in the log. If the
   * record has no offset, the one that another operation saw is used.
   */
  offsetOf(record: number): number | undefined {
    const { records } = this;
    const known = this.#byMessage[records.messageOf(record)] as number;
    return known === NONE ? undefined : (records.offsetOf(record) ?? records.offsetOf(known));
  }

  /** Returns the first record of a log whose offset lies strictly between two offsets, or `NONE`. */
  firstBetween(key: number, from: number, to: number): number {
    if (to <= from + 1) return NONE;
    const offsets = (this.#offsets ??= this.#sortOffsets())[key] as Float64Array;
    const next = firstAbove(offsets, from);
    return next < to ? (this.#bySlot[this.records.slots.find(next, key)] as number) : NONE;
  }

  #sortOffsets(): Float64Array[] {
    const { keys, slots } = this.records;
    const offsets = Array.from({ length: keys.size }, (): number[] => []);
    this.#bySlot.forEach((record, slot) => {
      if (record !== NONE) offsets[slots.scopeAt(slot)]?.push(slots.valueAt(slot) as number);
    });
    return offsets.map((ofKey) => new Float64Array(ofKey).sort());
  }

  /** An indeterminate operation must have committed if one of its messages was delivered. */
  #isCommitted(send: number): boolean {
    return this.records.isOk(send) || this.#hasDelivery[this.records.operationOf(send)] === 1;
  }

  /** Records a message of a successful poll, and reports it if it was never sent or its send failed. */
  #deliver(poll: number): void {
    const { records } = this;
    if (this.#isDelivered[records.messageOf(poll)] === 1) return;
    this.#isDelivered[records.messageOf(poll)] = 1;
    const send = records.sendOf(poll);
    if (send === NONE) this.#findings.add('unexpected', [poll], explainUnexpected);
    else if (records.isFailed(send)) this.#findings.add('G1a', [send, poll], explainAborted);
    else this.#hasDelivery[records.operationOf(send)] = 1;
  }

  #place(record: number): void {
    const { records } = this;
    const slot = records.slotOf(record);
    const message = records.messageOf(record);
    this.#isUsed[records.keyOf(record)] = 1;
    if (slot === NONE) return;
    if (this.#bySlot[slot] === NONE) this.#bySlot[slot] = record;
    if (this.#byMessage[message] === NONE) this.#byMessage[message] = record;
    const atOffset = this.#bySlot[slot] as number;
    const ofMessage = this.#byMessage[message] as number;
    const isInconsistent = records.messageOf(atOffset) !== message;
    const isDuplicate = records.slotOf(ofMessage) !== slot;
    if (!isInconsistent && !isDuplicate) return;
    const reported = this.#conflicts.size;
    if (this.#conflicts.add(slot, message) < reported) return;
    if (isInconsistent)
      this.#findings.add('inconsistent-offsets', [atOffset, record], explainInconsistency);
    if (isDuplicate) this.#findings.add('duplicate', [ofMessage, record], explainDuplicate);
  }

  /** Reports the committed messages that were never delivered, although a poll passed them or reached the end. */
  #checkDeliveries(): void {
    const { records } = this;
    const undelivered = records.sent
      .view()
      .filter(
        (send) => this.#isDelivered[records.messageOf(send)] === 0 && this.#isCommitted(send),
      );
    if (undelivered.length === 0) return;
    const finals = new FinalPolls(records.calls);
    const highest = this.#findHighest(() => true);
    const highestFinal = this.#findHighest((poll) => finals.has(poll));
    const unrecordedUntil = records.calls
      .filter(({ end }) => lacksPollResult(end))
      .reduce((latest, { ret }) => Math.max(latest, ret), -1);
    for (const send of undelivered) {
      // A poll without a result may have returned any message whose send had begun.
      if (records.callOf(send).call < unrecordedUntil) {
        this.unrecorded++;
        continue;
      }
      const key = records.keyOf(send);
      const passing = highest[key] as number;
      const isDoubtful =
        passing !== NONE && finals.mayBeConsumed(records.callOf(send), records.callOf(passing));
      const beyond = isDoubtful ? (highestFinal[key] as number) : passing;
      const offset = records.offsetOf(send) ?? Infinity;
      if (beyond !== NONE && offset <= (records.offsetOf(beyond) as number))
        this.#findings.add('lost-write', [send, beyond], explainLostWrite);
      if (!this.#reportsUnseen || !records.isOk(send)) continue;
      const end = finals.findEnd(records.callOf(send), records.keys.valueAt(key) as Id);
      if (end === undefined) this.unpolled++;
      else this.#findings.add('unseen', [send], (record) => explainUnseen(record, end));
    }
  }

  /** Returns, for each log, the record with the highest offset in the successful polls that satisfy `counts`. */
  #findHighest(counts: (poll: Call) => boolean): Int32Array {
    const { records } = this;
    const highest = minusOnes(records.keys.size);
    forEachRecord(records.polled, (poll) => {
      const key = records.keyOf(poll);
      const before = highest[key] as number;
      const reached = before === NONE ? -Infinity : (records.offsetOf(before) as number);
      const isHigher = (records.offsetOf(poll) ?? -Infinity) > reached;
      if (isHigher && records.isOk(poll) && counts(records.callOf(poll))) highest[key] = poll;
    });
    return highest;
  }
}

function firstAbove(sorted: Float64Array, bound: number): number {
  return sorted[firstWhere(sorted.length, (i) => (sorted[i] as number) > bound)] ?? Infinity;
}

function describeDelivery({ call, message, key }: LogRecord): string {
  return `${nameOperation(call)} returned ${message} from log ${key}`;
}

function explainUnexpected(poll: LogRecord): string {
  return `${describeDelivery(poll)}, but no client sent it.`;
}

function explainAborted(send: LogRecord, poll: LogRecord): string {
  return `${describeDelivery(poll)}, although the ${nameOperation(send.call)} that sent it failed.`;
}

function explainInconsistency(first: LogRecord, { key, offset, message, call }: LogRecord): string {
  return `Offset ${offset} of log ${key} held ${first.message} for ${nameOperation(first.call)}, but ${message} for ${nameOperation(call)}.`;
}

function explainDuplicate(first: LogRecord, { key, offset, message, call }: LogRecord): string {
  return `${message} appears twice in log ${key}: at offset ${first.offset} for ${nameOperation(first.call)} and at offset ${offset} for ${nameOperation(call)}.`;
}

function describeUndelivered({ key, offset, message, call }: LogRecord): string {
  return `${nameOperation(call)} ${isOk(call) ? 'was acknowledged' : 'committed, because another of its messages was polled'}. It sent ${message} to ${offset === undefined ? '' : `offset ${offset} of `}log ${key}, but no successful poll returned that message`;
}

function explainLostWrite(send: LogRecord, beyond: LogRecord): string {
  return `${describeUndelivered(send)}, although ${nameOperation(beyond.call)} returned offset ${beyond.offset}.`;
}

function explainUnseen(send: LogRecord, end: Call): string {
  return `${describeUndelivered(send)}, although the final ${nameOperation(end)} began later and found the end of the log.`;
}
