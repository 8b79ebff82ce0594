/** What the episodes need to know about a system and its run. */
import type { NodeName, OpName } from '../../base/operation.ts';
import type { MessageTypes } from '../fault.ts';
import type { NodeGroups } from '../groups.ts';
import type { Variation } from '../presets.ts';

export interface EpisodeOptions {
  readonly variation: Variation;
  /** The nodes that faults are drawn for. They are placeholders if the system consists of services. */
  readonly nodes: readonly NodeName[];
  readonly services: NodeGroups | undefined;
  /** The nodes that clients connect to. */
  readonly endpoints: readonly NodeName[];
  /** The nodes among which the system can be asked for its leader. */
  readonly leaders: readonly NodeName[];
  /** Whether a fault may have the nodes `leader`. */
  readonly hasLeader: boolean;
  /** Whether the system has no failover, so that its first node must remain a member. */
  readonly fixedLeader: boolean;
  /** The unit of time. */
  readonly failoverNs: number;
  /** The time that one stall must last, so that the system's leases and timeouts expire. */
  readonly outlastNs: number;
  /** The mean gap between the faults of a sequence, if the user has chosen one. */
  readonly intervalNs: number | undefined;
  /** Whether the data survives the loss of all nodes at once. */
  readonly durable: boolean;
  /** Whether the system has no fault injection points, and does not report which nodes have the data. */
  readonly external: boolean;
  /** Whether only the time since the previous fault suggests that the nodes have copied the data again. */
  readonly needsRejoinTime: boolean;
  /** If set, the system tolerates only one fault at a time, and may take this long to settle before each. */
  readonly settleNs: number | undefined;
  /** Whether faults must not overlap for another reason. */
  readonly isSerial: boolean;
  /** Whether the faults keep their planned times, because the run has its own load or orders them itself. */
  readonly isTimed: boolean;
  /** Whether all nodes crash after about a third of the episodes, and restart with the default settings. */
  readonly restarts: boolean;
  /** If set, files may be damaged while all nodes are down. */
  readonly damage: DamageOptions | undefined;
  /** Whether a script may fail the fsyncs of all nodes before a power loss. */
  readonly failsSyncs: boolean;
  /** If set, some episodes are catch-ups, or crash the leader under large values. */
  readonly scripts: ScriptOptions | undefined;
  /** The maintenance operations that disk errors and catch-ups may meet. */
  readonly maintenance: readonly string[];
  /** The operations that faults may wait for. */
  readonly triggers: readonly OpName[];
  /** The messages that faults may select or wait for. Only the simulator can tell them apart. */
  readonly messageTypes: MessageTypes | undefined;
}

export interface DamageOptions {
  /** A late episode has one of these shapes during a crash of all nodes. */
  readonly shapes: readonly string[];
  /** Whether the loss of a disk precedes that episode. */
  readonly wipes: boolean;
  readonly isSimulated: boolean;
}

export interface ScriptOptions {
  /** The size of the largest value, if large values may be written. */
  readonly valueBytes: number | undefined;
  /** Whether the nodes' disks are mounted, so that a crash can wait for a disk operation. */
  readonly seesSteps: boolean;
  /** Whether only the lagging node may be disturbed, because the system tolerates faults on one node at a time. */
  readonly sparesOthers: boolean;
}

/** How many failovers a fault waits for the cluster to recover from the previous one, or for its trigger. */
export const WAIT_FAILOVERS = 3;
