/** Helpers for connecting to a server with a deadline. */
import { connect, type NetConnectOpts, type Socket } from 'node:net';

/**
 * Opens a socket with Nagle's algorithm disabled. Rejects if the connection fails, or with `timeoutError()` if `signal`
 * aborts first. The signal has no effect once the socket is connected.
 */
export function openSocket(
  address: NetConnectOpts,
  signal: AbortSignal,
  timeoutError: () => Error,
): Promise<Socket> {
  return new Promise((resolve, reject) => {
    const socket = connect(address);
    const fail = (error: Error): void => {
      signal.removeEventListener('abort', onAbort);
      socket.destroy();
      // A node that is down has a stale Unix socket or none, and the path of that socket means nothing to a user.
      error.message = error.message.replace(
        /^connect (?:ENOENT|ECONNREFUSED) \/.*/,
        'connection refused',
      );
      reject(error);
    };
    const onAbort = (): void => fail(timeoutError());
    signal.addEventListener('abort', onAbort);
    if (signal.aborted) return onAbort();
    socket.once('error', fail);
    socket.once('connect', () => {
      signal.removeEventListener('abort', onAbort);
      socket.off('error', fail);
      socket.setNoDelay(true);
      resolve(socket);
    });
  });
}

/**
 * Runs `use`, such as a handshake, and returns its result. Closes the connection if `use` fails or `signal` aborts
 * first. The signal has no effect afterwards.
 */
export async function closeOnFailure<T>(
  connection: { close(): void },
  signal: AbortSignal,
  use: () => Promise<T>,
): Promise<T> {
  const onAbort = (): void => connection.close();
  signal.addEventListener('abort', onAbort);
  try {
    if (signal.aborted) onAbort();
    return await use();
  } catch (error) {
    connection.close();
    throw error;
  } finally {
    signal.removeEventListener('abort', onAbort);
  }
}
