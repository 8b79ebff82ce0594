/** Writes every key once so that reads find a value. Rejected writes are retried. */
import type { Connection, Listener } from './connection.ts';
import { connectionFactory } from './connection-factory.ts';
import type { LoadOrder } from './order.ts';
import type { Requests } from './requests.ts';

const BACKOFF_MS = 20;
/** A rejection is final if no write has succeeded for this long. */
const GIVE_UP_MS = 20_000;
/** The pipeline depth. It can exceed that of the measurement because latency does not matter here. */
const PIPELINE_DEPTH = 64;

export function fill(order: LoadOrder, requests: Requests): Promise<void> {
  const total = requests.kinds.length;
  let next = 0;
  let done = 0;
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
    /** Retries on the next connection, because this node may be temporarily out of the cluster. */
    const retry = (rejectedBy: Connection, i: number): void => {
      const connection = connections[
        (connections.indexOf(rejectedBy) + 1) % connections.length
      ] as Connection;
      if (!connection.up) return void setTimeout(retry, BACKOFF_MS, connection, i);
      connection.send(i, i);
      connection.flush();
    };
    const listener: Listener = {
      // The request's index is passed in place of its scheduled time.
      onResponse(connection, i, error) {
        const now = performance.now();
        if (error !== undefined) {
          if (now - lastMs < GIVE_UP_MS) return void setTimeout(retry, BACKOFF_MS, connection, i);
          end();
          return reject(new Error(`Cannot load the keys: ${error}`));
        }
        lastMs = now;
        if (++done === total) {
          end();
          resolve();
        }
      },
      turned(connection) {
        sendMore(connection);
        connection.flush();
      },
      lost(_, reason) {
        end();
        reject(new Error(`A connection was lost while loading the keys: ${reason}`));
      },
    };
    if (total === 0) return resolve();
    const make = connectionFactory({ ...order, depth: PIPELINE_DEPTH }, requests, listener);
    for (const address of order.lines) {
      const connection = make();
      connections.push(connection);
      connection.dial(address, () => listener.turned(connection));
    }
  });
}
