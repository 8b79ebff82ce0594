/** Helpers for connecting to a server with a deadline. */
import { connect, type NetConnectOpts, type Socket } from 'node:net';

/**
 * Opens a socket with Nagle's algorithm disabled. Rejects if the connection fails, or with `timeoutError()` if `signal`
 * aborts first. The signal has no effect once the socket is connected.
 */
export function openSocket(
  address: NetConnectOpts,
  signal: AbortSignal,
  tooLate: () => Error,
): Promise<Socket> {
  return new Promise((resolve, reject) => {
    const socket = connect(address);
    const give = (error: Error): void => {
      signal.removeEventListener('abort', late);
      socket.destroy();
      reject(error);
    };
    const late = (): void => give(tooLate());
    signal.addEventListener('abort', late);
    if (signal.aborted) return late();
    socket.once('error', give);
    socket.once('connect', () => {
      signal.removeEventListener('abort', late);
      socket.off('error', give);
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
  const late = (): void => connection.close();
  signal.addEventListener('abort', late);
  try {
    if (signal.aborted) late();
    return await use();
  } catch (error) {
    connection.close();
    throw error;
  } finally {
    signal.removeEventListener('abort', late);
  }
}
