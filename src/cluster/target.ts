/**
 * A *target* describes a system under test: how to start its nodes, connect to them and run operations. It does not
 * depend on where the nodes run, which is the concern of a runtime (`runtime.ts`).
 */
import type { Mode } from '../base/mode.ts';
import type { NodeName, NodeStatus, OpName, Value } from '../base/operation.ts';
import type { Injection, FaultKind } from '../nemesis/fault.ts';
import type { SqlAccess } from './target/sql-access.ts';
import type { Client } from './target/client.ts';
import type { NodeInfo } from './target/node-info.ts';
import type { NeededProgram, Program, StartOptions } from './target/program.ts';
import type { FrameFormat } from './wire/frames.ts';

/**
 * Describes a system under test: how to start its nodes, connect to them and run operations. A file passed to
 * `--target` must export one as its default.
 */
export interface Target<V = Value> {
  readonly name: string;
  readonly operations: readonly OpName[];
  /** The executables that the target needs. The first is the system's server, which `--bin` overrides. */
  readonly needs?: readonly NeededProgram[];
  /** The number of nodes to start if the user does not pass `--nodes`. The default is 5. */
  readonly usualNodes?: number;
  /** The workload to run if the user does not pass `--workload`. The default is `rmw`. */
  readonly usualWorkload?: string;
  /**
   * The length of the longest ASCII string that the client can write in place of an integer, even in a compare-and-set,
   * which has two. Declaring it enables `--value-size` and the large-value rounds of `hermes hunt`.
   */
  readonly maxValueBytes?: number | undefined;
  /**
   * Returns the bytes that the node can still store before it rejects writes or evicts data, or undefined or Infinity
   * if it has no limit. On nodes that the run did not start, `--value-size` uses at most half of the smallest result, or
   * 32 MB without one.
   */
  freeBytes?(node: NodeInfo, signal: AbortSignal): Promise<number | undefined>;
  /** Replaces the defaults of the flags with these names, unless the workload does. */
  readonly defaults?: Readonly<Partial<Record<'keys' | 'opsPerKey' | 'concurrency', number>>>;
  /** Returns a sentence for each part of a workload that the client cannot perform. `mix` holds the planned weights. */
  warnings?(workload: { name: string; mix: Readonly<Record<string, number>> }): string[];
  /**
   * The modes that `--mode` can select, with the default first. A target without modes is expected to be linearizable.
   */
  readonly modes?: readonly Mode[];
  /** Returns the target configured for a mode. Omit it if the target is the same in every mode. */
  inMode?(name: string): Target<V>;
  /** Returns the target for a run that invokes only these operations, so that `setup` requires no more than they do. */
  forOperations?(operations: readonly OpName[]): Target<V>;
  /**
   * Returns the command that starts a node. Omit it for a system that is already running at `--address`, in which case
   * no faults can be injected.
   */
  program?(node: NodeInfo, start: StartOptions): Program;
  /**
   * The variable from which the system's clients read their password, such as `PGPASSWORD`. Each cluster then gets a random
   * `node.password`, which `program` must set up. With `--address`, that is the value of the variable.
   */
  readonly passwordVariable?: string;
  /**
   * Runs after every start of a node, whatever caused it, for example to initialize or unseal the node. hermes retries it
   * until it succeeds, and only then calls `ready`. It runs in the cluster's supervisor, which is another process, so it
   * must share values through `node.clusterState`.
   */
  afterStart?(node: NodeInfo, signal: AbortSignal): Promise<void>;
  /** Rejects until the node can serve requests. hermes polls it after every start. */
  ready(node: NodeInfo, signal: AbortSignal): Promise<void>;
  /**
   * Prepares the system, for example by creating a schema. It is called once, after all nodes are ready and before the
   * first operation.
   */
  setup?(nodes: readonly NodeInfo[], signal: AbortSignal): Promise<void>;
  /**
   * Returns the objects that `setup` has created and that the node has, such as `table accounts`. Omit an object only if
   * the node definitely reports it as not found, and reject after any other error. A run is invalid if all nodes have lost one.
   */
  listObjects?(node: NodeInfo, signal: AbortSignal): Promise<readonly string[]>;
  /**
   * Removes the data that this run created, and nothing else. It is called at the end of a run on nodes that hermes
   * did not start (`--address`, or `--cluster` with `isolatesRuns`), even if `setup` or the run failed.
   */
  teardown?(nodes: readonly NodeInfo[], signal: AbortSignal): Promise<void>;
  /**
   * The operations that affect data beyond the keys of the run, such as etcd's `compact`. With `--address` they run
   * only if the user passes `--allow-store-wide`.
   */
  readonly storeWide?: readonly OpName[];
  /**
   * Declares that all data of a run is named after `node.run`, and that `setup` and `teardown` may be called for several
   * runs at once. `hermes hunt` then runs several workloads on one cluster, and reuses it.
   */
  readonly isolatesRuns?: boolean;
  /** Patterns of log lines that indicate a panic. They replace the default patterns for Go, Rust, the JVM and C. */
  readonly panicPatterns?: readonly RegExp[];
  /**
   * The exits that the system makes by design, as exit codes, or as patterns of the uncaught error or of one of the last five
   * log lines. hermes restarts such a node, and adds a note.
   */
  readonly mayExit?: readonly (number | RegExp)[];
  connect(node: NodeInfo, signal: AbortSignal): Promise<Client<V>>;
  status?(node: NodeInfo, signal: AbortSignal): Promise<NodeStatus>;
  leader?(nodes: readonly NodeInfo[]): Promise<NodeName | undefined>;
  /** Returns whether the healthy system has several nodes that accept writes, so that a lone survivor is no leader. */
  isLeaderless?(nodes: readonly NodeInfo[]): Promise<boolean>;
  /** Whether the system has no failover. Otherwise, a pass is weak if no fault made the leader change. */
  readonly fixedLeader?: boolean;
  /**
   * A caveat of the modes that concerns only failovers. hermes omits it from the results of a run if `applies` resolves
   * to false at the end, which it must do only if the nodes prove that no failover has occurred.
   */
  readonly failoverCaveat?: {
    readonly text: string;
    applies(nodes: readonly NodeInfo[], signal: AbortSignal): Promise<boolean>;
  };
  /**
   * Whether only the leader serves requests. The other nodes must still be `ready`, and their clients should throw
   * `Unavailable`. hermes finds the leader by its responses.
   */
  readonly leaderOnly?: boolean;
  /**
   * Whether a quorum is a majority of the current members instead of all nodes, as in Galera. Each handover then waits
   * until `settled` resolves, which it must do only if all nodes are members again.
   */
  readonly dynamicQuorum?: boolean;
  /** Returns `dynamicQuorum` for the started services of a Compose project, if the client serves several systems. */
  detectDynamicQuorum?(nodes: readonly NodeInfo[], signal: AbortSignal): Promise<boolean>;
  /**
   * The names of the ports that each node needs in addition to its client port. If this is set, `NodeInfo.places` lists
   * every node's addresses, and the nodes connect to each other directly instead of through the link proxy. Network
   * faults then need a runtime with packet faults, such as netns or docker.
   */
  readonly ports?: readonly string[];
  /** The time in milliseconds that the system needs to replace a leader. Faults are made to last longer than this. */
  readonly failoverMs?: number;
  /** The time in milliseconds until a killed node serves again, if it exceeds a second. It only enters the announced duration. */
  readonly restartMs?: number;
  /** Returns `failoverMs` for the started services of a Compose project, if their settings show it. */
  detectFailoverMs?(nodes: readonly NodeInfo[], signal: AbortSignal): Promise<number | undefined>;
  /**
   * Resolves if the system has recovered from faults, and rejects otherwise. hermes polls it before the final reads.
   */
  settled?(nodes: readonly NodeInfo[], signal: AbortSignal): Promise<void>;
  /**
   * Reads the node's own copy of a key without consulting other nodes. The value is `null` for an absent key. At the
   * end of a run, hermes waits until every node shows the final write and then compares their copies. It also
   * compares them after each episode, while the load and the faults continue.
   */
  peek?(
    node: NodeInfo,
    key: number,
    signal: AbortSignal,
  ): Promise<Pick<Peek<V>, 'value'> & Partial<Peek<V>>>;
  /**
   * Whether the keys are replicated independently, as with shards or a quorum for each key, so that a node may show a
   * write although it lacks an earlier one of another key. The replicas are then compared only at the end of a run.
   */
  readonly independentKeys?: boolean;
  /** Lets the target run a user's SQL file as its workload. */
  readonly sql?: SqlAccess<NodeInfo> | undefined;
  /** The operations that change the membership at run time. Omit it if the membership is fixed. */
  readonly members?: MemberChanges;
  /** The hooks that inject clock and disk faults inside a node's process. Without them, hermes does so from outside. */
  readonly faults?: ProgramFaults;
  /**
   * Glob patterns of the files that `--nemesis corrupt` damages, relative to the data directory. Without them, any file
   * may be damaged.
   */
  readonly dataFiles?: readonly string[];
  /** Whether the system promises to detect damage to `dataFiles` instead of serving or replicating it. */
  readonly detectsCorruption?: boolean;
  /** Whether the system promises to keep its data if one node restarts with an empty data directory, under its usual command. */
  readonly survivesDiskLoss?: boolean;
  /**
   * Whether the system's timers keep working if its monotonic clock moves forward, as those of Go programs do. Otherwise
   * clock faults move only the wall clock.
   */
  readonly monotonicJumps?: boolean;
  /**
   * The framing of messages between nodes. It lets the link proxy drop, duplicate or reorder individual messages
   * instead of seeing only a byte stream.
   */
  readonly frames?: FrameFormat;
  /** The kinds of faults that the target does not support, each with the reason to show to the user. */
  readonly unable?: Readonly<Partial<Record<FaultKind, string>>>;
  /**
   * The reason why a restarted node may not serve again without an administrator. Running pods are then restarted only by
   * the faults that the user names.
   */
  readonly restartHazard?: string | undefined;
  /**
   * Where acknowledged data is kept. With `disk`, `hermes hunt` and `--nemesis fitted` also kill all nodes at once and
   * cut their power. Otherwise they always spare a node that has the data. A default run kills the only node of a cluster
   * unless this is `memory`.
   *
   * `failedSyncs` declares that the data also survives failed fsyncs, a restart and a later power loss. Linux keeps the
   * pages of a failed fsync readable but never writes them, so a node that restarts must write them again.
   */
  readonly survives?: { readonly data: 'memory' | 'disk'; readonly failedSyncs?: boolean };
  /**
   * Returns the settings that `hermes fuzz` and `hermes hunt` draw from the seed, for the version that the server reports.
   * A server setting may change how often rare code runs, such as snapshots or elections, but never what the system promises.
   * A default run later restarts the nodes without the server settings, except for those that set `failoverMs`.
   */
  knobs?(version: string | undefined): Knobs;
  /**
   * Operations that must not affect the data, such as a checkpoint, by name. A default run calls them in the background, and
   * `--nemesis steps` and `hermes hunt` interrupt them with faults, but never on nodes that hermes did not start. Errors are only reported.
   */
  readonly maintenance?: Readonly<
    Record<string, (node: NodeInfo, signal: AbortSignal) => Promise<unknown>>
  >;
}

/** The values of each server setting other than the system's default, with the most extreme one first. */
export type Knobs = Readonly<Record<string, readonly KnobValue[]>>;

export interface KnobValue {
  /** Additional arguments of the server, as with `--arg`. */
  readonly args?: readonly string[];
  /** Values that `program` receives as `start.settings`, for example to put them into its `configFiles`. */
  readonly settings?: Readonly<Record<string, string | number | boolean>>;
  /** Replaces the target's `failoverMs`, if the value changes it. */
  readonly failoverMs?: number;
}

/** The membership operations of a target. On failure, each should reject with the system's own error. */
export interface MemberChanges {
  /**
   * Adds a node whose process has been started. Resolves when it is a full member and is serving, also if it already was.
   * hermes retries after a rejection, and first restarts the node if it has exited.
   */
  join(node: NodeInfo, signal: AbortSignal): Promise<void>;
  /**
   * Removes a member, whose process may be down or may exit. Resolves when the removal is committed, also if it already
   * was. With a `recipient`, it should send one request to that node, and hermes does not retry.
   */
  leave(node: NodeInfo, signal: AbortSignal, recipient?: NodeInfo): Promise<void>;
  /**
   * Whether a removed node must return with an empty data directory. hermes empties it only after `leave` has resolved
   * on a healed network. Otherwise the node rejoins with its data.
   */
  readonly returnsEmpty?: boolean;
  /** Returns whether every running node has applied a removal. hermes polls it for up to 10 s before it empties the node. */
  isForgotten?(node: NodeInfo, signal: AbortSignal): Promise<boolean>;
  /**
   * Restores the voting rights of a node that lost its disk, and rejects if that would be unsafe. Omit it if nodes do
   * not vote or cannot regain the right to.
   */
  mend?(node: NodeInfo, signal: AbortSignal): Promise<void>;
}

/** Injects and heals faults inside a node's process. Both methods resolve with the counters that the node measured. */
export interface ProgramFaults {
  apply(node: NodeInfo, fault: Injection, signal: AbortSignal): Promise<Record<string, number>>;
  undo(node: NodeInfo, fault: Injection, signal: AbortSignal): Promise<Record<string, number>>;
}

/** One replica's local copy of a key. hermes compares the copies at the end of a run. */
export interface Peek<V = Value> {
  readonly value: V;
  /**
   * The version or timestamp of the value, in any notation, or null if it has none. It must be the same on all replicas
   * that have applied the same updates. It reveals an update that was applied twice, which the value may not.
   */
  readonly ts: string | null;
  /** The protocol state of the key, such as `V` (valid) or `I` (invalid) in Hermes. */
  readonly state: string;
}
