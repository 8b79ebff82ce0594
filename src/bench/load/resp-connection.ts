/** A RESP connection that uses GET, SET, and SET … GET for read-modify-writes. */
import { NumberQueue, Connection, type ConnectionOptions } from './connection.ts';
import { READ, RMW } from './requests.ts';

const LF = 10;
const MINUS = 45;
const DOLLAR = 36;
const COLON = 58;
const NINE = 57;
const ZERO = 48;
const END = Buffer.from('\r\n');
const VALUE = Buffer.from('\r\n$');
const GET_WORD = Buffer.from('\r\n$3\r\nGET\r\n');
/** The bytes that precede the key in each kind of request. */
const GET = Buffer.from('*2\r\n$3\r\nGET\r\n$');
const SET = Buffer.from('*3\r\n$3\r\nSET\r\n$');
const SET_GET = Buffer.from('*4\r\n$3\r\nSET\r\n$');
/** A WAIT command that tests whether a Redis server is the primary, because replicas reject it. */
const IS_PRIMARY = Buffer.from('*3\r\n$4\r\nWAIT\r\n$1\r\n0\r\n$1\r\n0\r\n');
const ORDER_OFF = Buffer.from('*3\r\n$6\r\nHERMES\r\n$5\r\nORDER\r\n$3\r\nOFF\r\n');

export class RespConnection extends Connection {
  readonly #tags: NumberQueue;
  /** The remaining bytes of the current bulk string, including its CRLF. */
  #skip = 0;
  /** The parser's state for the current RESP line: its type byte, its numeric value and its sign. */
  #type = 0;
  #number = 0;
  #negative = false;
  #error: number[] = [];
  /** The request that must succeed before the connection is used, if there is one. */
  readonly #greeting: Buffer | undefined;
  /** The pending handshake callback. */
  #onHandshake: (() => void) | undefined;

  constructor(parts: ConnectionOptions, { primaryOnly = false, unordered = false } = {}) {
    super(parts);
    if (primaryOnly || unordered) this.#greeting = primaryOnly ? IS_PRIMARY : ORDER_OFF;
    this.#tags = new NumberQueue(parts.depth);
  }

  protected override handshake(done: () => void): void {
    if (this.#greeting === undefined) return done();
    this.#onHandshake = done;
    this.put(this.#greeting);
    super.flush();
  }

  send(i: number, tag: number): void {
    const { kinds, keys, names, sizes } = this.requests;
    const kind = kinds[i];
    const key = keys[i] as number;
    const from = names.starts[key] as number;
    const to = names.starts[key + 1] as number;
    const size = sizes?.[i] ?? this.values.size;
    this.reserve(96 + to - from + size);
    this.put(kind === READ ? GET : kind === RMW ? SET_GET : SET);
    this.#putNumber(to - from);
    this.put(END);
    this.put(names.bytes, from, to);
    if (kind === READ) this.put(END);
    else {
      const valueOffset = this.values.next();
      this.put(VALUE);
      this.#putNumber(size);
      this.put(END);
      this.put(this.values.block, valueOffset, valueOffset + size);
      this.put(kind === RMW ? GET_WORD : END);
    }
    this.track(tag);
  }

  #putNumber(x: number): void {
    if (x > 9) this.#putNumber(Math.floor(x / 10));
    this.out[this.end++] = ZERO + (x % 10);
  }

  protected read(bytes: Buffer, length: number): void {
    let offset = 0;
    while (offset < length) {
      if (this.#skip > 0) {
        const skipped = Math.min(this.#skip, length - offset);
        offset += skipped;
        this.#skip -= skipped;
        if (this.#skip === 0) this.#complete(undefined);
        continue;
      }
      const byte = bytes[offset++] as number;
      if (this.#type === 0) this.#type = byte;
      else if (byte === LF) this.#endLine();
      else if (this.#type === DOLLAR || this.#type === COLON) this.#digit(byte);
      else if (this.#type === MINUS) this.#error.push(byte);
    }
  }

  #digit(byte: number): void {
    if (byte === MINUS) this.#negative = true;
    else if (byte >= ZERO && byte <= NINE) this.#number = this.#number * 10 + byte - ZERO;
  }

  #endLine(): void {
    const type = this.#type;
    const number = this.#number;
    const negative = this.#negative;
    this.#type = this.#number = 0;
    this.#negative = false;
    if (type === DOLLAR && !negative) this.#skip = number + 2;
    else if (type !== MINUS) this.#complete(undefined, number);
    else {
      const text = Buffer.from(this.#error).toString().trim();
      this.#error = [];
      this.#complete(text);
    }
  }

  #complete(error: string | undefined, number = 0): void {
    const onHandshake = this.#onHandshake;
    if (onHandshake !== undefined) {
      this.#onHandshake = undefined;
      return error === undefined ? onHandshake() : this.drop();
    }
    this.inFlight--;
    this.report(this.#tags.shift(), error, number);
  }

  /** Reports a response. `number` is its value if it is an integer reply. */
  protected report(tag: number, error: string | undefined, _number: number): void {
    this.listener.onResponse(this, tag, error);
  }

  /** Tracks a request that has already been written to `out`. */
  protected track(tag: number): void {
    this.#tags.push(tag);
    this.inFlight++;
  }

  pendingTags(): Iterable<number> {
    return this.#tags.values();
  }

  protected reset(): void {
    this.#tags.clear();
    this.#onHandshake = undefined;
    this.#skip = this.#type = this.#number = 0;
    this.#negative = false;
    this.#error = [];
  }
}
