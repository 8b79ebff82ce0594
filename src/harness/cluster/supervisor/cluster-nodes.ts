/**
 * Tracks a cluster's nodes for its supervisor, including nodes that joined or left after the start. Changes are
 * serialized.
 */
import { mkdirSync } from 'node:fs';
import type { AddressInfo, Server } from 'node:net';
import { MAX_NODES, nodeId, nodeName } from '../../../base/node-name.ts';
import type { NodeName } from '../../../base/operation.ts';
import { UserError } from '../../../base/user-error.ts';
import type { NodeInfo, Target } from '../../target.ts';
import type { Testbed, Place } from '../testbed/testbed.ts';
import { namedPorts } from '../testbed/named-ports.ts';
import { infoOf } from '../info-of.ts';
import { forward } from '../proxy/forward.ts';
import { removeTree } from '../state/data-directory.ts';
import { FILES } from '../state/state-folder.ts';
import { programsOf } from '../../target/programs-of.ts';
import { freePortsAgain, takePort, type TakenPorts } from './client-ports.ts';
import { clusterOf, secretOf } from '../../target/target-spec.ts';
import { Turns } from '../turns.ts';
import { hasDoors, type HolderConfig } from './holder-config.ts';

/** Clients reach every node through loopback, wherever it runs, so that no other machine can connect. */
const LOOPBACK = '127.0.0.1';

export class ClusterNodes {
  readonly #config: HolderConfig;
  readonly #testbed: Testbed;
  readonly #base: number;
  /** The listeners that forward connections to nodes that are not directly reachable. */
  readonly #doors = new Map<NodeName, readonly Server[]>();
  #founders: readonly NodeName[];
  #places: readonly Place[] = [];
  readonly #left = new Set<NodeName>();
  /** The protocol id of the next new node. Ids are never reused. */
  #nextId: number;
  /** The cluster identity that the nodes use (`NodeInfo.cluster`). */
  #cluster: string | undefined;
  readonly #turns = new Turns();

  constructor(config: HolderConfig, testbed: Testbed, ports: TakenPorts) {
    this.#config = config;
    this.#testbed = testbed;
    this.#base = ports.base;
    this.#founders = config.nodes;
    this.#cluster = clusterOf(config.secret);
    this.#nextId = Math.max(...config.nodes.map((node) => nodeId(node) ?? 0)) + 1;
  }

  get infos(): readonly NodeInfo[] {
    const { name: run, dir, ports, nodes } = this.#config;
    const cluster = this.#cluster;
    const places = this.#places.map(({ node, host, port }) => ({
      name: node,
      host,
      outside: LOOPBACK,
      ports: { client: port, ...namedPorts(ports, port, nodes.length) },
    }));
    return this.#places.map(({ node, host, port, peerPort, peers, outside }) => ({
      name: node,
      run,
      ...(cluster !== undefined && { cluster }),
      host: LOOPBACK,
      port,
      listen: { host, port, peerPort },
      ...(outside === undefined && { socket: FILES.socket(dir, node) }),
      dataDir: outside?.dataDir ?? FILES.data(dir, node),
      peers,
      ...(ports !== undefined && { places }),
    }));
  }

  /** The initial members, including any that were replaced since. */
  get founders(): readonly NodeName[] {
    return this.#founders;
  }

  /** The nodes that left the cluster and whose process was then stopped. */
  get left(): readonly NodeName[] {
    return [...this.#left];
  }

  /** Records the addresses of the initial nodes and starts forwarding to them from the given listeners. */
  prepared(places: readonly Place[], doors: readonly Server[]): void {
    this.#places = places;
    for (const [i, door] of doors.entries())
      this.#openDoor(places[i % places.length]?.node ?? '', door, i >= places.length);
    for (const node of this.infos) this.#makeFolder(node);
  }

  /** Creates and starts a new node. On failure, the node is removed again. */
  add(target: Target): Promise<NodeInfo> {
    return this.#inTurn(() => this.#add(target));
  }

  /** Stops a node permanently and removes its resources and data. An unknown node is ignored. */
  remove(node: NodeName): Promise<void> {
    return this.#inTurn(() => this.#remove(node));
  }

  /** Stops the process of a node that has left the cluster. */
  async retire(node: NodeName): Promise<void> {
    this.#left.add(node);
    await this.#testbed.end(infoOf(this.infos, node).name);
  }

  /** Restarts a node with its existing data. Returns false if it is running or unknown. */
  async restart(node: NodeName): Promise<boolean> {
    this.#left.delete(node);
    return this.#testbed.restart(node);
  }

  /** Restarts a node with an empty data directory, as if it had lost its disk. */
  wipe(node: NodeName): Promise<void> {
    return this.#inTurn(async () => {
      await this.#testbed.end(node);
      await this.#empty(infoOf(this.infos, node));
      this.#left.delete(node);
      await this.#testbed.restart(node);
    });
  }

  /** Stops all nodes, empties their data directories and starts them as a new cluster. */
  refound(target: Target): Promise<readonly NodeInfo[]> {
    return this.#inTurn(async () => {
      const names = this.#places.map(({ node }) => node);
      await Promise.all(names.map((name) => this.#testbed.end(name)));
      await Promise.all(this.infos.map((info) => this.#empty(info)));
      this.#left.clear();
      this.#founders = names;
      this.#cluster = clusterOf(secretOf(target));
      const { infos } = this;
      await Promise.all(
        infos.map((info) => this.#testbed.start(info.name, programsOf(target, info, names))),
      );
      return infos;
    });
  }

  close(): void {
    for (const door of [...this.#doors.values()].flat()) door.close();
  }

  async #add(target: Target): Promise<NodeInfo> {
    if (this.#nextId >= MAX_NODES) {
      throw new UserError(
        `this cluster has used all ${MAX_NODES} node names.`,
        'Names are never reused. Rejoin a node that left, or start a new cluster.',
      );
    }
    const name = nodeName(this.#nextId++);
    const { port, server } = await takePort(this.#base + this.#nextId);
    // Plain processes bind these ports themselves.
    if (hasDoors(this.#config)) this.#openDoor(name, server);
    else await freePortsAgain({ servers: [server] });
    try {
      this.#places = await this.#testbed.add(name, port);
      const info = infoOf(this.infos, name);
      this.#makeFolder(info);
      await this.#testbed.start(name, programsOf(target, info, this.#founders));
      return info;
    } catch (error) {
      await this.#remove(name).catch(() => {});
      throw error;
    }
  }

  async #remove(node: NodeName): Promise<void> {
    await this.#testbed.remove(node);
    for (const door of this.#doors.get(node) ?? []) door.close();
    this.#doors.delete(node);
    this.#left.delete(node);
    this.#places = this.#places
      .filter((place) => place.node !== node)
      .map((place) => ({ ...place, peers: place.peers.filter(({ name }) => name !== node) }));
    removeTree(FILES.data(this.#config.dir, node));
  }

  /**
   * Forwards connections to the same port on the node, through the testbed if it supports that and otherwise through
   * Unix sockets. `named` marks one of the node's additional ports (`Target.ports`).
   */
  #openDoor(node: NodeName, server: Server, named = false): void {
    const { dir } = this.#config;
    const testbed = this.#testbed;
    const { port } = server.address() as AddressInfo;
    const paths = named
      ? [{ path: FILES.forward(dir, node, port) }]
      : [{ path: FILES.socket(dir, node) }, { path: FILES.forward(dir, node) }];
    server.on('connection', (socket) => {
      if (testbed.forward === undefined) forward(socket, paths);
      else testbed.forward(socket, node, port);
    });
    this.#doors.set(node, [...(this.#doors.get(node) ?? []), server]);
  }

  async #empty(info: NodeInfo): Promise<void> {
    await this.#testbed.empty?.(info.name);
    removeTree(FILES.data(this.#config.dir, info.name));
    this.#makeFolder(info);
  }

  /** Creates the node's data directory if it is on this machine. */
  #makeFolder({ name, dataDir }: NodeInfo): void {
    if (dataDir === FILES.data(this.#config.dir, name))
      mkdirSync(dataDir, { recursive: true, mode: 0o700 });
  }

  #inTurn<T>(change: () => Promise<T>): Promise<T> {
    return this.#turns.take('nodes', change);
  }
}
