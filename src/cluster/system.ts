/**
 * A *system* is a running cluster, real or simulated, as the clients and the nemesis see it. Its methods take callbacks
 * instead of returning promises, which keeps the simulator deterministic and fast.
 */
import type { NodeName, NodeStatus, Op, Outcome } from '../base/operation.ts';
import type { DiskRequest, DiskResult } from '../nemesis/disk-requests.ts';
import type { FaultReport, Injection } from '../nemesis/fault.ts';
import type { MessageTrigger } from '../nemesis/timing.ts';
import type { FaultSupport } from '../nemesis/support.ts';
import type { ExitEvent } from './exits/assess-exit.ts';
import type { Peek } from './target.ts';
import type { NodeInfo } from './target/node-info.ts';

export interface System {
  readonly nodes: readonly NodeName[];
  /** The nodes as the target's hooks receive them. A simulated system has none. */
  readonly infos?: readonly NodeInfo[];
  /** It is present if hermes has started third-party servers. */
  readonly servers?: readonly NodeConfiguration[] | undefined;
  /** Runs a command inside a node, and resolves with its stdout. It is present only if hermes controls the nodes, and so is `erase`. */
  readonly exec?: (node: NodeName, argv: readonly string[]) => Promise<string>;
  /** Removes the files of a node that is down. */
  readonly erase?: (node: NodeName) => Promise<void>;
  /** Starts a node that has crashed, once no fault keeps it down. It is present only if hermes controls real nodes. */
  readonly restart?: (node: NodeName) => void;
  /** The nodes' disks, and the target's maintenance operations. They are present only if hermes started the nodes. */
  readonly disks?: SystemDisks;
  readonly maintain?: (node: NodeName, operation: string) => Promise<void>;
  readonly capabilities: Capabilities;
  /** How long the nodes took to become ready. It is set only if hermes started real nodes. */
  readonly startupMs?: number | undefined;
  /** Returns the monotonic time in nanoseconds since the system started. The recorder uses this clock. */
  nowNs(): number;
  /**
   * Runs `fn` once `nowNs()` has reached `ns`, but never synchronously, and returns a function that cancels it. Clients
   * and faults must use no other timers.
   */
  at(ns: number, fn: () => void): () => void;
  session(node: NodeName): Session;
  /** Sets how long the sessions that are opened from now on wait for a response. A simulated system does not have it. */
  setClientTimeout?(ms: number): void;
  inject(fault: Injection, done: (report: FaultReport) => void): void;
  undo(id: number, done: (report: FaultReport) => void): void;
  status(node: NodeName, done: (status: NodeStatus | undefined) => void): void;
  /**
   * Calls `fn` once with the trigger's target, right after the next matching message is delivered, and returns a function
   * that cancels the call. Only simulated systems have it.
   */
  onMessage?(trigger: MessageTrigger, fn: (target: NodeName) => void): () => void;
  /** Calls `fn` whenever the node writes to its data directory, until the returned function is called. */
  onDiskWrite?(node: NodeName, fn: () => void): () => void;
  /** Readmits the nodes that the system evicted to make room for a node that a fault added. */
  rejoinEvicted?(): void;
  /** Resolves with the current leader. It is present only if the target has `leader` but no `status`. */
  leader?(): Promise<NodeName | undefined>;
  /** Resolves with whether the target declares that the system, which must be healthy, has no leader. */
  isLeaderless?(): Promise<boolean>;
  /** Resolves with the leader of each group of nodes that has one. A simulated system does not have it. */
  listLeaders?(): Promise<readonly NodeName[]>;
  /** Resolves with the set-up's objects that a node has. It is present only if the target has `listObjects`. */
  listObjects?(node: NodeName): Promise<readonly string[]>;
  /** Reads a replica's local copy of a key. It is present only if the target has `peek`. */
  peek?(node: NodeName, key: number, done: (peek: Peek | { readonly error: string }) => void): void;
  /**
   * Waits up to `ms` milliseconds for the system to recover from faults. If it does not, `done` receives the reason. It
   * is present only if the target has `settled`.
   */
  settled?(ms: number, done: (why: string | undefined) => void): void;
  /**
   * Extends `settled` to the members of a project that store data but are not in `--address`, if they settle within `ms`
   * milliseconds of the others. It must be called before the first fault. A simulated system does not have it.
   */
  includeDataMembers?(ms: number): Promise<void>;
  /** Waits up to `ms` milliseconds for the nodes to be ready, and resolves with those that are not. A simulated system does not have it. */
  awaitReady?(nodes: readonly NodeName[], ms: number): Promise<NodeName[]>;
  /** Returns the last error of `afterStart` or `ready` on a restarted node that is late. A simulated system does not have it. */
  describeUnready?(): string | undefined;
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

/** The command line and the files with which a node first started. Their secrets are masked. */
export interface NodeConfiguration {
  readonly node: NodeName;
  readonly command: string;
  /** The text of each file that hermes wrote, by its path in the data directory. */
  readonly files: Readonly<Record<string, string>>;
}

export interface SystemDisks {
  request(node: NodeName, request: DiskRequest): Promise<DiskResult>;
  /** Resolves with whether the node has recovered from its disk and serves. */
  serves(node: NodeName): Promise<boolean>;
}

/** A client's connection to one node. */
export interface Session {
  /**
   * Registers a callback for each time the session becomes usable. It is called immediately if the session already is.
   */
  onUp(fn: () => void): void;
  /** Registers a callback for each attempt to connect that fails or times out. A simulated session does not have it. */
  onLoginFailure?(fn: () => void): void;
  /**
   * Submits an operation, of which only one may be in flight. `done` is never called before `submit` returns. If
   * `reconnects` is set, the session is unusable until the next `onUp`.
   */
  submit(op: Op, done: (outcome: Outcome, reconnects?: true) => void): void;
  close(): void;
}

export type Capabilities = FaultSupport;

export type SystemEvent =
  | ({ readonly type: 'reaction' } & Reaction)
  | ExitEvent
  | { readonly type: 'status'; readonly node: NodeName; readonly status: NodeStatus }
  | { readonly type: 'note'; readonly text: string }
  | ({ readonly type: 'missing' } & MissingNode)
  | ({ readonly type: 'manual-fault' } & ManualFault)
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

/** A fault that `hermes cluster` has injected or healed. */
export interface ManualFault {
  readonly phase: 'start' | 'stop';
  readonly fault: Injection;
  readonly report: FaultReport;
}

/** A node that a fault has removed, and that could not be made a member again. */
export interface MissingNode {
  readonly node: NodeName;
  /** What happened, as a clause without a final full stop. */
  readonly text: string;
  /** Whether the target declares `members.returnsEmpty`. */
  readonly returnsEmpty: boolean;
}

/** Something that Kubernetes did to a node. With `escape`, a node was briefly outside an active network fault. */
export interface Reaction {
  readonly node: NodeName;
  readonly kind: 'restart' | 'back-off' | 'replacement' | 'escape';
  readonly text: string;
}
