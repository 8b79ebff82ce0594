/** The interface of the searches that follow the operations on one object while they are being recorded. */
import type { Call } from '../calls.ts';
import type { Inapplicable } from '../columns.ts';

/**
 * The status of an object's online check. `fine` means no violation so far, and `violated` means that no continuation
 * is linearizable. `Inapplicable` gives the reason why the checker cannot continue with the object.
 */
export type OnlineStatus = 'fine' | 'violated' | Inapplicable;

/** An incremental linearizability checker for one object. */
export interface ObjectChecker {
  /**
   * Invocations and returns arrive in time order, and an operation's outcome is already known at its invocation.
   * Indeterminate operations have no return, and those that failed without observing a value are left out.
   *
   * A violation applies to the events so far, treating operations that have not returned as crashed.
   */
  called(call: Call): OnlineStatus;
  returned(call: Call): OnlineStatus;
  /** Signals that no events are expected for a while, so that memory can be freed. */
  suspend(): void;
}
