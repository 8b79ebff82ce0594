/**
 * Defines what faults need from a cluster. Simulated and real clusters both implement `FaultSite`, so each fault is
 * implemented only once (`kinds/`, `engine.ts`).
 */
import type { NodeName, NodeStatus } from '../base/operation.ts';
import type { DiskRequest, DiskResult } from './disk-requests.ts';
import type { Link, FaultFields } from './selection.ts';
import type { Work } from './work.ts';

/** A fault's counters by name, such as packets dropped or milliseconds paused. */
export type Counters = Readonly<Record<string, number>>;

/** How a node has stopped. With `down`, it was not running, and with `forced`, it had to be killed. */
export type Shutdown = 'down' | 'graceful' | 'forced';

export interface FaultSite {
  /** Returns the names of the cluster's current nodes. */
  nodes(): readonly NodeName[];
  /** Returns a monotonic time in microseconds, with an arbitrary origin. */
  nowUs(): number;
  sleep(ms: number): Work<void>;
  /** Yields the statuses of the nodes that respond, or undefined if the system does not report any. */
  statuses(): Work<readonly NodeStatus[] | undefined>;
  /** Yields whether the node is serving clients. It is used for systems that report no statuses. */
  serves(node: NodeName): Work<boolean>;
  /** Pauses a node. Yields false if it was not running. */
  pause(node: NodeName, fault: number): Work<boolean>;
  /** Resumes a node unless another fault still pauses it. */
  resume(node: NodeName, fault: number): Work<void>;
  /** Kills a node. Yields false if it was already down. */
  kill(node: NodeName): Work<boolean>;
  /** Asks a node to stop, and kills it if it has not done so in time. */
  readonly shutDown?: (node: NodeName) => Work<Shutdown>;
  /** Restarts a node with its existing disk. Yields false if it is already running. */
  start(node: NodeName): Work<boolean>;
  readonly links: LinkInjector;
  readonly programs: ProgramInjector;
  readonly members: Members;
  /** The nodes' disks. They are present only if the cluster was started for faults that need them. */
  readonly disks?: DiskInjector | undefined;
  /** This is present only if the cluster was started for a rolling upgrade. */
  readonly upgrades?: Upgrades | undefined;
  /** This is present only on Kubernetes. */
  readonly controllers?: Controllers | undefined;
}

/** Whether pods are deleted at once, or replaced as their workload's update strategy prescribes. */
export type Replacement = 'delete' | 'rollout';

export interface Controllers {
  /** Yields the nodes that will be replaced, once the first is shutting down. */
  replace(nodes: readonly NodeName[], how: Replacement): Work<readonly NodeName[]>;
  awaitReplacement(node: NodeName): Work<void>;
}

export interface Upgrades {
  /** Shuts a node down gracefully, and makes its later starts use the new build. */
  replace(node: NodeName): Work<Shutdown>;
  /** Throws unless a node that has just started keeps running for `ms` milliseconds. */
  confirm(node: NodeName, ms: number): Work<void>;
}

/** Acts on the nodes' data directories from outside their processes. */
export interface DiskInjector {
  request(node: NodeName, request: DiskRequest): Work<DiskResult>;
  isDown(node: NodeName): Work<boolean>;
  /** The glob patterns of the files that may be damaged, if the target names them. */
  readonly dataFiles: readonly string[] | undefined;
  /** Whether the processes inject `disk` faults into themselves instead. */
  readonly hasFaultPoints: boolean;
}

/** Injects faults into messages and packets. Each method throws if the cluster does not support it. */
export interface LinkInjector {
  /** Applies the fault's `onLink` effect to each of its links. */
  inject(fault: FaultFields): Work<void>;
  /**
   * Heals the fault. `certain` is set if the affected packets are not counted, but there was enough traffic that some were
   * almost certainly affected.
   */
  heal(id: number): Work<{ readonly counters: Counters; readonly certain?: boolean }>;
  /** Resets the connections between the ends of the links and counts them as `connectionsReset`. */
  reset(links: readonly Link[]): Work<Counters>;
}

/** Injects clock and disk faults inside the nodes' processes. */
export interface ProgramInjector {
  inject(fault: FaultFields, nodes: readonly NodeName[]): Work<Counters>;
  /** Heals the fault and restarts the nodes that exited because of it. */
  heal(id: number, coordinator: FaultCoordinator): Work<Counters>;
}

/** Changes the membership. Each method waits for the change to complete, and yields false on timeout. */
export interface Members {
  describe(): Work<MemberTraits>;
  /** Yields the latest view that any node reports. */
  view(): Work<Pick<NodeStatus, 'epoch' | 'members'>>;
  /** Joins a node and waits until it is serving as a member. */
  join(node: NodeName, timeoutMs?: number): Work<boolean>;
  /** Removes a member gracefully and waits until it has left. */
  leave(node: NodeName, timeoutMs?: number): Work<boolean>;
  /** Sends one request to remove a member. It yields false if the outcome is indeterminate, or never finishes. */
  requestRemoval(node: NodeName, recipient: NodeName): Work<boolean>;
  /** Waits until the node's presence in the latest view equals `wanted`. */
  has(node: NodeName, wanted: boolean): Work<boolean>;
  /** Starts a new node that is not yet a member. */
  add(): Work<NodeName>;
  /** Stops and removes a node permanently. */
  remove(node: NodeName): Work<void>;
  /** Stops a node that has left and empties its directory. The next `join` starts it. Only real clusters have this. */
  erase?(node: NodeName): Work<void>;
  /** Returns why the target's latest attempt to add or remove the node failed. Only real clusters have this. */
  getLastError?(node: NodeName): string | undefined;
  /** Tells the run that a node will not be a member again. Only real clusters have this. */
  reportMissing?(node: NodeName, problem: string): void;
}

export interface MemberTraits {
  /** Whether a removed node returns with an empty directory. */
  readonly returnsEmpty: boolean;
  /** Whether the system is the built-in store, whose nodes keep running after their removal. */
  readonly isBuiltIn: boolean;
}

/** Tracks how the membership may differ from the original one, and restores it. */
export interface Restorer {
  /** The original members that may have been removed, each with whether that is certain. */
  readonly removed: Map<NodeName, boolean>;
  /** The nodes whose directory was emptied when they were last restored. */
  readonly emptied: ReadonlySet<NodeName>;
  /** The nodes that could not be restored or admitted, each with a clause that says so. */
  readonly missing: ReadonlyMap<NodeName, string>;
  /** Returns the original members that no fault has tried to remove. */
  listRemaining(): NodeName[];
  /** Joins a new node, and yields the problem if that fails although no other fault has cut off or stopped nodes. */
  join(node: NodeName): Work<{ readonly hasJoined: boolean; readonly problem?: string }>;
  /** Makes a node leave, and tries again on a healed network if another fault has cut off or stopped nodes. */
  leave(node: NodeName): Work<boolean>;
  /** Lets a new node join in the background, until the members are restored. */
  admit(active: ActiveFault, node: NodeName): void;
  /** Waits until no fault cuts off or stops nodes, and then reverts the changes of all faults. */
  restore(): Work<void>;
  /** Runs a change while no other change or restoration runs, which might concern the same node. */
  exclusively(change: Work<void>): Work<void>;
}

/** Coordinates the active faults. `FaultEngine` implements it. */
export interface FaultCoordinator {
  readonly restorer: Restorer;
  /**
   * Yields the subset of `nodes` that can be affected now while enough others have the data, and records it on the
   * fault.
   */
  claim(active: ActiveFault, nodes: readonly NodeName[]): Work<readonly NodeName[]>;
  /** Restarts the nodes that no fault keeps down, and yields their number. */
  startAll(nodes: readonly NodeName[]): Work<number>;
}

/** The state of an active fault. */
export interface ActiveFault {
  readonly fault: FaultFields;
  /** The nodes that the fault actually affected. */
  nodes: readonly NodeName[];
  /** The nodes that the fault keeps down. */
  down: readonly NodeName[];
  readonly counters: Record<string, number>;
  details?: string[];
  /** Whether the fault took effect. If it is omitted, that is inferred from the fault's counters. */
  tookEffect?: boolean;
  error?: string;
  /** Heals the fault. If healing throws, the fault is still active. */
  undo: () => Work<void>;
}
