/** The part of a suite that runs in the supervisor of a Compose project, and acts on its containers. */
import type { Readable, Writable } from 'node:stream';
import { setTimeout as sleep } from 'node:timers/promises';
import { redactLog } from '../../base/secrets.ts';
import type { Project, Service } from '../../cluster/compose/project.ts';
import { createRemote, type Remote, Rpc } from '../../cluster/control/rpc.ts';
import type { Container } from '../../cluster/docker/container.ts';
import { guardExec } from '../../cluster/docker/container-commands.ts';
import { confine } from '../../cluster/docker/container-flags.ts';
import { FILE_CAPABILITIES } from '../../cluster/docker/disk-flags.ts';
import { INSIDE } from '../../cluster/docker/inside-paths.ts';
import { labelFlags } from '../../cluster/docker/labels.ts';
import { observeChild } from '../../cluster/observe-child.ts';
import { listTemplateFiles, type TemplateFile } from './template-files.ts';
import {
  LIBRARY_PATH,
  listCommandVariables,
  SERVICE_VARIABLES,
  SUITE_DIRECTORY,
} from './suite-files.ts';
import { type SuiteVolume, VOLUME } from './suite-volume.ts';
import type { Companion, CompanionOptions } from '../../cluster/compose/companion.ts';

export interface Exit {
  /** A text such as `exit 1`. */
  readonly status: string;
  readonly output: string;
  /** Whether the container was paused, killed or down at any time while the command ran. */
  readonly wasDisturbed: boolean;
}

/** These allow a process to read the environment of any user's processes, and to signal them. */
const KILL_CAPABILITIES = ['SYS_PTRACE', 'DAC_OVERRIDE', 'KILL'];
const HELPER_FLAGS = ['--network', 'none', '--log-driver', 'none', '--user', '0:0'];
/** The engine reports the status 137 of a command before the exit of its container. */
const EXIT_DELAY_MS = 2000;
const TIMEOUT_MS = 60_000;

export default class SuiteHost implements Companion {
  readonly volume: Remote<SuiteVolume> = createRemote(() => this.#rpc as Rpc);
  readonly #options: CompanionOptions;
  #rpc: Rpc | undefined;
  /** The mount point of the volume on the engine's host. */
  #root = '';

  constructor(options: CompanionOptions) {
    this.#options = options;
  }

  async createContainers(
    copy: Project,
    create: (adapted: Project) => Promise<void>,
  ): Promise<void> {
    await this.#createVolume(`${this.#options.name}-hermes-suite`);
    await create(this.#mountInto(copy));
    // The architectures are known only now, because Compose may have had to pull the images.
    const others = await this.#listOtherArchitectures();
    if (others.length > 0) await create(this.#mountInto(copy, others));
  }

  async #createVolume(name: string): Promise<void> {
    const { engine, labels, containers, seed, spawn } = this.#options;
    await engine.step('create a volume', ['volume', 'create', ...labelFlags(labels), name]);
    const inspect = ['volume', 'inspect', '--format', '{{.Mountpoint}}', name];
    this.#root = (await engine.step('inspect a volume', inspect)).trim();
    const flags = ['--interactive', '--volume', `${name}:${VOLUME.root}`];
    const agent = spawn(this.#helper('agent', FILE_CAPABILITIES, flags));
    const { ended, output } = observeChild(agent);
    this.#rpc = new Rpc(agent.stdout as Readable, agent.stdin as Writable);
    await this.volume.prepare([...containers.keys()], seed).catch(async (error: Error) => {
      agent.stdin?.end();
      await ended;
      throw new Error(`cannot prepare the files of the suite: ${output() || error.message}`);
    });
  }

  /** Gives each service its directory, the SDKs' variables and, unless it is listed, the library. */
  #mountInto(copy: Project, withoutLibrary: readonly string[] = []): Project {
    const bind = (path: string, target: string, isReadOnly: boolean) => ({
      type: 'bind',
      source: `${this.#root}/${path}`,
      target,
      read_only: isReadOnly,
    });
    const extend = (name: string, service: Service): Service => ({
      ...service,
      environment: { ...service.environment, ...SERVICE_VARIABLES },
      volumes: [
        ...(service.volumes ?? []).filter(
          ({ target }) => target !== SUITE_DIRECTORY && target !== LIBRARY_PATH,
        ),
        bind(VOLUME.service(name), SUITE_DIRECTORY, false),
        ...(withoutLibrary.includes(name) ? [] : [bind(VOLUME.library, LIBRARY_PATH, true)]),
      ],
    });
    const services = Object.entries(copy.services).map(([name, service]) => [
      name,
      this.#options.containers.has(name) ? extend(name, service) : service,
    ]);
    return { ...copy, services: Object.fromEntries(services) };
  }

  /** Returns the services that cannot load the library. The Go SDK would panic if it found it there. */
  async #listOtherArchitectures(): Promise<string[]> {
    const services = [...this.#options.containers.keys()];
    const images = await this.#inspect('{{.Image}}', services);
    const inspect = ['image', 'inspect', '--format', '{{.Architecture}}', ...images];
    const architectures = (await this.#options.engine.step('inspect images', inspect)).split('\n');
    return services.filter((_, i) => architectures[i] !== 'amd64');
  }

  /** Returns the services whose health check has not succeeded yet, or has failed. */
  async listUnhealthy(services: readonly string[]): Promise<string[]> {
    const states = await this.#inspect('{{json .State}}', services);
    return services.filter((_, i) => /"Status":"(?:starting|unhealthy)"/.test(states[i] ?? ''));
  }

  listFiles(service: string): Promise<TemplateFile[]> {
    return listTemplateFiles(this.#options.spawn, this.#container(service).name);
  }

  /** Runs a command to its end. `id` must be unique in the run. */
  async run(service: string, path: string, id: string): Promise<Exit> {
    const container = this.#container(service);
    await this.volume.openStream(service, id);
    const isUndisturbed = container.watchDisturbances();
    const variables = Object.entries(listCommandVariables(id)).map((entry) => entry.join('='));
    const flags = variables.flatMap((variable) => ['--env', variable]);
    const { engine, spawn } = this.#options;
    const { status, output } = await guardExec(engine, container.name, async () => {
      const client = spawn(['exec', ...flags, container.name, path]);
      const child = observeChild(client, [client.stdout, client.stderr]);
      return { status: (await child.ended) ?? 'no status', output: child.output };
    });
    if (status === 'exit 137' && isUndisturbed()) await sleep(EXIT_DELAY_MS);
    await this.volume.closeStream(service, id);
    return { status, output: redactLog(output()), wasDisturbed: !isUndisturbed() };
  }

  /** Terminates commands from another container, because the service's image may have no shell. */
  async terminate(service: string, ids: readonly string[]): Promise<void> {
    const flags = ['--rm', '--pid', `container:${this.#container(service).name}`];
    const args = [...this.#helper('terminate', KILL_CAPABILITIES, flags), ...ids];
    await this.#options.engine.call(args, { timeoutMs: TIMEOUT_MS });
  }

  #helper(entry: string, capabilities: readonly string[], flags: readonly string[]): string[] {
    const { image, labels } = this.#options;
    const program = [INSIDE.node, image, `${INSIDE.source}/extensions/suite/inside/${entry}.js`];
    const confinement = [...HELPER_FLAGS, ...confine(capabilities, labels)];
    return ['run', ...confinement, ...flags, '--entrypoint', ...program];
  }

  async #inspect(format: string, services: readonly string[]): Promise<string[]> {
    const names = services.map((service) => this.#container(service).name);
    const inspect = ['inspect', '--format', format, ...names];
    return (await this.#options.engine.step('inspect containers', inspect)).trim().split('\n');
  }

  #container(service: string): Container {
    return this.#options.containers.get(service) as Container;
  }
}
