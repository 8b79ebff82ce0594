/** Runs the REPL on a running cluster, with node:readline on a terminal and plain lines from a pipe. */
import { spawn, type ChildProcess } from 'node:child_process';
import { join } from 'node:path';
import { createInterface, type Interface } from 'node:readline';
import type { NetConnectOpts } from 'node:net';
import type { Readable, Writable } from 'node:stream';
import type { NodeName } from '../../base/operation.ts';
import { UserError } from '../../base/user-error.ts';
import type { ClusterDescription } from '../../cluster/supervisor/supervisor-config.ts';
import { withSupervisor } from '../../cluster/supervisor/with-supervisor.ts';
import { stateRoot } from '../../cluster/state/state-directory.ts';
import { disableOrder } from '../../kv/resp/disable-order.ts';
import { RespClient } from '../../cluster/target/resp-client.ts';
import { restoreTarget } from '../../cluster/target/restore-target.ts';
import { isReplica } from '../../cluster/target/target-spec.ts';
import type { Target } from '../../cluster/target.ts';
import { loadHistory, saveHistory } from './history-file.ts';
import {
  type ReplConnection,
  ReplSession,
  type ReplHost,
  type TranscriptEntry,
} from './session.ts';
import { openTargetConnection } from './target-connection.ts';
import { complete } from './commands.ts';

export interface ReplOptions {
  readonly cluster: string;
  /** The node to connect to first. The default is the cluster's first node. */
  readonly node: NodeName | undefined;
  /** Whether to suppress text output, because the JSON result contains the whole transcript. */
  readonly json: boolean;
  readonly input: Readable & { readonly isTTY?: boolean };
  readonly output: Writable & { readonly isTTY?: boolean };
}

export interface ReplResult {
  readonly cluster: string;
  readonly lines: readonly TranscriptEntry[];
  /** Whether every line was a valid command. */
  readonly understood: boolean;
}

const CONNECT_TIMEOUT_MS = 1_000;

/** Runs until the input ends or the user quits. Throws a `UserError` if the cluster is not running. */
export async function runRepl(options: ReplOptions): Promise<ReplResult> {
  const cluster = await describe(options.cluster);
  const node = options.node ?? cluster.nodes[0]?.name ?? '';
  if (!cluster.nodes.some(({ name }) => name === node)) {
    const names = cluster.nodes.map(({ name }) => name).join(', ');
    throw new UserError(
      `the cluster ${cluster.name} has no node ${node}.`,
      `Its nodes are ${names}.`,
    );
  }
  const host = new ClusterHost(cluster, await externalTarget(cluster), options);
  const session = new ReplSession(host, node);
  try {
    await (options.input.isTTY && options.output.isTTY && !options.json
      ? runOnTerminal(session, host, options)
      : runOnPipe(session, options));
  } finally {
    session.close();
  }
  return { cluster: cluster.name, lines: session.transcript, understood: !session.hadInvalidLine };
}

function describe(name: string): Promise<ClusterDescription> {
  return withSupervisor(name, async (_, description) => description);
}

/** Returns the target whose client the REPL uses, or undefined for the built-in store, which it addresses over RESP. */
async function externalTarget({ name, target }: ClusterDescription): Promise<Target | undefined> {
  if (isReplica(target)) return undefined;
  const restoredTarget = await restoreTarget(target);
  if (restoredTarget !== undefined) return restoredTarget;
  const targetName = target.kind === 'module' ? target.path : target.name;
  throw new UserError(`the cluster ${name} runs ${targetName}, which the REPL has no client for.`);
}

class ClusterHost implements ReplHost {
  readonly #options: ReplOptions;
  readonly #target: Target | undefined;
  #cluster: ClusterDescription;
  #child: ChildProcess | undefined;

  constructor(cluster: ClusterDescription, target: Target | undefined, options: ReplOptions) {
    this.#cluster = cluster;
    this.#target = target;
    this.#options = options;
  }

  get nodes(): readonly NodeName[] {
    return this.#cluster.nodes.map(({ name }) => name);
  }

  open(node: NodeName): Promise<ReplConnection> {
    const info = this.#cluster.nodes.find(({ name }) => name === node);
    if (info === undefined) return Promise.reject(new Error('no such node'));
    if (this.#target !== undefined) return openTargetConnection(this.#target, info);
    const { socket, host, port } = info;
    const address: NetConnectOpts = socket === undefined ? { host, port } : { path: socket };
    return RespClient.open(address, AbortSignal.timeout(CONNECT_TIMEOUT_MS)).then(disableOrder);
  }

  /** Runs a `hermes cluster` subcommand in a child process that cannot consume our standard input. */
  async cluster(words: readonly string[]): Promise<void> {
    const [script = ''] = process.argv.slice(1);
    const args = [...process.execArgv, script, 'cluster', ...words, '--name', this.#cluster.name];
    const stdout = this.#options.json ? 'ignore' : 'inherit';
    const child = spawn(process.execPath, args, { stdio: ['ignore', stdout, 'inherit'] });
    this.#child = child;
    await new Promise<void>((resolve, reject) => {
      child.on('error', reject);
      child.on('close', () => resolve());
    });
    this.#child = undefined;
    // The membership may have changed. If the cluster has stopped, the last known nodes are kept.
    this.#cluster = await describe(this.#cluster.name).catch(() => this.#cluster);
  }

  /** Forwards Ctrl-C to a running subcommand, and returns whether there was one. */
  interrupt(): boolean {
    return this.#child?.kill('SIGINT') ?? false;
  }

  out(text: string): void {
    if (!this.#options.json) this.#options.output.write(`${text}\n`);
  }
}

async function runOnPipe(session: ReplSession, { input }: ReplOptions): Promise<void> {
  for await (const line of createInterface({ input })) {
    if (!(await session.execute(line))) return;
  }
}

async function runOnTerminal(
  session: ReplSession,
  host: ClusterHost,
  { cluster, input, output }: ReplOptions,
): Promise<void> {
  const file = join(stateRoot(), 'repl-history');
  host.out(
    `cluster ${cluster}, ${host.nodes.length} nodes; type help for a list of commands, or quit to exit`,
  );
  const terminal = createInterface({
    input,
    output,
    completer: (typed: string) => complete(typed, host.nodes, session.keys),
    history: loadHistory(file),
    removeHistoryDuplicates: true,
  });
  terminal.on('history', (lines: string[]) => saveHistory(file, lines));
  try {
    await readLines(terminal, session, host);
  } finally {
    terminal.close();
  }
}

/** Executes lines until Ctrl-D. Ctrl-C discards the current line or stops a running command. */
function readLines(terminal: Interface, session: ReplSession, host: ClusterHost): Promise<void> {
  return new Promise((resolve) => {
    // This counts the lines that are queued or running, since input may be pasted or typed ahead.
    let pendingLines = 0;
    let exited = false;
    let queue = Promise.resolve(true);
    const showPrompt = async (): Promise<void> => {
      terminal.setPrompt(await session.prompt());
      if (pendingLines === 0 && !exited) terminal.prompt();
    };
    const execute = async (line: string): Promise<boolean> => {
      const shouldContinue = await session.execute(line);
      pendingLines -= 1;
      exited = !shouldContinue;
      if (exited) terminal.close();
      else if (pendingLines === 0) await showPrompt();
      return shouldContinue;
    };
    terminal.on('line', (line) => {
      pendingLines += 1;
      queue = queue.then((shouldContinue) => shouldContinue && execute(line));
    });
    terminal.on('SIGINT', () => {
      if (pendingLines > 0) {
        host.interrupt();
        return;
      }
      host.out('^C');
      // Ctrl-E followed by Ctrl-U clears the line.
      terminal.write(null, { ctrl: true, name: 'e' });
      terminal.write(null, { ctrl: true, name: 'u' });
    });
    terminal.on('close', () => {
      // The shell's prompt should start on a new line.
      if (!exited) host.out('');
      resolve();
    });
    void showPrompt();
  });
}
