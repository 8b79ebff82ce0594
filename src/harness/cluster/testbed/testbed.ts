/**
 * Where a cluster's programs run: their processes, the links between them, and the faults on both.
 *
 * The holder drives a testbed. On plain processes it is an object in the holder itself
 * (`local-testbed.ts`); in namespaces it runs in a child of `unshare`, which owns everything inside,
 * and acts on the holder's orders over a pipe (`remote-testbed.ts`, `main.ts`).
 */
import type { Socket } from 'node:net';
import type { NodeName } from '../../../base/operation.ts';
import type { Fault, Link } from '../../nemesis/fault.ts';
import type { NodeInfo } from '../../target.ts';
import type { FarHost } from '../hosts/far-host.ts';
import type { IptablesName } from '../netns/fault-rules.ts';
import type { Calmed } from './link-faults.ts';
import type { Outside } from './network.ts';
import type { Command, Exit, ProcessState } from './node-handle.ts';

export interface TestbedConfig {
  readonly runtime: 'process' | 'netns' | 'docker';
  readonly nodes: readonly NodeName[];
  /** The cluster's folder. */
  readonly dir: string;
  readonly logDir: string;
  /** Client port of each node's program, in the order of the nodes. */
  readonly clientPorts: readonly number[];
  /** Names of further ports that each node has (`named-ports.ts`). */
  readonly ports?: readonly string[] | undefined;
  readonly links: 'proxy' | 'direct';
  /** The format of frames on the links; null: plain bytes. */
  readonly frames: Frames;
  /** netns: the iptables whose rules drop packets. */
  readonly iptables?: IptablesName | undefined;
  /** Other machines, on which the nodes run. */
  readonly hosts?: readonly FarHost[];
}

/** Our replica's frames, those of a user's target (module path), or none. */
export type Frames = 'replica' | { readonly module: string } | null;

/** Where a node's program binds, and where it finds its peers. */
export interface Place {
  readonly node: NodeName;
  readonly host: string;
  readonly port: number;
  readonly peerPort: number;
  readonly peers: NodeInfo['peers'];
  /** Set if the node's files are not on this machine. */
  readonly outside?: Outside;
}

/** The program of a node's first start and of every later one. */
export interface Programs {
  readonly first: Command;
  readonly again: Command;
}

export interface TestbedNode {
  readonly node: NodeName;
  readonly state: ProcessState;
  readonly pid: number | null;
  /** How often it was started. */
  readonly starts: number;
  /** The other machine on which it runs, and whether that is gone; absent: this one. */
  readonly machine?: string;
  readonly lost?: boolean;
}

/** Events that a testbed in a process of its own sends. */
export type TestbedEvent = { readonly exit: Exit } | { readonly restarted: NodeName };

export interface Testbed {
  onExit: (exit: Exit) => void;
  /** Told of every start of a program after the first one of its node. */
  onRestart: (node: NodeName) => void;
  /** Joins a client's connection to a port of a node. It is present if only the testbed can reach the nodes. */
  readonly forward?: (client: Socket, node: NodeName, port: number) => void;
  /** Makes network and links. */
  prepare(): Promise<readonly Place[]>;
  /**
   * Makes room for a brand-new node while the others run: its address (and namespace or container, where
   * nodes have one), and a link in both directions between it and every other node, through the link proxy if
   * there is one. Starts nothing: `start` follows. The others are not told, since the new node dials them. A
   * name that was used before is refused. If it throws, nothing is left of the node. Returns the places of
   * all nodes as they are now, the new one last; each has all others as `peers`.
   */
  add(node: NodeName, clientPort: number): Promise<readonly Place[]>;
  /**
   * Ends the program of a node and removes all that `prepare` or `add` made for it: links, address,
   * namespace. The holder removes its data folder. Faults that strike other nodes too stay on for these, and
   * can be undone. Does nothing if there is no such node.
   */
  remove(node: NodeName): Promise<void>;
  /** Starts the program of a node for the first time. */
  start(node: NodeName, programs: Programs): Promise<void>;
  /** Starts the program of a node again. False: it runs already. */
  restart(node: NodeName): Promise<boolean>;
  /** Ends a node's program in good order; `restart` starts it again. Nothing if it is down. */
  end(node: NodeName): Promise<void>;
  /** Empties the data of a node that is down, if the holder cannot do that itself. */
  empty?(node: NodeName): Promise<void>;
  nodes(): Promise<readonly TestbedNode[]>;
  /** Stops a node's program. False: it does not run. This and the following functions reject if they fail. */
  pause(node: NodeName, fault: number): Promise<boolean>;
  /** Resumes a node's program, unless another fault still pauses it. */
  resume(node: NodeName, fault: number): Promise<void>;
  /** Ends it without warning. False: it was down. */
  kill(node: NodeName): Promise<boolean>;
  /** Applies a fault to its links, until `calm`. */
  disturb(fault: Fault): Promise<void>;
  calm(id: number): Promise<Calmed>;
  /** Resets the connections between the ends of the links. Returns how many. */
  reset(links: readonly Link[]): Promise<number>;
  /** Ends everything. Idempotent. Returns what could not be removed. */
  stop(): Promise<readonly string[]>;
}
