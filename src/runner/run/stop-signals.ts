/** The two ways to stop work in progress. */
export interface StopSignals {
  /** Aborting this signal stops the work early but cleanly, keeping its partial result. */
  readonly interrupt: AbortSignal;
  /** Aborting this signal cleans up immediately and rejects with the signal's reason. */
  readonly abort: AbortSignal;
}
