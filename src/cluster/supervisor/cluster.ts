/** Tracks the members of a cluster, including those that joined or left after the start, and controls them. */
import { appendFile } from 'node:fs/promises';
import type { Server, Socket } from 'node:net';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { MAX_NODES, nodeId, nodeName } from '../../base/node-name.ts';
import type { NodeName } from '../../base/operation.ts';
import { UserError } from '../../base/user-error.ts';
import type { Link } from '../../nemesis/fault.ts';
import { oneWayMs } from '../regions/regions.ts';
import type { NodeInfo } from '../target/node-info.ts';
import type { Target } from '../target.ts';
import { buildNodeCommands } from '../target/node-commands.ts';
import { getClusterId, getSecret, isReplica } from '../target/target-spec.ts';
import { StateCopy, type StateEntries } from '../target/target-state.ts';
import type { Command, Driver, DriverEvent, Programs } from '../driver.ts';
import type { Exit } from '../exits/assess-exit.ts';
import { findNode } from '../find-node.ts';
import { KeyedMutex } from '../keyed-mutex.ts';
import { awaitWrite } from '../local/await-write.ts';
import { isOpenedBy, OTHER_USER_ERROR, rejectConnection } from '../local/socket-owner.ts';
import { NodePackets } from '../netns/node-packets.ts';
import { portOf, releasePorts } from '../ports.ts';
import type { ClusterState, RecordedMember } from '../state/cluster-record.ts';
import { reserveExactPorts, reservePort, reservePorts } from './client-ports.ts';
import { ForwardedPort } from './forwarded-port.ts';
import { LinkFaults } from './link-faults.ts';
import { createMember, describeMembers, type Member, toNodeInfos } from './members.ts';
import type { MemberDescription, SupervisorConfig } from './supervisor-config.ts';

const POLL_INTERVAL_MS = 50;

export class Cluster {
  readonly driver: Driver;
  readonly linkFaults: LinkFaults;
  /** The initial members, including any that were replaced since. */
  founders: readonly NodeName[];
  /** The members that left the cluster and whose process was then stopped. */
  readonly left: Set<NodeName>;
  basePort = 0;
  readonly targetState: StateCopy = new StateCopy((name, value) =>
    this.#replaceTargetState([...this.targetState.entries(), [name, value]]),
  );
  /** Called whenever a member starts, whatever the cause. */
  onStart: (node: NodeName, isRestart: boolean) => void = () => {};
  /** Called whenever a member's process has ended. */
  onDown: (node: NodeName) => void = () => {};
  /** Called whenever `targetState` has changed. */
  onTargetState: () => void = () => {};
  /** Called if the supervisor has stopped a member that cannot continue. */
  onExit: (exit: Exit) => void = () => {};
  /** Called whenever `state` has changed. */
  onChange: () => void = () => {};
  readonly #config: SupervisorConfig;
  readonly #stopping: AbortSignal;
  readonly #packets: NodePackets;
  /** Removed members stay listed, because active faults may still refer to their addresses. */
  readonly #members = new Map<NodeName, Member>();
  /** Serializes the changes of the membership, and each member's pauses and resumptions. */
  readonly #mutex = new KeyedMutex();
  readonly #servers: Server[] = [];
  readonly #forwardedPorts = new Map<NodeName, readonly ForwardedPort[]>();
  /** The protocol id of the next new member. Ids are never reused. */
  #nextId: number;
  /** The cluster identity that the members use (`NodeInfo.cluster`). */
  #identity: string | undefined;

  constructor(config: SupervisorConfig, driver: Driver, stopping: AbortSignal) {
    this.#config = config;
    this.driver = driver;
    this.#stopping = stopping;
    const resumed = config.record?.state;
    this.founders = resumed?.founders ?? config.nodes;
    this.left = new Set(resumed?.left);
    this.targetState.replace(resumed?.targetState ?? []);
    this.#identity = getClusterId(config.secret);
    this.#nextId =
      resumed?.nextId ?? Math.max(...config.nodes.map((node) => nodeId(node) ?? 0)) + 1;
    this.#packets = new NodePackets({
      run: (node, argv, input = '') => driver.exec(node, argv, input),
      addresses: (node) => this.#members.get(node)?.addresses ?? [],
      networkOwner: (node) => this.#members.get(node)?.networkOwner,
      surroundings: (node) => driver.describeSurroundings?.(node),
    });
    const proxy = config.links === 'proxy' ? driver.proxy : undefined;
    this.linkFaults = new LinkFaults(proxy, config.noPacketsReason ?? this.#packets);
  }

  get infos(): readonly NodeInfo[] {
    return toNodeInfos(this.#current(), this.#config, this.#identity, this.targetState);
  }

  /** Everything that a later supervisor needs to know about the members. */
  get state(): Omit<ClusterState, 'target'> {
    const { basePort, founders } = this;
    const members = this.#current().map(({ node, ports, host, peerPort, proxies }) => {
      const proxyPorts = Object.fromEntries([...proxies].map(([to, { port }]) => [to, port]));
      return { node, ports, host, peerPort, proxyPorts };
    });
    const left = [...this.left];
    const targetState = this.targetState.entries();
    return {
      identity: this.#identity,
      targetState,
      basePort,
      nextId: this.#nextId,
      founders,
      left,
      members,
    };
  }

  describe(): readonly MemberDescription[] {
    return describeMembers(this.#current(), this.infos);
  }

  isDown(node: NodeName): boolean {
    return this.#members.get(node)?.state === 'down';
  }

  handleEvent(event: DriverEvent): void {
    const member = 'node' in event ? this.#members.get(event.node) : undefined;
    if (member === undefined) return;
    if (event.type === 'exit' && event.lost !== undefined) member.lost = true;
    if (event.type !== 'state') return;
    const hasStarted = member.state === 'down' && event.state !== 'down';
    Object.assign(member, { state: event.state, pid: event.pid });
    for (const port of this.#forwardedPorts.get(member.node) ?? [])
      if (event.state === 'down') port.close();
      else if (hasStarted) this.#reopen(member.node, port).catch(() => {});
    if (hasStarted) this.onStart(member.node, ++member.starts > 1);
    else if (event.state === 'down') this.onDown(member.node);
  }

  #replaceTargetState(entries: StateEntries): void {
    this.targetState.replace(entries);
    this.onTargetState();
    this.onChange();
  }

  /** If another process has taken the port, the member exits, as it would if it had to bind the port itself. */
  async #reopen(node: NodeName, port: ForwardedPort): Promise<void> {
    try {
      await port.reopen(
        async (number) => this.driver.isListening?.(node, number).catch(() => true) ?? true,
      );
    } catch (error) {
      const line = `hermes stopped ${node}, because its port was taken: ${(error as Error).message}`;
      if (await this.kill(node)) this.onExit({ node, code: 1, signal: null, log: [line] });
      await appendFile(join(this.#config.logDir, `${node}.log`), `${line}\n`);
    }
  }

  /** Applies the active packet faults to a member's new network. Returns whether any of them involves it. */
  async changeNetwork(node: NodeName, addresses: readonly string[]): Promise<boolean> {
    Object.assign(this.#members.get(node) ?? {}, { addresses, host: addresses[0] ?? '' });
    return this.#packets.reapply(node);
  }

  /** Creates the initial members. Their named ports follow the client ports of all members. */
  async prepare(): Promise<readonly NodeInfo[]> {
    if (this.basePort !== 0) throw new Error('the members have already been created');
    const { nodes, ports = [], basePort, skipBlocks, record } = this.#config;
    const count = nodes.length * (1 + ports.length);
    const resumed = record?.state;
    const { base, guard, servers } =
      resumed !== undefined && resumed.basePort === basePort
        ? await reserveExactPorts(basePort, interleavePorts(resumed.members))
        : await reservePorts(basePort, count, skipBlocks);
    this.basePort = base;
    if (guard !== undefined) this.#servers.push(guard);
    const byNode = Map.groupBy(servers, (_, i) => nodes[i % nodes.length] as NodeName);
    await this.#create(byNode);
    return this.infos;
  }

  /** Starts a member for the first time. `programs` is omitted if the cluster defines what its members run. */
  async start(node: NodeName, programs: Programs | undefined, upgrade?: Command): Promise<void> {
    const member = Object.assign(this.#member(node), { programs, upgrade });
    // Unless the supervisor forwards connections, the member binds its ports itself.
    if (this.driver.forward === undefined) await releasePorts(member.servers);
    await this.#launch(member, 'first');
  }

  /** Starts the members of a resumed cluster as after a crash, except those that had left. Services need no target. */
  async startResumed(target: Target | undefined): Promise<void> {
    const start = async (member: Member): Promise<void> => {
      if (target !== undefined) this.configure(member.node, target);
      if (this.driver.forward === undefined) await releasePorts(member.servers);
      // `restart` applies only to a member that has run before.
      if (this.left.has(member.node)) member.starts = 1;
      else await this.#launch(member, 'again');
    };
    await Promise.all(this.#current().map(start));
  }

  /** Restarts a member with its existing data. Returns false if it is running, lost or unknown. */
  async restart(node: NodeName): Promise<boolean> {
    const member = this.#members.get(node);
    if (this.left.delete(node)) this.onChange();
    if (member?.state !== 'down' || member.starts === 0) return false;
    if (member.starting || member.lost || member.removed) return false;
    await this.#launch(member, 'again');
    return true;
  }

  /** Pauses a member. Returns false if it is not running. */
  async pause(node: NodeName, fault: number): Promise<boolean> {
    const { pauses } = this.#member(node);
    pauses.add(fault);
    return this.#signalInOrder(node, 'pause').catch((error: unknown) => {
      pauses.delete(fault);
      throw error;
    });
  }

  /** Resumes a member unless another fault still pauses it. */
  async resume(node: NodeName, fault: number): Promise<void> {
    const member = this.#members.get(node);
    member?.pauses.delete(fault);
    if (member?.pauses.size === 0 && !member.removed) await this.#signalInOrder(node, 'resume');
  }

  /** A driver may reorder concurrent signals, and a pause that follows its resumption would never end. */
  #signalInOrder(node: NodeName, signal: 'pause' | 'resume'): Promise<boolean> {
    return this.#mutex.run(`signal ${node}`, () => this.driver.signal(node, signal));
  }

  /** Kills a member. Returns false if it was already down. */
  async kill(node: NodeName): Promise<boolean> {
    return this.driver.signal(this.#member(node).node, 'kill');
  }

  /** Runs a command in a member's container or, if it has none, in its network and its data directory. */
  execInside(node: NodeName, argv: readonly string[]): Promise<string> {
    const { dataDir } = this.#member(node);
    return (
      this.driver.execInside?.(node, argv) ??
      this.driver.exec(node, ['sh', '-c', 'cd "$0" && exec "$@"', dataDir, ...argv])
    );
  }

  awaitWrite(node: NodeName): Promise<boolean> {
    return this.driver.awaitWrite?.(node) ?? awaitWrite(this.#member(node).dataDir);
  }

  /** Shuts a member down, and makes its later starts use the new build. Returns false unless it stopped gracefully. */
  async replace(node: NodeName): Promise<boolean> {
    const member = this.#member(node);
    const { upgrade } = member;
    if (upgrade === undefined) throw new Error(`${node} has no build to upgrade to`);
    const isGraceful = await this.driver.signal(node, 'shutdown');
    member.programs = { first: upgrade, again: upgrade };
    return isGraceful;
  }

  /** Changes what a member runs from its next start on. */
  setPrograms(node: NodeName, programs: Programs): void {
    this.#member(node).programs = programs;
  }

  /** Throws unless a member keeps running. A restart policy may hide its exit, so its starts are compared too. */
  async confirm(node: NodeName, ms: number): Promise<void> {
    const member = this.#member(node);
    const { starts } = member;
    const end = performance.now() + ms;
    while (member.state !== 'down' && member.starts === starts) {
      if (performance.now() >= end) return;
      await sleep(POLL_INTERVAL_MS, undefined, { signal: this.#stopping });
    }
    throw new Error(`${node} exited after it started with the new build`);
  }

  /** Stops the process of a member that has left the cluster. */
  async retire(node: NodeName): Promise<void> {
    this.left.add(this.#member(node).node);
    this.onChange();
    await this.driver.signal(node, 'stop');
  }

  /** Rebuilds the commands of a member, which is about to join `members` if those are given. */
  configure(node: NodeName, target: Target, members?: readonly NodeName[]): void {
    const member = this.#member(node);
    // The target does not describe the build that the member was upgraded to.
    if (member.upgrade !== undefined && member.programs?.again === member.upgrade) return;
    member.programs = buildNodeCommands(target, findNode(this.infos, node), this.founders, members);
  }

  /** Creates and starts a new member, which joins the nodes that `prepare` returns. On failure, it is removed again. */
  add(
    target: Target,
    prepare: (node: NodeName) => readonly NodeName[] = () => this.infos.map(({ name }) => name),
  ): Promise<NodeInfo> {
    return this.#mutex.run('members', async () => {
      if (this.driver.remove === undefined)
        throw new UserError('this cluster has a fixed set of members.');
      if (this.#nextId >= MAX_NODES)
        throw new UserError(
          `this cluster has used all ${MAX_NODES} node names.`,
          'Names are never reused. Rejoin a node that left, or start a new cluster.',
        );
      const id = this.#nextId++;
      const node = nodeName(id);
      const count = 1 + (this.#config.ports?.length ?? 0);
      const servers: Server[] = [];
      try {
        for (let i = 1; i <= count; i++)
          servers.push(await reservePort(this.basePort, id * count + i));
        await this.#create(new Map([[node, servers]]));
        this.onChange();
        const info = findNode(this.infos, node);
        await this.start(node, buildNodeCommands(target, info, this.founders, prepare(node)));
        return info;
      } catch (error) {
        for (const server of servers) server.close();
        await this.#remove(node).catch(() => {});
        throw error;
      }
    });
  }

  /** Stops a member permanently and removes its resources and data. An unknown member is ignored. */
  remove(node: NodeName): Promise<void> {
    return this.#mutex.run('members', async () => {
      if (this.#members.get(node)?.removed === false) await this.#remove(node);
    });
  }

  /** Restarts a member with an empty data directory, as if it had lost its disk. */
  wipe(node: NodeName): Promise<void> {
    return this.#mutex.run('members', async () => {
      await this.erase([this.#member(node).node]);
      await this.restart(node);
    });
  }

  /** Stops all members, empties their data directories and starts them as a new cluster of `target`. */
  refound(target: Target, onErased: () => void): Promise<readonly NodeInfo[]> {
    return this.#mutex.run('members', async () => {
      const nodes = this.#current().map(({ node }) => node);
      await this.erase(nodes);
      onErased();
      this.left.clear();
      this.founders = nodes;
      this.#identity = getClusterId(getSecret(target));
      this.#replaceTargetState([]);
      const { infos } = this;
      await Promise.all(
        infos.map((info) => this.start(info.name, buildNodeCommands(target, info, nodes))),
      );
      return infos;
    });
  }

  /** Stops and removes everything, and returns whatever could not be removed. */
  async destroy(): Promise<readonly string[]> {
    const leftovers = await this.driver.destroy();
    for (const server of this.#servers) server.close();
    return leftovers;
  }

  /** Creates members on the ports of these listeners, and their links to all others. */
  async #create(listeners: ReadonlyMap<NodeName, readonly Server[]>): Promise<void> {
    const { driver } = this;
    const specs = [...listeners].map(([node, servers]) => ({
      node,
      servers,
      ports: servers.map(portOf),
    }));
    this.#servers.push(...specs.flatMap(({ servers }) => servers));
    // The cluster may be stopped during any step, and nothing must be created after its removal.
    this.#stopping.throwIfAborted();
    const placements = await driver.create(
      specs.map(({ node, ports }) => ({ node, ports, previous: this.#findPrevious(node) })),
    );
    this.#stopping.throwIfAborted();
    for (const spec of specs) {
      const { node, servers } = spec;
      this.#members.set(node, createMember(spec, placements));
      for (const server of servers)
        server.on('connection', (socket) => void this.#forward(socket, node, portOf(server)));
      // A pod may serve while its member counts as down, because Kubernetes reports its state late.
      if (driver.forward !== undefined && this.#config.layout?.kubernetes === undefined)
        this.#forwardedPorts.set(
          node,
          servers.map((server) => new ForwardedPort(server)),
        );
    }
    const nodes = this.#current().map(({ node }) => node);
    const links = nodes.flatMap((from) => nodes.map((to): Link => [from, to]));
    const added = links.filter((link) => link.some((node) => listeners.has(node)));
    await Promise.all(added.filter(([from, to]) => from !== to).map((link) => this.#connect(link)));
  }

  /** Unlike a third-party system, the built-in store takes all addresses from its flags, and so can use any free ones. */
  #findPrevious(node: NodeName): RecordedMember | undefined {
    const { target, record } = this.#config;
    if (record?.state === undefined || isReplica(target)) return undefined;
    return record.state.members.find((each) => each.node === node);
  }

  async #forward(socket: Socket, node: NodeName, port: number): Promise<void> {
    const { detached, target } = this.#config;
    socket.on('error', () => {}).allowHalfOpen = true;
    if (!detached || (await isOpenedBy(socket, [process.getuid?.() ?? 0])))
      this.driver.forward?.(socket, node, port);
    else if (isReplica(target)) rejectConnection(socket, OTHER_USER_ERROR);
    else socket.destroy();
  }

  /** Gives a link its proxy, if proxies are enabled, and the delay between its regions. */
  async #connect([from, to]: Link): Promise<void> {
    const { links, regions } = this.#config;
    const port = this.#findPrevious(from)?.proxyPorts[to] ?? 0;
    const address = links === 'proxy' ? await this.driver.link?.(from, to, port) : undefined;
    if (address !== undefined) this.#member(from).proxies.set(to, address);
    const delayMs = regions && oneWayMs(regions, nodeId(from) ?? 0, nodeId(to) ?? 0);
    if (delayMs) await this.linkFaults.delayPermanently([from, to], delayMs);
  }

  async #launch(member: Member, start: keyof Programs): Promise<void> {
    this.#stopping.throwIfAborted();
    member.starting = true;
    await this.driver
      .start(member.node, member.programs?.[start], member.programs?.again)
      .finally(() => (member.starting = false));
  }

  async #remove(node: NodeName): Promise<void> {
    const member = this.#members.get(node);
    if (member !== undefined) {
      await this.driver.signal(node, 'stop');
      member.removed = true;
      for (const server of member.servers) server.close();
    }
    this.left.delete(node);
    this.onChange();
    this.#packets.forget(node);
    await this.driver.remove?.(node);
  }

  /** Stops members and empties their data directories. */
  async erase(nodes: readonly NodeName[]): Promise<void> {
    const hint = 'Stop it with hermes cluster down, and start a new one.';
    if (this.driver.erase === undefined)
      throw new UserError('the data of this kind of cluster cannot be erased.', hint);
    await Promise.all(nodes.map((node) => this.driver.signal(node, 'stop')));
    await Promise.all(nodes.map(async (node) => this.driver.erase?.(node)));
    // A later power loss must not bring the files back.
    if (this.#config.disks === 'mounted')
      await Promise.all(nodes.map(async (node) => this.driver.disk?.(node, { op: 'flush' })));
  }

  #current(): Member[] {
    return [...this.#members.values()].filter(({ removed }) => !removed);
  }

  #member(node: NodeName): Member {
    const member = this.#members.get(node);
    if (member?.removed !== false) throw new Error(`unknown node ${node}`);
    return member;
  }
}

/** Lists the ports in the order of a new cluster: the client ports of all members, and then each named port. */
function interleavePorts(members: readonly RecordedMember[]): number[] {
  return (members[0]?.ports ?? []).flatMap((_, i) =>
    members.map(({ ports }) => ports[i] as number),
  );
}
