import type { Op, Outcome, Value } from '../base/operation.ts';
import type { History } from '../history/event.ts';
import type { Anomaly, Limits } from './verdict.ts';

/** The result of a checker. A full `Verdict` also satisfies this type. */
export type CheckerResult =
  | { readonly valid: true }
  | { readonly valid: false; readonly anomalies: readonly Anomaly[] }
  | { readonly valid: 'unknown'; readonly why: string };

/**
 * A checker must be pure and must return a result for any history, even a malformed one. Its limits are in steps and
 * bytes, never in seconds.
 */
export interface Checker<V = Value> {
  readonly name: string;
  check(history: History<V>, limits?: Limits): CheckerResult;
}

/** A sequential specification, either built in or loaded from a module with `--model ./mine.ts`. */
export interface Model<S = unknown, V = Value> {
  readonly name: string;
  readonly init: S;
  /** Returns the state after `op`, or undefined if the operation cannot produce `result` in this state. */
  step(s: S, op: Op<V>, result: Outcome<V>): S | undefined;
  /** Returns a key that identifies the state. States with equal keys must behave identically. */
  key(s: S): string | number;
  /**
   * Returns the name of the independent partition that the operation belongs to, or undefined to disable partitioning.
   */
  partition?(op: Op<V>): string | undefined;
  /**
   * Returns the properties of an operation and its result that hold in every state, such as being read-only.
   * Implementing it only speeds up the search.
   */
  traits?(op: Op<V>, result: Outcome<V>): Traits;
  /**
   * Returns false only if the operation cannot be legal in this state or any later one. Implementing it only speeds up
   * the search.
   */
  viable?(s: S, op: Op<V>, result: Outcome<V>): boolean;
  /**
   * Use `late` if the order of concurrent operations only becomes visible much later, as in a stack or priority queue.
   * Such a model is searched depth-first. This is only an optimization, and defaults to `early`.
   */
  readonly observed?: 'early' | 'late';
  /**
   * Inspects the whole history of a key before the search, so that steps that cannot lead to a linearization are
   * pruned. Implementing it only speeds up the search.
   */
  foresee?(history: readonly Foreseen[]): Foresight<S>;
}

/** A specification in which an operation can lead to several states, such as a write that may or may not persist. */
export interface NondeterministicModel<S = unknown, V = Value> extends Pick<
  Model<S, V>,
  'name' | 'init' | 'key' | 'partition'
> {
  readonly nondeterministic: true;
  /** Returns the possible states after `op`, or none if the operation cannot produce `result` in this state. */
  step(s: S, op: Op<V>, result: Outcome<V>): readonly S[];
}

export interface Foresight<S> {
  /**
   * Returns true only if no linearization can be completed after applying the operation in this state. With such
   * pruning, the search may fail before it reaches the response that violates linearizability.
   */
  refuses(s: S, op: Op, result: Outcome): boolean;
}

/**
 * A completed or indeterminate operation. `call` and `ret` are the positions of its invocation and completion in the
 * history. `ret` is Infinity if it never returned.
 */
export interface Foreseen {
  readonly op: Op;
  readonly result: Outcome;
  readonly call: number;
  readonly ret: number;
}

/**
 * Properties of an operation that speed up the linearizability search. Declaring a property that does not hold causes
 * wrong verdicts, whereas omitting one only costs time.
 */
export interface Traits {
  /** The operation never changes the state, like a read. */
  readonly pure?: boolean;
  /** The operation is legal in every state, like a write or an add without a result. */
  readonly total?: boolean;
  /**
   * The operation is legal in every state and its resulting state does not depend on the previous one, like a write.
   */
  readonly reset?: boolean;
}
