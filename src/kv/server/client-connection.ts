/**
 * A client connection. Requests are read ahead and passed to a `Sequencer`, which decides when each is submitted. Replies
 * are sent in request order, regardless of the order in which they complete. When too many requests are in flight on the
 * connection, reading stops, which applies backpressure instead of returning errors. When too many are in flight on the
 * node, it stops behind the first request that must wait, so host commands and reads of idle keys continue. The reply to a GET, SET
 * or INCR is encoded as soon as its turn has come. `flush` encodes the others and writes them all once per event-loop
 * iteration, up to a byte limit and no faster than the client reads them, unless `response-delay.ts` postpones the write.
 */
import type { Socket } from 'node:net';
import { Writer } from '../../base/bytes.ts';
import type { Result } from '../../base/operation.ts';
import {
  interpret,
  type InterpretedRequest,
  mayAddData,
  mayWriteValue,
  requiresLogin,
} from '../resp/resp-interpret.ts';
import { RequestParser } from '../resp/resp-request.ts';
import { asEditReply, asString } from '../resp/resp-results.ts';
import { OK, parseErrorReply, type Reply, RespError } from '../../cluster/wire/resp.ts';
import type { HostCommandHandler } from './host-command.ts';
import { toEditCommand } from './client-edits.ts';
import {
  type ClientRequest,
  PendingHostReply,
  MultiCommandRequest,
  SingleCommandRequest,
  type PendingRequest,
} from './client-request.ts';
import type { ClientSession } from './client-session.ts';
import { IN_REJECTED_TRANSACTION, mayEndTransaction } from './client-transactions.ts';
import { MAX_HELD_BYTES, type ReplyListener, ReusableRequest } from './reusable-request.ts';
import { ResponseDelay } from './response-delay.ts';
import { type CommandSink, Sequencer } from './sequencer.ts';
import { Channel, newSendBuffer } from './channel.ts';

/** The interface of the server that a connection uses. */
export interface Submitter extends CommandSink {
  readonly counters: { commandsAnswered: number };
  readonly memoryLimit: { readonly isExceeded: boolean };
  readonly diskLimit: { readonly isExceeded: boolean; readonly isCritical: boolean };
  /** Abandons a request whose client has disconnected. */
  drop(request: ClientRequest): void;
  /** Reports whether a closed connection may keep its waiting requests. The limit of connections no longer counts it. */
  mayDrain(): boolean;
  /** Registers a connection that has stopped reading, so that `resume` is called when there is capacity. */
  stalled(connection: ClientConnection): void;
  /** Schedules a call to the connection's `resume`, because the commands that it waited for have completed. */
  ready(connection: ClientConnection): void;
  /** Schedules a call to the connection's `flush` at the end of this event-loop iteration. */
  dirty(connection: ClientConnection): void;
  readonly handleHostCommand: HostCommandHandler;
  closed(connection: ClientConnection): void;
}

/** The maximum number of in-flight requests per connection. */
export const MAX_PIPELINE = 512;
/** A connection stops reading requests while more than this many reply bytes are unread by the client. */
const MAX_UNREAD_BYTES = 1024 * 1024;
/** A stalled connection pauses its socket only beyond this many bytes, because pausing costs system calls. */
const MAX_UNPARSED_BYTES = 16 * 1024;
const MAX_RETAINED_BUFFER_BYTES = 64 * 1024;
/** Beyond this many buffered bytes, replies are left to `flush`, which shares its limit among the connections. */
const MAX_EARLY_BYTES = 16 * 1024;
/** A connection stops reading after this many bytes have arrived behind a request that waits for its turn. */
const MAX_READ_AHEAD_BYTES = 1024 * 1024;
const HELD_BUFFER_BYTES = 4096;
const NO_LOGIN = 'NOAUTH Authentication required.';
const OUT_OF_MEMORY = "OOM command not allowed when used memory > 'maxmemory'.";
const OUT_OF_DISK =
  'OOM command not allowed when the disk has no room for a checkpoint: free up space or delete keys.';

export class ClientConnection implements ReplyListener {
  readonly session: ClientSession;
  readonly #channel: Channel;
  readonly #socket: Socket;
  readonly #node: Submitter;
  readonly #parser = new RequestParser();
  #out = newSendBuffer();
  /** The requests whose replies have not been encoded, as a linked list in arrival order. */
  #first: PendingRequest | undefined;
  #last: PendingRequest | undefined;
  #pipelined = 0;
  #encoded = 0;
  readonly #delay: ResponseDelay | undefined;
  /** The socket's `writableLength`, which is cached because it is needed for every request. */
  #unsentBytes = 0;
  readonly #sequencer: Sequencer;
  #readAheadBytes = 0;
  /** A host command that has been parsed, and that stops reading until its turn has come. */
  #hostCommand: (InterpretedRequest & { kind: 'host' }) | undefined;
  /** Whether a `SCAN` has run since the last flush. The next one waits, so that a pipeline of them cannot delay timers. */
  #hasScanned = false;
  /** The encoded replies that wait for earlier ones. */
  #held: Writer | undefined;
  #waiting = false;
  #ending = false;
  /** Whether the client has closed its direction. The parser may still hold some of its requests. */
  #inputEnded = false;
  /** Whether a flush is already scheduled. */
  #dirty = false;
  #closed = false;

  constructor(accepted: Socket, session: ClientSession, node: Submitter) {
    this.#channel = new Channel(accepted, (chunk) => this.#receive(chunk));
    const socket = (this.#socket = this.#channel.socket);
    this.session = session;
    this.#node = node;
    this.#sequencer = new Sequencer(node, session, () => node.ready(this));
    if (node.pipelining.delaysResponses === true)
      this.#delay = new ResponseDelay(() => this.#scheduleFlush());
    session.held = () => ({
      requests: this.#parser.bufferedBytes,
      replies: this.#out.length + socket.writableLength,
    });
    socket.on('drain', () => {
      this.#scheduleFlush();
      this.resume();
    });
    // A client that has closed only its own direction still reads. It is indistinguishable from one that has closed
    // both, so its requests run until they complete or time out.
    socket.allowHalfOpen = true;
    socket.on('end', () => {
      this.#inputEnded = true;
      session.ended.resolve();
      this.#scheduleFlush();
    });
    socket.on('error', () => this.#socket.destroy());
    socket.on('close', () => this.#close());
  }

  #receive(chunk: Uint8Array): void {
    if (this.#ending) return;
    this.session.lastActiveMs = performance.now();
    this.#readAheadBytes += chunk.length;
    this.#parser.push(chunk);
    this.#read();
    if (this.#waiting && this.#parser.bufferedBytes > MAX_UNPARSED_BYTES) this.#socket.pause();
  }

  /** Submits the requests whose turn has come, and resumes reading after a stall. */
  resume(): void {
    if (this.#closed || !this.#waiting) return this.#advance();
    this.#waiting = false;
    this.#read();
    if (this.#waiting) return;
    if (this.#inputEnded) this.#scheduleFlush();
    else this.#socket.resume();
  }

  /**
   * Writes the replies that are ready, up to `maxBytes` but at least one; the rest wait for the next event-loop
   * iteration. Returns the number of bytes written.
   */
  flush(maxBytes: number): number {
    this.#dirty = this.#hasScanned = false;
    if (this.#closed) return 0;
    this.#writeReady(maxBytes);
    if (this.#first === undefined) this.#held?.reset();
    const bytesWritten = this.#mayWrite() ? this.#write() : 0;
    this.#unsentBytes = this.#socket.writableLength;
    if (this.#sequencer.hasFailed && this.#pipelined === 0 && !this.#waiting)
      this.#ending ||= this.#parser.bufferedBytes > 0 || !this.#sequencer.recover();
    const hasReadAll = this.#ending || (this.#inputEnded && !this.#waiting);
    if (hasReadAll && this.#pipelined === 0) this.#socket.end();
    else if (this.#waiting && !this.#isFull()) this.#scheduleResume();
    // If the socket's send buffer is full, no flush is scheduled until its `drain` event.
    if (this.#isReady() && !this.#isBackedUp()) this.#scheduleFlush();
    return bytesWritten;
  }

  /** Without a waiting request, the connection must not wait for capacity, because its next one may need none. */
  #scheduleResume(): void {
    if (this.#sequencer.hasWaiting) this.#node.stalled(this);
    else this.#node.ready(this);
  }

  #write(): number {
    const { length } = this.#out;
    if (length > 0) this.#out = this.#channel.flush(this.#out, MAX_RETAINED_BUFFER_BYTES);
    return length;
  }

  /** A delay is pointless if the connection has stopped reading, or if the write is large anyway. */
  #mayWrite(): boolean {
    const { length } = this.#out;
    if (length === 0 || this.#delay === undefined) return true;
    const isUrgent = this.#waiting || this.#inputEnded || length >= MAX_EARLY_BYTES;
    return this.#delay.mayWrite(this.#encoded, isUrgent ? 0 : this.#encoded + this.#pipelined);
  }

  /** Encodes completed replies in request order. */
  #writeReady(maxBytes: number): void {
    const out = this.#out;
    const capacity = Math.min(maxBytes, MAX_UNREAD_BYTES + 1 - this.#socket.writableLength);
    while (this.#isReady() && out.length < capacity) this.#shift().write(out);
  }

  #push(pending: PendingRequest): void {
    if (this.#last === undefined) this.#first = pending;
    else this.#last.next = pending;
    this.#last = pending;
    this.#pipelined++;
  }

  #shift(): PendingRequest {
    const first = this.#first as PendingRequest;
    this.#first = first.next;
    if (first.next === undefined) this.#last = undefined;
    this.#pipelined--;
    this.#encoded++;
    return first;
  }

  /** Whether the oldest request has completed. */
  #isReady(): boolean {
    return this.#first?.missing === 0;
  }

  #isBackedUp(): boolean {
    return this.#out.length + this.#unsentBytes > MAX_UNREAD_BYTES;
  }

  #scheduleFlush(): void {
    if (this.#dirty || this.#closed) return;
    this.#dirty = true;
    this.#node.dirty(this);
  }

  close(): void {
    this.#socket.destroy();
  }

  #isFull(): boolean {
    const isFarAhead = this.#readAheadBytes > MAX_READ_AHEAD_BYTES && this.#sequencer.hasWaiting;
    return this.#pipelined >= MAX_PIPELINE || isFarAhead || this.#isBackedUp();
  }

  /** Parses all available requests before it submits any, so that the sequencer can merge them. */
  #read(): void {
    this.#unsentBytes = this.#socket.writableLength;
    if (!this.#sequencer.hasWaiting) this.#readAheadBytes = 0;
    try {
      this.#parse();
    } catch (error) {
      if (!(error instanceof RespError)) throw error;
      this.#reject(error.message);
      this.#ending = true;
    }
    this.#advance();
  }

  #parse(): void {
    while (!this.#waiting && !this.#ending) {
      if (this.#isFull() || (!this.#node.hasCapacity() && !this.#submitExempt()))
        return this.#stall();
      if (this.#hostCommand !== undefined) {
        this.#advance();
        if (!this.#sequencer.isCaughtUp || this.#hasScanned) return this.#stall(true);
        this.#runHostCommand(this.#hostCommand);
      } else if (!this.#readFast() && !this.#readAny()) return;
    }
  }

  /** Submits the requests that need no capacity. Returns false if another one is left waiting. */
  #submitExempt(): boolean {
    this.#sequencer.advance();
    return !this.#sequencer.hasWaiting;
  }

  #advance(): void {
    if (!this.#sequencer.advance()) this.#node.stalled(this);
  }

  /** Returns the error for a command that may add data, if the replica is full. */
  #describeLimit(): string | undefined {
    const { memoryLimit, diskLimit } = this.#node;
    if (memoryLimit.isExceeded) return OUT_OF_MEMORY;
    return diskLimit.isExceeded ? OUT_OF_DISK : undefined;
  }

  #readFast(): boolean {
    const { isAuthenticated, inRejectedTransaction } = this.session;
    if (!isAuthenticated || inRejectedTransaction || this.#describeLimit() !== undefined)
      return false;
    const request = ReusableRequest.take();
    if (!this.#parser.nextFast(request)) {
      request.release();
      return false;
    }
    request.begin(this, this.session.version);
    this.#enqueue(request);
    return true;
  }

  #readAny(): boolean {
    const args = this.#parser.next(this.session.isAuthenticated);
    if (args !== undefined) this.#request(args);
    return args !== undefined;
  }

  /**
   * Stops reading until `resume`. `byOrder` means that the connection is waiting for one of its own earlier requests.
   */
  #stall(byOrder = false): void {
    this.#waiting = true;
    if (!byOrder && !this.#isFull()) this.#node.stalled(this);
  }

  #request(args: readonly Uint8Array[]): void {
    if (!this.session.isAuthenticated && requiresLogin(args)) return this.#reject(NO_LOGIN);
    const request = interpret(args);
    if (
      this.session.inRejectedTransaction &&
      !(request.kind === 'host' && mayEndTransaction(request.name))
    )
      return this.#reject(IN_REJECTED_TRANSACTION);
    const limit = this.#describeLimit();
    if (limit !== undefined && request.kind !== 'error') {
      if (mayAddData(args)) return this.#reject(limit);
      if (this.#node.diskLimit.isCritical && mayWriteValue(args)) return this.#reject(OUT_OF_DISK);
    }
    const { version } = this.session;
    switch (request.kind) {
      case 'one':
        return this.#enqueue(
          new SingleCommandRequest(
            this,
            version,
            request.command,
            request.write,
            request.replacesCollection,
          ),
        );
      case 'edit': {
        const command = toEditCommand(request, version);
        const write = asEditReply(request.name, command.value);
        return this.#enqueue(new SingleCommandRequest(this, version, command, write));
      }
      case 'many':
        return this.#enqueue(
          new MultiCommandRequest(this, version, request.commands, request.write),
        );
      case 'error':
        return this.#reject(request.message);
      case 'host':
        this.#hostCommand = request;
    }
  }

  #enqueue(request: PendingRequest): void {
    this.#push(request);
    this.#sequencer.add(request);
  }

  #runHostCommand({ name, args }: InterpretedRequest & { kind: 'host' }): void {
    this.#hostCommand = undefined;
    this.#hasScanned = name === 'scan';
    const result = this.#node.handleHostCommand(this.session, name, args);
    if (result !== 'close' && 'commands' in result)
      return this.#enqueue(
        new MultiCommandRequest(this, this.session.version, result.commands, result.write),
      );
    if (result !== 'close' && 'submit' in result)
      return this.#enqueue(
        new SingleCommandRequest(this, this.session.version, result.submit, asString),
      );
    const pending = this.#expectHost();
    if (result instanceof Promise) {
      this.#sequencer.beginExternal();
      void result.then((reply) => {
        pending.reply = reply;
        this.decided(pending);
      });
      return;
    }
    if (result === 'close') this.#ending = true;
    this.#completeHostCommand(pending, result === 'close' ? OK : result);
  }

  #expectHost(): PendingHostReply {
    const pending = new PendingHostReply(this.session.version);
    this.#push(pending);
    return pending;
  }

  #completeHostCommand(pending: PendingHostReply, reply: Reply): void {
    pending.reply = reply;
    this.#completePart(pending);
  }

  #reject(message: string): void {
    this.#completeHostCommand(this.#expectHost(), parseErrorReply(message));
  }

  replyNow(pending: PendingRequest): Writer | undefined {
    const out = this.#out;
    if (pending !== this.#first || out.length + this.#unsentBytes >= MAX_EARLY_BYTES)
      return undefined;
    this.decided(pending);
    this.#shift();
    return out;
  }

  heldReplies(): Writer {
    // A full buffer is replaced, because requests may still refer to it.
    if (this.#held === undefined || this.#held.length > HELD_BUFFER_BYTES - 2 * MAX_HELD_BYTES)
      this.#held = new Writer(HELD_BUFFER_BYTES);
    return this.#held;
  }

  /** Handles a completed command, which may unblock the commands that wait for it. */
  decided(pending: PendingRequest, result?: Result): void {
    this.#node.counters.commandsAnswered++;
    this.#sequencer.complete(result?.type === 'error' ? result : undefined);
    this.#completePart(pending);
  }

  /**
   * Records that one command of a request has completed. A flush is scheduled once all have, provided that no earlier
   * request is still waiting for its reply.
   */
  #completePart(pending: PendingRequest): void {
    pending.missing--;
    if (pending.missing === 0 && this.#first === pending) this.#scheduleFlush();
  }

  #close(): void {
    if (this.#closed) return;
    this.#closed = true;
    this.session.ended.resolve();
    const unanswered: PendingRequest[] = [];
    while (this.#first !== undefined) unanswered.push(this.#shift());
    // As in Redis, a client may send a pipeline and disconnect without waiting for it to be executed.
    const isDraining = this.#sequencer.hasWaiting && this.#node.mayDrain();
    for (const pending of unanswered) {
      for (let i = 0; i < pending.partCount && !isDraining; i++)
        this.#node.drop(pending.getPart(i));
      if (pending instanceof ReusableRequest) pending.abandon();
    }
    this.#node.closed(this);
    if (isDraining) this.#node.ready(this);
  }
}
