/** Defines the errors that a driver imposes on the clocks of a node's processes. */

export interface ClockError {
  readonly offsetMs?: number;
  /** The drift in parts per million, from the time at which the error is set. */
  readonly ratePpm?: number;
  /** An offset that applies in every other period of `periodMs`. */
  readonly strobeMs?: number;
  readonly periodMs?: number;
}

export interface ClockErrors {
  readonly wall: ClockError;
  /**
   * The monotonic clock never goes backward. It jumps by the amount by which `offsetMs` has grown since the previous
   * setting, and it keeps the drift that it has accumulated.
   */
  readonly monotonic: Pick<ClockError, 'offsetMs' | 'ratePpm'>;
}
