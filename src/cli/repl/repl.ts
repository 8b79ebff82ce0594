/** The prompt on a running cluster: node:readline on a terminal, plain lines from a pipe. */
import { spawn, type ChildProcess } from 'node:child_process';
import { join } from 'node:path';
import { createInterface, type Interface } from 'node:readline';
import type { NetConnectOpts } from 'node:net';
import type { Readable, Writable } from 'node:stream';
import type { NodeName } from '../../base/operation.ts';
import { UserError } from '../../base/user-error.ts';
import type { Description } from '../../harness/cluster/supervisor/holder-config.ts';
import { withHolder } from '../../harness/cluster/supervisor/with-holder.ts';
import { stateRoot } from '../../harness/cluster/state/state-folder.ts';
import { RespClient } from '../../harness/target/resp-client.ts';
import { targetOfSpec } from '../../harness/target/target-of-spec.ts';
import { isReplica } from '../../harness/target/target-spec.ts';
import type { Target } from '../../harness/target.ts';
import { loadHistory, saveHistory } from './history-file.ts';
import { type Line, ReplSession, type ReplHost, type Said } from './session.ts';
import { openTargetLine } from './target-line.ts';
import { complete } from './words.ts';

export interface ReplOptions {
  /** Name of the cluster. */
  readonly cluster: string;
  /** The first node to talk to. Default: the first of the cluster. */
  readonly node: NodeName | undefined;
  /** True: nothing is printed; the result has everything. */
  readonly json: boolean;
  readonly input: Readable & { readonly isTTY?: boolean };
  readonly output: Writable & { readonly isTTY?: boolean };
}

export interface ReplResult {
  readonly cluster: string;
  readonly lines: readonly Said[];
  /** False: a line was not understood. */
  readonly understood: boolean;
}

const CONNECT_WITHIN_MS = 1_000;

/** Runs until the input ends or the user quits. Throws a `UserError` if the cluster does not run. */
export async function runRepl(options: ReplOptions): Promise<ReplResult> {
  const cluster = await describe(options.cluster);
  const node = options.node ?? cluster.nodes[0]?.name ?? '';
  if (!cluster.nodes.some(({ name }) => name === node)) {
    const names = cluster.nodes.map(({ name }) => name).join(', ');
    throw new UserError(`the cluster ${cluster.name} has no node ${node}.`, `It has: ${names}.`);
  }
  const host = new ClusterHost(cluster, await foreignTarget(cluster), options);
  const session = new ReplSession(host, node);
  try {
    await (options.input.isTTY && options.output.isTTY && !options.json
      ? onTerminal(session, host, options)
      : onPipe(session, options));
  } finally {
    session.close();
  }
  return { cluster: cluster.name, lines: session.said, understood: !session.confused };
}

function describe(name: string): Promise<Description> {
  return withHolder(name, async (_, description) => description);
}

/** The target whose client the prompt uses; undefined: our own replicas, which it talks to directly. */
async function foreignTarget({ name, target }: Description): Promise<Target | undefined> {
  if (isReplica(target)) return undefined;
  const found = await targetOfSpec(target);
  if (found !== undefined) return found;
  const what = target.kind === 'module' ? target.path : target.name;
  throw new UserError(`the cluster ${name} runs ${what}, which this prompt does not speak to.`);
}

class ClusterHost implements ReplHost {
  readonly #options: ReplOptions;
  readonly #target: Target | undefined;
  #cluster: Description;
  #child: ChildProcess | undefined;

  constructor(cluster: Description, target: Target | undefined, options: ReplOptions) {
    this.#cluster = cluster;
    this.#target = target;
    this.#options = options;
  }

  get nodes(): readonly NodeName[] {
    return this.#cluster.nodes.map(({ name }) => name);
  }

  open(node: NodeName): Promise<Line> {
    const info = this.#cluster.nodes.find(({ name }) => name === node);
    if (info === undefined) return Promise.reject(new Error('no such node'));
    if (this.#target !== undefined) return openTargetLine(this.#target, info);
    const { socket, host, port } = info;
    const address: NetConnectOpts = socket === undefined ? { host, port } : { path: socket };
    return RespClient.open(address, AbortSignal.timeout(CONNECT_WITHIN_MS));
  }

  /** Runs a command of `hermes cluster` as a process that cannot read the lines on our stdin. */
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
    // Nodes may have come or gone. If the cluster is down now, the last known nodes stay.
    this.#cluster = await describe(this.#cluster.name).catch(() => this.#cluster);
  }

  /** Passes Ctrl-C on to a running command. True: there was one. */
  interrupt(): boolean {
    return this.#child?.kill('SIGINT') ?? false;
  }

  out(text: string): void {
    if (!this.#options.json) this.#options.output.write(`${text}\n`);
  }
}

async function onPipe(session: ReplSession, { input }: ReplOptions): Promise<void> {
  for await (const line of createInterface({ input })) {
    if (!(await session.take(line))) return;
  }
}

async function onTerminal(
  session: ReplSession,
  host: ClusterHost,
  { cluster, input, output }: ReplOptions,
): Promise<void> {
  const file = join(stateRoot(), 'repl-history');
  host.out(`cluster ${cluster}, ${host.nodes.length} nodes; help lists the words, quit leaves`);
  const terminal = createInterface({
    input,
    output,
    completer: (typed: string) => complete(typed, host.nodes, session.keys),
    history: loadHistory(file),
    removeHistoryDuplicates: true,
  });
  terminal.on('history', (lines: string[]) => saveHistory(file, lines));
  try {
    await talk(terminal, session, host);
  } finally {
    terminal.close();
  }
}

/** Takes line after line. Ctrl-C drops what was typed or ends a running command; Ctrl-D leaves. */
function talk(terminal: Interface, session: ReplSession, host: ClusterHost): Promise<void> {
  return new Promise((resolve) => {
    // Lines that were pasted or typed ahead wait their turn.
    let busy = 0;
    let left = false;
    let turn = Promise.resolve(true);
    const ask = async (): Promise<void> => {
      terminal.setPrompt(await session.prompt());
      if (busy === 0 && !left) terminal.prompt();
    };
    const take = async (line: string): Promise<boolean> => {
      const more = await session.take(line);
      busy -= 1;
      left = !more;
      if (left) terminal.close();
      else if (busy === 0) await ask();
      return more;
    };
    terminal.on('line', (line) => {
      busy += 1;
      turn = turn.then((more) => more && take(line));
    });
    terminal.on('SIGINT', () => {
      if (busy > 0) {
        host.interrupt();
        return;
      }
      host.out('^C');
      // Ctrl-E and Ctrl-U delete what was typed.
      terminal.write(null, { ctrl: true, name: 'e' });
      terminal.write(null, { ctrl: true, name: 'u' });
    });
    terminal.on('close', () => {
      // So that the shell's prompt is on a new line.
      if (!left) host.out('');
      resolve();
    });
    void ask();
  });
}
