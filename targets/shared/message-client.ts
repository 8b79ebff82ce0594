/**
 * A connection for protocols with length-prefixed messages. Messages are read one at a time in order, and it never
 * reconnects.
 */
import type { Socket } from 'node:net';
import { closeOnFailure, openSocket, Unavailable } from '../../src/cluster/target-api.ts';

export interface Address {
  readonly host: string;
  readonly port: number;
}

/** Returns the length of the first message including its header, or undefined if the header is incomplete. */
export type MessageLength = (bytes: Buffer) => number | undefined;

export class MessageClient {
  /** Resolves when the connection has closed. */
  readonly closed: Promise<void>;
  readonly #socket: Socket;
  readonly #messageLength: MessageLength;
  readonly #messages: Buffer[] = [];
  readonly #waiting: PromiseWithResolvers<Buffer>[] = [];
  #input: Buffer = Buffer.alloc(0);
  #closeReason = 'closed by the server';

  private constructor(socket: Socket, messageLength: MessageLength) {
    this.#socket = socket;
    this.#messageLength = messageLength;
    socket.on('data', (chunk: Buffer) => this.#read(chunk));
    socket.on('error', (error) => (this.#closeReason = error.message));
    this.closed = new Promise((resolve) => {
      socket.on('close', () => {
        for (const { reject } of this.#waiting.splice(0)) reject(this.#lostError());
        resolve();
      });
    });
  }

  /**
   * Connects and runs `handshake`. Rejects if connecting or the handshake fails, or if `signal` aborts first. The
   * signal has no effect afterwards.
   */
  static async open<T>(
    address: Address,
    messageLength: MessageLength,
    signal: AbortSignal,
    handshake: (messages: MessageClient) => Promise<T>,
  ): Promise<T> {
    const timeoutError = (): Error => new Unavailable('timed out while connecting');
    const messages = new MessageClient(
      await openSocket(address, signal, timeoutError),
      messageLength,
    );
    return closeOnFailure(messages, signal, () => handshake(messages));
  }

  send(bytes: Uint8Array): void {
    this.#socket.write(bytes);
  }

  /** Returns the next message. Rejects if the connection is lost first. */
  next(): Promise<Buffer> {
    const message = this.#messages.shift();
    if (message !== undefined) return Promise.resolve(message);
    if (this.#socket.destroyed) return Promise.reject(this.#lostError());
    const waiting = Promise.withResolvers<Buffer>();
    this.#waiting.push(waiting);
    return waiting.promise;
  }

  close(): void {
    if (!this.#socket.destroyed) this.#closeReason = 'closed by the client';
    this.#socket.destroy();
  }

  #lostError(): Error {
    return new Error(`connection lost: ${this.#closeReason}`);
  }

  #read(chunk: Buffer): void {
    this.#input = Buffer.concat([this.#input, chunk]);
    for (;;) {
      const length = this.#messageLength(this.#input);
      if (length === undefined || this.#input.length < length) return;
      const message = this.#input.subarray(0, length);
      this.#input = this.#input.subarray(length);
      const waiting = this.#waiting.shift();
      if (waiting === undefined) this.#messages.push(message);
      else waiting.resolve(message);
    }
  }
}

/** Calls `use` with a new connection and closes the connection afterwards, or as soon as `signal` aborts. */
export async function withConnection<C extends { close(): unknown }, T>(
  opening: Promise<C>,
  signal: AbortSignal,
  use: (connection: C) => Promise<T>,
): Promise<T> {
  const connection = await opening;
  const result = await closeOnFailure(connection, signal, () => use(connection));
  await connection.close();
  return result;
}
