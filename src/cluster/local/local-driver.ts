/** The driver of the process and netns runtimes. It adds the link proxy, disks and clocks to a `Machine`. */
import { once } from 'node:events';
import { rmSync } from 'node:fs';
import { createServer } from 'node:net';
import { join } from 'node:path';
import type { NodeName } from '../../base/operation.ts';
import { addCredential, importSecrets } from '../../base/secrets.ts';
import type { DiskRequest, DiskResult } from '../../nemesis/disk-requests.ts';
import type { Counters } from '../../nemesis/fault-site.ts';
import type { ClockErrors } from '../clock/clock-errors.ts';
import { setClocks } from '../clock/set-clocks.ts';
import { openLocalDisk } from '../disk/agent-client.ts';
import type { NodeDisk } from '../disk/node-disk.ts';
import type { Address, Command, DriverConfig, Emit, MemberSpec, Placement } from '../driver.ts';
import { LOOPBACK } from '../ports.ts';
import type { IptablesName } from '../netns/site.ts';
import { runTool } from '../netns/tool.ts';
import type { Privilege } from '../netns/unshare.ts';
import { forward } from '../proxy/forward.ts';
import type { LinkProxy } from '../proxy/link-proxy.ts';
import { FILES } from '../state/state-directory.ts';
import { Machine } from './machine.ts';
import { findDescendants } from './process-tree.ts';

/** The netns runtime sets these to what its probe found to work. */
export interface LocalOptions {
  readonly privilege?: Privilege | undefined;
  readonly iptables?: IptablesName | undefined;
}

export class LocalDriver extends Machine {
  readonly proxy: LinkProxy | undefined;
  /** A driver in its own namespaces is a separate process, which stores the logs. */
  readonly importSecrets = importSecrets;
  readonly addCredential = addCredential;
  readonly #config: DriverConfig;
  readonly #placements = new Map<NodeName, Placement>();
  readonly #disks = new Map<NodeName, NodeDisk>();

  constructor(config: DriverConfig<LocalOptions>, emit: Emit, proxy: LinkProxy | undefined) {
    const { dir, logDir, options } = config;
    super({ dataRoot: join(dir, 'data'), logDir, iptables: options.iptables }, emit);
    this.#config = config;
    this.proxy = proxy;
  }

  override async create(members: readonly MemberSpec[]): Promise<readonly Placement[]> {
    const placements = await super.create(members);
    for (const placement of placements) this.#placements.set(placement.node, placement);
    if (this.options.iptables !== undefined)
      for (const { node, ports } of members)
        for (const port of ports) await this.#expose(node, port);
    return placements.map((each) => ({
      ...each,
      socket: FILES.socket(this.#config.dir, each.node),
    }));
  }

  /** In namespaces, the proxy listens on the receiver's hub address and connects from the sender's (see `Subnet`). */
  async link(from: NodeName, to: NodeName, port = 0): Promise<Address> {
    const {
      host,
      peerPort,
      addresses: [listen = LOOPBACK],
    } = this.#placements.get(to) as Placement;
    const route = { host, port: peerPort, source: this.#placements.get(from)?.addresses[0] };
    return {
      host: listen,
      port: await (this.proxy as LinkProxy).listen(from, to, listen, route, port),
    };
  }

  override async start(node: NodeName, program: Command): Promise<void> {
    const { dir, disks } = this.#config;
    const onLost = (reason: string): void =>
      this.emit({ type: 'lost', reason: `${node}: ${reason}` });
    if (disks !== undefined && !this.#disks.has(node))
      this.#disks.set(node, await openLocalDisk([this.dataDir(node)], disks, onLost));
    // A stale socket from a killed process would prevent the new one from listening.
    rmSync(FILES.socket(dir, node), { force: true });
    await super.start(node, program);
  }

  async bindMount(source: string, target: string): Promise<void> {
    await runTool(['mount', '-n', '--bind', source, target]);
  }

  async disk(node: NodeName, request: DiskRequest): Promise<DiskResult> {
    return (await this.#disks.get(node)?.request(request)) ?? { counters: {} };
  }

  setClocks(node: NodeName, errors: ClockErrors): Promise<Counters> {
    const process = this.process(node);
    const list = (): readonly number[] =>
      process.pid === undefined ? [] : [process.pid, ...findDescendants(process.pid)];
    return setClocks({ list, isPaused: () => process.state === 'paused' }, errors);
  }

  override async remove(node: NodeName): Promise<void> {
    this.proxy?.forget(node);
    await this.#disks.get(node)?.close();
    await super.remove(node);
  }

  override async destroy(): Promise<readonly string[]> {
    await super.destroy();
    await Promise.all([...this.#disks.values()].map((disk) => disk.close()));
    this.proxy?.close();
    return [];
  }

  /** Makes a port reachable from outside the namespaces, through a Unix socket. */
  async #expose(node: NodeName, port: number): Promise<void> {
    const { host } = this.#placements.get(node) as Placement;
    const server = createServer({ noDelay: true }, (socket) => forward(socket, [{ host, port }]));
    await once(server.listen(FILES.forward(this.#config.dir, node, port)), 'listening');
  }
}
