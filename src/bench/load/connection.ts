/**
 * The base class for a load generator's connections. Requests are encoded into one buffer that is flushed once per
 * event-loop iteration, and responses are parsed in place, so nothing is allocated per request.
 */
import { connect, type Socket } from 'node:net';
import type { Address } from '../../cluster/driver.ts';
import type { Requests } from './requests.ts';
import type { Values } from './values.ts';

/** Receives the events of a connection. */
export interface Listener {
  /** Called for each response with the tag that was passed to `send`, and the error, if any. */
  onResponse(connection: Connection, tag: number, error: string | undefined): void;
  /** Called after all responses in a chunk of input have been reported. */
  onInputEnd(connection: Connection): void;
  /** Called when the connection is lost, with the number of requests that were in flight. */
  onLost(connection: Connection, reason: string, inFlight: number): void;
}

/** The protocol-independent options of a connection. */
export interface ConnectionOptions {
  readonly requests: Requests;
  /** The source of the values that write requests store. */
  readonly values: Values;
  readonly listener: Listener;
  /** The maximum number of requests in flight. */
  readonly depth: number;
}

const READ_BYTES = 64 * 1024;

export abstract class Connection {
  readonly listener: Listener;
  protected readonly requests: Requests;
  protected readonly values: Values;
  /** The number of requests in flight. */
  inFlight = 0;
  up = false;
  protected out = Buffer.allocUnsafe(4096);
  protected end = 0;
  #socket: Socket | undefined;

  constructor({ requests, values, listener }: ConnectionOptions) {
    this.requests = requests;
    this.values = values;
    this.listener = listener;
  }

  /** Encodes the pregenerated request with index `i` into the output buffer, which `flush` sends. */
  abstract send(i: number, tag: number): void;
  protected abstract read(bytes: Buffer, length: number): void;

  /** Performs the protocol's handshake and then calls `done`. */
  protected handshake(done: () => void): void {
    done();
  }

  /** Discards the state of the requests in flight. */
  protected abstract reset(): void;
  /** Returns the tags of the requests in flight. */
  abstract pendingTags(): Iterable<number>;

  /** Connects to a node and calls `onUp` after the handshake. */
  dial({ host, port }: Address, onUp: () => void): void {
    const buffer = Buffer.allocUnsafeSlow(READ_BYTES);
    const callback = (length: number): boolean => {
      this.read(buffer, length);
      this.listener.onInputEnd(this);
      return true;
    };
    let reason = 'closed by the node';
    const socket = connect({ host, port, noDelay: true, onread: { buffer, callback } });
    this.#socket = socket;
    socket.once('connect', () =>
      this.handshake(() => {
        this.up = true;
        onUp();
      }),
    );
    socket.on('error', (error) => (reason = error.message));
    socket.on('close', () => {
      if (this.#socket !== socket) return;
      this.#socket = undefined;
      this.up = false;
      const { inFlight } = this;
      this.inFlight = this.end = 0;
      this.reset();
      this.listener.onLost(this, reason, inFlight);
    });
  }

  flush(): void {
    if (this.end === 0) return;
    this.#socket?.write(Buffer.from(this.out.subarray(0, this.end)));
    this.end = 0;
  }

  /** Drops the connection and reports it to the listener as lost. */
  protected drop(): void {
    this.#socket?.destroy();
  }

  close(): void {
    const socket = this.#socket;
    this.#socket = undefined;
    this.up = false;
    socket?.destroy();
  }

  /** Grows the output buffer to fit `bytes` more bytes. */
  protected reserve(bytes: number): void {
    if (this.end + bytes <= this.out.length) return;
    const larger = Buffer.allocUnsafe(2 * (this.end + bytes));
    this.out.copy(larger, 0, 0, this.end);
    this.out = larger;
  }

  protected put(bytes: Buffer, from = 0, to = bytes.length): void {
    const { out } = this;
    let { end } = this;
    // A loop is faster than `copy` for short ranges.
    if (to - from > 32) end += bytes.copy(out, end, from, to);
    else for (let at = from; at < to; at++) out[end++] = bytes[at] as number;
    this.end = end;
  }
}

/** A queue of tags or scheduled times, which allocates nothing per request. */
export class NumberQueue {
  #values: Float64Array;
  #first = 0;
  length = 0;

  constructor(capacity: number) {
    this.#values = new Float64Array(2 ** Math.ceil(Math.log2(Math.max(2, capacity))));
  }

  push(value: number): void {
    if (this.length === this.#values.length) this.#grow();
    this.#values[(this.#first + this.length++) & (this.#values.length - 1)] = value;
  }

  shift(): number {
    const value = this.#values[this.#first] as number;
    this.#first = (this.#first + 1) & (this.#values.length - 1);
    this.length--;
    return value;
  }

  clear(): void {
    this.length = 0;
  }

  *values(): Generator<number> {
    for (let i = 0; i < this.length; i++)
      yield this.#values[(this.#first + i) & (this.#values.length - 1)] as number;
  }

  #grow(): void {
    const queued = Float64Array.from({ length: this.length }, () => this.shift());
    this.#values = new Float64Array(2 * queued.length);
    this.#values.set(queued);
    this.#first = 0;
    this.length = queued.length;
  }
}
