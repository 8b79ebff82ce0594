/**
 * Requests of one connection between reading and answering. A request for one command is a single object throughout:
 * the machine gets it, it receives the result, and it keeps the place of the reply.
 */
import type { Writer } from '../../base/bytes.ts';
import type { Command, Result } from '../../base/operation.ts';
import type { WriteResult, WriteResults } from '../resp/resp-results.ts';
import { writeReply } from '../resp/resp-write.ts';
import type { Reply, RespVersion } from '../../harness/wire/resp.ts';

/** A command as the machine takes it. */
export interface ClientRequest {
  readonly kind: 'request';
  /** Set when it is submitted; 0 until then. */
  id: number;
  readonly command: Command;
  /** Set when the machine takes it. */
  deadlineUs: number;
  /** Called once, with the result. */
  take(result: Result): void;
}

/**
 * Which commands on the same key may be under way together. Reads may overtake each other, the machine keeps the
 * order of blind writes, and the host that of edits. All others have to wait: a read could overtake a write, or an update another that is tried
 * again.
 */
export const ORDER = { read: 0, write: 1, edit: 2, update: 3, host: 4 } as const;
export type Order = (typeof ORDER)[keyof typeof ORDER];

export function orderOf(command: Command): Order {
  if (command.f === 'get') return ORDER.read;
  if (command.f === 'edit') return ORDER.edit;
  return command.f === 'set' ? ORDER.write : ORDER.update;
}

/** A request that was read and is not answered yet. */
export interface Pending {
  /** The class of its commands. */
  readonly order: Order;
  /** Its only command; undefined: it has several, or none. */
  readonly command: Command | undefined;
  /** Its commands for the machine. */
  readonly requests: readonly ClientRequest[];
  /** Number of results that are missing; at 0 the reply can be written. */
  missing: number;
  write(w: Writer): void;
}

/** Called when a command of a request is decided. */
export interface Listener {
  decided(pending: Pending): void;
}

/** A request for one command. */
export class OneCommand implements Pending, ClientRequest {
  readonly kind = 'request';
  id = 0;
  readonly command: Command;
  deadlineUs = 0;
  readonly order: Order;
  missing = 1;
  readonly #listener: Listener;
  readonly #version: RespVersion;
  readonly #write: WriteResult;
  #result: Result | undefined;

  constructor(listener: Listener, version: RespVersion, command: Command, write: WriteResult) {
    this.command = command;
    this.order = orderOf(command);
    this.#listener = listener;
    this.#version = version;
    this.#write = write;
  }

  get requests(): readonly ClientRequest[] {
    return [this];
  }

  take(result: Result): void {
    this.#result = result;
    this.#listener.decided(this);
  }

  write(w: Writer): void {
    this.#write(w, this.#result as Result, this.#version);
  }
}

/** A request that was split into a command for each of its keys. */
export class ManyCommands implements Pending {
  readonly command = undefined;
  readonly order: Order;
  readonly requests: readonly ClientRequest[];
  missing: number;
  readonly #version: RespVersion;
  readonly #write: WriteResults;
  readonly #results: Result[] = [];

  constructor(
    listener: Listener,
    version: RespVersion,
    commands: readonly Command[],
    write: WriteResults,
  ) {
    this.order = orderOf(commands[0] as Command);
    this.missing = commands.length;
    this.#version = version;
    this.#write = write;
    this.requests = commands.map((command, at) => ({
      kind: 'request',
      id: 0,
      command,
      deadlineUs: 0,
      take: (result) => {
        this.#results[at] = result;
        listener.decided(this);
      },
    }));
  }

  write(w: Writer): void {
    this.#write(w, this.#results, this.#version);
  }
}

/** A request that the host answers, perhaps later. */
export class HostAnswer implements Pending {
  readonly command = undefined;
  readonly order = ORDER.host;
  readonly requests = [];
  missing = 1;
  readonly #version: RespVersion;
  reply: Reply | undefined;

  constructor(version: RespVersion) {
    this.#version = version;
  }

  write(w: Writer): void {
    writeReply(w, this.reply as Reply, this.#version);
  }
}
