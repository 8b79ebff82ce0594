/** Executes REPL lines. The session takes lines and produces text, and is independent of the terminal. */
import { utf8Text } from '../../base/encodings.ts';
import { sameBytes } from '../../base/memory.ts';
import type { NodeName, NodeStatus } from '../../base/operation.ts';
import { withTimeout } from '../../base/timers.ts';
import { splitInline } from '../../kv/resp/resp-request.ts';
import { COMMANDS } from '../../kv/resp/resp-table.ts';
import type { Reply } from '../../cluster/wire/resp.ts';
import { nearest } from '../../base/nearest.ts';
import { replyJson, replyText } from './reply-text.ts';
import {
  CLUSTER_COMMANDS,
  helpText,
  isClusterCommand,
  BUILT_IN_COMMANDS,
  resolveBuiltIn,
  type BuiltInCommand,
} from './commands.ts';

/** A connection to a replica. */
export interface ReplConnection {
  /** Sends a command and resolves with its reply. Rejects if the connection is lost first. */
  request(args: readonly (string | Uint8Array)[]): Promise<Reply>;
  close(): void;
  readonly closed: Promise<void>;
}

export interface ReplHost {
  readonly nodes: readonly NodeName[];
  /** Connects to a node. Rejects if the node is unreachable. */
  open(node: NodeName): Promise<ReplConnection>;
  /** Runs `hermes cluster` with these arguments on this cluster. The subcommand prints its own output. */
  cluster(words: readonly string[]): Promise<void>;
  out(text: string): void;
}

/** A line and its result, for `--json`. */
export interface TranscriptEntry {
  readonly node: NodeName;
  readonly line: string;
  /** The reply as JSON, if the line was sent to a replica. */
  readonly reply?: unknown;
  readonly error?: string;
}

/** The reply timeout. It exceeds the replica's own deadline, so that the replica's timeout error arrives first. */
const REPLY_TIMEOUT_MS = 2_000;
/** The timeout for fetching the view that the prompt shows. */
const VIEW_TIMEOUT_MS = 300;

export class ReplSession {
  /** The recently used keys, newest first. */
  readonly keys: string[] = [];
  readonly transcript: TranscriptEntry[] = [];
  /** Whether any line was not a valid command. */
  hadInvalidLine = false;
  readonly #host: ReplHost;
  #node: NodeName;
  #connection: ReplConnection | undefined;

  constructor(host: ReplHost, node: NodeName) {
    this.#host = host;
    this.#node = node;
  }

  /** Returns a prompt such as `n1 view 1> `. A node that is not serving shows its state instead of its view. */
  async prompt(): Promise<string> {
    try {
      const reply = await withResponseTimeout(VIEW_TIMEOUT_MS, this.#request(['HERMES', 'STATUS']));
      if (reply.type !== 'bulk') throw new Error('no status');
      const { state, epoch } = JSON.parse(utf8Text(reply.value)) as Partial<NodeStatus>;
      // Third-party systems have no views.
      if (state === 'serving' && epoch === undefined) return `${this.#node}> `;
      return `${this.#node} ${state === 'serving' ? `view ${epoch}` : state}> `;
    } catch {
      this.#disconnect();
      return `${this.#node} unreachable> `;
    }
  }

  /** Executes a line and returns whether the session continues. It never rejects. */
  async execute(line: string): Promise<boolean> {
    const text = line.trim();
    if (text === '' || text.startsWith('#')) return true;
    const words = splitArguments(text);
    if (words === undefined) return this.#reject(text, 'unterminated quote');
    const [first = '', ...rest] = words.map((word) => word.toString());
    const builtIn = resolveBuiltIn(first);
    try {
      if (builtIn === 'quit') return false;
      if (builtIn !== undefined) await this.#runBuiltIn(builtIn, words.slice(1), text);
      else if (isClusterCommand(first)) await this.#cluster(first.toLowerCase(), rest, text);
      else if (COMMANDS.has(first.toLowerCase())) await this.#command(words, text);
      else return this.#reject(text, unknownCommand(first));
    } catch (error) {
      const message = (error as Error).message;
      this.#host.out(`(${message})`);
      this.transcript.push({ node: this.#node, line: text, error: message });
    }
    return true;
  }

  close(): void {
    this.#disconnect();
  }

  async #runBuiltIn(word: BuiltInCommand, rest: readonly Buffer[], text: string): Promise<void> {
    const [key = EMPTY_ARGUMENT, second = EMPTY_ARGUMENT, third = EMPTY_ARGUMENT] = rest;
    const takes = BUILT_IN_COMMANDS.find((builtIn) => builtIn.word === word)?.takes ?? '';
    // Arguments in brackets are optional.
    if (!takes.startsWith('[') && rest.length !== takes.split(' ').length) {
      this.#reject(text, `usage: ${helpText(word)?.split(/\s{2,}/)[0] ?? ''}`);
    } else if (word === 'read') await this.#command([GET, key], text);
    else if (word === 'write') await this.#command([SET, key, second], text);
    else if (word === 'cas') await this.#cas(key, second, third, text);
    else if (word === 'connect') await this.#connect(key.toString(), text);
    else if (word === 'trace') await this.#trace(key.toString().toLowerCase(), text);
    else this.#help(rest[0]?.toString(), text);
  }

  #help(about: string | undefined, text: string): void {
    const helpOutput = helpText(about);
    if (helpOutput === undefined) this.#reject(text, unknownCommand(about ?? ''));
    else this.#host.out(helpOutput);
  }

  async #connect(node: NodeName, text: string): Promise<void> {
    if (!this.#host.nodes.includes(node)) {
      this.#reject(text, `unknown node ${node}: the nodes are ${this.#host.nodes.join(', ')}`);
      return;
    }
    this.#disconnect();
    this.#node = node;
    await this.#open();
  }

  /** Enables or disables tracing on every node, using a separate connection for each. */
  async #trace(state: string, text: string): Promise<void> {
    if (state !== 'on' && state !== 'off') {
      this.#reject(text, 'usage: trace on|off');
      return;
    }
    const replies = await Promise.all(
      this.#host.nodes.map(async (node) => {
        const line = await this.#host.open(node).catch(() => undefined);
        if (line === undefined) return `${node} is unreachable`;
        const reply = await withResponseTimeout(
          REPLY_TIMEOUT_MS,
          line.request(['HERMES', 'TRACE', state]),
        ).finally(() => line.close());
        return `${node} ${replyText(reply)}`;
      }),
    );
    for (const reply of replies) this.#host.out(reply);
    this.transcript.push({ node: this.#node, line: text, reply: replies });
  }

  async #cluster(word: string, rest: readonly string[], text: string): Promise<void> {
    await this.#host.cluster([word, ...rest]);
    this.transcript.push({ node: this.#node, line: text });
  }

  async #command(words: readonly Buffer[], text: string): Promise<void> {
    const reply = await this.#send(words);
    this.#printReply(text, reply, replyText(reply));
  }

  async #cas(key: Buffer, old: Buffer, value: Buffer, text: string): Promise<void> {
    const absent = old.toString() === 'nil';
    const condition = absent ? [Buffer.from('NX')] : [Buffer.from('IFEQ'), old];
    const reply = await this.#send([SET, key, value, ...condition, GET]);
    if (reply.type !== 'null' && reply.type !== 'bulk') {
      this.#printReply(text, reply, replyText(reply));
      return;
    }
    const matched = reply.type === 'null' ? absent : !absent && sameBytes(reply.value, old);
    this.#printReply(text, reply, matched ? 'OK' : `(mismatch) the value is ${replyText(reply)}`);
  }

  #printReply(line: string, reply: Reply, text: string): void {
    this.#host.out(text);
    this.transcript.push({ node: this.#node, line, reply: replyJson(reply) });
  }

  /** Sends a command and remembers its key. Rejects with a message for the user if there is no reply. */
  async #send(words: readonly Buffer[]): Promise<Reply> {
    const command = COMMANDS.get(words[0]?.toString().toLowerCase() ?? '');
    if (words[1] !== undefined && command?.keys[0] === 1) this.#remember(words[1].toString());
    try {
      return await withResponseTimeout(REPLY_TIMEOUT_MS, this.#request(words));
    } catch (error) {
      this.#disconnect();
      if (error instanceof UnreachableError) throw error;
      const outcomeNote = command?.flags.includes('write') ? '; the outcome is indeterminate' : '';
      throw new Error(`${(error as Error).message}${outcomeNote}`, { cause: error });
    }
  }

  async #request(args: readonly (string | Uint8Array)[]): Promise<Reply> {
    return (await this.#open()).request(args);
  }

  async #open(): Promise<ReplConnection> {
    if (this.#connection !== undefined) return this.#connection;
    let connection: ReplConnection;
    try {
      connection = await this.#host.open(this.#node);
    } catch (error) {
      const { code, message } = error as NodeJS.ErrnoException;
      throw new UnreachableError(`${this.#node} is unreachable: ${code ?? message}`);
    }
    this.#connection = connection;
    void connection.closed.then(() => {
      if (this.#connection === connection) this.#connection = undefined;
    });
    return connection;
  }

  #disconnect(): void {
    this.#connection?.close();
    this.#connection = undefined;
  }

  #remember(key: string): void {
    const at = this.keys.indexOf(key);
    if (at >= 0) this.keys.splice(at, 1);
    this.keys.unshift(key);
    this.keys.length = Math.min(this.keys.length, 100);
  }

  #reject(line: string, why: string): true {
    this.hadInvalidLine = true;
    this.#host.out(`(${why})`);
    this.transcript.push({ node: this.#node, line, error: why });
    return true;
  }
}

/** Thrown when a node could not be reached, so that the command was never sent. */
class UnreachableError extends Error {}

const GET = Buffer.from('GET');
const SET = Buffer.from('SET');
const EMPTY_ARGUMENT = Buffer.alloc(0);

/** Splits a line into arguments. Returns undefined if a quote is unterminated. */
function splitArguments(line: string): Buffer[] | undefined {
  // `splitInline` expects one character per byte, as a replica receives it.
  const words = splitInline(Buffer.from(line, 'utf8').toString('latin1'));
  return words?.map((word) => Buffer.from(word, 'latin1'));
}

function unknownCommand(typed: string): string {
  const commandNames = [...BUILT_IN_COMMANDS, ...CLUSTER_COMMANDS].map(
    ({ word }) => word as string,
  );
  const suggestion = nearest(typed.toLowerCase(), [...commandNames, ...COMMANDS.keys()]);
  return `unknown command "${typed}"${suggestion === undefined ? '' : `; did you mean ${suggestion}?`} (try help)`;
}

function withResponseTimeout<T>(ms: number, promise: Promise<T>): Promise<T> {
  return withTimeout(ms, promise, () => new Error(`no response within ${ms / 1000} s`));
}
