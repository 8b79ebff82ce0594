/**
 * The interface between the code that uses and breaks a system and the code that runs it.
 *
 * A *target* says what a system under test is; a *runtime* says where its programs run (simulator, plain processes,
 * network namespaces, containers). `System = runtime(target)`: no runtime knows Hermes, no target knows namespaces. A
 * `System` takes callbacks and returns no promises, so that the simulator stays deterministic and fast.
 */
import type { Mode } from '../base/mode.ts';
import type { NodeName, NodeStatus, Op, OpName, Outcome, Value } from '../base/operation.ts';
import type { Fault, FaultKind, FaultReport } from './nemesis/fault.ts';
import type { FrameFormat } from './wire/frames.ts';

/** A node as its target sees it. */
export interface NodeInfo {
  readonly name: NodeName;
  /** The run's name: a prefix for keys, labels and folders. */
  readonly run: string;
  /**
   * A name of the cluster that its programs know and that no other cluster has; absent: they know none. A client that
   * finds another name at the node's address has reached another cluster (`WrongNode`).
   */
  readonly cluster?: string;
  /** Clients dial host:port. */
  readonly host: string;
  readonly port: number;
  /** What the program itself binds. */
  readonly listen: { readonly host: string; readonly port: number; readonly peerPort: number };
  /** Path of a unix socket for clients, under 100 bytes; absent: none in this runtime. */
  readonly socket?: string;
  readonly dataDir: string;
  /** Peers as seen from this node: addresses of the link proxy, where there is one. */
  readonly peers: readonly {
    readonly name: NodeName;
    readonly host: string;
    readonly port: number;
  }[];
  /** All nodes, this one too, in their order; absent: the target names no ports. */
  readonly places?: readonly NodePlace[];
}

/** The address and ports by which everybody inside the cluster knows a node. */
export interface NodePlace {
  readonly name: NodeName;
  /** Where it binds, and where all other nodes find it. */
  readonly host: string;
  /** Where clients find it. */
  readonly outside: string;
  /**
   * By name: `client`, and those that the target names. They are the same inside and outside, and no two nodes share
   * one.
   */
  readonly ports: Readonly<Record<string, number>>;
}

/** How a node's program is started. */
export interface Program {
  readonly command: string;
  readonly args: readonly string[];
  /**
   * Files by name, which are written into the node's folder before the first start. A program with `files`, `before`,
   * `beside` or `notAsRoot` runs in that folder.
   */
  readonly files?: Readonly<Record<string, string>>;
  /** Command lines that run one after another in the node's folder before the first start, such as `initdb`. */
  readonly before?: readonly (readonly string[])[];
  /** Further programs of the node, which start and end with it, such as a sentinel of Redis. */
  readonly beside?: readonly (readonly string[])[];
  /**
   * Runs the program without root's privileges. If hermes is root, the program runs as `nobody`, without supplementary
   * groups or capabilities, and owns `dataDir`. It gets no `socket`, and inherits only the search paths, the locale and
   * runtime settings such as `GODEBUG` from root's environment. That user must be able to execute it.
   */
  readonly notAsRoot?: boolean;
  readonly env?: Readonly<Record<string, string>>;
  /** Container image; absent: the runtime's own. */
  readonly image?: string;
  /** Written to stdin at the start. Stdin stays open; when it ends, the program exits. */
  readonly stdin?: string;
  /**
   * One of `args`: a file of this machine to which the program appends. A program that cannot reach this file, in a
   * container for instance, writes to its standard output instead, which goes to the file.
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
  /** The return value is ignored. */
  write: void;
  /** The argument is `[expected, next]`. If the key holds another value, throw `Definite('mismatch')`. */
  cas: void;
  /** The previous value, or null if the key was absent. */
  getset: Value | void;
  /** The sum after the addition. */
  add: number | void;
  /** The length of the list after the append. It is not the element. */
  append: number | void;
  /** 1 if the key existed, 0 if it did not. */
  delete: 0 | 1 | void;
  /** The micro-operations of the argument, with the value of each read filled in. */
  txn: readonly (readonly [f: 'r' | 'w' | 'append', key: number, value: Value])[];
  /** If another client holds the lock, throw `Definite('held')`. */
  acquire: void;
  release: void;
}

/** One connection to one node, one operation in flight. */
export interface Client {
  /**
   * Performs one operation, without retrying it. Returning means that it took effect; `Responses` lists what to
   * return for each operation. Throw `Definite` if it certainly did not take effect. Any other error leaves it
   * indeterminate, and hermes then replaces the client.
   */
  invoke(op: Op, signal: AbortSignal): Promise<Outcome | Value | void>;
  close(): Promise<void>;
  /** Resolves when the connection is gone; absent: only the next operation shows it. */
  readonly closed?: Promise<void>;
}

/** A program that a target starts. */
export interface NeededProgram {
  readonly program: string;
  /** Package that has it. */
  readonly package: string;
  /** Whose package it is; absent: Debian's. */
  readonly from?: 'conda-forge';
  /** Folders besides those of PATH where it may be, as patterns: `/usr/lib/postgresql/*\/bin`. */
  readonly folders?: readonly string[];
  /** Arguments with which it prints its version. */
  readonly version?: readonly string[];
}

/** A system under test: our replicas, another system, or a user's file (default export of `--target ./target.ts`). */
export interface Target {
  readonly name: string;
  readonly operations: readonly OpName[];
  /** Programs that the target starts. The first one is the system itself; `--bin` replaces it. */
  readonly needs?: readonly NeededProgram[];
  /** Number of nodes if the user names none; absent: 5. */
  readonly usualNodes?: number;
  /** Ways to use it (`--mode`), the default first; absent: there is one, and it is linearizable. */
  readonly modes?: readonly Mode[];
  /** The target for this mode; absent: it is the same in all modes. */
  inMode?(name: string): Target;
  /** The program of a node. Absent: the system runs already, at `--address`, and its processes cannot be struck. */
  program?(node: NodeInfo, start: StartOptions): Program;
  ready(node: NodeInfo, signal: AbortSignal): Promise<void>;
  /** Called once before the first operation, to make a schema or a clean state. */
  setup?(nodes: readonly NodeInfo[], signal: AbortSignal): Promise<void>;
  /**
   * Removes the data that this run created, and nothing else. It is called at the end of a run on nodes that hermes
   * did not start (`--address`), even if `setup` or the run failed.
   */
  teardown?(nodes: readonly NodeInfo[], signal: AbortSignal): Promise<void>;
  /**
   * Operations that affect data beyond the keys of the run, such as etcd's `compact`. With `--address` they run only
   * if the user passes `--allow-store-wide`.
   */
  readonly storeWide?: readonly OpName[];
  /** Log lines that mean that a node panicked. They replace the default patterns for Go, Rust, the JVM and C. */
  readonly panicPatterns?: readonly RegExp[];
  connect(node: NodeInfo, signal: AbortSignal): Promise<Client>;
  status?(node: NodeInfo, signal: AbortSignal): Promise<NodeStatus>;
  leader?(nodes: readonly NodeInfo[]): Promise<NodeName | undefined>;
  /**
   * Names of the ports that each node has beside the one for clients. Nodes of such a target know each other by the
   * same addresses (`NodeInfo.places`) and talk directly, without link proxies. Faults can then strike only packets,
   * where the runtime supports that.
   */
  readonly ports?: readonly string[];
  /** How long the system takes to replace a leader, in ms: faults last longer than that. */
  readonly failoverMs?: number;
  /** Rejects while the system has not yet recovered from faults. Asked again and again before the last reads. */
  settled?(nodes: readonly NodeInfo[], signal: AbortSignal): Promise<void>;
  /**
   * Reads the node's own copy of a key without consulting other nodes. The value is `null` for an absent key. At the
   * end of a run, hermes waits until every node shows the final write and then compares their copies.
   */
  peek?(node: NodeInfo, key: number, signal: AbortSignal): Promise<Peek | Pick<Peek, 'value'>>;
  /** Changes of the membership at run time; absent: the members are fixed. */
  readonly members?: MemberChanges;
  /** Faults inside the program (clock, disk); absent: it supports none. */
  readonly faults?: ProgramFaults;
  /**
   * Format of the messages between nodes, by which the link proxy can strike single messages; absent: it sees only
   * bytes.
   */
  readonly frames?: FrameFormat;
  /** Kinds of faults that the system does not support yet, with the reason. */
  readonly unable?: Readonly<Partial<Record<FaultKind, string>>>;
}

/** How a system's members come and go. Each rejects with the system's own reason. */
export interface MemberChanges {
  /** Makes a node a member; its program runs already. Resolves when it is a full member and serves. */
  join(node: NodeInfo, signal: AbortSignal): Promise<void>;
  /** Lets a member go in good order. Resolves when it has left; its program still runs. */
  leave(node: NodeInfo, signal: AbortSignal): Promise<void>;
  /**
   * Lets a node that lost its disk vote on members again. Rejects where that would be unsafe; absent: nodes have no
   * such vote, or cannot get it back.
   */
  mend?(node: NodeInfo, signal: AbortSignal): Promise<void>;
}

/** Faults that a program applies to itself on request. Both resolve with what was measured. */
export interface ProgramFaults {
  apply(node: NodeInfo, fault: Fault, signal: AbortSignal): Promise<Record<string, number>>;
  undo(node: NodeInfo, fault: Fault, signal: AbortSignal): Promise<Record<string, number>>;
}

/** One replica's own copy of a key: the final phase compares them. */
export interface Peek {
  readonly value: Value;
  /** The replica's timestamp of that value, as it prints it; null for systems without one. */
  readonly ts: string | null;
  /** State of the key in the replica's protocol: `V`, `I`, … */
  readonly state: string;
}

/** What changes between the starts of one node. */
export interface StartOptions {
  /** True: the first start, on an empty data folder, of a node that the cluster has from the beginning. */
  readonly bootstrap: boolean;
  /** The nodes with which the cluster began, even if some left or others joined since. */
  readonly founders: readonly NodeName[];
  /** The version that the program under test reports, if it is known. */
  readonly version?: string;
}

/** Which kinds of faults can be done to a system: true, or why not. */
export type Capabilities = Readonly<Record<FaultKind, true | string>> & {
  /** Shapes that cannot be done although others of their kind can, with the reason: `link:corrupt`. */
  readonly [shape: `${FaultKind}:${string}`]: string;
};

export interface RuntimeOptions {
  readonly name: string;
  readonly nodes: readonly NodeName[];
  /** First client port; absent: 7100, or the next free block of 20. */
  readonly basePort?: number | undefined;
  readonly links: 'proxy' | 'direct';
  /** Folder for node logs; absent: in the state folder. */
  readonly logDir?: string | undefined;
  /** True: the cluster outlives the process that opened it. */
  readonly detached?: boolean;
  /** How long a client waits for a reply, in ms; undefined: 1,500. */
  readonly clientTimeoutMs?: number;
}

export interface Runtime {
  readonly name: string;
  /** What this machine can do, before anything starts. */
  probe(target: Target): Promise<Capabilities>;
  open(
    target: Target,
    options: RuntimeOptions,
    onPhase: (phase: string) => void,
    signal: AbortSignal,
  ): Promise<System>;
}

export type SystemEvent =
  | {
      readonly type: 'exit';
      readonly node: NodeName;
      readonly code: number | null;
      readonly signal: string | null;
      /** Name of the machine that is gone, and the program with it. The program itself did not fail. */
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
  /** A check inside the system failed: an invariant does not hold, or a state machine threw an error. */
  | {
      readonly type: 'broken';
      readonly kind: string;
      /** Name of the invariant, or of the error. */
      readonly name: string;
      readonly text: string;
      /** What it means for users, without a full stop. */
      readonly means?: string | undefined;
    }
  /** The process that ran the system is gone: later events say nothing about the system. */
  | { readonly type: 'gone'; readonly text: string; readonly log: readonly string[] };

/** A client's connection to one node. */
export interface Session {
  /** Called each time the session becomes usable (at once if it is). */
  onUp(fn: () => void): void;
  /**
   * Sends one operation at a time. `done` is never called before `submit` has returned. If `reconnects` is set, the
   * session is unusable until the next `onUp`.
   */
  submit(op: Op, done: (outcome: Outcome, reconnects?: true) => void): void;
  close(): void;
}

export interface System {
  readonly nodes: readonly NodeName[];
  readonly capabilities: Capabilities;
  /** Nanoseconds since the system was opened, monotonic: the recorder's clock. */
  nowNs(): number;
  /**
   * The only timers that clients and faults may use: `fn` runs once `nowNs()` has reached `ns`, never before `at`
   * returned. Returns a function that cancels it.
   */
  at(ns: number, fn: () => void): () => void;
  session(node: NodeName): Session;
  inject(fault: Fault, done: (report: FaultReport) => void): void;
  undo(id: number, done: (report: FaultReport) => void): void;
  status(node: NodeName, done: (status: NodeStatus | undefined) => void): void;
  /** A replica's own copy of a key; absent: the target has no `peek`. */
  peek?(node: NodeName, key: number, done: (peek: Peek | { readonly error: string }) => void): void;
  /**
   * Waits for at most `ms` until the system has recovered from faults. `done` gets the reason if it has not. Absent:
   * there is nothing to wait for.
   */
  settled?(ms: number, done: (why: string | undefined) => void): void;
  onEvent(fn: (event: SystemEvent) => void): void;
  /** Resolves after `finish()`. The simulator lets virtual time pass until then. */
  run(): Promise<void>;
  finish(): void;
  /** Only of deterministic systems: a hash of everything that happened so far, equal for equal runs. */
  readonly traceHash?: string;
  /** From now on the system outlives this process and `stop` leaves it running; absent: it cannot. */
  keep?(): Promise<void>;
  /** Idempotent. `left`: what could not be removed. */
  stop(): Promise<{ readonly left: readonly string[] }>;
}
