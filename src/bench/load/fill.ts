/** Writes every key once so that reads find a value. Rejected writes are retried. */
import type { Connection, Listener } from './connection.ts';
import { connectionFactory } from './connection-factory.ts';
import type { LoadOrder } from './order.ts';
import type { Requests } from './requests.ts';

const BACKOFF_MS = 20;
/** Loading stops retrying rejected writes when no write has succeeded for this long, in ms. */
const RETRY_TIMEOUT_MS = 20_000;
/**
 * The pipeline depth for loading keys. It can exceed that of the measurement, because loading latency is not measured.
 */
const PIPELINE_DEPTH = 64;

export function fill(order: LoadOrder, requests: Requests): Promise<void> {
  const total = requests.kinds.length;
  let next = 0;
  let completedCount = 0;
  let lastMs = performance.now();
  return new Promise((resolve, reject) => {
    const connections: Connection[] = [];
    const end = (): void => {
      for (const connection of connections) connection.close();
    };
    const sendMore = (connection: Connection): void => {
      while (connection.up && connection.inFlight < PIPELINE_DEPTH && next < total)
        connection.send(next, next++);
    };
    /**
     * Retries a rejected write on the next connection, because the node that rejected it may be temporarily out of the
     * cluster.
     */
    const retry = (rejectedBy: Connection, i: number): void => {
      const connection = connections[
        (connections.indexOf(rejectedBy) + 1) % connections.length
      ] as Connection;
      if (!connection.up) return void setTimeout(retry, BACKOFF_MS, connection, i);
      connection.send(i, i);
      connection.flush();
    };
    const listener: Listener = {
      // The tag of a request is its index, which identifies the write to retry.
      onResponse(connection, tag, error) {
        const now = performance.now();
        if (error !== undefined) {
          if (now - lastMs < RETRY_TIMEOUT_MS)
            return void setTimeout(retry, BACKOFF_MS, connection, tag);
          end();
          return reject(new Error(`Cannot load the keys: ${error}`));
        }
        lastMs = now;
        if (++completedCount === total) {
          end();
          resolve();
        }
      },
      onInputEnd(connection) {
        sendMore(connection);
        connection.flush();
      },
      onLost(_, reason) {
        end();
        reject(new Error(`A connection was lost while loading the keys: ${reason}`));
      },
    };
    if (total === 0) return resolve();
    const createConnection = connectionFactory(
      { ...order, depth: PIPELINE_DEPTH },
      requests,
      listener,
    );
    for (const address of order.lines) {
      const connection = createConnection();
      connections.push(connection);
      connection.dial(address, () => listener.onInputEnd(connection));
    }
  });
}
