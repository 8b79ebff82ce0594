/** The results of the paper's experiments in the simulator, where each node has a core of its own. */

export interface SimulatedResults {
  /** The cost model, with one phrase for each cost, such as "1 µs to send a message". */
  readonly costs: readonly string[];
  readonly rows: readonly SimulatedRow[];
}

/** The median and the 99th percentile of a latency, in µs. */
export interface SimulatedLatency {
  readonly p50Us: number;
  readonly p99Us: number;
}

/** One protocol under one load. */
export interface SimulatedRow {
  /** The figure of the paper that this point belongs to. */
  readonly figure: '5a' | '5b' | '6a' | '6b' | '6c' | '7';
  readonly store: 'hermes' | 'craq' | 'zab:local';
  readonly nodes: number;
  /** The percentage of writes. */
  readonly writes: number;
  readonly chosen: 'uniform' | 0.99;
  /** The number of requests that each node's clients keep in flight. */
  readonly inFlight: number;
  /** The rate that the clients offer in Figures 6b and 6c, in requests per second. A saturated store serves less. */
  readonly rate?: number;
  readonly perSecond: number;
  readonly latency: {
    readonly all: SimulatedLatency;
    readonly read?: SimulatedLatency;
    readonly write?: SimulatedLatency;
  };
  /** The messages that the busiest node sent and received, for each request that the cluster completed. */
  readonly busiestMessages: number;
}
