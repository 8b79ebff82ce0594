/**
 * A GET, a SET or an INCR from the fast path of the parser. One object is both the request and its command, and is reused,
 * and the reply is normally written to the connection's buffer as soon as the state machine responds.
 */
import { ByteView } from '../../base/byte-view.ts';
import type { Writer } from '../../base/bytes.ts';
import type { Result } from '../../base/operation.ts';
import { Pool } from '../../base/pool.ts';
import { type BorrowedResult, retainResult } from '../codec/borrowed-command.ts';
import { mayBeCollection } from '../codec/value-kind.ts';
import { ReusableCommand } from '../resp/resp-fast-path.ts';
import { asDone, asInteger, asString } from '../resp/resp-results.ts';
import { writeBulk, writeInteger, writeNull, writeOk } from '../resp/resp-write.ts';
import type { RespVersion } from '../../cluster/wire/resp.ts';
import type { ClientRequest, CompletionListener, PendingRequest } from './client-request.ts';

/** A longer value is copied instead of encoded if its reply has to wait. */
export const MAX_HELD_BYTES = 256;

const RESULT_WRITERS = { get: asString, set: asDone, add: asInteger } as const;

export interface ReplyListener extends CompletionListener {
  /**
   * Completes a request if its reply is the next one, and returns the buffer to which the caller must write it. Otherwise,
   * returns undefined and has no effect.
   */
  replyNow(request: PendingRequest): Writer | undefined;
  /** Returns the buffer to which a reply must be appended if it waits for earlier ones. */
  heldReplies(): Writer;
}

const requests = new Pool((slot) => new ReusableRequest(slot));

export class ReusableRequest extends ReusableCommand implements PendingRequest, ClientRequest {
  readonly kind = 'request';
  readonly slot: number;
  id = 0;
  deadlineUs = 0;
  missing = 0;
  next: PendingRequest | undefined = undefined;
  nextWaiting: PendingRequest | undefined = undefined;
  #listener: ReplyListener | undefined = undefined;
  #version: RespVersion = 2;
  /** A reply that waits for earlier ones is either a result, or already encoded and viewed in place of the key. */
  #result: Result | undefined = undefined;

  constructor(slot: number) {
    super();
    this.slot = slot;
  }

  /** Returns an idle request. The caller must call either `begin` or `release`. */
  static take(): ReusableRequest {
    return requests.take();
  }

  /** Starts the request after its command has been parsed. */
  begin(listener: ReplyListener, version: RespVersion): void {
    this.id = 0;
    this.missing = 1;
    this.#listener = listener;
    this.#version = version;
  }

  release(): void {
    this.next = this.nextWaiting = this.#listener = this.#result = undefined;
    requests.release(this);
  }

  /** Gives up a request that the state machine may still refer to, so that it is never reused. */
  abandon(): void {
    requests.abandon(this);
  }

  get partCount(): number {
    return 1;
  }

  getPart(): ClientRequest {
    return this;
  }

  take(result: Result): void {
    const listener = this.#listener as ReplyListener;
    const isSuccess = result.type === 'integer' || (result.type === 'done' && this.f === 'set');
    const out = isSuccess ? listener.replyNow(this) : undefined;
    if (out === undefined) {
      this.#result = result;
      return listener.decided(this, result);
    }
    if (result.type === 'integer') writeInteger(out, result.value);
    else writeOk(out);
    this.release();
  }

  takeValue(value: BorrowedResult): void {
    if (value instanceof ByteView ? mayBeCollection(value) : value instanceof Uint8Array)
      return this.take(retainResult(value));
    const listener = this.#listener as ReplyListener;
    const out = listener.replyNow(this);
    if (out !== undefined) {
      this.#writeValue(out, value);
      return this.release();
    }
    if (value instanceof ByteView && value.length > MAX_HELD_BYTES)
      return this.take(retainResult(value));
    const held = listener.heldReplies();
    const start = held.length;
    this.#writeValue(held, value);
    this.moveTo(held.dataView, start, held.length - start);
    listener.decided(this);
  }

  write(w: Writer): void {
    const result = this.#result;
    if (result === undefined) w.copy(this.data, this.start, this.length);
    else RESULT_WRITERS[this.f](w, result, this.#version);
    // The host fails all requests when an incarnation ends, including those that are still queued for the next one.
    if (result?.type === 'error') this.abandon();
    else this.release();
  }

  #writeValue(w: Writer, value: BorrowedResult): void {
    if (value === null) writeNull(w, this.#version);
    else if (typeof value === 'number') writeInteger(w, value);
    else writeBulk(w, value);
  }
}
