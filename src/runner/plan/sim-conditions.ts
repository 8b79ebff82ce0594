/** Defines the latencies and clock errors that a simulated run has even without faults. They are stored in its plan. */

/** A uniform distribution, given by its minimum (`from`) and its width (`over`). */
export type Span = readonly [from: number, over: number];

/** A probability as a ratio of integers, so that a seed gives the same run on every machine. */
export type Ratio = readonly [numerator: number, denominator: number];

/** The error of a node's clock at the start of a run. */
export interface ClockModel {
  /** The clock's initial reading, in microseconds. */
  readonly offsetUs: number;
  /** The drift in parts per million. A negative value makes the clock slow. */
  readonly ppm: number;
}

export interface LinkLimits {
  /** The size up to which a protocol batches entries or keys. */
  readonly batchBytes: number;
  /** The size above which a link drops a batch. */
  readonly messageBytes: number;
}

export interface SimConditions {
  /** The one-way delay in microseconds. The fraction `slow` of all messages takes up to `slowFactor` times longer. */
  readonly link: { readonly us: Span; readonly slow: Ratio; readonly slowFactor: number };
  /** If they are absent, the links carry messages of any size. */
  readonly limits?: LinkLimits;
  /** The one-way delay between a client and its node, in microseconds. */
  readonly clientUs: Span;
  readonly fsyncUs: Span;
  /** The time from the start of a process until its state machine boots, in milliseconds. */
  readonly startMs: Span;
  /** The time at which each initial member takes its first step after booting, in microseconds. The default is 0. */
  readonly bootUs: readonly number[];
  /** The clocks of the initial members. Nodes that join later have exact clocks. */
  readonly clocks: readonly ClockModel[];
  /**
   * If false, a replica keeps working on a request after its client has timed out, and must respond to it once all
   * faults are healed.
   */
  readonly deadlines?: false;
}
