/** The two ways to stop work in progress. */
export interface StopSignals {
  /** Stops the work early but cleanly, keeping its partial result. */
  readonly interrupt: AbortSignal;
  /** Cleans up immediately and rejects with the signal's reason. */
  readonly abort: AbortSignal;
}
