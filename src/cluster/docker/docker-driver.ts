/**
 * The driver of the Docker runtime. Each member has a sandbox with a fixed address and a data volume, and a container
 * for its program. The hub is the container that runs the link proxies, and it has one extra address per member.
 */
import type { ChildProcess } from 'node:child_process';
import type { Socket } from 'node:net';
import type { Readable, Writable } from 'node:stream';
import { given } from '../../base/given.ts';
import { isSecretName } from '../../base/secret-rules.ts';
import type { NodeName } from '../../base/operation.ts';
import { createRemote, Rpc } from '../control/rpc.ts';
import type {
  Address,
  Command,
  Driver,
  DriverConfig,
  Emit,
  MemberSpec,
  Placement,
} from '../driver.ts';
import { PEER_PORT } from '../ports.ts';
import { type ClientRoute, directRoute } from './client-route.ts';
import { type ContainerSpec, createFlags, programFlags } from './container-flags.ts';
import { createNetwork, type Network } from './create-network.ts';
import { ERASE, EngineDriver, type EngineOptions } from './engine-driver.ts';
import { SOURCE } from './image/program-files.ts';
import { INSIDE, insideCommand, insideEntry, LAUNCHER } from './inside-paths.ts';
import type { Hub } from './inside/hub.ts';
import type { Launch } from './inside/launch.ts';
import { reclaimVolumes } from './kept-volumes.ts';
import { createLabels, LABEL } from './labels.ts';
import { NodeContainer } from './node-container.ts';
import { removeAll } from './resources.ts';

export interface DockerOptions extends EngineOptions {
  /** The image of an external system. It is omitted for the built-in store. */
  readonly system?: string | undefined;
  /** The CPU limit of each node, if any. */
  readonly cpus?: number;
  /** The memory limit of each node, if any, in Docker's notation (`256m`). */
  readonly memory?: string;
}

/** The owner of the nodes' data, which the root user in a sandbox has no capability to read. */
const NODE_USER = '65534:65534';

export default function createDriver(config: DriverConfig<DockerOptions>, emit: Emit): Driver {
  return new DockerDriver(config, emit);
}

class DockerDriver extends EngineDriver<DockerOptions, NodeContainer> implements Driver {
  readonly proxy = createRemote<Hub>(() => this.#hub as Rpc);
  /** The flags with which each member's container was last created. */
  readonly #createdWith = new Map<NodeName, string>();
  #network: Network | undefined;
  #route: ClientRoute | undefined;
  #hub: Rpc | undefined;
  readonly #volumeLabels = createLabels(
    this.config.dir,
    this.config.record?.dataId ?? this.labels[LABEL.id],
  );
  #discardsData = false;

  async create(members: readonly MemberSpec[]): Promise<readonly Placement[]> {
    const isFirst = this.#network === undefined;
    const { dir, record, detached } = this.config;
    if (isFirst && record?.state !== undefined)
      await reclaimVolumes(this.engine, record.dataId, dir);
    const options = { near: members[0]?.previous?.host, isPrivate: detached };
    this.#network ??= await this.track(() => createNetwork(this.engine, this.labels, options));
    const { subnet } = this.#network;
    const nodes = members.map(({ node }) => node);
    await Promise.all([
      isFirst && this.#openRoute(),
      this.config.links === 'proxy' && this.#extendHub(nodes),
      ...nodes.map((node) => this.#createSandbox(node)),
    ]);
    return nodes.map((node) => ({
      node,
      host: subnet.node(node),
      peerPort: PEER_PORT,
      addresses: subnet.addresses(node),
      dataDir: INSIDE.data,
    }));
  }

  async link(from: NodeName, to: NodeName, port = 0): Promise<Address> {
    const { subnet } = this.#network as Network;
    const route = { host: subnet.node(to), port: PEER_PORT, source: subnet.proxy(from) };
    return {
      host: subnet.proxy(to),
      port: await this.proxy.listen(from, to, subnet.proxy(to), route, port),
    };
  }

  /** The container is recreated only if its image or command line has changed. The sandbox preserves the data. */
  async start(node: NodeName, requested: Command, again = requested): Promise<void> {
    const { image, system, cpus, memory } = this.config.options;
    const container = this.container(node);
    const { name } = container;
    const adapt = system === undefined ? throughLauncher : (program: Command): Command => program;
    const labels = { ...this.labels, [LABEL.node]: node };
    const spec = {
      name,
      labels,
      image: requested.image ?? system ?? image,
      sandbox: this.sandbox(node),
      cpus,
      memory,
    };
    const flags = programFlags(spec, adapt(requested));
    if (this.#createdWith.get(node) !== JSON.stringify(flags)) {
      if (this.#createdWith.delete(node))
        await this.engine.call(['rm', '--force', '--volumes', name]);
      const secrets = Object.entries({ ...requested.env }).filter(([key]) => isSecretName(key));
      const env = Object.fromEntries(secrets);
      await this.track(() => this.engine.step(`create the container of ${node}`, flags, { env }));
      this.#createdWith.set(node, JSON.stringify(flags));
    }
    await container.start(adapt(requested), adapt(again));
  }

  forward(client: Socket, node: NodeName, port: number): void {
    this.#route?.forward(client, { host: (this.#network as Network).subnet.node(node), port });
  }

  awaitWrite(node: NodeName): Promise<boolean> {
    return this.channel(node, NODE_USER).call('awaitWrite', { directory: INSIDE.data });
  }

  async fetchData(node: NodeName, directory: string): Promise<void> {
    const copy = ['cp', `${this.sandbox(node)}:${INSIDE.data}/.`, directory];
    await this.engine.step(`copy the data of ${node}`, copy, { timeoutMs: 0 });
  }

  async erase(node: NodeName): Promise<void> {
    const exec = ['exec', '--user', NODE_USER, '--workdir', INSIDE.data, this.sandbox(node)];
    await this.engine.step(`erase the data of ${node}`, [...exec, INSIDE.node, '-e', ERASE]);
  }

  /** Errors are ignored, because a resource may not exist. The removal of the cluster tries again. */
  async remove(node: NodeName): Promise<void> {
    const name = this.#name(node);
    this.containers.delete(node);
    await this.proxy.forget(node).catch(() => {});
    await this.disks.get(node)?.close();
    await this.engine
      .call(['rm', '--force', '--volumes', name, this.sandbox(node)])
      .catch(() => {});
    await this.engine.call(['volume', 'rm', '--force', this.#volume(node)]).catch(() => {});
  }

  override discardData(): void {
    this.#discardsData = true;
  }

  override async destroy(): Promise<readonly string[]> {
    // A graceful exit lets a replica finish its trace. The removal kills whatever remains.
    await Promise.allSettled([...this.containers.values()].map((each) => each.signal('stop')));
    const leftovers = await super.destroy();
    const { record } = this.config;
    if (record === undefined || !this.#discardsData) return leftovers;
    return [...leftovers, ...(await removeAll(this.engine, `${LABEL.id}=${record.dataId}`))];
  }

  protected sandbox(node: NodeName): string {
    return this.#name(`${node}-sandbox`);
  }

  /** The name includes the id, because a stopped cluster's volumes must not be mounted by another of the same name. */
  #volume(node: NodeName): string {
    return `hermes-${this.labels[LABEL.cluster]}-${node}-${this.#volumeLabels[LABEL.id]}`;
  }

  /** Returns the name of a container. */
  #name(suffix: string): string {
    return `${this.#network?.name}-${suffix}`;
  }

  async #createSandbox(node: NodeName): Promise<void> {
    const volume = this.#volume(node);
    const address = (this.#network as Network).subnet.node(node);
    await this.#createHelper(`${node}-sandbox`, {
      role: 'network',
      address,
      volume: { name: volume, labels: this.#volumeLabels },
    });
    await this.track(() =>
      this.engine.step(`start the sandbox of ${node}`, ['start', this.sandbox(node)]),
    );
    this.containers.set(node, new NodeContainer(this.context, node, this.#name(node)));
    this.channel(node).prepare();
    if (this.config.watchesWrites) this.channel(node, NODE_USER).prepare();
    if (this.config.disks === undefined) return;
    const inspect = ['volume', 'inspect', '--format', '{{.Mountpoint}}', volume];
    const path = (await this.engine.step(`inspect the volume of ${node}`, inspect)).trim();
    await this.openDisk(node, this.#name(`${node}-disk`), [{ volume: path, path }]);
  }

  async #extendHub(nodes: readonly NodeName[]): Promise<void> {
    if (this.#hub === undefined) {
      const { stdout, stdin, stderr } = await this.#startService(
        'hub',
        this.config.frames === 'replica' ? 'frames' : 'bytes',
      );
      stderr?.pipe(process.stderr);
      this.#hub = new Rpc(stdout as Readable, stdin as Writable);
    }
    const { subnet } = this.#network as Network;
    await Promise.all(nodes.map((node) => this.proxy.addAddress(`${subnet.proxy(node)}/24`)));
  }

  async #openRoute(): Promise<void> {
    const { id, subnet } = this.#network as Network;
    this.#route =
      (await directRoute(id, subnet.gateway)) ??
      (await this.openTunnel(await this.#startService('tunnel')));
  }

  /** Starts `inside/<service>.ts` in its own container. */
  async #startService(service: 'hub' | 'tunnel', ...args: string[]): Promise<ChildProcess> {
    const address = (this.#network as Network).subnet[service];
    await this.#createHelper(service, { role: service === 'hub' ? 'network' : 'tunnel', address });
    const client = this.own(
      this.engine.spawn(['start', '--attach', '--interactive', this.#name(service)]),
    );
    client.stdin?.write(
      launchLine({ command: INSIDE.node, args: [insideEntry(service), ...args] }),
    );
    return client;
  }

  async #createHelper(
    suffix: string,
    spec: Pick<ContainerSpec, 'role' | 'address' | 'volume'>,
  ): Promise<void> {
    const flags = createFlags({
      ...spec,
      name: this.#name(suffix),
      network: (this.#network as Network).name,
      image: this.config.options.image,
      labels: { ...this.labels, [LABEL.node]: suffix },
    });
    await this.track(() => this.engine.step(`create the container ${suffix}`, flags));
  }
}

/** The built-in store receives its command line on stdin, which hides its secret from the engine. */
function throughLauncher({
  command: local,
  args: localArgs,
  env,
  stdin = '',
  appendsTo,
}: Command): Command {
  const [command = '', ...args] = insideCommand([local, ...localArgs], SOURCE, appendsTo);
  const line = launchLine({ command, args, ...given({ env }) });
  return { command: INSIDE.node, args: LAUNCHER, stdin: line + stdin, ...given({ appendsTo }) };
}

function launchLine(launch: Launch): string {
  return `${JSON.stringify(launch)}\n`;
}
