/** The two ways to stop work in progress. */
export interface StopSignals {
  /** Aborting this signal stops the work early but cleanly, keeping its partial result. */
  readonly interrupt: AbortSignal;
  /** Whether the final checks of an interrupted run keep their whole time, because no user is waiting for its end. */
  readonly completesChecks?: boolean;
  /** Aborting this signal cleans up immediately and rejects with the signal's reason. */
  readonly abort: AbortSignal;
}
