/**
 * Carries many TCP connections over one pair of streams, as HTTP/2 CONNECT requests. Clients reach the nodes on a
 * remote engine this way, through the standard streams of a container, so that the engine publishes no port.
 */
import {
  type ClientHttp2Session,
  connect as connectHttp2,
  performServerHandshake,
} from 'node:http2';
import { connect, type Socket } from 'node:net';
import { Duplex, type Readable, type Writable } from 'node:stream';
import type { Address } from '../driver.ts';

/**
 * The HTTP/2 session's default memory limit of 10 MB would reject new connections while a few hundred others have data
 * queued.
 */
const OPTIONS = { maxSessionMemory: 1_024 } as const;

const ERROR_HEADER = 'dial-error';

/** The client end of the tunnel. */
export class Tunnel {
  readonly #session: ClientHttp2Session;

  constructor(readable: Readable, writable: Writable) {
    const createConnection = (): Duplex => toDuplex(readable, writable);
    this.#session = connectHttp2('http://tunnel', { ...OPTIONS, createConnection });
    // A broken tunnel closes every connection, and the clients report that.
    this.#session.on('error', () => {});
  }

  /** Resolves once the other end responds, and rejects if the tunnel closes first. */
  opened(): Promise<void> {
    return new Promise((resolve, reject) => {
      this.#session.once('remoteSettings', () => resolve());
      this.#session.once('close', () => reject(new Error('the tunnel to the engine closed')));
    });
  }

  /**
   * Connects `client` to an address on the other side, and closes it if that fails. `onDial` is called before any data
   * is written to `client`, with the error's code if there is one.
   */
  forward(
    client: Socket,
    { host, port }: Address,
    onDial?: (error: string | undefined) => void,
  ): void {
    if (this.#session.destroyed || this.#session.closed) return void client.destroy();
    const stream = this.#session.request({ ':method': 'CONNECT', ':authority': `${host}:${port}` });
    join(client, stream);
    // Node emits `response` on the next tick, so the greeting of a server such as MySQL could otherwise overtake it.
    stream.pause().once('response', (headers) => {
      onDial?.(headers[ERROR_HEADER] as string | undefined);
      stream.resume();
    });
  }

  close(): void {
    this.#session.destroy();
  }
}

/** Runs the end of the tunnel that connects to the nodes. Resolves when the tunnel closes. */
export function serveTunnel(readable: Readable, writable: Writable): Promise<void> {
  const session = performServerHandshake(toDuplex(readable, writable), OPTIONS);
  session.on('error', () => {});
  session.on('stream', (stream, headers) => {
    const [host = '', port] = (headers[':authority'] ?? '').split(':');
    const socket = connect({ host, port: Number(port), noDelay: true });
    const respond = (code?: string): void => {
      if (stream.headersSent || stream.closed || stream.destroyed) return;
      stream.respond(
        code === undefined ? { ':status': 200 } : { ':status': 502, [ERROR_HEADER]: code },
      );
    };
    socket.once('connect', () => respond());
    socket.once('error', ({ code = 'EIO' }: NodeJS.ErrnoException) => respond(code));
    socket.once('close', () => respond('ECONNABORTED'));
    join(socket, stream);
  });
  return new Promise((resolve) => session.once('close', resolve));
}

/**
 * Pipes a socket and a stream into each other. Streams are always ended, never reset: HTTP/2 servers treat frequent
 * resets as an attack and close the session, and client timeouts under faults would trigger that.
 */
export function join(socket: Socket, stream: Duplex): void {
  socket.allowHalfOpen = true;
  socket.on('error', () => {});
  stream.on('error', () => {});
  socket.pipe(stream);
  stream.pipe(socket);
  stream.once('close', () => socket.destroySoon());
  socket.once('close', () => stream.unpipe(socket).end().resume());
}

export function toDuplex(readable: Readable, writable: Writable): Duplex {
  // @ts-expect-error Node accepts a pair of its own streams, but its types list only a pair of web streams.
  return Duplex.from({ readable, writable });
}
