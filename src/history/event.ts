/**
 * The types of history events and of a whole history.
 *
 * The semantics are Jepsen's. An `invoke` is followed by `ok` (it took effect), `fail` (it definitely did not) or
 * `info` (it is indeterminate and may take effect at any later time, so the process is retired). An invocation is
 * timestamped before its first byte is sent, and a completion after the last byte of the response is read.
 */
import type { NodeName, OpName, Value } from '../base/operation.ts';

export type EventType = 'invoke' | 'ok' | 'fail' | 'info';

/** The invocation or completion of one client operation. */
export interface HistoryEvent<V = Value> {
  /** The zero-based event index. Events appear in the file in index order. */
  readonly index: number;
  readonly process: number | string;
  readonly type: EventType;
  readonly f: OpName;
  readonly key?: number | string;
  readonly value: V;
  /**
   * In an `ok` event, what the operation returned in addition to `value`, such as the sum for `add` or the new length
   * for `append`.
   */
  readonly result?: V;
  /**
   * In a failed cas, the value that the key held instead of the expected one. The failed cas then counts as a read of
   * that value.
   */
  readonly observed?: V;
  /** Marks a failed conditional update whose condition did not hold, as opposed to one that failed for any reason. */
  readonly mismatch?: true;
  /** In a history from another tool, the fields that are neither standard nor metadata, by their names in the file. */
  readonly fields?: Readonly<Record<string, unknown>>;
  readonly error?: string;
  /** Marks a failure for which the client threw `Unavailable`. */
  readonly unavailable?: true;
  readonly node?: NodeName;
  /** On the invocation of a test file's action, the `id` that the action received. */
  readonly id?: number;
  /** Marks a final read made after the network has recovered, like Maelstrom's `:final?`. */
  readonly final?: true;
  /** Marks a final read at the deadline of a run, after every node has served a later write. It must reflect all updates. */
  readonly current?: true;
  /**
   * On an invocation in a history that recorded only completions, the client that ran the operation. Such operations
   * all overlap in time, but those of one client ran sequentially, in the order of their invocations.
   */
  readonly untimedClient?: number | string;
  /**
   * The client that ran the operation, if several clients invoked an operation in the clock tick in which their
   * previous one completed. Such operations overlap, but those of one client ran sequentially, in the order of their invocations.
   */
  readonly tiedClient?: number | string;
  /**
   * Marks an invocation whose client was not recorded, or whose position among that client's operations is unknown. Its
   * `process` and `untimedClient` are then placeholders that imply no order.
   */
  readonly unknownClient?: true;
  /** The time of the event in nanoseconds since the start of the run, on the recorder's monotonic clock. */
  readonly time: number;
}

/** Returns the client of an event, which may differ from its process if the history does not order all its events. */
export function clientOf({ untimedClient, tiedClient, process }: HistoryEvent): number | string {
  return untimedClient ?? tiedClient ?? process;
}

/** An event that records the start or end of a fault. */
export interface NemesisEvent {
  readonly index: number;
  readonly process: 'nemesis';
  readonly type: 'info';
  /** The nemesis action, such as `start partition` or `stop partition`. */
  readonly f: string;
  readonly value: {
    readonly id: number;
    readonly nodes: readonly NodeName[];
    readonly links: readonly (readonly [NodeName, NodeName])[];
    readonly counters?: Readonly<Record<string, number>>;
    readonly [more: string]: unknown;
  };
  readonly time: number;
}

/** The first line of a history file. */
export interface HistoryHeader {
  /** The version of the history file format. */
  readonly hermes: 1;
  readonly workload?: string;
  /** The checkers to run on the history, with the names that `--checker` accepts. */
  readonly checks?: readonly string[];
  /** The sequential specification of each key, with a name that `--model` accepts, such as `cas-register`. */
  readonly model?: string;
  /** The consistency models that transactions must satisfy. Defaults to strict serializability. */
  readonly consistencyModels?: readonly string[];
  /** The initial value of every key. Defaults to null. */
  readonly initial?: Value;
  /** The meaning of a read of nil: `any` ignores it, and `unset` (the default) means that the key was absent. */
  readonly nilRead?: 'any' | 'unset';
  /** The size in bytes of each element that the workload appends to a key. */
  readonly elementBytes?: number;
  /** Set if the run's verdict depends on the real values of secrets, which the history masks. */
  readonly dependsOnSecrets?: boolean;
  readonly [more: string]: unknown;
}

/**
 * The final state of one key on one replica. After the last fault is healed and the links are quiet, every key is read
 * on every node. Replicas that differ have diverged, regardless of what the clients observed.
 */
export interface FinalSample {
  readonly index: number;
  readonly process: 'final';
  /** The type is `ok` if the node returned the key's value, and `fail` with an `error` if it did not. */
  readonly type: 'ok' | 'fail';
  readonly f: 'peek';
  readonly key: number | string;
  readonly node: NodeName;
  /** The replica's value, or null if the key is absent or the node did not respond. */
  readonly value: Value;
  /** The replica's own timestamp for the value, if the system has one. */
  readonly ts?: string | null;
  /** The state of the key in the replication protocol, such as `V` (valid) or `I` (invalid) in the Hermes protocol. */
  readonly state?: string;
  readonly error?: string;
  /** If set, the sample was taken after this episode, from a replica that showed a write which followed the key's only update. */
  readonly episode?: number;
  readonly time: number;
}

/** What was seen of the system's state beside the clients' operations, with the results of the user's assertions. */
export interface ObserverEvent {
  readonly index: number;
  readonly process: 'observer';
  readonly type: 'info';
  readonly f: string;
  readonly key?: number;
  readonly value: object;
  readonly time: number;
}

/** Returns whether a history has observer events. In any other, `observer` is the name of an ordinary process. */
export function hasObserver(header: Readonly<Record<string, unknown>> | undefined): boolean {
  return header?.['assertions'] !== undefined || header?.['suite'] !== undefined;
}

export interface History<V = Value> {
  readonly header: HistoryHeader;
  /** The invocations and completions of client operations, in index order. */
  readonly events: readonly HistoryEvent<V>[];
  readonly nemesis: readonly NemesisEvent[];
  /** The observations of a run with assertions. */
  readonly observer?: readonly ObserverEvent[];
  /**
   * The final value of each key on each replica. This field is absent if the run was interrupted or another tool
   * recorded the history.
   */
  readonly final?: readonly FinalSample[];
}
