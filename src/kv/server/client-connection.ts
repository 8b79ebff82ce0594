/**
 * The connection of one client. Replies are sent in the order of the requests, whatever the order in which they are
 * decided. Requests are pipelined: each is submitted as soon as it is read, except when an earlier one of this
 * connection on the same key is under way that it must not overtake: a client reads what it wrote, as with Redis. While
 * too much is under way, here or at the node, the connection is not read: backpressure instead of errors. Decided
 * replies are encoded in `flush`, which each turn of the node calls with a limit, and no more of them than the client
 * takes.
 */
import type { Socket } from 'node:net';
import { Writer } from '../../base/bytes.ts';
import { interpret } from '../resp/resp-interpret.ts';
import { RequestParser } from '../resp/resp-request.ts';
import { asDone, asEdited, asString } from '../resp/resp-results.ts';
import { OK, errorOf, type Reply, RespError } from '../../harness/wire/resp.ts';
import type { AnswerCommand } from './client-answers.ts';
import { editOf } from './client-edits.ts';
import {
  type ClientRequest,
  HostAnswer,
  type Listener,
  ManyCommands,
  ORDER,
  OneCommand,
  type Pending,
} from './client-request.ts';
import type { ClientSession } from './client-session.ts';
import { IN_REFUSED_TRANSACTION, mayEndTransaction } from './client-transactions.ts';

/** What a connection needs from the node. */
export interface Submitter {
  /** True: there is room for one more command. */
  hasRoom(): boolean;
  /** Gives a request its id and hands it on. */
  submit(request: ClientRequest): void;
  /** The client left: nobody waits for the result any more. */
  drop(request: ClientRequest): void;
  /** The connection stopped reading: call `resume` when there is room. */
  stalled(connection: ClientConnection): void;
  /** Call `flush` at the end of this turn. */
  dirty(connection: ClientConnection): void;
  readonly answer: AnswerCommand;
  closed(connection: ClientConnection): void;
}

/** Requests of one connection that may be under way at a time. */
export const MAX_PIPELINE = 512;
/** Most bytes of replies that may wait for a client that does not read; with more, its requests are not read. */
const MAX_UNREAD_BYTES = 1024 * 1024;
const KEEP_BUFFER_BYTES = 64 * 1024;

/** A request whose commands are not all submitted. */
interface Submitting {
  readonly pending: Pending;
  readonly requests: readonly ClientRequest[];
  next: number;
}

export class ClientConnection implements Listener {
  readonly session: ClientSession;
  readonly #socket: Socket;
  readonly #node: Submitter;
  readonly #parser = new RequestParser();
  #out = new Writer(1024);
  #requests: Pending[] = [];
  #head = 0;
  #submitting: Submitting | undefined;
  /** Number of commands under way, by `Order`. */
  readonly #underWay = [0, 0, 0, 0];
  #waiting = false;
  #ending = false;
  /** True: the node knows that there is something to flush. */
  #dirty = false;
  #closed = false;

  constructor(socket: Socket, session: ClientSession, node: Submitter) {
    this.#socket = socket;
    this.session = session;
    this.#node = node;
    session.held = () => ({ requests: this.#parser.waiting, replies: this.#unread });
    socket.setNoDelay(true);
    socket.on('data', (piece: Uint8Array) => {
      session.heardMs = performance.now();
      this.#parser.push(piece);
      this.#read();
    });
    socket.on('drain', () => {
      this.#toFlush();
      this.resume();
    });
    socket.on('error', () => this.#socket.destroy());
    socket.on('close', () => this.#close());
  }

  /** Reads on after a stall. */
  resume(): void {
    if (!this.#waiting || this.#closed) return;
    this.#waiting = false;
    this.#socket.resume();
    this.#read();
  }

  /**
   * Writes replies whose turn it is, once in each turn of the event loop: up to `most` bytes, but at least one reply.
   * The rest follows in the next turn. Returns the number of bytes.
   */
  flush(most: number): number {
    this.#dirty = false;
    if (this.#closed) return 0;
    this.#writeReady(most);
    const written = this.#out.length;
    if (written > 0) {
      this.#socket.write(Buffer.from(this.#out.view()));
      if (this.#out.buffer.length > KEEP_BUFFER_BYTES) this.#out = new Writer(1024);
      else this.#out.reset();
    }
    if (this.#ending && this.#pipelined === 0) this.#socket.end();
    else if (this.#waiting && !this.#full) this.#node.stalled(this);
    // If the client has to take replies first, `drain` goes on.
    if (this.#isReady && !this.#isClogged) this.#toFlush();
    return written;
  }

  /** Encodes replies in the order of the requests. */
  #writeReady(most: number): void {
    const out = this.#out;
    const room = Math.min(most, MAX_UNREAD_BYTES + 1 - this.#socket.writableLength);
    while (this.#isReady && out.length < room) (this.#requests[this.#head++] as Pending).write(out);
    if (this.#pipelined > 0 && this.#head <= 4 * MAX_PIPELINE) return;
    this.#requests = this.#requests.slice(this.#head);
    this.#head = 0;
  }

  /** True: the next request in order is decided. */
  get #isReady(): boolean {
    return this.#requests[this.#head]?.missing === 0;
  }

  get #isClogged(): boolean {
    return this.#unread > MAX_UNREAD_BYTES;
  }

  /** Bytes of replies that the client has not taken. */
  get #unread(): number {
    return this.#out.length + this.#socket.writableLength;
  }

  #toFlush(): void {
    if (this.#dirty || this.#closed) return;
    this.#dirty = true;
    this.#node.dirty(this);
  }

  close(): void {
    this.#socket.destroy();
  }

  get #pipelined(): number {
    return this.#requests.length - this.#head;
  }

  get #commandsUnderWay(): number {
    const [reads, writes, edits, updates] = this.#underWay as [number, number, number, number];
    return reads + writes + edits + updates;
  }

  get #full(): boolean {
    return this.#pipelined >= MAX_PIPELINE || this.#isClogged;
  }

  #read(): void {
    try {
      while (!this.#waiting && !this.#ending) {
        if (this.#full || !this.#node.hasRoom()) return this.#stall();
        if (this.#submitting !== undefined) {
          if (!this.#submitMore(this.#submitting)) return this.#stall(true);
        } else if (!this.#readPlain() && !this.#readAny()) return;
      }
    } catch (error) {
      if (!(error instanceof RespError)) throw error;
      this.#refuse(error.message);
      this.#ending = true;
    }
  }

  #readPlain(): boolean {
    if (this.session.refusesAll) return false;
    const command = this.#parser.plain();
    if (command === undefined) return false;
    const write = command.f === 'get' ? asString : asDone;
    this.#ask(new OneCommand(this, this.session.version, command, write));
    return true;
  }

  #readAny(): boolean {
    const args = this.#parser.next();
    if (args !== undefined) this.#request(args);
    return args !== undefined;
  }

  /** Stops reading until `resume`. `byOrder`: it waits for an earlier request of its own. */
  #stall(byOrder = false): void {
    this.#waiting = true;
    this.#socket.pause();
    if (!byOrder && !this.#full) this.#node.stalled(this);
  }

  #request(args: readonly Uint8Array[]): void {
    const asked = interpret(args);
    if (this.session.refusesAll && !(asked.kind === 'host' && mayEndTransaction(asked.name)))
      return this.#refuse(IN_REFUSED_TRANSACTION);
    const { version } = this.session;
    switch (asked.kind) {
      case 'one':
        return this.#ask(new OneCommand(this, version, asked.command, asked.write));
      case 'edit':
        return this.#ask(new OneCommand(this, version, editOf(asked, version), asEdited));
      case 'many': {
        const pending = new ManyCommands(this, version, asked.commands, asked.write);
        this.#requests.push(pending);
        this.#submitting = { pending, requests: pending.requests, next: 0 };
        return;
      }
      case 'error':
        return this.#refuse(asked.message);
      case 'host':
        return this.#askHost(asked.name, asked.args);
    }
  }

  #ask(one: OneCommand): void {
    this.#requests.push(one);
    if (this.#mayPass(one, one)) this.#submit(one, one);
    else this.#submitting = { pending: one, requests: one.requests, next: 0 };
  }

  /** Submits the next command of a request; false: it has to wait for an earlier one. */
  #submitMore(submitting: Submitting): boolean {
    const { pending, requests } = submitting;
    const request = requests[submitting.next] as ClientRequest;
    if (!this.#mayPass(request, pending)) return false;
    if (++submitting.next >= requests.length) this.#submitting = undefined;
    this.#submit(request, pending);
    return true;
  }

  #submit(request: ClientRequest, { order }: Pending): void {
    this.#underWay[order] = (this.#underWay[order] as number) + 1;
    this.#node.submit(request);
  }

  /** True: no earlier request is under way that this command must not overtake. */
  #mayPass({ command }: ClientRequest, pending: Pending): boolean {
    const alike = this.#underWay[pending.order] as number;
    const others = this.#commandsUnderWay - alike;
    if (others === 0 && (alike === 0 || pending.order < ORDER.update)) return true;
    for (let at = this.#head; at < this.#requests.length; at++) {
      const earlier = this.#requests[at] as Pending;
      if (earlier === pending) return true;
      if (earlier.missing === 0 || earlier.order === ORDER.host) continue;
      if (earlier.order === pending.order && pending.order < ORDER.update) continue;
      if (earlier.command === undefined || earlier.command.key === command.key) return false;
    }
    return true;
  }

  #askHost(name: string, args: readonly Uint8Array[]): void {
    const answer = this.#node.answer(this.session, name, args);
    const pending = this.#expectHost();
    if (answer instanceof Promise) {
      void answer.then((reply) => this.#answered(pending, reply));
      return;
    }
    if (answer === 'close') this.#ending = true;
    this.#answered(pending, answer === 'close' ? OK : answer);
  }

  #expectHost(): HostAnswer {
    const pending = new HostAnswer(this.session.version);
    this.#requests.push(pending);
    return pending;
  }

  #answered(pending: HostAnswer, reply: Reply): void {
    pending.reply = reply;
    this.#filled(pending);
  }

  #refuse(message: string): void {
    this.#answered(this.#expectHost(), errorOf(message));
  }

  /** A command is decided: commands that had to wait for it may go on. */
  decided(pending: Pending): void {
    this.#underWay[pending.order] = (this.#underWay[pending.order] as number) - 1;
    this.#filled(pending);
    if (this.#waiting && !this.#closed) this.#node.stalled(this);
  }

  /** Part of a request is decided. The reply is written once all of it is, and it is the first in order. */
  #filled(pending: Pending): void {
    pending.missing--;
    if (pending.missing === 0 && this.#requests[this.#head] === pending) this.#toFlush();
  }

  #close(): void {
    if (this.#closed) return;
    this.#closed = true;
    for (const { requests } of this.#requests.slice(this.#head))
      for (const request of requests) this.#node.drop(request);
    this.#requests = [];
    this.#node.closed(this);
  }
}
