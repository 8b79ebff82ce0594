/** All nodes of a test: their programs, started together, told their names, and stopped with all that they started. */
import { join } from 'node:path';
import { cut } from '../../base/cut.ts';
import type { Post } from '../network/network.ts';
import { isClient, readMessage } from '../../harness/wire/node-protocol/message.ts';
import { Connection } from '../clients/connection.ts';
import { NodeProcess } from '../../harness/wire/node-protocol/node-process.ts';

const INIT_MS = 10_000;
/** Letters of a node's line that are shown. */
const LINE_MAX = 200;

export interface NodesOptions {
  readonly names: readonly string[];
  readonly bin: string;
  readonly args: readonly string[];
  readonly logFolder: string;
  readonly network: Post;
  readonly nextName: () => string;
  /** A line of stderr. */
  readonly onLog: (node: string, line: string) => void;
  /** Why what a node wrote is no message, or goes to nobody. Told once for each node. */
  readonly onBroken: (why: string) => void;
  /** A node ended by itself. */
  readonly onExit: (exit: NodeExit) => void;
}

export interface NodeExit {
  readonly node: string;
  readonly how: string;
  /** The last lines of its stdout and stderr. */
  readonly said: readonly string[];
  readonly logged: readonly string[];
}

/** How a node ended, and what it said before. */
export function lastWords({ node, how, logged, said }: NodeExit): string {
  const last = [...logged, ...said].slice(-8).map((line) => `\n  ${cut(line, LINE_MAX)}`);
  return `Node ${node} ended ${how}.${last.length > 0 ? ` Its last lines:${last.join('')}` : ''}`;
}

export class Nodes {
  readonly #o: NodesOptions;
  readonly #processes = new Map<string, NodeProcess>();
  /** Those that have answered `init`. */
  readonly #serving = new WeakSet<NodeProcess>();
  /** Those that wrote what is no message. */
  readonly #broken = new Set<string>();

  constructor(options: NodesOptions) {
    this.#o = options;
  }

  /** All at once; resolves when every one has answered `init`. */
  async start(names: readonly string[]): Promise<void> {
    this.spawn(names);
    await Promise.all(names.map((name) => this.#init(name)));
  }

  /** Starts programs. `told`: somebody else sends them `init`. */
  spawn(names: readonly string[], told = false): void {
    for (const name of names) {
      const process = this.#spawn(name);
      if (told) this.#serving.add(process);
    }
  }

  async kill(names: readonly string[]): Promise<void> {
    await Promise.all(names.map((name) => this.#process(name).stop()));
  }

  pause(names: readonly string[]): void {
    for (const name of names) this.#process(name).signal('SIGSTOP');
  }

  resume(names: readonly string[]): void {
    for (const name of names) this.#process(name).signal('SIGCONT');
  }

  async stop(): Promise<void> {
    await Promise.all([...this.#processes.values()].map((process) => process.stop()));
  }

  #process(name: string): NodeProcess {
    return this.#processes.get(name) as NodeProcess;
  }

  #spawn(name: string): NodeProcess {
    const { bin, args, logFolder, network, onLog, onExit } = this.#o;
    const process: NodeProcess = new NodeProcess({
      bin,
      args,
      logFile: join(logFolder, `${name}.log`),
      onLine: (line) => this.#take(name, line),
      onError: (line) => onLog(name, line),
      onExit: (how) => {
        // Before that whoever waits for `init_ok` says so.
        if (this.#serving.has(process))
          onExit({ node: name, how, said: process.said, logged: process.logged });
        else process.how = how;
      },
    });
    this.#processes.set(name, process);
    network.hold(name);
    network.join(name, ({ id, src, dest, body }) =>
      process.write(JSON.stringify({ id, src, dest, body })),
    );
    return process;
  }

  #take(name: string, line: string): void {
    const message = readMessage(line);
    // Whoever speaks knows his name. Some ask others before they answer `init`.
    if (typeof message !== 'string' && message.src === name) this.#o.network.release(name);
    if (typeof message === 'string')
      this.#complain(name, `${name} printed ${cut(line, LINE_MAX)}: ${message}.`);
    else if (this.#o.network.has(message.dest)) this.#o.network.send(message);
    else if (!isClient(message.dest))
      this.#complain(
        name,
        `${name} wrote to ${JSON.stringify(message.dest)}, and there is nobody of that name.`,
      );
  }

  #complain(node: string, why: string): void {
    if (!this.#broken.has(node)) this.#o.onBroken(why);
    this.#broken.add(node);
  }

  async #init(name: string): Promise<void> {
    const { network, names, nextName } = this.#o;
    const connection = new Connection(network, nextName());
    const fields = { node_id: name, node_ids: names };
    const process = this.#process(name);
    const gone = process.ended.then(() => {
      throw new Error(`it ended ${process.how}`);
    });
    try {
      await Promise.race([
        connection.ask(name, 'init', fields, { type: 'init_ok' }, INIT_MS),
        gone,
      ]);
      gone.catch(() => {});
      this.#serving.add(process);
    } catch (error) {
      throw new InitFailed(name, (error as Error).message, process);
    } finally {
      connection.close();
    }
  }
}

/** A node did not answer `init` as it must. */
export class InitFailed extends Error {
  override name = 'InitFailed';
  /** As Maelstrom ends then. */
  readonly exitCode = 255;

  constructor(node: string, why: string, { said, logged, unfinished }: NodeProcess) {
    const last = [...said, ...logged].slice(-8).map((line) => `  ${cut(line, LINE_MAX)}`);
    const hint =
      unfinished === ''
        ? []
        : [
            `It wrote ${unfinished.length} characters without a line break: is one missing, or a flush?`,
          ];
    const lines = last.length === 0 ? [] : ['Its last lines:', ...last];
    super(
      [`Expected node ${node} to respond to an init message: ${why}.`, ...hint, ...lines].join(
        '\n',
      ),
    );
  }
}
