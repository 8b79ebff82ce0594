/** Listens on ports and sockets, with errors that tell a user what to do. */
import { chmod, rm } from 'node:fs/promises';
import { connect, createServer, type Server, type Socket } from 'node:net';
import { UserError } from '../../base/user-error.ts';

export interface HostPort {
  readonly host: string;
  readonly port: number;
}

/** Longest path of a unix socket, in bytes, that every kernel accepts. */
const MAX_SOCKET_PATH_BYTES = 100;

/** True for addresses that only this machine reaches. */
export function isLoopback(host: string): boolean {
  return host === 'localhost' || host === '::1' || /^127(\.\d{1,3}){1,3}$/.test(host);
}

/** Listens on TCP. Throws a `UserError` that names the port and whom it is for. */
export async function listenOn(server: Server, at: HostPort, whom: string): Promise<void> {
  await listening(server, { host: at.host, port: at.port }).catch(
    (error: NodeJS.ErrnoException) => {
      throw new UserError(
        error.code === 'EADDRINUSE'
          ? `port ${at.port} on ${at.host} is taken, so ${whom} cannot be listened to there`
          : `cannot listen to ${whom} on ${at.host}:${at.port}: ${error.message}`,
        'Stop whoever listens there, or choose another port.',
      );
    },
  );
}

/** Listens on a unix socket that only this user may use. Replaces a socket file that no process listens on. */
export async function listenOnSocket(server: Server, path: string): Promise<void> {
  if (Buffer.byteLength(path) > MAX_SOCKET_PATH_BYTES)
    throw new UserError(
      `the path of the socket is longer than ${MAX_SOCKET_PATH_BYTES} bytes: ${path}`,
      'Choose a shorter folder.',
    );
  if (await answers(path))
    throw new UserError(
      `another process listens on ${path}`,
      'Stop it first, or choose another path.',
    );
  try {
    await rm(path, { force: true });
    await listening(server, { path });
    await chmod(path, 0o600);
  } catch (error) {
    throw new UserError(
      `cannot listen on ${path}: ${(error as Error).message}`,
      'Choose a path in a folder of your own.',
    );
  }
}

/** A unix socket that is bound before the replica can serve. Connections wait until `serve` is called. */
export class EarlyListener {
  readonly #waiting: Socket[] = [];
  readonly #server = createServer((socket) => this.#waiting.push(socket.on('error', () => {})));

  static async open(path: string): Promise<EarlyListener> {
    const listener = new EarlyListener();
    await listenOnSocket(listener.#server, path);
    // A replica that fails to start must still be able to exit.
    listener.#server.unref();
    return listener;
  }

  /** Passes the waiting connections and all later ones to `accept`. The caller closes the returned server. */
  serve(accept: (socket: Socket) => void): Server {
    for (const socket of this.#waiting.splice(0)) if (!socket.destroyed) accept(socket);
    return this.#server.removeAllListeners('connection').on('connection', accept).ref();
  }
}

function listening(
  server: Server,
  at: { host: string; port: number } | { path: string },
): Promise<void> {
  return new Promise((done, failed) => {
    server.once('error', failed);
    server.listen({ ...at, backlog: 1024 }, () => {
      server.off('error', failed);
      // Later errors are failed accepts, for lack of file handles. Only that client is affected.
      server.on('error', () => {});
      done();
    });
  });
}

function answers(path: string): Promise<boolean> {
  return new Promise((done) => {
    const socket = connect(path);
    socket.once('connect', () => {
      socket.destroy();
      done(true);
    });
    socket.once('error', () => done(false));
  });
}
