/** A minimal RESP client. Replies arrive in request order, and it never retries a request or reconnects. */
import type { NetConnectOpts, Socket } from 'node:net';
import { encodeRequest, ReplyParser, type Reply } from '../wire/resp.ts';
import { openSocket } from './open-socket.ts';

/** Validates a reply. Returns an error if it is invalid. */
type ReplyValidator = (reply: Reply) => Error | undefined;

interface PendingRequest {
  readonly validate: ReplyValidator;
  readonly resolve: (reply: Reply) => void;
  readonly reject: (error: Error) => void;
}

export class RespClient {
  /** Resolves when the connection has closed. */
  readonly closed: Promise<void>;
  readonly #socket: Socket;
  /** Bulk strings are returned as `Buffer`s, because users' targets rely on that. */
  readonly #parser = new ReplyParser(Buffer.concat);
  #pending: PendingRequest[] = [];
  #closeReason = 'closed';

  private constructor(socket: Socket) {
    this.#socket = socket;
    socket.on('data', (chunk: Buffer) => this.#read(chunk));
    socket.on('error', (error) => (this.#closeReason = error.message));
    this.closed = new Promise((resolve) => {
      socket.on('close', () => {
        for (const { reject } of this.#pending)
          reject(new Error(`connection lost: ${this.#closeReason}`));
        this.#pending = [];
        resolve();
      });
    });
  }

  /** Connects to a server. Rejects if the connection fails or `signal` aborts first. */
  static async open(address: NetConnectOpts, signal: AbortSignal): Promise<RespClient> {
    const timeoutError = (): Error => new Error('connection timed out');
    return new RespClient(await openSocket(address, signal, timeoutError));
  }

  /** Takes over an open socket, such as a TLS connection. */
  static from(socket: Socket): RespClient {
    return new RespClient(socket);
  }

  /**
   * Sends a request. Rejects if the connection is lost before the reply arrives. If `validate` returns an error,
   * rejects with it and closes the connection, since later replies cannot be trusted.
   */
  request(
    args: readonly (string | Uint8Array)[],
    validate: ReplyValidator = () => undefined,
  ): Promise<Reply> {
    if (this.#socket.destroyed) return Promise.reject(new Error('connection lost'));
    return new Promise((resolve, reject) => {
      this.#pending.push({ validate, resolve, reject });
      this.#socket.write(encodeRequest(args));
    });
  }

  close(): void {
    this.#socket.destroy();
  }

  #read(chunk: Buffer): void {
    this.#parser.push(chunk);
    try {
      for (;;) {
        const reply = this.#parser.next();
        if (reply === undefined) return;
        // A RESP3 push message is not the reply to any request.
        if (reply.type !== 'push') this.#handleReply(reply);
      }
    } catch (error) {
      this.#socket.destroy(error as Error);
    }
  }

  #handleReply(reply: Reply): void {
    const waiting = this.#pending.shift();
    const invalid = waiting?.validate(reply);
    if (invalid === undefined) return waiting?.resolve(reply);
    waiting?.reject(invalid);
    throw invalid;
  }
}
