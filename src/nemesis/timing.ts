/**
 * Defines when a fault starts and ends. A fault becomes due, passes its waits in order, is injected, and is healed when
 * its end is reached. `runner/run/faults/` implements each variant.
 */
import type { NodeName, OpName } from '../base/operation.ts';
import type { DiskTrigger } from './disk-operations.ts';

export interface Timing {
  readonly due: Due;
  readonly waits: Waits;
  readonly end: End;
  readonly during?: readonly Activity[] | undefined;
  readonly part?: Part | undefined;
  /** If set, the fault is left out unless it has started by this time. */
  readonly deadlineNs?: number | undefined;
}

/** The timing of a fault that depends only on `atNs` and `forNs`. It has every member, so that it can replace any other timing. */
export const ON_SCHEDULE: Required<Timing> = {
  due: { type: 'time' },
  waits: [],
  end: { type: 'duration' },
  during: undefined,
  part: undefined,
  deadlineNs: undefined,
};

/** A fault is due at its `atNs`, or relative to the previous fault with the same sequence number if there is one. */
export type Due = { readonly type: 'time' } | DueAfter | DuePreempting | DueWith;

/** If the previous fault is healed late, for example because its node restarts slowly, this one keeps its planned gap. */
interface DueAfter {
  readonly type: 'after';
  readonly sequence: number;
  /** If set, the gap starts only when an operation succeeds again, or after this long. */
  readonly recoveryNs?: number;
  /** The gap after the last handover, if this is the first fault of the episodes. The default is 0. */
  readonly afterHandoversNs?: number;
}

/** The fault heals the previous one when it starts, so that the network is not whole between two partitions. */
interface DuePreempting {
  readonly type: 'preempting';
  readonly sequence: number;
  /** The time since the injection of the previous fault. */
  readonly afterNs: number;
}

/** A companion keeps its planned distance from the start of the previous fault, and ends with it at the latest. */
interface DueWith {
  readonly type: 'with';
  readonly sequence: number;
}

/** A trigger marks the moment of the injection, so no wait can follow it. */
export type Waits = readonly Precondition[] | readonly [...Precondition[], Trigger];
export type Wait = Precondition | Trigger;

export type Precondition =
  /** The fault is left out if the node that the first fault of its episode has made lag serves again. */
  | { readonly type: 'lagging' }
  /** The original members are restored, and the system settles. One that cannot report this gets `fallbackNs`. */
  | { readonly type: 'settled'; readonly timeoutNs: number; readonly fallbackNs: number }
  /** Every node serves again, and the system settles. After the timeout, all remaining episodes are left out. */
  | { readonly type: 'recovered'; readonly timeoutNs: number }
  /** If one of the candidates is the leader, it replaces the planned node. */
  | {
      readonly type: 'leader';
      readonly candidates: readonly NodeName[];
      readonly timeoutNs: number;
    }
  /** If the node of an upgrade is a leader, the fault trades nodes with the next upgrade whose node is not. */
  | { readonly type: 'follower' };

/** After `timeoutNs`, the fault is injected without its trigger. */
export type Trigger =
  /** The system has acknowledged a number of updates under a raised load. */
  | { readonly type: 'busy'; readonly timeoutNs: number }
  | OperationWait
  | MessageWait
  | DiskOperationWait
  | DiskWritesWait
  /** The nodes that the active handover has left connected have taken over, or that handover ends. */
  | { readonly type: 'takeover' };

/** An operation with this name succeeds. */
export interface OperationWait {
  readonly type: 'operation';
  readonly name: OpName;
  /** If set, it must succeed on one of the fault's nodes. */
  readonly onNode?: true;
  readonly timeoutNs: number;
}

/** A protocol message is delivered. Only the simulator supports this. */
export interface MessageWait {
  readonly type: 'message';
  readonly message: MessageTrigger;
  /** If set, the success of an operation with this name also ends the wait. */
  readonly orOperation?: OpName;
  readonly timeoutNs: number;
}

export interface MessageTrigger {
  /** The type of the message, such as `VOTE`. */
  readonly type: string;
  /** Whether the message's sender or its receiver becomes the fault's first node, in place of the planned one. */
  readonly target: 'sender' | 'receiver';
  /** The time from the delivery until the fault is injected. The default is 0. */
  readonly delayNs?: number;
}

/** The fault's first node is held immediately before a disk operation. */
export interface DiskOperationWait {
  readonly type: 'disk-operation';
  readonly at: DiskTrigger;
  /** This can only extend the usual timeout, which depends on whether the node is recovering. */
  readonly timeoutNs?: number;
  /** If set, the fault is left out unless the operation occurs in the recovery from the previous fault. */
  readonly orSkip?: true;
}

/** The fault's first node has written to its disk this many times. */
export interface DiskWritesWait {
  readonly type: 'disk-writes';
  readonly count: number;
  /** The time between the last write and the crash. The default is 0. */
  readonly delayNs?: number;
  /** If set, the file system stalls the next sync, and the crash occurs after this long. */
  readonly stallMs?: number;
}

export type End =
  /** The fault is healed after `forNs`. */
  | { readonly type: 'duration'; readonly prolongation?: Prolongation }
  /** The long outage of an application's dependency begins once the application is idle, and then lasts for `forNs`. */
  | { readonly type: 'outage' }
  /** The faults of its sequence that are planned within `forNs` occur while it is active, and it waits for them. */
  | { readonly type: 'enclosed' }
  /** The fault lasts until all faults with another type of end have ended. `forNs` is an estimate. */
  | { readonly type: 'last' }
  /** The crash that this companion causes ends its handover. `forNs` is a limit. */
  | { readonly type: 'crash' }
  /** A node that the fault spares acknowledges an update, or `limitNs` passes. All other faults wait for this test. */
  | { readonly type: 'failover'; readonly limitNs: number }
  | Reaction
  | Takeover;

/**
 * Keeps a fault active beyond `forNs` until the nodes that it spares have taken over, because the declared failover may be too
 * short. Once a system has failed to do so, the later faults of its run are not prolonged.
 */
export interface Prolongation {
  /** The longest wait for the takeover. */
  readonly limitNs: number;
  /** If set, the fault lasts half as long again as the takeover took, so that the old leader falls behind. */
  readonly outlasts?: true;
}

/**
 * The fault is healed `offsetNs` after the system has reacted to it, or after `unnoticedNs` if it causes no outage. A
 * negative offset heals it before the reaction is expected. `forNs` is a limit.
 */
export interface Reaction {
  readonly type: 'reaction';
  readonly unnoticedNs: number;
  readonly offsetNs: number;
}

/**
 * The nodes that a partition has left connected take over. If the next fault of the sequence is a handover without
 * waits, it is injected before this one is healed. `forNs` is a limit.
 */
export interface Takeover {
  readonly type: 'takeover';
  /** The number of updates that they must acknowledge. If it is 0, their clients only read. */
  readonly updates: number;
  readonly awaitsRead?: true;
  /** If set, each of them must serve an operation, which shows that it has copied the data. */
  readonly awaitsCopies?: true;
  readonly minNs: number;
  /** The least duration if the responses do not show which side has served them. */
  readonly holdNs: number;
  /** If set, the next handover starts this long after all nodes have restarted, even without a takeover. */
  readonly maxNs?: number;
  /** If set, the nodes have only this long after their takeover to acknowledge the remaining updates. */
  readonly updatesNs?: number;
  readonly prolongation?: Prolongation;
}

export type Activity =
  /** The fault's first node repeats this maintenance operation of the target until the fault is injected. */
  | { readonly type: 'maintenance'; readonly name: string }
  /** Until the fault is healed, up to `bytes` are written in values of at most `valueBytes`. */
  | { readonly type: 'large-values'; readonly bytes: number; readonly valueBytes: number };

export type Part =
  | Handover
  | Episode
  /** The repetitions of a recipe are numbered if the replicas are compared after each one, as after an episode. */
  | { readonly type: 'repetition'; readonly number: number };

/** The partition of a handover has this part, but its companions do not. */
export interface Handover {
  readonly type: 'handover';
  /** If set, the nodes that are cut off get as many updates as possible, and the others as few operations. */
  readonly floods?: true;
  /** The name of the handover script that ends with this handover. */
  readonly completes?: string;
}

/** The episodes begin when the handovers have ended. */
export interface Episode {
  readonly type: 'episode';
  /** The episodes of a run are numbered from 1. */
  readonly number: number;
  /** What the fault does together with its companions, such as `isolation with a pause`. */
  readonly action: string;
  /** If set, the faults of the episode depend on each other, and `action` names all of them together. */
  readonly isScripted?: true;
}
