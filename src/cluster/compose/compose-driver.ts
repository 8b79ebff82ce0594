/** The driver that creates, starts and removes the isolated copy of a Compose project (see `isolate.ts`). */
import { once } from 'node:events';
import { mkdirSync } from 'node:fs';
import type { Server } from 'node:http';
import type { Socket } from 'node:net';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import type { Readable } from 'node:stream';
import type { NodeName } from '../../base/operation.ts';
import { UserError } from '../../base/user-error.ts';
import { fetchPlatform } from '../docker/engine.ts';
import { EngineDriver, ERASE } from '../docker/engine-driver.ts';
import { INSIDE, insideEntry } from '../docker/inside-paths.ts';
import { LABEL, labelFlags } from '../docker/labels.ts';
import type { Tunnel } from '../docker/tunnel.ts';
import type { Command, Driver, DriverConfig, Emit, MemberSpec, Placement } from '../driver.ts';
import { PEER_PORT } from '../ports.ts';
import { observeChild } from '../observe-child.ts';
import { removeTree } from '../state/data-directory.ts';
import { FILES } from '../state/state-directory.ts';
import { spawnGroup } from '../watchdog.ts';
import { copyChangedFiles } from './changed-files.ts';
import { engineEnv, omitExcerpt, outputTail } from './compose-command.ts';
import type { ComposeConfig } from './compose-config.ts';
import { type ContainerMount, selectDataDirectories } from './data-directories.ts';
import { createGateway } from './gateway.ts';
import { copyHostFiles, findHostCopy, type HostCopy } from './host-files.ts';
import { GATEWAY, isolate, sandboxName } from './isolate.ts';
import { findNetworkOwner, type Project } from './project.ts';
import { reclaimContainers } from './kept-containers.ts';
import { ServiceContainer } from './service-container.ts';
import { withSetupAccess } from './setup-access.ts';
import { nameAnonymousVolumes, withImage } from './upgrade.ts';
import type { Companion, CompanionOptions } from './companion.ts';

const FAILURE_LINES = 8;
const DOCKER_TIMEOUT_MS = 120_000;

/** Receives each line of a command's stdout. */
type OnLine = (line: string) => void;

export default function createDriver(config: DriverConfig<ComposeConfig>, emit: Emit): Driver {
  return new ComposeDriver(config, emit, config.record !== undefined);
}

class ComposeDriver extends EngineDriver<ComposeConfig, ServiceContainer> implements Driver {
  /** The name of the copy, which is unique on the engine. */
  readonly #name = `hermes-${this.labels[LABEL.id]}`;
  /** The addresses of each sandbox container. */
  readonly #addresses = new Map<string, readonly string[]>();
  /** The services for which `start` has been called. */
  readonly #requested = new Set<NodeName>();
  readonly #recreated = new Set<NodeName>();
  readonly #resumes = this.config.record?.state !== undefined;
  companion: Companion | undefined;
  #copy: Project | undefined;
  #tunnel: Tunnel | undefined;
  #gateway: Server | undefined;
  #opened: Promise<void> | undefined;
  #started: Promise<void> | undefined;

  async create(members: readonly MemberSpec[]): Promise<readonly Placement[]> {
    const { options } = this.config;
    const resumedAt = this.#resumes
      ? await this.track(() =>
          reclaimContainers(this.engine, options.project, this.#name, this.labels),
        )
      : 0;
    for (const service of Object.keys(options.project.services)) {
      const container = new ServiceContainer(
        this.context,
        service,
        this.#container(service),
        options,
      );
      container.skipUntil(resumedAt);
      this.containers.set(service, container);
    }
    await this.track(() => this.#create());
    return members.map(({ node }) => {
      const addresses = this.#addresses.get(this.sandbox(node)) ?? [];
      const networkOwner = findNetworkOwner(options.project, node);
      return {
        node,
        host: addresses[0] ?? '',
        peerPort: PEER_PORT,
        addresses,
        networkOwner,
        dataDir: '',
      };
    });
  }

  /** The first start of any service starts all of them in the order of their dependencies, and runs `--setup`. */
  async start(node: NodeName, program?: Command): Promise<void> {
    if (this.#requested.has(node)) {
      if (program?.image !== undefined)
        await this.track(() => this.#recreate(node, program.image as string));
      return this.container(node).start();
    }
    this.#requested.add(node);
    return (this.#started ??= this.track(() => this.#startProject()));
  }

  /** Gives a stopped service a new container, and empties the volumes that no other service writes to. */
  erase(node: NodeName): Promise<void> {
    return this.track(async () => {
      const mounts = await this.#listMounts([...this.containers.keys()]);
      const others = [...mounts].flatMap(([name, its]) => (name === node ? [] : its));
      const isOwn = ({ Type, RW, Name }: ContainerMount): boolean =>
        Type === 'volume' && RW && !others.some((each) => each.Name === Name && each.RW);
      for (const { Name } of mounts.get(node)?.filter(isOwn) ?? []) {
        const flags = ['--rm', '--network', 'none', '--user', '0:0', ...labelFlags(this.labels)];
        const mount = ['--volume', `${Name}:/volume`, '--workdir', '/volume'];
        const program = ['--entrypoint', INSIDE.node, this.config.options.image, '-e', ERASE];
        await this.engine.step(`erase the data of ${node}`, [
          'run',
          ...flags,
          ...mount,
          ...program,
        ]);
      }
      await this.#replaceContainer(`erase ${node}`, node);
    });
  }

  /** Copies each writable mount to an entry that is named after its path, such as `_var_lib_mysql`, and the other changed files to `container`. */
  async fetchData(node: NodeName, directory: string): Promise<void> {
    // `docker cp` would nest its copy in the one that a failed attempt has left.
    removeTree(directory);
    mkdirSync(directory, { mode: 0o700 });
    const mounts = (await this.#listMounts([node])).get(node) ?? [];
    for (const { Type, RW, Destination = '' } of mounts) {
      if (!RW || Type === 'tmpfs') continue;
      const source = `${this.#container(node)}:${Destination}`;
      const copy = ['cp', source, join(directory, Destination.replaceAll('/', '_'))];
      await this.engine.step(`copy the data of ${node}`, copy, { timeoutMs: 0 });
    }
    await copyChangedFiles(
      this.engine,
      this.#container(node),
      mounts,
      join(directory, 'container'),
    );
  }

  /** Connects to the port that `--address` names, or else to the service's first declared port. */
  forward(client: Socket, node: NodeName): void {
    const { layout, project } = this.config.options;
    const [host] = this.#addresses.get(this.sandbox(node)) ?? [];
    const port =
      layout.endpoints.find(({ name }) => name === node)?.port ??
      project.services[node]?.ports?.[0]?.target;
    if (host === undefined || port === undefined) client.destroy();
    else this.#tunnel?.forward(client, { host, port });
  }

  override destroy(): Promise<readonly string[]> {
    for (const container of this.containers.values()) container.abandon();
    this.#gateway?.close();
    return super.destroy(this.#opened === undefined);
  }

  protected sandbox(service: string): string {
    return this.#container(sandboxName(this.config.options.project, service));
  }

  #container(service: string): string {
    return `${this.#name}-${service}`;
  }

  async #create(): Promise<void> {
    const { project, image, allowOutbound } = this.config.options;
    const platform = await fetchPlatform(this.engine);
    const options = { name: this.#name, labels: this.labels, image, platform, allowOutbound };
    const hostCopy = this.#resumes
      ? await findHostCopy(this.engine, project, this.#name)
      : await copyHostFiles(this.engine, project, options, this.removing.signal);
    this.#copy = isolate(project, { ...options, filesRoot: hostCopy.root });
    if (!this.#resumes) await this.#createContainers();
    await this.#startSandboxes(this.#copy);
    for (const service of this.config.options.layout.aimed) this.channel(service).prepare();
    // No client connects before the services have started, so the gateway opens in the meantime.
    this.#opened = this.track(() => this.#openGateway());
    this.#opened.catch(() => {});
    if (this.config.disks !== undefined) await this.#openDisks(hostCopy);
  }

  /** Without BuildKit, Compose keeps the container of a failed step. It has no labels, so only the output identifies it. */
  async #build(): Promise<void> {
    const containers: string[] = [];
    try {
      await this.#compose('build the images', ['build'], (line) => {
        const [, id] = /^ ---> Running in ([\da-f]{12})$/.exec(line) ?? [];
        if (id !== undefined) containers.push(id);
      });
    } catch (error) {
      // The engine has already removed the containers of the successful steps.
      if (containers.length > 0) await this.engine.cleanUp(['rm', '--volumes', ...containers]);
      throw error;
    }
  }

  async #openGateway(): Promise<void> {
    const exec = [
      'exec',
      '--interactive',
      this.#container(GATEWAY),
      INSIDE.node,
      insideEntry('tunnel'),
    ];
    this.#tunnel = await this.openTunnel(this.own(this.engine.spawn(exec)));
    this.#gateway = createGateway(this.#tunnel);
    await once(this.#gateway.listen(FILES.gateway(this.config.dir)), 'listening');
  }

  async #createContainers(): Promise<void> {
    const { companion, project } = this.config.options;
    if (Object.values(project.services).some(({ build }) => build !== undefined))
      await this.#build();
    const create = (): Promise<void> =>
      this.#compose('create the containers', ['up', '--no-start', '--no-build', '--quiet-pull']);
    await (companion === undefined ? create() : this.#createWithCompanion(companion, create));
    if (!this.config.hasUpgrade) return;
    // The volumes that the images declare are known only now.
    const services = [...this.containers.keys()];
    const named = nameAnonymousVolumes(
      this.#copy as Project,
      await this.#listMounts(services),
      this.labels,
    );
    if (named === undefined) return;
    await this.engine.step('remove containers', [
      'rm',
      '--volumes',
      ...services.map((name) => this.#container(name)),
    ]);
    this.#copy = named;
    await create();
  }

  async #createWithCompanion(url: string, create: () => Promise<void>): Promise<void> {
    const { engine, labels, containers, config } = this;
    const module = (await import(url)) as { default: new (options: CompanionOptions) => Companion };
    this.companion = new module.default({
      engine,
      labels,
      containers,
      name: this.#name,
      image: config.options.image,
      seed: config.seed ?? 0,
      spawn: (args) => this.own(engine.spawn(args)),
    });
    await this.companion.createContainers(this.#copy as Project, (adapted) => {
      this.#copy = adapted;
      return create();
    });
  }

  /** Gives a stopped service a container of another image, with the same volumes and sandbox. */
  async #recreate(node: NodeName, image: string): Promise<void> {
    if (this.#recreated.has(node)) return;
    this.#recreated.add(node);
    if (!(await this.#listMounts([node])).get(node)?.some(({ RW }) => RW))
      this.context.emit({
        type: 'note',
        text: `${node} has no volume, so its upgrade discards its files`,
      });
    this.#copy = withImage(this.#copy as Project, node, image);
    await this.#replaceContainer(`upgrade ${node}`, node);
  }

  #replaceContainer(action: string, node: NodeName): Promise<void> {
    const flags = ['--no-start', '--no-deps', '--no-build', '--force-recreate'];
    return this.#compose(action, ['up', ...flags, node]);
  }

  async #listMounts(services: readonly string[]): Promise<Map<string, ContainerMount[]>> {
    const lines = await this.#inspect('{{json .Mounts}}', services);
    return new Map(services.map((name, i) => [name, JSON.parse(lines[i] as string)]));
  }

  async #startSandboxes({ services }: Project): Promise<void> {
    const names = Object.keys(services).filter((name) => !this.containers.has(name));
    // The sandboxes with fixed addresses start first, so that the engine does not assign those to others.
    const isFixed = (name: string): boolean =>
      Object.values(services[name]?.networks ?? {}).some((each) => each?.ipv4_address);
    const call = { timeoutMs: DOCKER_TIMEOUT_MS, signal: this.removing.signal };
    for (const batch of [names.filter(isFixed), names.filter((name) => !isFixed(name))])
      await Promise.all(
        batch.map((name) =>
          this.engine.step(`start ${name}`, ['start', this.#container(name)], call),
        ),
      );
    const format = '{{.Name}}{{range .NetworkSettings.Networks}} {{.IPAddress}}{{end}}';
    for (const line of await this.#inspect(format, names)) {
      const [name = '', ...addresses] = line.slice(1).split(' ');
      this.#addresses.set(name, addresses);
    }
  }

  async #openDisks(hostCopy: HostCopy): Promise<void> {
    const { layout } = this.config.options;
    // A job may prepare another service's volume, since it has completed before the first fault.
    const nodes = [...this.containers.keys()].filter((name) => !layout.jobs.includes(name));
    const mounts = [...(await this.#listMounts(nodes)).values()];
    const open = async (node: NodeName): Promise<void> => {
      const i = nodes.indexOf(node);
      const directories = selectDataDirectories(
        mounts[i] ?? [],
        mounts.toSpliced(i, 1).flat(),
        hostCopy,
      );
      if (directories.length > 0)
        return this.openDisk(node, this.#container(`hermes-disk-${node}`), directories);
      const text = `${node} has no writable volume of its own, so disk faults, power losses and file damage do not reach its data`;
      this.context.emit({ type: 'note', text });
    };
    await Promise.all(layout.aimed.map(open));
  }

  /** Returns one line for each service. */
  async #inspect(format: string, services: readonly string[]): Promise<string[]> {
    const inspect = [
      'inspect',
      '--format',
      format,
      ...services.map((name) => this.#container(name)),
    ];
    return (await this.engine.step('inspect containers', inspect)).trim().split('\n');
  }

  async #startProject(): Promise<void> {
    const { options, dir } = this.config;
    const up = ['up', '--detach', '--no-recreate', '--no-build'];
    // A job that runs again may fail on the data of its first run, or replace it.
    const isJob = (name: string): boolean => options.layout.jobs.includes(name);
    const services = Object.keys((this.#copy as Project).services).filter((name) => !isJob(name));
    if (this.#resumes) up.push('--no-deps', ...services);
    await this.#compose('start the services', up);
    await this.#opened;
    if (options.setup === undefined) return;
    const argv = ['/bin/sh', '-c', options.setup];
    const failure = await withSetupAccess(
      options,
      this.#tunnel as Tunnel,
      FILES.gateway(dir),
      (variables) => this.#run(argv, '', variables),
    );
    if (failure !== undefined)
      throw new UserError(
        'the --setup command failed.',
        outputTail(failure, FAILURE_LINES) || undefined,
      );
  }

  /** Runs Compose on the copy, which it reads from stdin. */
  async #compose(action: string, args: readonly string[], onLine?: OnLine): Promise<void> {
    const flags = ['--ansi', 'never', '--project-name', this.#name, '--file', '-'];
    const argv = [...this.config.options.command, ...flags, ...args];
    const failure = await this.#run(argv, JSON.stringify(this.#copy), {}, onLine);
    if (failure === undefined) return;
    const reason = outputTail(omitExcerpt(failure), FAILURE_LINES).replaceAll(`${this.#name}-`, '');
    const lines = reason
      .split('\n')
      .filter((line) => !/^ *(?:Container|Network|Volume) /.test(line));
    throw new UserError(
      `Docker Compose could not ${action}: ${lines.at(-1)?.trim()}`,
      (await this.#explain(reason)) || lines.slice(0, -1).join('\n') || undefined,
    );
  }

  async #explain(reason: string): Promise<string | undefined> {
    if (/overlaps/.test(reason))
      return 'The project has fixed addresses, so only one instance can run. Stop the other one.';
    const [, unhealthy] = /container (\S+) is unhealthy/.exec(reason) ?? [];
    if (unhealthy === undefined) return undefined;
    const format = '{{range .State.Health.Log}}exit {{.ExitCode}}: {{.Output}}\n{{end}}';
    const checks = (await this.#inspect(format, [unhealthy]).catch(() => [])).join('\n');
    return `Its last health check ended with ${outputTail(checks.slice(checks.lastIndexOf('\nexit ') + 1), FAILURE_LINES)}`;
  }

  /** Returns the command's output, which may contain secrets, if it fails. */
  async #run(
    argv: readonly string[],
    input: string,
    variables = {},
    onLine?: OnLine,
  ): Promise<string | undefined> {
    this.removing.signal.throwIfAborted();
    const { engine, cwd } = this.config.options;
    const env = { ...engineEnv(engine), ...variables, COMPOSE_PROJECT_NAME: this.#name };
    const child = this.own(spawnGroup(argv, { stdio: 'pipe', env, cwd }));
    const { ended, output } = observeChild(child, [child.stdout, child.stderr]);
    if (onLine) createInterface({ input: child.stdout as Readable }).on('line', onLine);
    child.stdin?.end(input);
    return (await ended) === 'exit 0' ? undefined : output();
  }
}
