/**
 * What faults need of a cluster. Simulated and real clusters both are a `Place`, so what a fault does is written once
 * (`kinds/`, `engine.ts`).
 */
import type { NodeName, NodeStatus } from '../../base/operation.ts';
import type { Link, Struck } from './strike.ts';
import type { Work } from './work.ts';

/** What was measured, by name: packets dropped, messages lost, milliseconds stopped, … */
export type Counters = Readonly<Record<string, number>>;

export interface Place {
  /** Names of the nodes that the cluster has now. */
  nodes(): readonly NodeName[];
  /** Monotonic time in µs; only differences mean anything. */
  nowUs(): number;
  sleep(ms: number): Work<void>;
  /** The statuses of the nodes that answer; undefined: nodes of this system report none. */
  statuses(): Work<readonly NodeStatus[] | undefined>;
  /** True: the node serves clients. For systems whose nodes report no statuses. */
  serves(node: NodeName): Work<boolean>;
  /** Pauses the process. False: it did not run. */
  pause(node: NodeName, fault: number): Work<boolean>;
  /** Resumes the process, unless another fault still pauses it. */
  resume(node: NodeName, fault: number): Work<void>;
  /** Ends the process without warning. False: it was down already. */
  kill(node: NodeName): Work<boolean>;
  /** Starts it again on its old disk. False: it runs. */
  start(node: NodeName): Work<boolean>;
  /**
   * True: a kill also keeps a node down that was dead before it began. False in virtual time, where this would change
   * what existing seeds do.
   */
  readonly holdsTheDead: boolean;
  readonly links: Links;
  readonly programs: Programs;
  readonly members: Members;
}

/** What can be done to messages and packets. Each function throws where the cluster cannot do it. */
export interface Links {
  /** Does what `onLink` says to each link of the fault. */
  disturb(fault: Struck): Work<void>;
  /**
   * Ends the fault. `sure`: nobody counts the packets that were struck, but there was so much traffic that some
   * certainly were.
   */
  calm(id: number): Work<{ readonly counters: Counters; readonly sure?: boolean }>;
  /** Resets the connections between the ends of the links. Returns how many. */
  reset(links: readonly Link[]): Work<number>;
}

/** Faults inside programs: their clock, their disk. */
export interface Programs {
  disturb(fault: Struck, nodes: readonly NodeName[]): Work<Counters>;
  /** Ends the fault, and starts the programs again that exited because of it. */
  mend(id: number, keeper: Keeper): Work<Counters>;
}

/**
 * Changes of the membership. Each function waits until the change has happened. False: it did not within a time limit
 * that the cluster sets.
 */
export interface Members {
  /** The latest view that any node reports. */
  view(): Work<Pick<NodeStatus, 'epoch' | 'members'>>;
  /** Lets a node join, and waits until it serves as a member. */
  comes(node: NodeName): Work<boolean>;
  /** Lets a member leave, and waits until it has left. */
  goes(node: NodeName): Work<boolean>;
  /** Waits until the latest view has the node (`wanted`), or no longer has it. */
  has(node: NodeName, wanted: boolean): Work<boolean>;
  /** Starts a brand-new node, which is no member yet. */
  add(): Work<NodeName>;
  /** Ends a node for good. */
  remove(node: NodeName): Work<void>;
}

/** Knows all faults that are on. This is the `FaultEngine`. */
export interface Keeper {
  /**
   * Returns those of `nodes` that may be struck now because enough others hold the data, and notes them in
   * `on.nodes`.
   */
  claim(on: Applied, nodes: readonly NodeName[]): Work<readonly NodeName[]>;
  /** Starts those of the nodes that no fault keeps down. Returns how many it started. */
  startAll(nodes: readonly NodeName[]): Work<number>;
}

/** A fault that is on. */
export interface Applied {
  readonly fault: Struck;
  /** Nodes that it did strike. */
  nodes: readonly NodeName[];
  /** Nodes that it keeps down. */
  down: readonly NodeName[];
  readonly counters: Record<string, number>;
  /** Whether it had an effect; absent: the counters tell. */
  bitten?: boolean;
  error?: string;
  /** Ends the fault. If this throws, the fault is still on. */
  undo: () => Work<void>;
}
