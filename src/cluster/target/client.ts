/** The client that a target provides, and the responses that hermes expects from it. */
import type { Op, Outcome, Value } from '../../base/operation.ts';

/** A connection to one node. hermes invokes one operation on it at a time. */
export interface Client<V = Value> {
  /**
   * Performs one operation, without retrying it. Returning means that it took effect; `Responses` lists what to
   * return for each operation. Throw `Definite` if it certainly did not take effect. Any other error leaves it
   * indeterminate, and hermes then replaces the client.
   */
  invoke(op: Op<V>, signal: AbortSignal): Promise<Outcome<V> | V | void>;
  close(): Promise<void>;
  /** Resolves when the connection is lost. Without it, hermes notices the loss only at the next operation. */
  readonly closed?: Promise<void>;
}

/**
 * What `Client.invoke` returns, by operation. Where `void` is allowed, the checker learns only that the operation
 * took effect. Values must come back with the type that they were written with: 5 is not "5".
 */
export interface Responses {
  /** The value, or null if the key is absent. After appends, the value is the array of all elements. */
  read: Value;
  /** The return value of a write is ignored. */
  write: void;
  /**
   * The argument of a compare-and-set is `[expected, next]`. If the key holds another value, throw
   * `Definite('mismatch')`.
   */
  cas: void;
  /** The previous value, or null if the key was absent. */
  getset: Value | void;
  /** The counter's value after the addition. */
  add: number | void;
  /** The length of the list after the append, not the appended element. */
  append: number | void;
  /** The number of deleted keys: 1 if the key existed, and 0 if it did not. */
  delete: 0 | 1 | void;
  /** The micro-operations of the argument, with the value of each read filled in. */
  txn: readonly (readonly [f: 'r' | 'w' | 'append', key: number, value: Value])[];
  /** If another client holds the lock, throw `Definite('held')`. */
  acquire: void;
  release: void;
  enqueue: void;
  /**
   * An element, or null if none is available. If the operation has `final` set, return null only if the queue is empty,
   * and throw `Unavailable` while an unacknowledged element may still be redelivered.
   */
  dequeue: Value;
  /** The offset of the message in the key's log. Offsets must increase, and may have gaps. */
  send: number | void;
  /** The next few messages whose offsets are at least the argument, in order. It is empty only at the end of the log. */
  poll: readonly (readonly [offset: number, message: Value])[];
}
