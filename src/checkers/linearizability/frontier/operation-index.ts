/**
 * An index of the open operations, stored as bit sets over their slots, so that one lookup covers up to 32 operations.
 *
 * `sets` holds a configuration's bit sets: the words of U (pending) followed by those of D (done).
 */
export interface OperationIndex {
  /** The open operations that are legal in every state, one word at a time. */
  readonly total: Int32Array;
  /** The memory in use, in bytes. */
  readonly bytes: number;
  /** Records that an operation was invoked or has returned. */
  toggle(op: number): void;
  /** Returns the operations in one word of `set` that are legal in `state` and leave it unchanged. */
  noOps(state: number, word: number, set: number): number;
  /** Returns the open operations in one word that may be applied for their effect in `state`. */
  effective(state: number, word: number): number;
  /** Returns whether the state after a step that settled no operation can enable any other operation. */
  enablesOthers(sets: Int32Array, after: number, used: number): boolean;
  /** Returns false only if an operation of kind `k` can never become legal. */
  viable(sets: Int32Array, state: number, used: number, k: number): boolean;
  /** Returns whether the effect of this kind is never observed after the return at rank `now`. */
  makesDead(k: number, now: number): boolean;
  /** Returns the dead state if no operation other than `x` observes the state after `now`, and `state` otherwise. */
  settled(sets: Int32Array, state: number, x: number, now: number): number;
}
