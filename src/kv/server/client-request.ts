/**
 * The requests of a connection between parsing and replying. A single-command request is one object throughout: it is
 * the state machine's input, receives the result and holds the reply's position in the pipeline.
 */
import type { Writer } from '../../base/bytes.ts';
import type { Command, Result } from '../../base/operation.ts';
import type { BorrowedResult, CommandLike } from '../codec/borrowed-command.ts';
import type { WriteResult, WriteResults } from '../resp/resp-results.ts';
import { writeReply } from '../resp/resp-write.ts';
import type { Reply, RespVersion } from '../../harness/wire/resp.ts';

/** A command in the form of a state machine input. */
export interface ClientRequest {
  readonly kind: 'request';
  /** The request id, which is 0 until the command is submitted. */
  id: number;
  readonly command: CommandLike;
  /** The deadline, which is set when the state machine receives the command. */
  deadlineUs: number;
  /** Receives the result. It is called exactly once. */
  take(result: Result): void;
  /** Receives a borrowed result, in place of a call to `take`. */
  takeValue?(value: BorrowedResult): void;
}

/** The classes of commands, which determine whether two may be in flight together on one key. */
export const ORDER = { read: 0, write: 1, edit: 2, update: 3, host: 4 } as const;
export type OrderingClass = (typeof ORDER)[keyof typeof ORDER];

/** The properties of a `Protocol` that determine how pipelined requests are handled. */
export interface Pipelining {
  readonly reordersWrites?: boolean;
  readonly ordersUpdates?: boolean;
  readonly delaysResponses?: boolean;
}

/**
 * Returns, for each class, a bitmask of the earlier classes that it must wait for. Reads may be reordered freely, the host
 * preserves the order of edits, and the protocol declares the orders that it preserves. Any other combination must wait,
 * because a read could overtake a write, or a write could overtake a read-modify-write.
 */
export function listConflicts(protocol: Pipelining): number[] {
  const allBut = (...classes: OrderingClass[]): number =>
    classes.reduce<number>((mask, order) => mask & ~(1 << order), (1 << ORDER.host) - 1);
  return [
    allBut(ORDER.read),
    protocol.reordersWrites === true ? allBut() : allBut(ORDER.write),
    allBut(ORDER.edit),
    protocol.ordersUpdates === true ? allBut(ORDER.write, ORDER.update) : allBut(),
  ];
}

export function orderingClass(command: CommandLike): OrderingClass {
  if (command.f === 'get') return ORDER.read;
  if (command.f === 'edit') return ORDER.edit;
  return command.f === 'set' ? ORDER.write : ORDER.update;
}

/** A request that has been parsed but has no reply yet. */
export interface PendingRequest {
  /**
   * The class of the request's commands, which determines whether they may be in flight together with others on the
   * same key.
   */
  readonly order: OrderingClass;
  /** The request's command, or undefined unless it consists of exactly one. */
  readonly command: CommandLike | undefined;
  /** The commands that the request submits to the state machine. */
  readonly requests: readonly ClientRequest[];
  /** The number of outstanding results. The reply can be written when it reaches 0. */
  missing: number;
  /** The connection's next request. */
  next: PendingRequest | undefined;
  /** Writes the reply. It is called at most once. */
  write(w: Writer): void;
}

/** A listener that is notified whenever one command of a request completes. */
export interface CompletionListener {
  decided(pending: PendingRequest): void;
}

/** A request that consists of one command. */
export class SingleCommandRequest implements PendingRequest, ClientRequest {
  readonly kind = 'request';
  id = 0;
  readonly command: CommandLike;
  deadlineUs = 0;
  readonly order: OrderingClass;
  missing = 1;
  next: PendingRequest | undefined;
  readonly #listener: CompletionListener;
  readonly #version: RespVersion;
  readonly #write: WriteResult;
  #result: Result | undefined;

  constructor(
    listener: CompletionListener,
    version: RespVersion,
    command: CommandLike,
    write: WriteResult,
  ) {
    this.command = command;
    this.order = orderingClass(command);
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

/** A request that was split into one command per key. */
export class MultiCommandRequest implements PendingRequest {
  readonly command = undefined;
  readonly order: OrderingClass;
  readonly requests: readonly ClientRequest[];
  missing: number;
  next: PendingRequest | undefined;
  readonly #version: RespVersion;
  readonly #write: WriteResults;
  readonly #results: Result[] = [];

  constructor(
    listener: CompletionListener,
    version: RespVersion,
    commands: readonly Command[],
    write: WriteResults,
  ) {
    this.order = orderingClass(commands[0] as Command);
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

/** A request that the host handles itself, possibly asynchronously. */
export class PendingHostReply implements PendingRequest {
  readonly command = undefined;
  readonly order = ORDER.host;
  readonly requests = [];
  missing = 1;
  next: PendingRequest | undefined;
  readonly #version: RespVersion;
  reply: Reply | undefined;

  constructor(version: RespVersion) {
    this.#version = version;
  }

  write(w: Writer): void {
    writeReply(w, this.reply as Reply, this.#version);
  }
}
