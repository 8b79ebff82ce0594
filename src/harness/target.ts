/**
 * The interface between the code that exercises a system and the code that runs it.
 *
 * A *target* describes a system under test. A *runtime* decides where its nodes run: in the simulator, as plain
 * processes, in network namespaces or in containers. A runtime turns a target into a `System`, and neither depends on
 * the other's details. The methods of `System` take callbacks instead of returning promises, which keeps the simulator
 * deterministic and fast.
 */
import type { Mode } from '../base/mode.ts';
import type { NodeName, NodeStatus, Op, OpName, Outcome, Value } from '../base/operation.ts';
import type { Regions } from './regions/regions.ts';
import type { Fault, FaultKind, FaultReport, MessageTrigger } from './nemesis/fault.ts';
import type { FrameFormat } from './wire/frames.ts';
import type { Anomaly } from '../checkers/verdict.ts';
import type { History } from '../history/event.ts';
import type { SqlAccess } from './sql/sql-access.ts';
import type { ObservedRun, Observer } from './runner/observer.ts';
import type { RunningSuite } from './runner/running-suite.ts';

/** The address at which clients reach a node. */
export interface Endpoint {
  readonly name: NodeName;
  /** The host that clients connect to, on `port`. */
  readonly host: string;
  readonly port: number;
  /**
   * The node's address inside its Compose project or Kubernetes namespace, and the Unix socket through which `dial`
   * reaches any address there. `existing` is set if the nodes outlive the run.
   */
  readonly service?: {
    readonly host: string;
    readonly port: number;
    readonly gateway: string;
    readonly existing?: true;
  };
}

/** The information about a node that is passed to a target's methods. */
export interface NodeInfo extends Endpoint {
  /** The name of the run. Use it as a prefix for keys, labels and directories. */
  readonly run: string;
  /** The run that started the cluster, if this one shares it. `setup` and `teardown` are then called for each run. */
  readonly sharedWith?: string;
  /**
   * A unique cluster identity, if the nodes have one. A client that finds a different identity at the node's address
   * has reached another cluster and should throw `WrongNode`.
   */
  readonly cluster?: string;
  /** The address and ports that the node's process must bind. They may differ from those that clients use. */
  readonly listen: { readonly host: string; readonly port: number; readonly peerPort: number };
  /** The path of a Unix socket for clients, if the runtime provides one. It is shorter than 100 bytes. */
  readonly socket?: string;
  readonly dataDir: string;
  /** The addresses at which this node reaches its peers. They point to the link proxy if it is enabled. */
  readonly peers: readonly {
    readonly name: NodeName;
    readonly host: string;
    readonly port: number;
  }[];
  /** The addresses of all nodes, including this one, in order. It is present only if the target defines `ports`. */
  readonly places?: readonly NodePlace[];
  /** The nodes that `--address` names, including this one, in order. */
  readonly endpoints?: readonly Endpoint[];
}

/** The address and ports of a node within the cluster. */
export interface NodePlace {
  readonly name: NodeName;
  /** The address that the node binds and that other nodes connect to. */
  readonly host: string;
  /** The address that clients connect to. */
  readonly outside: string;
  /**
   * The node's ports by name: `client` and those in `Target.ports`. Each number is unique in the cluster and is the
   * same for nodes and clients.
   */
  readonly ports: Readonly<Record<string, number>>;
}

/** Describes how to start a node's process. */
export interface Program {
  readonly command: string;
  readonly args: readonly string[];
  /**
   * Files to write into the node's data directory before its first start, by name. A program that uses `files`,
   * `before`, `beside` or `notAsRoot` runs in that directory.
   */
  readonly files?: Readonly<Record<string, string>>;
  /** Commands to run in order in the node's data directory before its first start, such as `initdb`. */
  readonly before?: readonly (readonly string[])[];
  /** Additional processes that start and stop with the node, such as a Redis sentinel. */
  readonly beside?: readonly (readonly string[])[];
  /**
   * Runs the program without root's privileges. If hermes is root, the program runs as `nobody`, without supplementary
   * groups or capabilities, and owns `dataDir`. It gets no `socket`, and inherits only the search paths, the locale and
   * runtime settings such as `GODEBUG` from root's environment. That user must be able to execute it.
   */
  readonly notAsRoot?: boolean;
  readonly env?: Readonly<Record<string, string>>;
  /** The container image. The default is the runtime's own. */
  readonly image?: string;
  /** Text to write to stdin at startup. Stdin then stays open, and the program should exit when it closes. */
  readonly stdin?: string;
  /**
   * The element of `args` that names a local file to which the program appends. If the program cannot reach that file,
   * as in a container, the argument is replaced so that it writes to stdout, and hermes appends the output to the file.
   */
  readonly appendsTo?: string;
}

/**
 * What `Client.invoke` returns, by operation. Where `void` is allowed, the checker learns only that the operation
 * took effect. Values must come back with the type that they were written with: 5 is not "5".
 */
export interface Responses {
  /** The value, or null if the key is absent. After appends, the value is the array of all elements. */
  read: Value;
  /** The return value of a write is ignored. */
  write: void;
  /**
   * The argument of a compare-and-set is `[expected, next]`. If the key holds another value, throw
   * `Definite('mismatch')`.
   */
  cas: void;
  /** The previous value, or null if the key was absent. */
  getset: Value | void;
  /** The counter's value after the addition. */
  add: number | void;
  /** The length of the list after the append, not the appended element. */
  append: number | void;
  /** The number of deleted keys: 1 if the key existed, and 0 if it did not. */
  delete: 0 | 1 | void;
  /** The micro-operations of the argument, with the value of each read filled in. */
  txn: readonly (readonly [f: 'r' | 'w' | 'append', key: number, value: Value])[];
  /** If another client holds the lock, throw `Definite('held')`. */
  acquire: void;
  release: void;
  enqueue: void;
  /**
   * An element, or null if none is available. If the operation has `final` set, return null only if the queue is empty,
   * and throw `Unavailable` while an unacknowledged element may still be redelivered.
   */
  dequeue: Value;
  /** The offset of the message in the key's log. Offsets must increase, and may have gaps. */
  send: number | void;
  /** The next few messages whose offsets are at least the argument, in order. It is empty only at the end of the log. */
  poll: readonly (readonly [offset: number, message: Value])[];
}

/** A connection to one node. hermes invokes one operation on it at a time. */
export interface Client<V = Value> {
  /**
   * Performs one operation, without retrying it. Returning means that it took effect; `Responses` lists what to
   * return for each operation. Throw `Definite` if it certainly did not take effect. Any other error leaves it
   * indeterminate, and hermes then replaces the client.
   */
  invoke(op: Op<V>, signal: AbortSignal): Promise<Outcome<V> | V | void>;
  close(): Promise<void>;
  /** Resolves when the connection is lost. Without it, hermes notices the loss only at the next operation. */
  readonly closed?: Promise<void>;
}

/** An executable that a target needs. */
export interface NeededProgram {
  readonly program: string;
  /** The name of the package that provides it. */
  readonly package: string;
  /** The repository of the package. The default is Debian. */
  readonly from?: 'conda-forge';
  /** Glob patterns of directories to search before PATH, such as `/usr/lib/postgresql/*\/bin`. */
  readonly folders?: readonly string[];
  /** The arguments that make the program print its version. */
  readonly version?: readonly string[];
}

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
  ready(node: NodeInfo, signal: AbortSignal): Promise<void>;
  /**
   * Prepares the system, for example by creating a schema. It is called once, after all nodes are ready and before the
   * first operation.
   */
  setup?(nodes: readonly NodeInfo[], signal: AbortSignal): Promise<void>;
  /**
   * Removes the data that this run created, and nothing else. It is called at the end of a run on nodes that hermes
   * did not start (`--address`), even if `setup` or the run failed.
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
  connect(node: NodeInfo, signal: AbortSignal): Promise<Client<V>>;
  status?(node: NodeInfo, signal: AbortSignal): Promise<NodeStatus>;
  leader?(nodes: readonly NodeInfo[]): Promise<NodeName | undefined>;
  /** Whether the system has no failover. Otherwise, a pass is weak if no fault made the leader change. */
  readonly fixedLeader?: boolean;
  /**
   * The names of the ports that each node needs in addition to its client port. If this is set, `NodeInfo.places` lists
   * every node's addresses, and the nodes connect to each other directly instead of through the link proxy. Network
   * faults then need a runtime with packet faults, such as netns or docker.
   */
  readonly ports?: readonly string[];
  /** The time in milliseconds that the system needs to replace a leader. Faults are made to last longer than this. */
  readonly failoverMs?: number;
  /**
   * Resolves if the system has recovered from faults, and rejects otherwise. hermes polls it before the final reads.
   */
  settled?(nodes: readonly NodeInfo[], signal: AbortSignal): Promise<void>;
  /**
   * Reads the node's own copy of a key without consulting other nodes. The value is `null` for an absent key. At the
   * end of a run, hermes waits until every node shows the final write and then compares their copies.
   */
  peek?(
    node: NodeInfo,
    key: number,
    signal: AbortSignal,
  ): Promise<Peek<V> | Pick<Peek<V>, 'value'>>;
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
   * cut their power. The default is `memory`, with which they always spare a node that has the data.
   */
  readonly survives?: { readonly data: 'memory' | 'disk' };
  /**
   * Returns the settings that `hermes hunt` varies, for the version that the server reports. A knob may change how often
   * rare code runs, such as snapshots or elections, but never what the system promises.
   */
  knobs?(version: string | undefined): Knobs;
}

/** The values of each knob other than the system's default, with the most extreme one first. */
export type Knobs = Readonly<Record<string, readonly KnobValue[]>>;

export interface KnobValue {
  /** Additional arguments of the server, as with `--arg`. */
  readonly args: readonly string[];
  /** Replaces the target's `failoverMs`, if the arguments change it. */
  readonly failoverMs?: number;
}

/** The membership operations of a target. On failure, each should reject with the system's own error. */
export interface MemberChanges {
  /** Adds a node whose process is already running. Resolves when it is a full member and is serving. */
  join(node: NodeInfo, signal: AbortSignal): Promise<void>;
  /** Removes a member gracefully. Resolves when it has left, with its process still running. */
  leave(node: NodeInfo, signal: AbortSignal): Promise<void>;
  /**
   * Restores the voting rights of a node that lost its disk, and rejects if that would be unsafe. Omit it if nodes do
   * not vote or cannot regain the right to.
   */
  mend?(node: NodeInfo, signal: AbortSignal): Promise<void>;
}

/** Injects and heals faults inside a node's process. Both methods resolve with the counters that the node measured. */
export interface ProgramFaults {
  apply(node: NodeInfo, fault: Fault, signal: AbortSignal): Promise<Record<string, number>>;
  undo(node: NodeInfo, fault: Fault, signal: AbortSignal): Promise<Record<string, number>>;
}

/** One replica's local copy of a key. hermes compares the copies at the end of a run. */
export interface Peek<V = Value> {
  readonly value: V;
  /** The timestamp of the value in the replica's own notation, or null if the system has no timestamps. */
  readonly ts: string | null;
  /** The protocol state of the key, such as `V` (valid) or `I` (invalid) in Hermes. */
  readonly state: string;
}

/** The context of one start of a node, passed to `Target.program`. */
export interface StartOptions {
  /**
   * Whether this is the first start of an initial member, with an empty data directory. It is false for restarts and
   * for nodes that join later.
   */
  readonly bootstrap: boolean;
  /** The initial members of the cluster, regardless of later membership changes. */
  readonly founders: readonly NodeName[];
  /** The version that the program under test reports, if it is known. */
  readonly version?: string;
}

/** For each kind of fault, true if it can be injected into the system, or else the reason why not. */
export type Capabilities = Readonly<Record<FaultKind, true | string>> & {
  /** The reasons why individual shapes of a supported kind, such as `link:corrupt`, are unsupported. */
  readonly [shape: `${FaultKind}:${string}`]: string;
};

export interface RuntimeOptions {
  readonly name: string;
  readonly nodes: readonly NodeName[];
  /** The base of the client ports. The default is 7100, or the next free block of 20. */
  readonly basePort?: number | undefined;
  readonly links: 'proxy' | 'direct';
  /** The round-trip times that delay the links between nodes for the life of the cluster. */
  readonly regions?: Regions | undefined;
  /** The directory for node logs. The default is inside the cluster's state directory. */
  readonly logDir?: string | undefined;
  /** How disk faults reach the nodes' data directories: `mounted` on FUSE, or `plain` if files are only damaged. */
  readonly disks?: 'mounted' | 'plain' | undefined;
  /** The new build of a rolling upgrade: an image, or the target configured with another executable. */
  readonly upgrade?: { readonly image: string } | { readonly target: Target } | undefined;
  /** The seed of the random numbers that the programs of a test suite draw. */
  readonly seed?: number | undefined;
  /** Whether the cluster outlives the process that starts it. */
  readonly detached?: boolean;
  /** How long a client waits for a response, in milliseconds. The default is 1,500. */
  readonly clientTimeoutMs?: number;
}

/** Identifies the build of a system that was tested. */
export interface Build {
  /** The path of the executable, or the name of the container image. */
  readonly path: string;
  /** The version that the program reports, if any. */
  readonly version?: string;
  readonly sha256: string;
}

/** The build that replaces the nodes' own in a rolling upgrade. */
export interface Upgrade extends Build {
  /** The nodes to upgrade and their current image, if the user's deployment defines them. */
  readonly nodes?: readonly NodeName[];
  readonly from?: string;
}

export interface Runtime {
  /** The name that plans record. Code that depends on a property of the runtime tests that property instead. */
  readonly name: string;
  /** Whether a build is a container image, in which the target locates its own executable. */
  readonly usesImages: boolean;
  /** Resolves with whether the nodes run on other machines, whose clocks differ from this one's. */
  isRemote(): Promise<boolean>;
  /**
   * Returns the build that would run, or undefined if the target names no executables. `bin` overrides the installed
   * program. Throws a `UserError` if the build does not exist.
   */
  findBuild(target: Target, bin: string | undefined): Promise<Build | undefined>;
  /** Resolves the argument of `--upgrade-to`. Throws a `UserError` if that build does not exist. */
  findUpgrade(target: Target, to: string): Promise<Upgrade>;
  /** Determines which faults this machine can inject into the target, without starting a cluster. */
  probe(target: Target): Promise<Capabilities>;
  open(
    target: Target,
    options: RuntimeOptions,
    onPhase: (phase: string) => void,
    signal: AbortSignal,
  ): Promise<System>;
}

/** Something that Kubernetes did to a node. With `escape`, a node was briefly outside an active network fault. */
export interface Reaction {
  readonly node: NodeName;
  readonly kind: 'restart' | 'back-off' | 'replacement' | 'escape';
  readonly text: string;
}

export type SystemEvent =
  | ({ readonly type: 'reaction' } & Reaction)
  | {
      readonly type: 'exit';
      readonly node: NodeName;
      readonly code: number | null;
      readonly signal: string | null;
      /** The name of the host that was lost, if that caused the exit. The node itself did not fail. */
      readonly lost?: string;
      readonly log: readonly string[];
    }
  | { readonly type: 'status'; readonly node: NodeName; readonly status: NodeStatus }
  | { readonly type: 'note'; readonly text: string }
  /** The target's `connect` threw, or its `invoke` threw a programming error. */
  | {
      readonly type: 'client-error';
      readonly node: NodeName;
      readonly hook: 'connect' | 'invoke';
      readonly error: unknown;
    }
  /** An internal check of the system failed: an invariant was violated or a state machine threw an error. */
  | {
      readonly type: 'broken';
      readonly kind: string;
      /** The name of the invariant or error. */
      readonly name: string;
      readonly text: string;
      /** The consequence of the failure for users, without a final full stop. */
      readonly means?: string | undefined;
    }
  /** The process that ran the system has exited, so later events say nothing about the system. */
  | {
      readonly type: 'gone';
      readonly text: string;
      readonly log: readonly string[];
      readonly hint?: string;
    };

/** A client's connection to one node. */
export interface Session {
  /**
   * Registers a callback for each time the session becomes usable. It is called immediately if the session already is.
   */
  onUp(fn: () => void): void;
  /**
   * Submits an operation, of which only one may be in flight. `done` is never called before `submit` returns. If
   * `reconnects` is set, the session is unusable until the next `onUp`.
   */
  submit(op: Op, done: (outcome: Outcome, reconnects?: true) => void): void;
  close(): void;
}

export interface System {
  readonly nodes: readonly NodeName[];
  /** The nodes as the target's hooks receive them. A simulated system has none. */
  readonly infos?: readonly NodeInfo[];
  /** Experiments on the healed system, and returns the first anomaly of the history with more evidence. */
  explain?(history: History, signal: AbortSignal): Promise<Anomaly | undefined>;
  /** The first id for the workload's operations, if the system may remember the ids of earlier runs. */
  readonly firstId?: number;
  /** Creates the observer of a run whose state is checked by assertions. */
  createObserver?(run: ObservedRun): Observer;
  /** The test suite that runs inside the services. */
  readonly suite?: RunningSuite;
  /** Runs a command inside a node, and resolves with its stdout. It is present only if hermes controls the nodes, and so is `erase`. */
  readonly exec?: (node: NodeName, argv: readonly string[]) => Promise<string>;
  /** Removes the files of a node that is down. */
  readonly erase?: (node: NodeName) => Promise<void>;
  readonly capabilities: Capabilities;
  /** Returns the monotonic time in nanoseconds since the system started. The recorder uses this clock. */
  nowNs(): number;
  /**
   * Runs `fn` once `nowNs()` has reached `ns`, but never synchronously, and returns a function that cancels it. Clients
   * and faults must use no other timers.
   */
  at(ns: number, fn: () => void): () => void;
  session(node: NodeName): Session;
  inject(fault: Fault, done: (report: FaultReport) => void): void;
  undo(id: number, done: (report: FaultReport) => void): void;
  status(node: NodeName, done: (status: NodeStatus | undefined) => void): void;
  /**
   * Calls `fn` once with the trigger's target, right after the next matching message is delivered, and returns a function
   * that cancels the call. Only simulated systems have it.
   */
  onMessage?(trigger: MessageTrigger, fn: (target: NodeName) => void): () => void;
  /** Readmits the nodes that the system evicted to make room for a node that a fault added. */
  rejoinEvicted?(): void;
  /** Resolves with the current leader. It is present only if the target has `leader` but no `status`. */
  leader?(): Promise<NodeName | undefined>;
  /** Resolves with the leader of each group of nodes that has one. A simulated system does not have it. */
  listLeaders?(): Promise<readonly NodeName[]>;
  /** Reads a replica's local copy of a key. It is present only if the target has `peek`. */
  peek?(node: NodeName, key: number, done: (peek: Peek | { readonly error: string }) => void): void;
  /**
   * Waits up to `ms` milliseconds for the system to recover from faults. If it does not, `done` receives the reason. It
   * is present only if the target has `settled`.
   */
  settled?(ms: number, done: (why: string | undefined) => void): void;
  onEvent(fn: (event: SystemEvent) => void): void;
  /** Resolves after `finish()` is called. The simulator advances virtual time until then. */
  run(): Promise<void>;
  finish(): void;
  /**
   * A hash of everything that has happened so far, which is equal for identical runs. Only deterministic systems have
   * it.
   */
  readonly traceHash?: string;
  /**
   * Detaches the system, so that it outlives this process and `stop` leaves it running. Not every system supports this.
   */
  keep?(): Promise<void>;
  /** Stops the system. `left` lists whatever could not be removed. It is safe to call this more than once. */
  stop(): Promise<{ readonly left: readonly string[] }>;
}
