/**
 * What the drivers on a Docker engine share. Each member's container joins the network stack of a sandbox container, as
 * in a Kubernetes pod, so that its address and packet faults survive a kill, and its image needs no tools. Every
 * resource carries the cluster's labels, by which it is removed.
 */
import type { ChildProcess } from 'node:child_process';
import type { Readable, Writable } from 'node:stream';
import { text } from 'node:stream/consumers';
import { aborted } from '../../base/aborted.ts';
import type { NodeName } from '../../base/operation.ts';
import type { DiskRequest, DiskResult } from '../../nemesis/disk-requests.ts';
import type { Counters } from '../../nemesis/fault-site.ts';
import type { ClockErrors } from '../clock/clock-errors.ts';
import type { DiskMode, NodeDisk } from '../disk/node-disk.ts';
import type { DriverConfig, Emit, Signal } from '../driver.ts';
import { sendSignal } from '../local/node-process.ts';
import type { Watchdog } from '../watchdog.ts';
import type { Container, ContainerContext } from './container.ts';
import { setContainerClocks } from './container-clocks.ts';
import { watchContainers } from './container-events.ts';
import { openDiskContainer } from './disk-container.ts';
import type { DataDirectory } from './disk-flags.ts';
import { Engine, type EngineAddress } from './engine.ts';
import { toEngineError } from './engine-errors.ts';
import { startEngineWatchdog } from './engine-watchdog.ts';
import { createLabels, LABEL } from './labels.ts';
import { removeAll, stopAll } from './resources.ts';
import { SandboxChannel } from './sandbox-channel.ts';
import { Tunnel } from './tunnel.ts';
import { guardExec } from './container-commands.ts';

export interface EngineOptions {
  readonly engine: EngineAddress;
  /** The tag of the hermes image. */
  readonly image: string;
}

/** The script that empties the working directory. */
export const ERASE = `for (const name of fs.readdirSync('.')) fs.rmSync(name, { recursive: true })`;

export abstract class EngineDriver<Options extends EngineOptions, C extends Container> {
  protected readonly config: DriverConfig<Options>;
  protected readonly context: ContainerContext;
  protected readonly engine: Engine;
  protected readonly labels: Readonly<Record<string, string>>;
  protected readonly containers = new Map<NodeName, C>();
  protected readonly disks = new Map<NodeName, NodeDisk>();
  protected readonly removing = new AbortController();
  readonly #watchdog: Watchdog;
  readonly #children = new Set<ChildProcess>();
  readonly #channels = new Map<string, SandboxChannel>();
  readonly #pending = new Set<Promise<unknown>>();
  #keepsContainers: boolean;

  /** If it `keepsContainers`, they are only stopped until `discardData` is called, and the next start finds them again. */
  constructor(config: DriverConfig<Options>, emit: Emit, keepsContainers = false) {
    this.config = config;
    this.engine = new Engine(config.options.engine);
    this.context = { engine: this.engine, logDir: config.logDir, emit };
    const { dir, record } = config;
    this.labels = keepsContainers
      ? createLabels(dir, record?.dataId)
      : { ...createLabels(dir), ...(record && { [LABEL.data]: record.dataId }) };
    const id = this.labels[LABEL.id] as string;
    this.#watchdog = startEngineWatchdog(this.engine, id);
    this.#keepsContainers = keepsContainers;
    // Until this supervisor has claimed the cluster, the containers may belong to a concurrent one.
    if (keepsContainers) this.#watchdog.send('done');
    const events = watchContainers(this.engine, id, (event) => {
      for (const each of this.containers.values())
        if (each.name === event.container) each.handleEvent(event);
    });
    this.own(events).once('exit', () =>
      emit({ type: 'lost', reason: 'the connection to the Docker engine was lost' }),
    );
  }

  /** Returns the name of the container that holds a member's network stack. */
  protected abstract sandbox(node: NodeName): string;

  signal(node: NodeName, signal: Signal): Promise<boolean> {
    return this.container(node).signal(signal);
  }

  exec(node: NodeName, argv: readonly string[], input = ''): Promise<string> {
    return this.channel(node).call('run', { argv, input });
  }

  spawn(node: NodeName, argv: readonly string[], group: number): ChildProcess {
    const exec = ['exec', '--interactive', '--user', `0:${group}`, this.sandbox(node)];
    return this.own(this.engine.spawn([...exec, ...argv], ['pipe', 'pipe', 'inherit']));
  }

  execInside(node: NodeName, argv: readonly string[]): Promise<string> {
    const { name } = this.container(node);
    return guardExec(this.engine, name, () => this.engine.call(['exec', name, ...argv]));
  }

  async disk(node: NodeName, request: DiskRequest): Promise<DiskResult> {
    return (await this.disks.get(node)?.request(request)) ?? { counters: {} };
  }

  setClocks(node: NodeName, errors: ClockErrors): Promise<Counters> {
    const helper = { image: this.config.options.image, labels: this.labels };
    return this.track(() =>
      setContainerClocks(this.engine, helper, this.container(node).name, errors),
    );
  }

  discardData(): void {
    this.#keepsContainers = false;
    this.#watchdog.send('remove');
  }

  /** If the engine may still be creating resources for a killed command, the watchdog stays to remove them. */
  async destroy(mayStillCreate = false): Promise<readonly string[]> {
    this.removing.abort();
    // Compose runs as a child of `docker`, so the whole process group is killed.
    for (const { pid } of this.#children) if (pid !== undefined) sendSignal(-pid, 'SIGKILL');
    await Promise.allSettled(this.#pending);
    const label = `${LABEL.id}=${this.labels[LABEL.id]}`;
    const leftovers = this.#keepsContainers
      ? await stopAll(this.engine, label).then(
          () => [],
          ({ message }: Error) => [message],
        )
      : await removeAll(this.engine, label);
    if (leftovers.length > 0 || (mayStillCreate && !this.#keepsContainers)) return leftovers;
    this.#watchdog.send('done');
    await this.#watchdog.close();
    return [];
  }

  protected container(node: NodeName): C {
    const container = this.containers.get(node);
    if (container === undefined) throw new Error(`unknown node ${node}`);
    return container;
  }

  /** Returns the channel to a member's sandbox. Only root has the sandbox's capability to inject packet faults. */
  protected channel(node: NodeName, user: string = '0:0'): SandboxChannel {
    const sandbox = this.sandbox(node);
    const spawn = (args: readonly string[]): ChildProcess => this.own(this.engine.spawn(args));
    const create = (): SandboxChannel => new SandboxChannel(sandbox, user, spawn);
    return this.#channels.getOrInsertComputed(`${sandbox} ${user}`, create);
  }

  /** Runs work that creates resources. The removal waits for it, and rejects later work, whose resources would leak. */
  protected async track<T>(work: () => Promise<T>): Promise<T> {
    this.removing.signal.throwIfAborted();
    if (this.#keepsContainers) this.#watchdog.send('stop');
    const pending = work();
    this.#pending.add(pending);
    return pending.finally(() => this.#pending.delete(pending));
  }

  /** Registers a process that is killed when the removal begins. */
  protected own(child: ChildProcess): ChildProcess {
    this.#children.add(child);
    if (this.removing.signal.aborted) child.kill('SIGKILL');
    return child.once('exit', () => this.#children.delete(child));
  }

  protected async openDisk(
    node: NodeName,
    name: string,
    directories: readonly DataDirectory[],
  ): Promise<void> {
    const {
      options: { image },
      disks,
    } = this.config;
    const spec = { name, image, labels: this.labels, mode: disks as DiskMode, directories };
    const onLost = (reason: string): void => this.context.emit({ type: 'lost', reason });
    this.disks.set(node, await this.track(() => openDiskContainer(this.engine, spec, onLost)));
  }

  /** Connects to a process that runs `inside/tunnel.ts`. */
  protected async openTunnel({ stdin, stdout, stderr }: ChildProcess): Promise<Tunnel> {
    const { signal } = this.removing;
    signal.throwIfAborted();
    const errors = text(stderr as Readable);
    const tunnel = new Tunnel(stdout as Readable, stdin as Writable);
    // The removal kills the process and waits for this call, but the session does not always notice that.
    await Promise.race([tunnel.opened(), aborted(signal)]).catch(async (error: Error) => {
      stdin?.end();
      signal.throwIfAborted();
      throw toEngineError('run the gateway for clients', await errors, error);
    });
    return tunnel;
  }
}
