/**
 * The driver of a cluster that spans several hosts, on each of which an agent runs a `Machine`. The link proxies stay on
 * this machine, so each link runs from one host to its proxy and on to the other host, through both SSH connections.
 */
import { appendFileSync, mkdirSync, statSync, writeFileSync } from 'node:fs';
import { connect, type Socket } from 'node:net';
import { basename, join } from 'node:path';
import { nodeId } from '../../base/node-name.ts';
import type { NodeName } from '../../base/operation.ts';
import { LogWriter } from '../../history/log-writer.ts';
import { SOURCE } from '../docker/image/program-files.ts';
import { insidePath } from '../docker/inside-paths.ts';
import type {
  Address,
  Command,
  Driver,
  DriverConfig,
  Emit,
  MemberSpec,
  Placement,
  Signal,
} from '../driver.ts';
import { LOOPBACK } from '../ports.ts';
import { createProxy } from '../proxy/create-proxy.ts';
import { forward } from '../proxy/forward.ts';
import type { LinkProxy } from '../proxy/link-proxy.ts';
import { HostConnection, type Route } from './host-connection.ts';
import type { AgentEvent } from './inside/host-machine.ts';
import type { RemoteHost } from './remote-host.ts';

/** Either all hosts use network namespaces or none does. */
type Config = DriverConfig<readonly RemoteHost[]>;

export default async function createDriver(config: Config, emit: Emit): Promise<Driver> {
  return new HostsDriver(config, emit, await createProxy(config));
}

class HostsDriver implements Driver {
  readonly proxy: LinkProxy | undefined;
  readonly #config: Config;
  readonly #emit: Emit;
  readonly #placements = new Map<NodeName, Placement>();
  readonly #routes = new Map<string, Route>();
  #connections: readonly HostConnection[] = [];
  #discardsData = false;

  constructor(config: Config, emit: Emit, proxy: LinkProxy | undefined) {
    this.#config = config;
    this.#emit = emit;
    this.proxy = proxy;
  }

  async create(members: readonly MemberSpec[]): Promise<readonly Placement[]> {
    if (this.#connections.length === 0) await this.#connect(members.length);
    const createOn = async (connection: HostConnection): Promise<readonly Placement[]> => {
      const own = members.filter(({ node }) => this.#host(node) === connection);
      const placements = await connection.machine.create(own);
      const others = members.filter((member) => !own.includes(member));
      for (const { node } of others) await connection.machine.represent(node, 'add');
      return placements.map((each) => ({ ...each, machine: connection.host.name }));
    };
    const placements = (await Promise.all(this.#connections.map(createOn))).flat();
    for (const placement of placements) this.#placements.set(placement.node, placement);
    if (this.proxy === undefined) await Promise.all(members.map((member) => this.#publish(member)));
    return placements;
  }

  async link(from: NodeName, to: NodeName, remotePort = 0): Promise<Address> {
    const {
      peerPort,
      addresses: [host = LOOPBACK],
    } = this.#placements.get(to) as Placement;
    const dial = (): Socket => this.#dial(to, peerPort, from);
    const port = await (this.proxy as LinkProxy).listen(from, to, LOOPBACK, dial);
    this.#routes.set(`${from}>${to}`, () => connect({ host: LOOPBACK, port, noDelay: true }));
    return { host, port: await this.#listen(this.#host(from), host, remotePort, `${from}>${to}`) };
  }

  /** Replaces the paths of Node and hermes with their paths on the host. */
  start(node: NodeName, program: Command): Promise<void> {
    const { host, machine } = this.#host(node);
    const translate = (word: string): string => {
      const installed = insidePath(word, SOURCE);
      if (word === process.execPath) return host.node;
      return installed === undefined ? word : host.program + installed;
    };
    return machine.start(node, {
      ...program,
      command: translate(program.command),
      args: program.args.map(translate),
    });
  }

  /** The processes of a lost host are gone, and so is their network. */
  async signal(node: NodeName, signal: Signal): Promise<boolean> {
    return !this.#host(node).gone && this.#host(node).machine.signal(node, signal);
  }

  async exec(node: NodeName, argv: readonly string[], input = ''): Promise<string> {
    return this.#host(node).gone ? '' : this.#host(node).machine.exec(node, argv, input);
  }

  forward(client: Socket, node: NodeName, port: number): void {
    forward(client, [() => this.#dial(node, port)]);
  }

  async isListening(node: NodeName, port: number): Promise<boolean> {
    return this.#host(node).machine.isListening(node, port);
  }

  async fetchData(node: NodeName, directory: string, source = ''): Promise<void> {
    const { machine, gone } = this.#host(node);
    if (gone) return;
    mkdirSync(directory, { recursive: true, mode: 0o700 });
    const { directories, files } = await machine.listData(node, source);
    for (const name of files) {
      const path = join(directory, basename(name));
      const read = (): Promise<string> =>
        machine.readData(node, join(source, name), statSync(path).size);
      writeFileSync(path, '', { mode: 0o600 });
      for (let chunk; (chunk = await read()) !== '';) appendFileSync(path, chunk, 'base64');
    }
    // A name from the host must not lead out of the directory.
    for (const name of directories)
      await this.fetchData(node, join(directory, join('/', name)), join(source, name));
  }

  erase(node: NodeName): Promise<void> {
    return this.#host(node).machine.erase(node);
  }

  async remove(node: NodeName): Promise<void> {
    this.proxy?.forget(node);
    this.#placements.delete(node);
    await Promise.allSettled(
      this.#connections.map((each) =>
        each === this.#host(node) ? each.machine.remove(node) : each.machine.represent(node, 'del'),
      ),
    );
  }

  discardData(): void {
    this.#discardsData = true;
  }

  async destroy(): Promise<readonly string[]> {
    await Promise.allSettled(this.#connections.map(({ machine }) => machine.destroy()));
    const leftovers: string[] = [];
    for (const { host, machine } of this.#discardsData ? this.#connections : []) {
      const path = this.#getKeptData(host);
      if (path !== undefined)
        await machine.removeData().catch(() => leftovers.push(`${path} on ${host.name}`));
    }
    this.proxy?.close();
    await Promise.all(this.#connections.map((connection) => connection.close()));
    return leftovers;
  }

  /** A reboot may empty /tmp. The index is needed if two names lead to the same machine. */
  #getKeptData(host: RemoteHost): string | undefined {
    const { record, options } = this.#config;
    return record && `/var/tmp/hermes-data-${record.dataId}-${options.indexOf(host) + 1}`;
  }

  #listen({ machine }: HostConnection, host: string, port: number, way: string): Promise<number> {
    return machine.listen(host, port, way, this.#config.detached === true);
  }

  #host(node: NodeName): HostConnection {
    return this.#connections[(nodeId(node) ?? 0) % this.#connections.length] as HostConnection;
  }

  /** Connects to a member's port, from the address that represents `from` if the members have namespaces. */
  #dial(node: NodeName, port: number, from = ''): Socket {
    const host = this.#placements.get(node)?.host ?? LOOPBACK;
    const localAddress = this.#placements.get(from)?.addresses[0];
    return this.#host(node).dial({
      host,
      port,
      ...(localAddress !== undefined && { localAddress }),
    });
  }

  /** Makes a member's ports reachable from the other hosts, for direct links. */
  async #publish({ node, ports }: MemberSpec): Promise<void> {
    const { host, peerPort } = this.#placements.get(node) as Placement;
    const others = this.#connections.filter((connection) => connection !== this.#host(node));
    const findSender = (source: string | undefined): NodeName | undefined =>
      [...this.#placements.values()].find((each) => each.host === source)?.node;
    // The built-in store's peers do not use its client port, through which `nobody` could otherwise reach it.
    const published = this.#config.frames === 'replica' ? [peerPort] : [peerPort, ...ports];
    const opened = published.flatMap((port) => {
      this.#routes.set(`${node}:${port}`, (source) => this.#dial(node, port, findSender(source)));
      return others.map((other) => this.#listen(other, host, port, `${node}:${port}`));
    });
    await Promise.all(opened);
  }

  async #connect(count: number): Promise<void> {
    const { dir, logDir, options, record } = this.#config;
    const logs = new Map<NodeName, LogWriter>();
    const onEvent = (event: AgentEvent): void => {
      if (event.type === 'state' && event.state === 'down') logs.get(event.node)?.flush();
      if (event.type !== 'log') return this.#emit(event);
      const create = (): LogWriter => new LogWriter(join(logDir, `${event.node}.log`));
      logs.getOrInsertComputed(event.node, create).write(event.text);
    };
    const open = (host: RemoteHost): Promise<HostConnection> =>
      HostConnection.open(host, {
        dir,
        keptData: this.#getKeptData(host),
        routes: this.#routes,
        onEvent,
        onLost: (reason) => this.#onHostLost(host.name, reason),
      });
    // The host of a node depends on the number of hosts, so a resumed cluster uses exactly those of its record.
    const hosts = record?.state === undefined ? options.slice(0, count) : options;
    const opened = await Promise.allSettled(hosts.map(open));
    this.#connections = opened.flatMap((each) => (each.status === 'fulfilled' ? [each.value] : []));
    const failed = opened.find((each) => each.status === 'rejected');
    if (failed !== undefined) throw failed.reason;
    if (record) await Promise.all(this.#connections.map(({ machine }) => machine.lockData()));
  }

  #onHostLost(lost: string, reason: string): void {
    for (const { node, machine } of this.#placements.values()) {
      if (machine !== lost) continue;
      this.#emit({ type: 'state', node, state: 'down' });
      this.#emit({ type: 'exit', node, code: null, signal: null, lost, log: [reason] });
    }
  }
}
