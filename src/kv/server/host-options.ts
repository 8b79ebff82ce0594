/** The options of a host: its identity, its addresses and the configuration of its state machine. */
import type { NodeId, NodeRef } from '../../base/operation.ts';
import type { ByteMachine, Config } from '../protocols/machine.ts';
import type { Protocol } from '../protocols/protocol.ts';
import type { ClientAddress, EarlyListener, HostPort } from './listen.ts';
import type { Log } from './log.ts';
import type { ReplicaLog } from './replica-log.ts';

export interface HostOptions {
  readonly protocol: Protocol;
  readonly self: NodeRef;
  readonly cluster: string;
  readonly secret: Buffer;
  /** The TCP address for clients. */
  readonly listen: ClientAddress | undefined;
  readonly socket: string | undefined;
  /** The unix socket listener, if it is already bound. Only then can the socket require a password. */
  readonly listener?: EarlyListener | undefined;
  readonly peerListen: HostPort | undefined;
  /** The address that `peerListen` would have if the replica had peers. */
  readonly defaultPeerListen?: HostPort;
  readonly peers: ReadonlyMap<NodeId, HostPort>;
  /** The initial members of the cluster. The default is those in the data directory, or this node and its peers. */
  readonly acceptors?: readonly NodeId[] | undefined;
  readonly dataDir: string;
  /** Whether this incarnation starts a new cluster from its log. `beginForcedRecovery` must have prepared the directory. */
  readonly forcesNewCluster?: boolean;
  /** The storage for log records. The default is a file in the data directory. */
  readonly records?: ReplicaLog | undefined;
  readonly timeScale: number;
  readonly opTimeoutMs: number;
  /** The memory use above which writes that may add data are rejected. The default is 0, which means no limit. */
  readonly maxMemoryBytes?: number;
  readonly bugs: ReadonlySet<string>;
  readonly options: Config['options'];
  /** The name of the mode. The default is the protocol's first. */
  readonly mode?: string | undefined;
  /** A custom state machine that applies committed commands instead of the key-value store. */
  readonly machine?: ByteMachine | undefined;
  readonly seed: number;
  readonly log: Log;
  /** The path of the trace file, if tracing is enabled from startup. */
  readonly tracePath?: string | undefined;
  /** The trace file's path as reported to clients, if it differs from the path through which the replica opens it. */
  readonly traceName?: string;
  /** Whether `HERMES FAULT …` may inject clock and disk faults. The default is false. */
  readonly faultPoints?: boolean;
  /** Called when the host cannot continue because its disk has failed or, with a `UserError`, a peer has rejected it. */
  readonly onFatal: (error: Error) => void;
}
