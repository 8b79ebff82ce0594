/**
 * The interface for checkers that follow the operations on one object while they are being recorded. Their memory is
 * bounded by the open and indeterminate operations. `fallback-chains.ts` assigns them to kinds of objects.
 */
import type { Value } from '../../base/operation.ts';
import type { Call } from '../calls.ts';
import type { Unfit } from '../columns.ts';

/**
 * `fine` means no violation so far, and `violated` means that no continuation is linearizable. The third form gives the
 * reason why the checker cannot continue with this object.
 */
export type Following = 'fine' | 'violated' | Unfit;

/** `C` is the representation of a call. */
export interface Online<C = Call> {
  /**
   * Invocations and returns arrive in rank order, and an operation's outcome is already known at its invocation.
   * Indeterminate operations have no return.
   *
   * A violation applies to the events so far, treating operations that have not returned as crashed.
   */
  called(call: C): Following;
  returned(call: C): Following;
  /** Signals that no events are expected for a while, so that memory can be freed. */
  rest?(): void;
}

/** A primitive form of a value for comparisons and lookups. Two values are equal if and only if their forms are. */
export type Plain = string | number | boolean | null;

export function plainValue(value: Value): Plain {
  if (typeof value === 'object' && value !== null) return `\u0000${JSON.stringify(value)}`;
  return typeof value === 'string' && value.startsWith('\u0000')
    ? `\u0000${JSON.stringify(value)}`
    : value;
}
