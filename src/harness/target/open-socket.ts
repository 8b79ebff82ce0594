/** Connections to servers that answer in time. */
import { connect, type NetConnectOpts, type Socket } from 'node:net';

/** Rejects if nobody answers, or with `tooLate()` if `signal` aborts first; later it ends nothing. */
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

/** What `use` gives. Closes the connection if that fails or `signal` aborts first; later the signal ends nothing. */
export async function closedIfLate<T>(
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
