/**
 * What the testbed needs of the network in which nodes live: addresses, a way to start a program at a node, and
 * faults on packets where they are possible.
 *
 * There is one for each runtime: plain processes on loopback (`loopback.ts`), namespaces (`netns/netns-network.ts`),
 * containers (`docker/docker-network.ts`), and other machines (`hosts/hosts-network.ts`). The hub is where the link
 * proxies run: for namespaces, the namespace of the bridge.
 */
import type { Socket } from 'node:net';
import type { NodeName } from '../../../base/operation.ts';
import type { Link } from '../../nemesis/fault.ts';
import type { PacketEffect } from '../../nemesis/link-effects.ts';

/**
 * What one fault on packets did. `packets`, `bytes`: dropped. `packetsDelayed`, `…Reordered`, `…Duplicated`,
 * `…Discarded` (beyond what a queue holds), `timesThrottled`. `packetsExposed`: all that passed, where some are
 * struck by chance and nobody counts which.
 */
export type Counters = Readonly<Record<string, number>>;

/** Effects on packets that are applied where the packets are sent. */
export type LinkShaping = Exclude<PacketEffect, { readonly type: 'cut' | 'lose' }>;
export type LinkShape = LinkShaping['type'];

export interface Network {
  readonly kind: 'process' | 'netns' | 'docker' | 'hosts';
  /** Makes everything for these nodes. Throws a `UserError` that names the step that failed. */
  create(nodes: readonly NodeName[]): Promise<void>;
  /** Makes everything for one node more, while the others run. If it throws, nothing is left of it. */
  add(node: NodeName): Promise<void>;
  /** Removes what was made for one node; its program has ended. Packet faults forget it. */
  remove(node: NodeName): Promise<void>;
  /** Empties the data of a node whose program is down; undefined: the holder can remove the files itself. */
  empty?(node: NodeName): Promise<void>;
  /** Address on which the program of `node` binds and by which the hub reaches it. */
  host(node: NodeName): string;
  /**
   * Address in the hub that stands for a node: the proxy of a link listens at that of the receiver and dials from that
   * of the sender, so that packet rules still name the link. Undefined: it listens on loopback, and dials from anywhere.
   */
  proxy(node: NodeName): string | undefined;
  /**
   * Ports on which these nodes can listen to their peers; undefined: any, since each node has an address of its own.
   */
  peerPorts?(nodes: readonly NodeName[]): Promise<readonly number[] | undefined>;
  /** Where `from` finds the proxy that listens on this port of the hub; undefined: at the same address. */
  door?(from: NodeName, to: NodeName, port: number): Promise<Address>;
  /** Connects to a port of a node, as if from another one; undefined: its address can be dialled from here. */
  dial?(node: NodeName, port: number, from?: NodeName): Socket;
  /** Joins a client's connection to a port of a node. It is absent if clients reach the nodes by themselves. */
  forward?(client: Socket, node: NodeName, port: number): void;
  /** Lets all other nodes reach these ports of a node by its address; undefined: they can anyway. */
  publish?(node: NodeName, ports: readonly number[]): Promise<void>;
  /** The command line that runs `argv` at `node` (a prefix). Its pid is the program's own. */
  command(node: NodeName, argv: readonly string[]): readonly string[];
  /** The paths of a node that shares no file system with this process; undefined: all of them share it. */
  outside?(node: NodeName): Outside;
  /** Faults on packets, or a text that says why there are none. */
  readonly packets: PacketFaults | string;
  /** Removes everything. Idempotent. Returns what could not be removed. */
  destroy(): Promise<readonly string[]>;
}

/** The paths of a node whose files and unix sockets are not on this machine. */
export interface Outside {
  /** The node's data folder, as its own program sees it. */
  readonly dataDir: string;
}

export interface Address {
  readonly host: string;
  readonly port: number;
}

/**
 * Faults on packets. Undoing one touches no other. Links are directed; a packet of `a → b` is one that the node `a`
 * sends, or the proxy that dials in its name.
 */
export interface PacketFaults {
  /**
   * Applies an effect to the packets of the links. Several effects on one link work one after the other. Throws if the
   * kernel cannot do it (`can`).
   */
  apply(id: number, links: readonly Link[], effect: PacketEffect): Promise<void>;
  /** Whether such an effect works at `node`: true, or why not. Tried once. */
  can(shape: LinkShape, node: NodeName): Promise<true | string>;
  /**
   * Removes everything of `id` and returns its last counters; unknown id: nothing is counted. Packets that the fault
   * holds back are sent first, which takes 2 s at most.
   */
  undo(id: number): Promise<Counters>;
  /** Kills the TCP connections between the ends of the links, in both namespaces. Returns how many. */
  disconnect(links: readonly Link[]): Promise<number>;
}
