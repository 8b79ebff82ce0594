/** Options of the host: its identity, its addresses, and the configuration of its machine. */
import type { NodeId, NodeRef } from '../../base/operation.ts';
import type { ByteMachine, Config } from '../protocols/machine.ts';
import type { Protocol } from '../protocols/protocol.ts';
import type { EarlyListener, HostPort } from './listen.ts';
import type { Log } from './log.ts';
import type { ReplicaLog } from './replica-log.ts';

export interface HostOptions {
  readonly protocol: Protocol;
  readonly self: NodeRef;
  readonly cluster: string;
  readonly secret: Buffer;
  /** Address for clients. */
  readonly listen: HostPort | undefined;
  readonly socket: string | undefined;
  /** The unix socket, if it is bound already. */
  readonly listener?: EarlyListener | undefined;
  readonly peerListen: HostPort | undefined;
  readonly peers: ReadonlyMap<NodeId, HostPort>;
  /** The first nodes of the cluster; absent: this one and its peers. */
  readonly acceptors?: readonly NodeId[];
  readonly dataDir: string;
  /** Where its records are kept; absent: in a file of the data folder. */
  readonly records?: ReplicaLog | undefined;
  readonly timeScale: number;
  readonly opTimeoutMs: number;
  readonly bugs: ReadonlySet<string>;
  readonly options: Config['options'];
  /** Mode, by name; absent: the protocol's first. */
  readonly mode?: string | undefined;
  /** A state machine that carries out committed commands, instead of keys and values. */
  readonly machine?: ByteMachine | undefined;
  readonly seed: number;
  readonly log: Log;
  /** File for a trace from the start on; absent: none is written at first. */
  readonly tracePath?: string | undefined;
  /** The trace's path as reported to clients, if the replica opens it by another one. */
  readonly traceName?: string;
  /** `HERMES FAULT …` may disturb clock and disk. Default: it may not. */
  readonly faultPoints?: boolean;
  /** The host cannot go on: the disk failed. */
  readonly onFatal: (error: Error) => void;
}
