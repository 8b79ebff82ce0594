/** The two ways to end work that goes on. */
export interface Stops {
  /** Aborted: it ends cleanly and soon, and what it has by then counts. */
  readonly interrupt: AbortSignal;
  /** Aborted: everything is cleaned up at once, and the work rejects with the signal's reason. */
  readonly abort: AbortSignal;
}
