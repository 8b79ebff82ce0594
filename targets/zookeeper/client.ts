/** A minimal ZooKeeper client: one session with one server, and one request at a time. */
import { Definite, Unavailable } from '../../src/cluster/target-api.ts';
import { type Address, MessageClient } from '../shared/message-client.ts';

/** Errors of `KeeperException.Code` with which the server rejects a request without changing any znode. */
const REJECTED = {
  NoNode: -101,
  NoAuth: -102,
  BadVersion: -103,
  NodeExists: -110,
  NotEmpty: -111,
  QuotaExceeded: -125,
  ThrottledOp: -127,
} as const;

/** The errors after which a write may or may not have been applied. Unlisted errors are indeterminate too. */
const INDETERMINATE = {
  ConnectionLoss: -4,
  MarshallingError: -5,
  OperationTimeout: -7,
  SessionExpired: -112,
  SessionMoved: -118,
  RequestTimeout: -122,
  SessionClosedRequireAuth: -124,
} as const;

/** Returns a rejection handler that calls `handle` for this error of the server and rethrows any other. */
export function onServerError<T>(
  name: keyof typeof REJECTED,
  handle: () => T,
): (error: Error) => T {
  return (error) => {
    if (error.message === serverError(REJECTED[name]).message) return handle();
    throw error;
  };
}

function serverError(code: number): Error {
  const [name = 'error'] =
    Object.entries({ ...REJECTED, ...INDETERMINATE }).find(([, each]) => each === code) ?? [];
  const message = `ZooKeeper ${name} (${code})`;
  return name in REJECTED ? new Definite(message) : new Error(message);
}

const TYPE = { create: 1, delete: 2, get: 4, set: 5, children: 8, sync: 9, ping: 11 } as const;
const PING = -2;
const SESSION_MS = 6_000;
const PING_INTERVAL_MS = 1_000;
/** A response starts with its length, xid, zxid and error code. */
const HEADER_BYTES = 20;
/** The offsets of fields in a znode's `Stat`. */
const MZXID_OFFSET = 8;
const VERSION_OFFSET = 32;

type Field = number | bigint | boolean | string | Buffer;

export interface Znode {
  readonly data: string;
  /** The transaction that last changed the data. */
  readonly mzxid: bigint;
  readonly version: number;
}

export class ZooKeeper {
  readonly closed: Promise<void>;
  readonly #messages: MessageClient;
  #xid = 0;

  private constructor(messages: MessageClient) {
    this.#messages = messages;
    const ping = setInterval(() => this.#send([PING, TYPE.ping]), PING_INTERVAL_MS);
    this.closed = messages.closed.then(() => clearInterval(ping));
  }

  /**
   * Opens a session. Rejects with `Unavailable` if the server is not part of a quorum, in which case it closes the
   * connection.
   */
  static open(address: Address, signal: AbortSignal): Promise<ZooKeeper> {
    return MessageClient.open(address, messageLength, signal, async (messages) => {
      const zk = new ZooKeeper(messages);
      zk.#send([0, 0n, SESSION_MS, 0n, Buffer.alloc(16), false]);
      await messages.next().catch(() => {
        throw new Unavailable('the server did not open a session; it may have no quorum');
      });
      return zk;
    });
  }

  async get(path: string): Promise<Znode> {
    const body = await this.#request(TYPE.get, [path, false]);
    const end = 4 + Math.max(0, body.readInt32BE(0));
    return {
      data: body.toString('utf8', 4, end),
      mzxid: body.readBigInt64BE(end + MZXID_OFFSET),
      version: body.readInt32BE(end + VERSION_OFFSET),
    };
  }

  /** Sets a znode's data. Fails with BadVersion unless the znode has the given version; -1 matches any version. */
  async set(path: string, data: string, version = -1): Promise<void> {
    await this.#request(TYPE.set, [path, data, version]);
  }

  async create(path: string, data: string): Promise<void> {
    // The ACL has one entry, which grants all permissions to everyone.
    await this.#request(TYPE.create, [path, data, 1, 31, 'world', 'anyone', 0]);
  }

  async delete(path: string): Promise<void> {
    await this.#request(TYPE.delete, [path, -1]);
  }

  /** Returns the names of the znode's children. */
  async children(path: string): Promise<readonly string[]> {
    const body = await this.#request(TYPE.children, [path, false]);
    let end = 4;
    return Array.from({ length: body.readInt32BE(0) }, () => {
      const start = end + 4;
      end = start + body.readInt32BE(end);
      return body.toString('utf8', start, end);
    });
  }

  /** Waits until the server has caught up with its leader, which may have been deposed: no quorum is involved. */
  async sync(path: string): Promise<void> {
    await this.#request(TYPE.sync, [path]);
  }

  close(): void {
    this.#messages.close();
  }

  async #request(type: number, fields: readonly Field[]): Promise<Buffer> {
    const xid = ++this.#xid;
    this.#send([xid, type, ...fields]);
    for (;;) {
      const message = await this.#messages.next();
      if (message.readInt32BE(4) !== xid) continue; // Skip the response to a ping.
      const code = message.readInt32BE(HEADER_BYTES - 4);
      if (code !== 0) throw serverError(code);
      return message.subarray(HEADER_BYTES);
    }
  }

  #send(fields: readonly Field[]): void {
    this.#messages.send(encode(Buffer.concat(fields.map(encode))));
  }
}

function messageLength(bytes: Buffer): number | undefined {
  return bytes.length < 4 ? undefined : 4 + bytes.readInt32BE(0);
}

/**
 * Encodes a field in Jute format: a number as an int, a bigint as a long, and a string or buffer with a length prefix.
 */
function encode(field: Field): Buffer {
  if (typeof field === 'boolean') return Buffer.from([field ? 1 : 0]);
  const head = Buffer.alloc(typeof field === 'bigint' ? 8 : 4);
  if (typeof field === 'bigint') head.writeBigInt64BE(field);
  else if (typeof field === 'number') head.writeInt32BE(field);
  else {
    const body = Buffer.from(field as string);
    head.writeInt32BE(body.length);
    return Buffer.concat([head, body]);
  }
  return head;
}
