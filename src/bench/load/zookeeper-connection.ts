/** A pipelined ZooKeeper connection that uses getData and setData. */
import { NumberQueue, Connection, type ConnectionOptions } from './connection.ts';
import { ADD, READ } from './requests.ts';

const CREATE = 1;
const GET = 4;
const SET = 5;
const SYNC = 9;
const NODE_EXISTS = -110;
const SESSION_MS = 10_000;
/** The size of a reply header: length, xid, zxid and error code. */
const HEADER_BYTES = 20;
/** The placeholder that stands for a ZooKeeper sync request in the queue of scheduled times. */
const SYNC_MARKER = Number.NaN;

/** An ACL with the single entry world:anyone, followed by empty create flags. */
const OPEN_ACL_AND_FLAGS = Buffer.concat([
  ints(1, 31, 5),
  Buffer.from('world'),
  ints(6),
  Buffer.from('anyone'),
  ints(0),
]);
const CONNECT_REQUEST = Buffer.concat([ints(45, 0, 0, 0, SESSION_MS, 0, 0, 16), Buffer.alloc(17)]);

export class ZooKeeperConnection extends Connection {
  readonly #sync: boolean;
  readonly #tags: NumberQueue;
  readonly #head = Buffer.alloc(HEADER_BYTES);
  #headerBytes = 0;
  /** The number of bytes of the current response that have not been read yet. */
  #skip = 0;
  #xid = 0;
  #onHandshake: (() => void) | undefined;

  constructor(parts: ConnectionOptions, sync: boolean) {
    super(parts);
    this.#sync = sync;
    this.#tags = new NumberQueue(2 * parts.depth);
  }

  protected override handshake(done: () => void): void {
    this.#onHandshake = done;
    this.reserve(CONNECT_REQUEST.length);
    this.put(CONNECT_REQUEST);
    this.flush();
  }

  send(i: number, tag: number): void {
    const { kinds, keys } = this.requests;
    const kind = kinds[i];
    const key = keys[i] as number;
    if (kind === READ) {
      if (this.#sync) {
        this.#begin(SYNC, key, 0);
        this.#tags.push(SYNC_MARKER);
      }
      this.#begin(GET, key, 1);
      this.out[this.end++] = 0; // Do not set a watch.
    } else {
      const { block } = this.values;
      const size = this.requests.sizes?.[i] ?? this.values.size;
      const trailerBytes = kind === ADD ? OPEN_ACL_AND_FLAGS.length : 4;
      this.#begin(kind === ADD ? CREATE : SET, key, 4 + size + trailerBytes);
      this.#int(size);
      const valueOffset = this.values.next();
      this.put(block, valueOffset, valueOffset + size);
      if (kind === ADD) this.put(OPEN_ACL_AND_FLAGS);
      else this.#int(-1); // Match any version.
    }
    this.#tags.push(tag);
    this.inFlight++;
  }

  /** Writes the length, xid, type and path of a request that has `more` bytes after the path. */
  #begin(type: number, key: number, more: number): void {
    const { bytes, starts } = this.requests.names;
    const from = starts[key] as number;
    const to = starts[key + 1] as number;
    const length = 4 + 4 + 4 + 1 + to - from + more;
    this.reserve(4 + length);
    this.#int(length);
    this.#int(++this.#xid & 0x7fff_ffff);
    this.#int(type);
    this.#int(1 + to - from);
    this.out[this.end++] = 47; // The path starts with a slash.
    this.put(bytes, from, to);
  }

  #int(x: number): void {
    this.end = this.out.writeInt32BE(x, this.end);
  }

  protected read(bytes: Buffer, length: number): void {
    let offset = 0;
    while (offset < length) {
      if (this.#headerBytes < HEADER_BYTES) {
        const copiedBytes = Math.min(HEADER_BYTES - this.#headerBytes, length - offset);
        for (let i = 0; i < copiedBytes; i++)
          this.#head[this.#headerBytes++] = bytes[offset++] as number;
        if (this.#headerBytes < HEADER_BYTES) return;
        this.#skip = 4 + this.#head.readInt32BE(0) - HEADER_BYTES;
      } else {
        const skipped = Math.min(this.#skip, length - offset);
        offset += skipped;
        this.#skip -= skipped;
      }
      if (this.#skip === 0) this.#message();
    }
  }

  #message(): void {
    this.#headerBytes = 0;
    const onHandshake = this.#onHandshake;
    if (onHandshake !== undefined) {
      this.#onHandshake = undefined;
      onHandshake();
      return;
    }
    const tag = this.#tags.shift();
    if (Number.isNaN(tag)) return;
    this.inFlight--;
    const code = this.#head.readInt32BE(HEADER_BYTES - 4);
    const ok = code === 0 || code === NODE_EXISTS;
    this.listener.onResponse(this, tag, ok ? undefined : `ZooKeeper error ${code}`);
  }

  *pendingTags(): Generator<number> {
    for (const tag of this.#tags.values()) if (!Number.isNaN(tag)) yield tag;
  }

  protected reset(): void {
    this.#tags.clear();
    this.#headerBytes = this.#skip = 0;
  }
}

function ints(...values: readonly number[]): Buffer {
  const bytes = Buffer.alloc(4 * values.length);
  for (const [i, value] of values.entries()) bytes.writeInt32BE(value, 4 * i);
  return bytes;
}
