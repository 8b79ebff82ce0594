/**
 * A transactional history stored in typed arrays. Transactions are in invocation order, and each owns a range of
 * micro-operations (Kingsbury and Alvaro, Elle, 2020).
 *
 * A list read takes four bytes regardless of its length, because only the length is stored if the list is a prefix of
 * the longest list read from its key. Other list reads are stored separately in `divergent`. Small non-negative
 * integers represent themselves, and other values are interned as IDs below `NIL`.
 */
import type { Value } from '../../base/operation.ts';

export const OK = 0;
/** The outcome code of an indeterminate transaction. */
export const INFO = 1;
/** The outcome code of an aborted transaction. */
export const FAIL = 2;

/** The function code of a micro-operation that appends to a list or writes a register. */
export const WRITE = 0;
export const READ = 1;

/**
 * `NIL` is the value of an unwritten register. `UNKNOWN` is the result of a read in a transaction that is not known to
 * have committed.
 */
export { NIL, NONE as UNKNOWN } from './values.ts';

export const TXN_KINDS = ['list-append', 'rw-register'] as const;
export type TxnKind = (typeof TXN_KINDS)[number];

export function isTxnKind(name: unknown): name is TxnKind {
  return TXN_KINDS.some((kind) => kind === name);
}

export interface Txns {
  readonly kind: TxnKind;
  /** The number of transactions in the history. */
  readonly n: number;
  /** The outcome of each transaction: OK, INFO or FAIL. */
  readonly type: Uint8Array;
  /** The process ID of each transaction, assigned in order of first appearance. */
  readonly lane: Int32Array;
  /**
   * Set if the history recorded no invocation times. All transactions then overlap according to `invoked` and
   * `completed`, although those with the same `lane` ran sequentially in index order. Real-time order then does not
   * imply process order, so a real-time model must enforce both.
   */
  readonly untimed?: boolean;
  /** Set if transactions of one `lane` overlap within a clock tick, so that real-time order does not imply process order either. */
  readonly hasTies?: boolean;
  /** Set if the client of some transaction is unknown. Such a transaction has a `lane` of its own. */
  readonly hasUnknownClients?: boolean;
  /** The event indices of each invocation and completion, or −1 if there is none. */
  readonly invoked: Int32Array;
  readonly completed: Int32Array;
  /** The micro-operations of transaction `t` have the indices from `first[t]` up to but excluding `end[t]`. */
  readonly first: Int32Array;
  readonly end: Int32Array;
  /** The index of the transaction that each micro-operation belongs to. */
  readonly of: Int32Array;
  readonly f: Uint8Array;
  readonly key: Int32Array;
  /**
   * The value ID of each write and register read. For a list read, the entry is the list's length, or −1 minus the
   * list's index in `divergent`.
   */
  readonly v: Int32Array;
  /**
   * The values as the history recorded them, for display. This column exists only if reads of a register's initial
   * value were replaced with nil in `v`.
   */
  readonly seen?: Int32Array;
  /** The offset of each key's longest list in `listItems`, followed by the end offset. */
  readonly listStart: Int32Array;
  readonly listItems: Int32Array;
  /** The results of list reads that are not a prefix of the longest list read from their key. */
  readonly divergent: readonly Int32Array[];
  /**
   * Real-time order is represented by barriers, which are points in time between commits and later invocations. This
   * column holds the first barrier after each transaction's commit, or −1 if there is none.
   */
  readonly barrierOf: Int32Array;
  /** For each real-time barrier (see `barrierOf`), the first transaction that was invoked after it. */
  readonly barrierFirst: Int32Array;
  readonly keyNames: readonly (number | string)[];
  /** The process as the history names it, for each process ID in the `lane` column. */
  readonly processes: readonly (number | string)[];
  nameOf(value: number): Value;
}

/** Returns the longest list read from a key. */
export function longestList({ listStart, listItems }: Txns, key: number): Int32Array {
  return listItems.subarray(listStart[key] as number, listStart[key + 1] as number);
}

/** Returns the list that the read with micro-operation index `m` observed. */
export function observedList(txns: Txns, m: number): Int32Array {
  const v = txns.v[m] as number;
  if (v < 0) return txns.divergent[-1 - v] as Int32Array;
  const start = txns.listStart[txns.key[m] as number] as number;
  return txns.listItems.subarray(start, start + v);
}
