/**
 * The nodes of a cluster, as its holder manages them: those with which it began, and those that joined or left since.
 * Changes are made one after another.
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

/** Clients find every node on loopback, wherever it runs, so that no other machine can reach it. */
const LOOPBACK = '127.0.0.1';

export class ClusterNodes {
  readonly #config: HolderConfig;
  readonly #testbed: Testbed;
  readonly #base: number;
  /** Listeners of this process that forward connections to nodes whose programs cannot be reached directly. */
  readonly #doors = new Map<NodeName, readonly Server[]>();
  #founders: readonly NodeName[];
  #places: readonly Place[] = [];
  readonly #left = new Set<NodeName>();
  /** Protocol id of the next brand-new node, higher than any that was ever used. */
  #nextId: number;
  /** The name by which the programs of this cluster know it (`NodeInfo.cluster`). */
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

  /** The nodes with which the cluster began. Some may have been replaced since. */
  get founders(): readonly NodeName[] {
    return this.#founders;
  }

  /** Nodes that have left, and whose program was then ended. */
  get left(): readonly NodeName[] {
    return [...this.#left];
  }

  /** Takes the addresses of the first nodes, and the listeners that are to forward to them. */
  prepared(places: readonly Place[], doors: readonly Server[]): void {
    this.#places = places;
    for (const [i, door] of doors.entries())
      this.#openDoor(places[i % places.length]?.node ?? '', door, i >= places.length);
    for (const node of this.infos) this.#makeFolder(node);
  }

  /** Makes a brand-new node and starts its program. If it throws, nothing is left of it. */
  add(target: Target): Promise<NodeInfo> {
    return this.#inTurn(() => this.#add(target));
  }

  /** Ends a node for good, and removes everything that it has, its data too. Does nothing if there is no such node. */
  remove(node: NodeName): Promise<void> {
    return this.#inTurn(() => this.#remove(node));
  }

  /** Ends the program of a node that has left. */
  async retire(node: NodeName): Promise<void> {
    this.#left.add(node);
    await this.#testbed.end(infoOf(this.infos, node).name);
  }

  /** Starts the program of a node again, on its old data. False: it runs, or there is no such node. */
  async restart(node: NodeName): Promise<boolean> {
    this.#left.delete(node);
    return this.#testbed.restart(node);
  }

  /** Starts a node again on an empty data folder, as if it had lost its disk. */
  wipe(node: NodeName): Promise<void> {
    return this.#inTurn(async () => {
      await this.#testbed.end(node);
      await this.#empty(infoOf(this.infos, node));
      this.#left.delete(node);
      await this.#testbed.restart(node);
    });
  }

  /** Ends all programs, empties all data folders, and starts the nodes as a new cluster. */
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
        `this cluster has used up its ${MAX_NODES} names of nodes.`,
        'Names are never used again. Let a node come back that left, or start a new cluster.',
      );
    }
    const name = nodeName(this.#nextId++);
    const { port, server } = await takePort(this.#base + this.#nextId);
    // Plain processes listen on these ports themselves.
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
   * Forwards connections to the same port of the node: through the testbed if it can do that, else by the unix sockets
   * that lead there. `named`: it is one of the node's further ports (`Target.ports`).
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

  /** Makes the node's data folder, if that is on this machine. */
  #makeFolder({ name, dataDir }: NodeInfo): void {
    if (dataDir === FILES.data(this.#config.dir, name))
      mkdirSync(dataDir, { recursive: true, mode: 0o700 });
  }

  #inTurn<T>(change: () => Promise<T>): Promise<T> {
    return this.#turns.take('nodes', change);
  }
}
