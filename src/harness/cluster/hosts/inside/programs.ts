/** Runs the node processes on a host and streams their logs to the controlling machine. */
import { closeSync, fstatSync, mkdirSync, openSync, readSync } from 'node:fs';
import { delimiter, join } from 'node:path';
import { StringDecoder } from 'node:string_decoder';
import type { NodeName } from '../../../../base/operation.ts';
import { within } from '../../../../base/within.ts';
import type { Command } from '../../testbed/node-handle.ts';
import { NodeProcess } from '../../testbed/node-process.ts';
import { Guardian } from '../../supervisor/guardian.ts';
import type { AgentCalls, AgentEvent } from './agent-calls.ts';

const LOOK_EVERY_MS = 50;
/** The maximum number of log bytes in one message. */
const MOST_BYTES = 256 * 1024;

interface Running {
  readonly process: NodeProcess;
  readonly log: Log;
}

export class Programs {
  readonly #folder: string;
  readonly #tell: (event: AgentEvent) => void;
  readonly #running = new Map<NodeName, Running>();
  /** Kills the nodes if this process is killed. */
  readonly #guardian = new Guardian();

  constructor(folder: string, tell: (event: AgentEvent) => void) {
    this.#folder = folder;
    this.#tell = tell;
    setInterval(() => {
      for (const node of this.#running.keys()) this.#sendSome(node);
    }, LOOK_EVERY_MS).unref();
  }

  async start({
    node,
    argv,
    program,
    folder,
  }: AgentCalls['start']['args']): Promise<number | null> {
    mkdirSync(folder, { recursive: true, mode: 0o700 });
    const { process: its } = this.#of(node);
    await its.start(argv, withOwnPath(program));
    const { group } = its;
    if (group === undefined) return null;
    this.#guardian.group(group, true);
    void its.gone.then(() => this.#guardian.group(group, false));
    return group;
  }

  hold(node: NodeName, paused: boolean): Promise<boolean> {
    return this.#of(node).process.hold(paused);
  }

  async kill(node: NodeName): Promise<boolean> {
    const killed = await this.#of(node).process.kill();
    this.#sendLog(node);
    return killed;
  }

  async stop(node: NodeName, graceMs: number): Promise<void> {
    await this.#of(node).process.stop(graceMs);
    this.#sendLog(node);
  }

  async killAll(): Promise<void> {
    await Promise.all([...this.#running.values()].map(({ process }) => process.kill()));
    this.#guardian.close();
  }

  #of(node: NodeName): Running {
    return within(this.#running, node, () => {
      const file = join(this.#folder, `${node}.log`);
      const process = new NodeProcess(node, file, (exit) => {
        this.#sendLog(node);
        this.#tell({ exit });
      });
      return { process, log: new Log(file) };
    });
  }

  /** Sends all of the node's pending output. */
  #sendLog(node: NodeName): void {
    while (this.#sendSome(node));
  }

  /** Sends the next chunk of the log. Returns false if there was nothing to send. */
  #sendSome(node: NodeName): boolean {
    const log = this.#running.get(node)?.log.more(MOST_BYTES) ?? '';
    if (log !== '') this.#tell({ log, node });
    return log !== '';
  }
}

/** Appends this host's PATH to the one in the command's environment. */
function withOwnPath(program: Command): Command {
  const asked = program.env?.['PATH'];
  if (asked === undefined) return program;
  const path = [asked, process.env['PATH']].join(delimiter);
  return { ...program, env: { ...program.env, PATH: path } };
}

/** Reads a growing log file incrementally. */
class Log {
  readonly #path: string;
  readonly #decoder = new StringDecoder('utf8');
  #file: number | undefined;
  #read = 0;

  constructor(path: string) {
    this.#path = path;
  }

  /** Returns up to `maxBytes` of the text appended since the last call. */
  more(most: number): string {
    try {
      this.#file ??= openSync(this.#path, 'r');
      const bytes = Buffer.alloc(Math.min(most, fstatSync(this.#file).size - this.#read));
      this.#read += readSync(this.#file, bytes, 0, bytes.length, this.#read);
      return this.#decoder.write(bytes);
    } catch {
      if (this.#file !== undefined) closeSync(this.#file);
      this.#file = undefined;
      return '';
    }
  }
}
