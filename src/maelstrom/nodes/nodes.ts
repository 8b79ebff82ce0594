/** Manages the node processes of a test: starts them, sends `init`, and stops them along with their child processes. */
import { join } from 'node:path';
import { redact } from '../../base/secrets.ts';
import { truncate } from '../../base/truncate.ts';
import type { Transport } from '../network/network.ts';
import { isClient, readMessage } from '../../cluster/wire/node-protocol/message.ts';
import { Connection } from '../clients/connection.ts';
import { NodeProcess } from '../../cluster/wire/node-protocol/node-process.ts';

const INIT_MS = 10_000;
/** The maximum number of characters to show from a line of node output. */
const LINE_MAX = 200;

export interface NodesOptions {
  readonly names: readonly string[];
  readonly bin: string;
  readonly args: readonly string[];
  readonly logDir: string;
  readonly network: Transport;
  readonly nextName: () => string;
  /** Called for each line that a node writes to stderr. */
  readonly onLog: (node: string, line: string) => void;
  /** Called at most once per node, with the reason, if it writes an invalid message or uses an unknown destination. */
  readonly onViolation: (why: string) => void;
  /** Called when a node exits unexpectedly. */
  readonly onExit: (exit: NodeExit) => void;
}

export interface NodeExit {
  readonly node: string;
  /** How the node terminated, as a phrase such as `with exit status 1`. */
  readonly how: string;
  /** `said` holds the node's last lines on stdout, and `logged` its last lines on stderr. */
  readonly said: readonly string[];
  readonly logged: readonly string[];
}

/** Describes how a node exited, with its last lines of output. */
export function describeExit({ node, how, logged, said }: NodeExit): string {
  return [`Node ${node} terminated ${how}.`, ...formatLastOutput(logged, said)].join('\n');
}

/** Quotes the end of stderr, where a node reports errors. If stderr is empty, the end of stdout is quoted instead. */
function formatLastOutput(stderr: readonly string[], stdout: readonly string[]): string[] {
  const [stream, lines] = stderr.length > 0 ? ['stderr', stderr] : ['stdout', stdout.slice(-3)];
  if (lines.length === 0) return [];
  return [
    `Its last output on ${stream} was:`,
    ...lines.map((line) => `  ${truncate(redact(line), LINE_MAX)}`),
  ];
}

export class Nodes {
  readonly #options: NodesOptions;
  readonly #processes = new Map<string, NodeProcess>();
  /** The processes that have responded to `init`. */
  readonly #serving = new WeakSet<NodeProcess>();
  /** The nodes that have written an invalid message. */
  readonly #broken = new Set<string>();

  constructor(options: NodesOptions) {
    this.#options = options;
  }

  /** Starts the nodes concurrently and resolves when all have responded to `init`. */
  async start(names: readonly string[]): Promise<void> {
    this.spawn(names);
    await Promise.all(names.map((name) => this.#init(name)));
  }

  /** Spawns node processes. Set `externalInit` if the caller sends them `init`. */
  spawn(names: readonly string[], externalInit = false): void {
    for (const name of names) {
      const process = this.#spawn(name);
      if (externalInit) this.#serving.add(process);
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
    const { bin, args, logDir, network, onLog, onExit } = this.#options;
    const process: NodeProcess = new NodeProcess({
      bin,
      args,
      logFile: join(logDir, `${name}.log`),
      onLine: (line) => this.#handleLine(name, line),
      onError: (line) => onLog(name, line),
      onExit: (how) => {
        // If the node exits before it sends `init_ok`, `#init` reports that as an `InitFailed` error.
        if (this.#serving.has(process))
          onExit({ node: name, how, said: process.stdoutTail, logged: process.stderrTail });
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

  #handleLine(name: string, line: string): void {
    const message = readMessage(line);
    // A node that sends a message under its own name has processed `init`, so it can receive messages from other nodes.
    // Some nodes wait for such messages before they respond to `init`.
    if (typeof message !== 'string' && message.src === name) this.#options.network.release(name);
    if (typeof message === 'string')
      this.#reportViolation(
        name,
        `${name} printed ${truncate(redact(line), LINE_MAX)}: ${message}.`,
      );
    else if (this.#options.network.has(message.dest)) this.#options.network.send(message);
    else if (!isClient(message.dest))
      this.#reportViolation(
        name,
        `${name} sent a message to the unknown destination ${JSON.stringify(message.dest)}.`,
      );
  }

  #reportViolation(node: string, why: string): void {
    if (!this.#broken.has(node)) this.#options.onViolation(why);
    this.#broken.add(node);
  }

  async #init(name: string): Promise<void> {
    const { network, names, nextName } = this.#options;
    const connection = new Connection(network, nextName());
    const fields = { node_id: name, node_ids: names };
    const process = this.#process(name);
    const exited = process.ended.then(() => {
      throw new Error(`it terminated ${process.how}`);
    });
    try {
      await Promise.race([
        connection.ask(name, 'init', fields, { type: 'init_ok' }, INIT_MS),
        exited,
      ]);
      exited.catch(() => {});
      this.#serving.add(process);
    } catch (error) {
      throw new InitFailed(name, (error as Error).message, process);
    } finally {
      connection.close();
    }
  }
}

/** The error thrown when a node does not respond correctly to `init`. */
export class InitFailed extends Error {
  override name = 'InitFailed';
  /** Maelstrom also exits with 255 if a node fails to initialize. */
  readonly exitCode = 255;

  constructor(node: string, why: string, { stdoutTail, stderrTail, unfinished }: NodeProcess) {
    const last = [...stdoutTail, ...stderrTail]
      .slice(-8)
      .map((line) => `  ${truncate(redact(line), LINE_MAX)}`);
    const hint =
      unfinished === ''
        ? []
        : [
            `It wrote ${unfinished.length} characters without a newline. End each message with a newline and flush stdout.`,
          ];
    const lines = last.length === 0 ? [] : ['Its last output was:', ...last];
    super(
      [`Expected node ${node} to respond to an init message: ${why}.`, ...hint, ...lines].join(
        '\n',
      ),
    );
  }
}
