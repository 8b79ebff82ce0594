/**
 * Runs members as processes of the machine on which this code runs, either on loopback or each in its own network
 * namespace. Namespaces require that this process was started with `unshareCommand`, and they disappear with it.
 */
import { mkdirSync } from 'node:fs';
import { lstat, readdir, readFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import type { NodeName } from '../../base/operation.ts';
import { UserError } from '../../base/user-error.ts';
import type { Command, Driver, Emit, MemberSpec, Placement, Signal } from '../driver.ts';
import type { Exit } from '../exits/assess-exit.ts';
import { NETNS } from '../netns/addresses.ts';
import {
  addNodes,
  createNetwork,
  getNamespaceFile,
  insideNode,
  removeNode,
} from '../netns/create-network.ts';
import { type IptablesName, netnsSite } from '../netns/site.ts';
import { runTool } from '../netns/tool.ts';
import { prepareMounts } from '../netns/unshare.ts';
import { freePorts, LOOPBACK, PEER_PORT } from '../ports.ts';
import { removeTree } from '../state/data-directory.ts';
import { NodeProcess } from './node-process.ts';
import { parseTcpSockets } from './open-files.ts';

/** How long a member may take to exit gracefully. */
const GRACE_MS = 500;
const SHUTDOWN_MS = 10_000;

export interface MachineOptions {
  /** The parent of the members' data directories. */
  readonly dataRoot: string;
  readonly logDir: string;
  /** The iptables variant that works here. It is set if each member has its own network namespace. */
  readonly iptables: IptablesName | undefined;
}

export class Machine implements Driver {
  protected readonly options: MachineOptions;
  protected readonly emit: Emit;
  protected readonly processes = new Map<NodeName, NodeProcess>();
  #hasBridge = false;
  #destroyed = false;

  constructor(options: MachineOptions, emit: Emit) {
    this.options = options;
    this.emit = emit;
  }

  async create(members: readonly MemberSpec[]): Promise<readonly Placement[]> {
    const nodes = members.map(({ node }) => node);
    const isolated = this.options.iptables !== undefined;
    if (isolated) await this.#createNamespaces(nodes);
    const peerPorts = isolated ? [] : await freePorts(LOOPBACK, nodes.length);
    for (const node of nodes) mkdirSync(this.dataDir(node), { recursive: true, mode: 0o700 });
    return members.map(({ node, previous }, i) => ({
      node,
      host: isolated ? NETNS.node(node) : LOOPBACK,
      peerPort: previous?.peerPort ?? peerPorts[i] ?? PEER_PORT,
      addresses: isolated ? NETNS.addresses(node) : [],
      dataDir: this.dataDir(node),
    }));
  }

  async start(node: NodeName, program: Command): Promise<void> {
    await this.process(node).waitUntilReaped();
    if (this.#destroyed) throw new Error('the cluster is being stopped');
    const argv = [...this.#enter(node), program.command, ...program.args];
    await this.process(node).start(argv, program);
    this.#report(node);
  }

  async signal(node: NodeName, signal: Signal): Promise<boolean> {
    const process = this.process(node);
    let changed: boolean;
    if (signal === 'kill') changed = await process.kill();
    else if (signal === 'stop') changed = await process.stop(GRACE_MS);
    else if (signal === 'shutdown')
      changed = (await process.stop(SHUTDOWN_MS)) && !process.wasForced;
    else changed = await process.hold(signal === 'pause');
    this.#report(node);
    return changed;
  }

  /** It does not connect, because a server may treat an empty connection as an error. Only Linux reveals the answer. */
  async isListening(node: NodeName, port: number): Promise<boolean> {
    const read = (table: string): Promise<string> =>
      readFile(`/proc/${this.process(node).pid}/net/${table}`, 'utf8').catch(() => '');
    const tables = (await read('tcp')) + (await read('tcp6'));
    const sockets = parseTcpSockets(tables);
    return tables === '' || sockets.some((each) => each.isListening && each.localPort === port);
  }

  async exec(node: NodeName, argv: readonly string[], input = ''): Promise<string> {
    const { iptables } = this.options;
    if (iptables === undefined) throw new Error(`${node} has no network namespace of its own`);
    return netnsSite(iptables).run(node, argv, input);
  }

  async erase(node: NodeName): Promise<void> {
    const directory = this.dataDir(node);
    // The node may have removed its directory, or replaced it with a link to one that the run has not created.
    const stats = await lstat(directory).catch(() => undefined);
    if (stats?.isDirectory() !== true) {
      removeTree(directory);
      mkdirSync(directory, { mode: 0o700 });
    }
    // The directory itself stays, because it may be a mount point. rm(1) follows no symbolic links.
    const entries = (await readdir(directory)).map((name) => join(directory, name));
    await runTool(['rm', '-rf', '--', ...entries], { timeoutMs: 0 });
  }

  async remove(node: NodeName): Promise<void> {
    this.processes.delete(node);
    removeTree(this.dataDir(node));
    if (this.options.iptables !== undefined) await removeNode(node);
  }

  async destroy(): Promise<readonly string[]> {
    this.#destroyed = true;
    await Promise.all([...this.processes.keys()].map((node) => this.signal(node, 'stop')));
    return [];
  }

  protected dataDir(node: NodeName): string {
    return join(this.options.dataRoot, node);
  }

  protected process(node: NodeName): NodeProcess {
    const log = join(this.options.logDir, `${node}.log`);
    const namespace = this.options.iptables && getNamespaceFile(node);
    const onExit = (exit: Exit): void => {
      this.#report(node);
      this.emit({ type: 'exit', ...exit });
    };
    return this.processes.getOrInsertComputed(
      node,
      () => new NodeProcess(node, log, onExit, namespace),
    );
  }

  /** Returns the prefix of a member's command line. It execs the program, so the pid is preserved. */
  #enter(node: NodeName): readonly string[] {
    return this.options.iptables === undefined ? [] : insideNode(node);
  }

  #report(node: NodeName): void {
    const { state, pid } = this.process(node);
    this.emit({ type: 'state', node, state, pid });
  }

  async #createNamespaces(nodes: readonly NodeName[]): Promise<void> {
    try {
      if (this.#hasBridge) return await addNodes(nodes);
      this.#hasBridge = true;
      await prepareMounts([dirname(this.options.dataRoot), this.options.logDir]);
      await createNetwork(nodes);
    } catch (error) {
      throw new UserError(
        `could not create the network namespaces: ${(error as Error).message}`,
        'Run hermes doctor to see what is missing.',
      );
    }
  }
}
