/**
 * The input of the frontier search: the operations of one key or part as a struct of arrays, and the object as a
 * transition table over integer states.
 */
import { NEVER } from '../../calls.ts';

/**
 * The object's transition table. A *kind* is an operation with its arguments and result. Operations of the same kind
 * are interchangeable.
 */
export interface Transitions {
  readonly init: number;
  readonly kinds: number;
  /** Returns the next state, or -1 if the operation is illegal in this state. */
  step(state: number, kind: number): number;
  /** Whether each kind of operation always leaves the state unchanged, as a read does. */
  readonly pure: Uint8Array;
  /** Whether each kind of operation is legal in every state and always produces the same state, as a write does. */
  readonly reset: Uint8Array;
  /** Whether each kind of operation is legal in every state. */
  readonly total: Uint8Array;
  /** Returns false only if this kind of operation is illegal in `state` and in every state reachable from it. */
  viable?(state: number, kind: number): boolean;
  /** Returns true only if this kind of operation is illegal in every reachable state. */
  isImpossible(kind: number): boolean;
  /** Whether the operations are known to reach few states, however often each is applied. */
  readonly isFinite?: boolean;
  /** Additional facts that are available for registers, whose states are values. */
  readonly register?: RegisterFacts;
}

export interface RegisterFacts {
  /** The register value that each kind of operation requires, or -1 if it accepts any. */
  readonly needs: Int32Array;
  /** The value that each kind of operation writes, or -1 if it writes none. */
  readonly writes: Int32Array;
  /** For each kind of operation, the one value that the register must not hold (for a failed cas), or -1. */
  readonly refuses: Int32Array;
  /**
   * For each value, the event index of the last invocation that reads or compares it. It is -1 if there is none, and
   * NEVER if one is indeterminate.
   */
  readonly lastUse: Int32Array;
  /** The state that represents all values that are never observed again, or -1 if this optimization is disabled. */
  readonly dead: number;
}

/** The operations that the frontier search checks, as parallel arrays in invocation order. */
export interface Task {
  readonly n: number;
  readonly kind: Int32Array;
  /**
   * The positions of each invocation and return in the order of events. `ret` is NEVER for an indeterminate operation.
   */
  readonly call: Int32Array;
  readonly ret: Int32Array;
  /** The index of each operation among the original calls. */
  readonly row: Int32Array;
  readonly moves: Transitions;
  /** Whether the order of operations becomes visible only much later, as in a stack. The search is then depth-first. */
  readonly late?: boolean;
}

/** Returns whether any operation is indeterminate. */
export function hasIndeterminate({ ret }: Pick<Task, 'ret'>): boolean {
  return ret.includes(NEVER);
}
