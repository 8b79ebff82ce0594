/**
 * One connection of a generator: requests are written as bytes into one buffer that goes out once a turn, and
 * answers are read where they lie. No object is made for a request.
 */
import { connect, type Socket } from 'node:net';
import type { Address } from '../../harness/cluster/testbed/network.ts';
import type { Requests } from './requests.ts';
import type { Values } from './values.ts';

/** Who hears of answers. */
export interface Listener {
  /** `due`: when the request was due, as it was given to `ask`. `error`: undefined if all is well. */
  answered(line: Line, due: number, error: string | undefined): void;
  /** Some bytes were read, and all answers in them told. */
  turned(line: Line): void;
  /** The connection is gone, and so many open requests with it. */
  lost(line: Line, why: string, open: number): void;
}

/** What a connection is made of, whatever it speaks. */
export interface LineParts {
  readonly requests: Requests;
  /** Those that it writes. */
  readonly values: Values;
  readonly listener: Listener;
  /** Requests that are open at a time, at most. */
  readonly depth: number;
}

const READ_BYTES = 64 * 1024;

export abstract class Line {
  readonly listener: Listener;
  protected readonly requests: Requests;
  protected readonly values: Values;
  /** Requests that wait for their answers. */
  open = 0;
  up = false;
  protected out = Buffer.allocUnsafe(4096);
  protected end = 0;
  #socket: Socket | undefined;

  constructor({ requests, values, listener }: LineParts) {
    this.requests = requests;
    this.values = values;
    this.listener = listener;
  }

  /** Writes request `i` of the ring; it leaves with `flush`. */
  abstract ask(i: number, due: number): void;
  protected abstract read(bytes: Buffer, length: number): void;

  /** What has to be said before the first request; `done`: it may come. */
  protected greet(done: () => void): void {
    done();
  }

  /** What was open is gone. */
  protected abstract forget(): void;
  /** When the requests were due that wait for their answers. */
  abstract waiting(): Iterable<number>;

  /** `onUp`: it can be used. */
  dial({ host, port }: Address, onUp: () => void): void {
    const buffer = Buffer.allocUnsafeSlow(READ_BYTES);
    const callback = (length: number): boolean => {
      this.read(buffer, length);
      this.listener.turned(this);
      return true;
    };
    let why = 'closed by the node';
    const socket = connect({ host, port, noDelay: true, onread: { buffer, callback } });
    this.#socket = socket;
    socket.once('connect', () =>
      this.greet(() => {
        this.up = true;
        onUp();
      }),
    );
    socket.on('error', (error) => (why = error.message));
    socket.on('close', () => {
      if (this.#socket !== socket) return;
      this.#socket = undefined;
      this.up = false;
      const { open } = this;
      this.open = this.end = 0;
      this.forget();
      this.listener.lost(this, why, open);
    });
  }

  flush(): void {
    if (this.end === 0) return;
    this.#socket?.write(Buffer.from(this.out.subarray(0, this.end)));
    this.end = 0;
  }

  /** This node is of no use: the listener hears that the connection is lost. */
  protected hangUp(): void {
    this.#socket?.destroy();
  }

  close(): void {
    const socket = this.#socket;
    this.#socket = undefined;
    this.up = false;
    socket?.destroy();
  }

  /** Makes room for so many bytes. */
  protected room(bytes: number): void {
    if (this.end + bytes <= this.out.length) return;
    const larger = Buffer.allocUnsafe(2 * (this.end + bytes));
    this.out.copy(larger, 0, 0, this.end);
    this.out = larger;
  }

  protected put(bytes: Buffer, from = 0, to = bytes.length): void {
    const { out } = this;
    let { end } = this;
    // For a few bytes a loop is quicker than a call.
    if (to - from > 32) end += bytes.copy(out, end, from, to);
    else for (let at = from; at < to; at++) out[end++] = bytes[at] as number;
    this.end = end;
  }
}

/** When the open requests of a connection that answers in order were due. */
export class DueTimes {
  #times: Float64Array;
  #first = 0;
  length = 0;

  constructor(capacity: number) {
    this.#times = new Float64Array(2 ** Math.ceil(Math.log2(Math.max(2, capacity))));
  }

  push(due: number): void {
    if (this.length === this.#times.length) this.#grow();
    this.#times[(this.#first + this.length++) & (this.#times.length - 1)] = due;
  }

  shift(): number {
    const due = this.#times[this.#first] as number;
    this.#first = (this.#first + 1) & (this.#times.length - 1);
    this.length--;
    return due;
  }

  clear(): void {
    this.length = 0;
  }

  *values(): Generator<number> {
    for (let i = 0; i < this.length; i++)
      yield this.#times[(this.#first + i) & (this.#times.length - 1)] as number;
  }

  #grow(): void {
    const all = Float64Array.from({ length: this.length }, () => this.shift());
    this.#times = new Float64Array(2 * all.length);
    this.#times.set(all);
    this.#first = 0;
    this.length = all.length;
  }
}
