/** The bounds of a model: the allowed client requests and faults. They correspond to the flags of `hermes explore`. */

/**
 * The network model. In a `bag`, delivery consumes a message, and losses and duplicates count against the fault budget.
 * In a `set`, a message is never removed and may be delivered any number of times, or never.
 */
export type Network = 'bag' | 'set';

/** The size of an exploration. */
export interface Bounds {
  readonly nodes: number;
  readonly keys: number;
  /** The number of blind writes at each node. */
  readonly writes: readonly number[];
  /** The number of read-modify-writes at each node. */
  readonly rmws: readonly number[];
  /**
   * The number of reads at each node, for protocols whose reads send messages. Local reads need no bound, because the
   * explorer tries them in every state.
   */
  readonly reads: readonly number[];
  /** The number of deletions at each node. */
  readonly deletes: readonly number[];
  /** The number of pipelines at each node. Each writes all keys, which Hermes can do as one group. */
  readonly pipelines: readonly number[];
  /** The number of sweeps that may succeed or time out. */
  readonly sweeps: number;
  /** The number of members that may be removed from a view, whether or not they have actually failed. */
  readonly removals: number;
  /**
   * The number of restarts, each of which loses volatile state. With dynamic membership, a restarted node may rejoin.
   */
  readonly restarts: number;
  readonly network: Network;
  /** The number of messages that a `bag` network may lose (`loss`) and duplicate (`dup`). */
  readonly loss: number;
  readonly dup: number;
  /** The number of times that a retransmission or election timer may fire. */
  readonly resends: number;
  /**
   * When Hermes may replay an update. With `any`, a read waits at every node, so any Invalid key may be replayed at any
   * time. With `orphans`, only updates whose last writer was removed are replayed, immediately after a view change.
   */
  readonly replays: 'any' | 'orphans';
  readonly bugs: readonly string[];
  readonly options: Readonly<Record<string, boolean | number>>;
  /** The names of the invariants to check. If undefined, all of them and linearizability are checked. */
  readonly invariants: readonly string[] | undefined;
  readonly symmetry: boolean;
  /** Whether to skip states that are subsumed by others. */
  readonly reduce: boolean;
}

/** The default bounds: no requests, no bugs, and a network that may lose, duplicate and reorder every message. */
export const DEFAULT_BOUNDS: Bounds = {
  nodes: 3,
  keys: 1,
  writes: [],
  rmws: [],
  reads: [],
  deletes: [],
  pipelines: [],
  sweeps: 0,
  removals: 0,
  restarts: 0,
  network: 'set',
  loss: 0,
  dup: 0,
  resends: 0,
  replays: 'any',
  bugs: [],
  options: {},
  invariants: undefined,
  symmetry: false,
  reduce: true,
};

/** The name under which the linearizability check appears among the invariants. */
export const LINEARIZABILITY = 'linearizable';
