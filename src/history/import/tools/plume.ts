/**
 * Reads the text format of the isolation checkers Plume and PolySI, in which each line is `r(key,value,session,txn)` or
 * `w(key,value,session,txn)`. Every key starts at 0, and the transaction ID -1 marks an operation that was aborted.
 */
import { exactNumber } from '../../exact-numbers.ts';
import type { RecordSink } from '../../formats/record-sink.ts';
import { type Access, type SessionTxn, recordSessions } from './sessions.ts';

const OPERATION_LINE = /^([rw])\((\d+), ?(\d+), ?(-?\d+), ?(-?\d+)\)$/;
const ABORTED_TXN_ID = -1;

/** Returns whether a file that starts with this text is in the format of Plume and PolySI. */
export function isPlume(prefix: string): boolean {
  return /^\s*[rw]\(\d+, ?\d+, ?-?\d+, ?-?\d+\)[ \t\r]*(?:\n|$)/.test(prefix);
}

export class PlumeReader {
  readonly #sink: RecordSink;
  /** The transactions in order of first appearance, which is the order of each session. */
  readonly #txns = new Map<string, SessionTxn & { readonly accesses: Access[] }>();
  #line = 0;
  /** The number of operations read so far. */
  count = 0;

  constructor(sink: RecordSink) {
    this.#sink = sink;
  }

  line(raw: string): void {
    const text = raw.trim();
    const line = ++this.#line;
    if (text === '') return;
    // A truncated last line is rejected too, because the lost operations may include writes that others have read.
    const [, f, ...numbers] =
      OPERATION_LINE.exec(text) ??
      this.#sink.reject(
        'expected r(key,value,session,txn) or w(key,value,session,txn).',
        text,
        line,
      );
    const [key = 0, value = 0, session = 0, txn] = numbers.map(exactNumber);
    this.count++;
    const committed = txn !== ABORTED_TXN_ID;
    if (!committed && (f === 'r' || value === 0)) return;
    // The format does not say which aborted writes belong together, so each is a transaction by itself.
    const id = committed ? `${session},${txn}` : `line ${line}`;
    const createTxn = () => ({ session, committed, accesses: [], text, line });
    this.#txns.getOrInsertComputed(id, createTxn).accesses.push([f as 'r' | 'w', key, value]);
  }

  finish(): void {
    const sessions = new Set<number | string>();
    const txns = [...this.#txns.values()].filter(({ session, accesses, text, line }) => {
      const isFirst = !sessions.has(session);
      sessions.add(session);
      if (!accesses.some(writesInitialValue)) return true;
      // A transaction that only sets keys to 0 at the start of a session spells out the initial state.
      if (isFirst && accesses.every(writesInitialValue)) return false;
      return this.#sink.reject(
        'the transaction that starts here writes 0, the initial value of every key, so reads of 0 are ambiguous. Written values must be unique per key.',
        text,
        line,
      );
    });
    recordSessions(txns, 'Plume and PolySI', this.#sink);
  }
}

function writesInitialValue([f, , value]: Access): boolean {
  return f === 'w' && value === 0;
}
