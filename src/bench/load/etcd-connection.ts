/**
 * A gRPC connection to etcd, with one HTTP/2 stream per request. It implements only the necessary part of HTTP/2:
 * request headers are constant bytes, and response headers are skipped because a response without a body indicates an
 * error.
 */
import { Connection, type ConnectionOptions } from './connection.ts';
import { READ, RMW } from './requests.ts';

const FRAME = { data: 0, headers: 1, reset: 3, settings: 4, ping: 6, away: 7, window: 8 } as const;
const ACK = 1;
const END_STREAM = 1;
const END_HEADERS = 4;
const FRAME_HEADER_BYTES = 9;
const MAX_WINDOW = 0x7fff_ffff;
/** The number of response bytes after which a WINDOW_UPDATE is sent. */
const WINDOW_STEP = 1 << 20;
/** The initial HTTP/2 flow-control window. */
const INITIAL_WINDOW = 65_535;
/**
 * The size of the table of HTTP/2 streams. It is a power of two larger than any client's number of requests in flight.
 */
const STREAMS = 1 << 14;

const PREFACE = Buffer.concat([
  Buffer.from('PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n'),
  frame(FRAME.settings, 0, Buffer.of(0, 2, 0, 0, 0, 0)), // Disable server push.
  frame(FRAME.window, 0, uint32(MAX_WINDOW - INITIAL_WINDOW)),
]);

export class EtcdConnection extends Connection {
  /** The bytes that follow the key in a read request. */
  readonly #readEnd: Buffer;
  readonly #range: Buffer;
  readonly #put: Buffer;
  /** Each stream's scheduled time (NaN once it completes) and whether its response had a body. */
  readonly #tags = new Float64Array(STREAMS).fill(Number.NaN);
  readonly #body = new Uint8Array(STREAMS);
  #stream = 1;
  readonly #head = Buffer.alloc(FRAME_HEADER_BYTES);
  #headerBytes = 0;
  #remaining = 0;
  #ping: number[] = [];
  #consumed = 0;

  constructor(parts: ConnectionOptions, serializable: boolean) {
    super(parts);
    this.#readEnd = serializable ? Buffer.of(0x38, 1) : Buffer.alloc(0);
    this.#range = headers('/etcdserverpb.KV/Range');
    this.#put = headers('/etcdserverpb.KV/Put');
  }

  protected override handshake(done: () => void): void {
    this.reserve(PREFACE.length);
    this.put(PREFACE);
    this.flush();
    done();
  }

  send(i: number, tag: number): void {
    const { kinds, keys, names } = this.requests;
    const kind = kinds[i];
    const key = keys[i] as number;
    const from = names.starts[key] as number;
    const to = names.starts[key + 1] as number;
    const { block } = this.values;
    const size = this.requests.sizes?.[i] ?? this.values.size;
    const reads = kind === READ;
    const valueBytes = reads ? 0 : 1 + varintBytes(size) + size + (kind === RMW ? 2 : 0);
    const message =
      1 + varintBytes(to - from) + to - from + (reads ? this.#readEnd.length : valueBytes);
    this.reserve(256 + message);
    const head = reads ? this.#range : this.#put;
    this.#frameHead(head.length, FRAME.headers, END_HEADERS);
    this.put(head);
    this.#frameHead(5 + message, FRAME.data, END_STREAM);
    this.out[this.end++] = 0; // The message is not compressed.
    this.end = this.out.writeUInt32BE(message, this.end);
    this.#field(0x0a, to - from);
    this.put(names.bytes, from, to);
    if (reads) this.put(this.#readEnd);
    else {
      const valueOffset = this.values.next();
      this.#field(0x12, size);
      this.put(block, valueOffset, valueOffset + size);
      if (kind === RMW) this.#field(0x20, 1); // Set `prev_kv` to return the previous value.
    }
    this.#tags[(this.#stream >> 1) & (STREAMS - 1)] = tag;
    this.#body[(this.#stream >> 1) & (STREAMS - 1)] = 0;
    this.#stream += 2;
    this.inFlight++;
  }

  #frameHead(length: number, type: number, flags: number): void {
    this.end = this.out.writeUIntBE(length, this.end, 3);
    this.out[this.end++] = type;
    this.out[this.end++] = flags;
    this.end = this.out.writeUInt32BE(this.#stream, this.end);
  }

  /** Writes a protobuf field's tag, followed by a varint value or length. */
  #field(tag: number, value: number): void {
    this.out[this.end++] = tag;
    let rest = value;
    for (; rest > 127; rest >>>= 7) this.out[this.end++] = (rest & 127) | 128;
    this.out[this.end++] = rest;
  }

  protected read(bytes: Buffer, length: number): void {
    let offset = 0;
    while (offset < length) {
      if (this.#headerBytes < FRAME_HEADER_BYTES) {
        this.#head[this.#headerBytes++] = bytes[offset++] as number;
        if (this.#headerBytes < FRAME_HEADER_BYTES) continue;
        this.#remaining = this.#head.readUIntBE(0, 3);
      } else {
        const skipped = Math.min(this.#remaining, length - offset);
        if (this.#head[3] === FRAME.ping)
          this.#ping.push(...bytes.subarray(offset, offset + skipped));
        offset += skipped;
        this.#remaining -= skipped;
      }
      if (this.#remaining === 0) this.#frame();
    }
  }

  #frame(): void {
    this.#headerBytes = 0;
    const type = this.#head[3];
    const flags = this.#head[4] as number;
    const stream = (this.#head.readUInt32BE(5) >> 1) & (STREAMS - 1);
    if (type === FRAME.data) {
      this.#body[stream] = 1;
      this.#consume(this.#head.readUIntBE(0, 3));
    }
    const canEndStream = type === FRAME.data || type === FRAME.headers;
    if (type === FRAME.reset) this.#complete(stream, 'etcd reset the stream');
    else if (canEndStream && (flags & END_STREAM) !== 0)
      this.#complete(stream, this.#body[stream] === 1 ? undefined : 'etcd returned an error');
    else if (type === FRAME.settings && (flags & ACK) === 0)
      this.#sendFrame(FRAME.settings, ACK, []);
    else if (type === FRAME.ping) {
      if ((flags & ACK) === 0) this.#sendFrame(FRAME.ping, ACK, this.#ping);
      this.#ping = [];
    }
  }

  #consume(bytes: number): void {
    this.#consumed += bytes;
    if (this.#consumed < WINDOW_STEP) return;
    this.#sendFrame(FRAME.window, 0, [...uint32(this.#consumed)]);
    this.#consumed = 0;
  }

  #sendFrame(type: number, flags: number, payload: readonly number[]): void {
    this.reserve(FRAME_HEADER_BYTES + payload.length);
    this.put(frame(type, flags, Buffer.from(payload)));
  }

  #complete(stream: number, error: string | undefined): void {
    const tag = this.#tags[stream] as number;
    if (Number.isNaN(tag)) return;
    this.#tags[stream] = Number.NaN;
    this.inFlight--;
    this.listener.onResponse(this, tag, error);
  }

  *pendingTags(): Generator<number> {
    for (const tag of this.#tags) if (!Number.isNaN(tag)) yield tag;
  }

  protected reset(): void {
    this.#tags.fill(Number.NaN);
    this.#headerBytes = this.#remaining = this.#consumed = 0;
    this.#stream = 1;
    this.#ping = [];
  }
}

/** Builds a complete connection-level frame. */
function frame(type: number, flags: number, payload: Buffer): Buffer {
  const head = Buffer.alloc(FRAME_HEADER_BYTES);
  head.writeUIntBE(payload.length, 0, 3);
  head[3] = type;
  head[4] = flags;
  return Buffer.concat([head, payload]);
}

function uint32(x: number): Buffer {
  const bytes = Buffer.alloc(4);
  bytes.writeUInt32BE(x);
  return bytes;
}

/** Encodes the request headers as HPACK literals without indexing (RFC 7541, 6.2.2). */
function headers(path: string): Buffer {
  const text = (value: string): Buffer =>
    Buffer.concat([Buffer.of(value.length), Buffer.from(value)]);
  return Buffer.concat([
    Buffer.of(0x83, 0x86), // `:method POST` and `:scheme http`.
    Buffer.of(0x04),
    text(path),
    Buffer.of(0x01),
    text('etcd'),
    Buffer.of(0x0f, 0x10), // `content-type`.
    text('application/grpc'),
    Buffer.of(0x00),
    text('te'),
    text('trailers'),
  ]);
}

function varintBytes(x: number): number {
  return x < 128 ? 1 : 1 + varintBytes(x >>> 7);
}
