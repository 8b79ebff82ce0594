/**
 * The events of a trace, which are the same for simulated, explored and real replicas.
 *
 * A trace is a time-ordered list of events, stored in `trace.jsonl` with one JSON object per line. Diagrams are drawn
 * from these events alone. The trace also records the inputs and outputs of the state machines, so that `hermes replay
 * --verify-trace` can repeat their steps.
 */
import type { NodeId, NodeName } from './operation.ts';

/** The time and node of an event. */
interface EventOrigin {
  /**
   * The real or virtual time in microseconds since the start of the run, or the step number for an explored path. It
   * never decreases within a trace.
   */
  readonly at: number;
  /** The replica at which the event occurred, or the sender for a lost message. */
  readonly node: NodeName;
}

/** A message in display form, with parts such as `INV`, `k3`, `2.0` and `="a" rmw`. */
export interface TraceMessage {
  /** The message kind, as named by the codec. */
  readonly kind: string;
  /** The key that the message concerns, if any. */
  readonly key?: string;
  /** The formatted timestamp that the message carries. */
  readonly ts?: string;
  /** The message's other fields, as formatted by the protocol. */
  readonly text?: string;
}

/**
 * A message event. A send shares its unique `id` with the matching receive or drop. A duplicated message has several
 * receives, and one that is still in flight at the end has none.
 */
export type MessageEvent = EventOrigin &
  TraceMessage & { readonly id: string } & (
    | { readonly type: 'send'; readonly to: NodeName }
    | { readonly type: 'receive'; readonly from: NodeName }
    /** The message was lost on its way to `to`. */
    | { readonly type: 'drop'; readonly to: NodeName }
  );

/** A client request or its reply. Both have the same `op`, which is unique per node. */
export type ClientEvent = EventOrigin & {
  readonly op: number;
  /**
   * The client's name, such as `c0`. It is absent in a node's own record of a request, because nodes do not know client
   * names.
   */
  readonly client?: string;
  readonly key?: string;
  /** The request, such as `write 7`, or the content of the reply, such as `7` or `timeout`. */
  readonly text: string;
} & (
    | { readonly type: 'request' }
    | { readonly type: 'reply'; readonly outcome: 'ok' | 'fail' | 'info' }
  );

/** A change in the state of a key at a node. */
export interface StateEvent extends EventOrigin {
  readonly type: 'state';
  readonly key: string;
  /** The previous state in the protocol's own notation. It is absent the first time that the key is seen. */
  readonly from?: string;
  readonly to: string;
  readonly ts: string;
  /** The formatted value, if the key has one. */
  readonly value?: string;
}

/** An event at a node other than a message, a client request or reply, or a change in a key's state. */
export type NodeEvent = EventOrigin &
  (
    | {
        readonly type: 'view';
        readonly epoch: number;
        /** The members of the view, which may not include this node. */
        readonly members: readonly NodeName[];
        /** The view as formatted by the protocol. */
        readonly text: string;
      }
    /** The node acquired or lost its lease, and with it the right to serve requests. */
    | { readonly type: 'lease'; readonly held: boolean }
    /** The node took on a new role, such as `leader of term 3` or `follower of n2`. */
    | { readonly type: 'role'; readonly text: string }
    /** The node's log changed. `text` is the log as formatted by the protocol. */
    | { readonly type: 'log'; readonly text: string }
    /** A timer of the state machine fired. */
    | { readonly type: 'timer'; readonly timer: string }
    | { readonly type: 'crash' }
    | { readonly type: 'restart'; readonly incarnation?: number }
    /** A fault was injected, or healed if `begins` is false. Each of the `links` is a directed pair of nodes. */
    | {
        readonly type: 'fault';
        readonly kind: string;
        readonly begins: boolean;
        readonly links?: readonly (readonly [NodeName, NodeName])[];
      }
    /** A note for the reader, such as what is wrong with a read. */
    | { readonly type: 'note'; readonly key?: string; readonly text: string }
  );

/**
 * The start of an incarnation of a state machine, with everything needed to replay its steps. Bytes are base64-encoded.
 */
export interface BootRecord extends EventOrigin {
  readonly type: 'boot';
  readonly protocol: string;
  /** The revision of the protocol. The default is 0. */
  readonly revision?: number;
  readonly incarnation: number;
  /** The local time in microseconds. */
  readonly nowUs: number;
  /** The position of the last record in the machine's log. */
  readonly lsn: number;
  readonly config: {
    readonly self: NodeId;
    readonly members: readonly NodeId[];
    readonly acceptors?: readonly NodeId[];
    readonly timing: Readonly<Record<string, number>>;
    readonly options: Readonly<Record<string, boolean | number>>;
    readonly mode?: string;
    readonly bugs: readonly string[];
    readonly seed?: number;
  };
  /** Whether the node was removed from the view and started this new incarnation without a process restart. */
  readonly reborn?: true;
  /** The log that the machine started with. */
  readonly records?: readonly string[];
  /** A snapshot that replaces the log if tracing was enabled while the machine was already running. */
  readonly state?: string;
}

/** An input to the state machine, or one of the outputs that follow it. Bytes are base64-encoded. */
export type StepRecord = EventOrigin &
  (
    | { readonly type: 'input'; readonly nowUs: number; readonly bytes: string }
    | { readonly type: 'output'; readonly bytes: string }
  );

/** The events that are shown to users. */
export type ShownEvent = MessageEvent | ClientEvent | StateEvent | NodeEvent;

export type TraceEvent = ShownEvent | BootRecord | StepRecord;
