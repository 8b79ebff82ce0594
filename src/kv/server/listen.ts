/** Listens on ports and unix sockets, and turns failures into actionable errors. */
import { chmod, lstat, rm } from 'node:fs/promises';
import { connect, createServer, type Server, type Socket } from 'node:net';
import { UserError } from '../../base/user-error.ts';
import type { ClientAccess } from './client-access.ts';

export interface HostPort {
  readonly host: string;
  readonly port: number;
}

/** A TCP address for clients. Without `access`, it has no password and is in protected mode. */
export interface ClientAddress extends HostPort {
  readonly access?: ClientAccess;
}

/** The longest unix socket path, in bytes, that every kernel accepts. */
const MAX_SOCKET_PATH_BYTES = 100;

/** Reports whether an address is a loopback address. */
export function isLoopback(host: string): boolean {
  return host === 'localhost' || host === '::1' || /^127(\.\d{1,3}){1,3}$/.test(host);
}

/** Listens on a TCP port. Throws a `UserError` that names the port and its purpose. */
export async function listenOn(server: Server, at: HostPort, purpose: string): Promise<void> {
  await startListening(server, { host: at.host, port: at.port }).catch(
    (error: NodeJS.ErrnoException) => {
      throw new UserError(
        error.code === 'EADDRINUSE'
          ? `cannot listen for ${purpose}: port ${at.port} on ${at.host} is already in use`
          : `cannot listen for ${purpose} on ${at.host}:${at.port}: ${error.message}`,
        'Stop the process that uses the port, or choose another port.',
      );
    },
  );
}

/** Listens on a unix socket that only this user can access, replacing a stale socket file. */
export async function listenOnSocket(server: Server, path: string): Promise<void> {
  if (Buffer.byteLength(path) > MAX_SOCKET_PATH_BYTES)
    throw new UserError(
      `the socket path is longer than ${MAX_SOCKET_PATH_BYTES} bytes: ${path}`,
      'Choose a shorter path.',
    );
  if (await isInUse(path))
    throw new UserError(
      `another process is listening on ${path}`,
      'Stop it first, or choose another path.',
    );
  try {
    const existing = await lstat(path).catch(() => undefined);
    if (existing?.isSocket() === false) throw new Error('it exists and is not a socket');
    await rm(path, { force: true });
    await startListening(server, { path });
    await chmod(path, 0o600);
  } catch (error) {
    throw new UserError(
      `cannot listen on ${path}: ${(error as Error).message}`,
      'Choose an unused path in a directory that you can write to.',
    );
  }
}

/** A unix socket that is bound before the replica can serve. Connections wait until `serve` is called. */
export class EarlyListener {
  readonly access: ClientAccess;
  readonly #waiting: Socket[] = [];
  readonly #server = createServer({ pauseOnConnect: true }, (socket) =>
    this.#waiting.push(socket.on('error', () => {})),
  );

  private constructor(access: ClientAccess) {
    this.access = access;
  }

  static async open(path: string, access: ClientAccess): Promise<EarlyListener> {
    const listener = new EarlyListener(access);
    await listenOnSocket(listener.#server, path);
    // Unreference the listener, so that it does not keep the process alive if the replica fails to start.
    listener.#server.unref();
    return listener;
  }

  /** Passes the waiting connections and all later ones to `accept`. The caller closes the returned server. */
  serve(accept: (socket: Socket) => void): Server {
    for (const socket of this.#waiting.splice(0)) if (!socket.destroyed) accept(socket);
    return this.#server.removeAllListeners('connection').on('connection', accept).ref();
  }
}

function startListening(
  server: Server,
  at: { host: string; port: number } | { path: string },
): Promise<void> {
  return new Promise((done, failed) => {
    server.once('error', failed);
    server.listen({ ...at, backlog: 1024 }, () => {
      server.off('error', failed);
      // Ignore later errors. They are failures to accept a connection, caused by a lack of file descriptors, and affect
      // only that client.
      server.on('error', () => {});
      done();
    });
  });
}

function isInUse(path: string): Promise<boolean> {
  return new Promise((done) => {
    const socket = connect(path);
    socket.once('connect', () => {
      socket.destroy();
      done(true);
    });
    socket.once('error', () => done(false));
  });
}
