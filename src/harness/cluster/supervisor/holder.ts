/**
 * The supervisor of a cluster: a detached process that owns all of the cluster's resources and serves commands on a
 * control socket. When it exits, nothing of the cluster remains.
 */
import { createServer, type Server } from 'node:net';
import type { NodeName, NodeStatus } from '../../../base/operation.ts';
import { UserError } from '../../../base/user-error.ts';
import { FaultEngine } from '../../nemesis/engine.ts';
import type { NodeInfo, Target } from '../../target.ts';
import { type Answers, handlerOf, Rpc } from '../control/rpc.ts';
import type { Testbed, TestbedConfig, Programs } from '../testbed/testbed.ts';
import { portsInAll } from '../testbed/named-ports.ts';
import { makeDockerTestbed } from '../docker/docker-testbed.ts';
import { makeTestbed } from '../testbed/make-testbed.ts';
import type { Exit } from '../testbed/node-handle.ts';
import { RemoteTestbed } from '../testbed/remote-testbed.ts';
import { removeClusterDirectory } from '../state/data-directory.ts';
import { FILES } from '../state/state-folder.ts';
import { nameOfSpec, targetOfSpec } from '../../target/target-of-spec.ts';
import { freePortsAgain, takePorts, type TakenPorts } from './client-ports.ts';
import { ClusterNodes } from './cluster-nodes.ts';
import { clusterPlace } from './cluster-place.ts';
import { Guardian } from './guardian.ts';
import {
  type ControlCalls,
  type Description,
  hasDoors,
  type HolderConfig,
} from './holder-config.ts';
import { ProgramFaults } from './program-faults.ts';
import { StandingFaults } from './standing-faults.ts';

const STATUS_WITHIN_MS = 200;

export class Holder {
  readonly #config: HolderConfig;
  readonly #guardian = new Guardian();
  readonly #startedAt = Date.now();
  readonly #servers: Server[] = [];
  readonly #listeners = new Set<Rpc>();
  readonly #stopping = new AbortController();
  #testbed: Testbed | undefined;
  #nodes: ClusterNodes | undefined;
  readonly #programFaults: ProgramFaults;
  readonly #faults: StandingFaults;
  #target: Promise<Target> | undefined;
  #ports: TakenPorts | undefined;
  #kept = false;
  #stopped: Promise<readonly string[]> | undefined;

  constructor(config: HolderConfig) {
    this.#config = config;
    this.#programFaults = new ProgramFaults({
      target: () => this.#makeTarget(),
      infos: () => this.#nodes?.infos ?? [],
      down: (node) => this.#isDown(node),
      keptDown: (node) => engine.keepsDown(node),
      restart: (node) => this.#members().restart(node),
      signal: this.#stopping.signal,
    });
    const engine = new FaultEngine(
      clusterPlace({
        target: () => this.#makeTarget(),
        testbed: () => this.#running(),
        nodes: () => this.#members(),
        statuses: () => this.#statuses(),
        programs: this.#programFaults,
        signal: this.#stopping.signal,
      }),
    );
    this.#faults = new StandingFaults(engine, FILES.faults(config.dir), this.#stopping.signal);
  }

  /** Whether the cluster outlives the process that started it. */
  get kept(): boolean {
    return this.#kept;
  }

  /** Opens the control socket. */
  async listen(): Promise<void> {
    const server = createServer((socket) => {
      const rpc: Rpc = new Rpc(socket, socket, (op, args) => answer(op, args));
      const answer = handlerOf('the supervisor', this.#answers(rpc));
      void rpc.closed.then(() => {
        this.#listeners.delete(rpc);
        this.#faults.runGone(rpc).catch(() => {});
      });
    });
    this.#servers.push(server);
    await new Promise<void>((resolve, reject) => {
      server.once('error', reject);
      server.listen(FILES.control(this.#config.dir), resolve);
    });
  }

  /**
   * Stops the cluster, removes its directory and returns whatever could not be removed. It is safe to call this more
   * than once.
   */
  stop(): Promise<readonly string[]> {
    this.#stopped ??= this.#stop();
    return this.#stopped;
  }

  async #stop(): Promise<readonly string[]> {
    this.#stopping.abort();
    const left = [...((await this.#testbed?.stop()) ?? [])];
    this.#guardian.close();
    for (const server of this.#servers) server.close();
    this.#nodes?.close();
    try {
      removeClusterDirectory(this.#config.dir);
    } catch (error) {
      left.push(`${this.#config.dir}: ${(error as Error).message}`);
    }
    return left;
  }

  #answers(from: Rpc): Answers<ControlCalls> {
    return {
      describe: () => this.#describe(),
      prepare: () => this.#prepare(),
      start: ({ programs }) => this.#start(programs),
      keep: () => void (this.#kept = true),
      inject: ({ fault }) => {
        this.#running();
        return this.#faults.inject(fault, from);
      },
      undo: ({ id }) => this.#faults.undo(id),
      restart: ({ node }) => this.#members().restart(node),
      add: async () => this.#members().add(await this.#makeTarget()),
      remove: ({ node }) => this.#members().remove(node),
      retire: ({ node }) => this.#members().retire(node),
      wipe: ({ node }) => this.#members().wipe(node),
      refound: () => this.#refound(),
      events: () => void this.#listeners.add(from),
      down: () => this.#down(),
    };
  }

  #running(): Testbed {
    if (this.#testbed === undefined || this.#stopped !== undefined)
      throw new Error(`cluster ${this.#config.name} is not up`);
    return this.#testbed;
  }

  #members(): ClusterNodes {
    this.#running();
    return this.#nodes as ClusterNodes;
  }

  /** Loads the cluster's target, with the secret that is needed to start more nodes. */
  #makeTarget(): Promise<Target> {
    const { target: spec, secret } = this.#config;
    this.#target ??= targetOfSpec(spec, secret).then((target) => {
      if (target !== undefined) return target;
      throw new UserError(
        `the cluster's supervisor cannot reload the target ${nameOfSpec(spec)}.`,
        'Define the target in its own file and pass that file (--target ./target.ts).',
      );
    });
    return this.#target;
  }

  async #refound(): Promise<readonly NodeInfo[]> {
    const nodes = this.#members();
    // The target is loaded without the old secret, so that leftovers of the old cluster cannot join the new one.
    const target = await targetOfSpec(this.#config.target);
    if (target === undefined) await this.#makeTarget();
    this.#target = Promise.resolve(target as Target);
    return nodes.refound(target as Target);
  }

  async #describe(): Promise<Description> {
    const { name, runtime, links, target, capabilities, dir, logDir } = this.#config;
    const states = new Map((await this.#testbed?.nodes())?.map((node) => [node.node, node]));
    return {
      name,
      runtime,
      links,
      target,
      capabilities,
      dir,
      logDir,
      pid: process.pid,
      startedAt: this.#startedAt,
      kept: this.#kept,
      basePort: this.#ports?.base ?? 0,
      nodes: (this.#nodes?.infos ?? []).map((node) => ({
        ...node,
        ...(states.get(node.name) ?? { node: node.name, state: 'down', pid: null, starts: 0 }),
      })),
      founders: this.#nodes?.founders ?? this.#config.nodes,
      left: this.#nodes?.left ?? [],
      faults: this.#faults.list,
    };
  }

  async #prepare(): Promise<readonly NodeInfo[]> {
    if (this.#testbed !== undefined) throw new Error('the network has already been created');
    const { secret: _, ...config } = this.#config;
    const count = portsInAll(config.nodes.length, config.ports);
    this.#ports = await takePorts(config.basePort ?? undefined, count, config.skipBlocks);
    const { base, guard } = this.#ports;
    if (guard !== undefined) this.#servers.push(guard);
    const clientPorts = config.nodes.map((_node, i) => base + 1 + i);
    const testbed = await this.#makeTestbed({ ...config, clientPorts });
    testbed.onExit = (exit) => {
      this.#programFaults.exited(exit.node);
      this.#tell(exit);
    };
    testbed.onRestart = (node) => void this.#programFaults.restarted(node).catch(() => {});
    const members = new ClusterNodes(this.#config, testbed, this.#ports);
    this.#nodes = members;
    members.prepared(await testbed.prepare(), hasDoors(this.#config) ? this.#ports.servers : []);
    return members.infos;
  }

  async #makeTestbed(config: TestbedConfig): Promise<Testbed> {
    const group = this.#guardian.group;
    const { docker, privilege } = this.#config;
    if (docker !== undefined) return (this.#testbed = makeDockerTestbed(config, docker, group));
    if (config.runtime === 'process' || config.hosts !== undefined)
      return (this.#testbed = await makeTestbed(config, group));
    const testbed = new RemoteTestbed(config, privilege, group);
    testbed.onLost = (why) => {
      process.stderr.write(`${why}\n`);
      void this.stop().then(() => process.exit(1));
    };
    return (this.#testbed = testbed);
  }

  async #start(programs: Readonly<Record<NodeName, Programs>>): Promise<void> {
    const testbed = this.#running();
    // Plain processes bind these ports themselves.
    if (!hasDoors(this.#config) && this.#ports !== undefined) await freePortsAgain(this.#ports);
    await Promise.all(
      this.#members().infos.map(({ name }) => {
        const program = programs[name];
        if (program === undefined) throw new Error(`no program for ${name}`);
        return testbed.start(name, program);
      }),
    );
  }

  async #isDown(node: NodeName): Promise<boolean> {
    const states = await this.#running().nodes();
    return states.some((each) => each.node === node && each.state === 'down');
  }

  /** Returns the statuses of the nodes that respond, or undefined if the target does not report any. */
  async #statuses(): Promise<readonly NodeStatus[] | undefined> {
    const target = await this.#makeTarget().catch(() => undefined);
    if (target?.status === undefined) return undefined;
    const asked = this.#members().infos.map(async (info) =>
      target.status?.(info, AbortSignal.timeout(STATUS_WITHIN_MS)).catch(() => undefined),
    );
    return (await Promise.all(asked)).filter((status) => status !== undefined);
  }

  async #down(): Promise<{ left: readonly string[] }> {
    const left = await this.stop();
    // The exit is delayed so that the response is sent first.
    setTimeout(() => process.exit(0), 20);
    return { left };
  }

  #tell(exit: Exit): void {
    for (const rpc of this.#listeners) rpc.emit({ type: 'exit', ...exit });
  }
}
