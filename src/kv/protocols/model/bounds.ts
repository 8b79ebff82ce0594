/** How large a model is: what clients may ask, and what may go wrong. All that `hermes explore` has flags for. */

/**
 * `bag`: a message is consumed when it arrives; losses and repetitions are charged to the environment.
 * `set`: a message stays for ever and may arrive any number of times, or never.
 */
export type Network = 'bag' | 'set';

/** The size of an exploration. */
export interface Bounds {
  readonly nodes: number;
  readonly keys: number;
  /** Blind writes, by node. */
  readonly writes: readonly number[];
  /** Read-modify-writes, by node. */
  readonly rmws: readonly number[];
  /** Reads, by node. For protocols that send messages for a read; where it takes none, all reads are made. */
  readonly reads: readonly number[];
  /** Members that may be removed from a view, by a true or a false suspicion. */
  readonly removals: number;
  /** Restarts, each with loss of memory. Where members come and go, a node that restarted may join again. */
  readonly restarts: number;
  readonly network: Network;
  /** In a bag: messages that may be lost, and repeated. */
  readonly loss: number;
  readonly dup: number;
  /** How often a timer may go off after which something is sent again, or somebody stands for election. */
  readonly resends: number;
  /**
   * Hermes only. `any`: a reader waits at every node, so that any Invalid key may be replayed at any time.
   * `orphans`: only updates whose last writer is no member are replayed, at once after a view change.
   */
  readonly replays: 'any' | 'orphans';
  readonly bugs: readonly string[];
  readonly options: Readonly<Record<string, boolean | number>>;
  /** Invariants by name; undefined: all, and linearizability. */
  readonly invariants: readonly string[] | undefined;
  readonly symmetry: boolean;
  /** Leave out states that others stand for. */
  readonly reduce: boolean;
}

/** Nobody asks for anything; every message may be lost, repeated and reordered; no bugs. */
export const PLAIN: Bounds = {
  nodes: 3,
  keys: 1,
  writes: [],
  rmws: [],
  reads: [],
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

/** Name of the judgement of what clients were told, among the invariants. */
export const JUDGED = 'linearizable';
