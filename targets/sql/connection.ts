/** The interface that the SQL drivers are adapted to. */
import type { Socket } from 'node:net';
import { closeOnFailure, type SqlRows } from '../../src/cluster/target-api.ts';

/** An error response from the server, as opposed to a lost connection. */
export class SqlError extends Error {
  /** The SQLSTATE, five letters or digits. */
  readonly state: string;
  /** MySQL's error number, or 0 in PostgreSQL. */
  readonly number: number;

  constructor(state: string, message: string, number = 0) {
    super(`${state} ${message}`);
    this.state = state;
    this.number = number;
  }
}

export interface SqlSession {
  /** Executes one statement. Rejects with an `SqlError` if the server returns an error. */
  query(
    statement: string,
    parameters?: readonly (number | string | boolean | null)[],
  ): Promise<SqlRows>;
  close(): void;
}

export interface SqlConnection extends SqlSession {
  /** Executes PostgreSQL's `COPY … FROM stdin` with this input. */
  copy?(statement: string, data: string): Promise<SqlRows>;
  readonly closed: Promise<void>;
}

interface DriverSession {
  readonly login: Promise<unknown>;
  readonly query: SqlSession['query'];
  /** Tells the server that the session ends, without waiting for a response. */
  readonly quit?: () => void;
}

/**
 * Waits for a driver to log in on a socket. Closing destroys the socket, because the drivers would wait for a server
 * that may be paused.
 */
export async function sqlConnection(
  socket: Socket,
  signal: AbortSignal,
  { login, query, quit }: DriverSession,
): Promise<SqlConnection> {
  const closed = new Promise<void>((resolve) => socket.once('close', () => resolve()));
  await closeOnFailure({ close: () => socket.destroy() }, signal, () => login);
  const close = (): void => {
    if (!socket.destroyed) quit?.();
    socket.destroy();
  };
  return { query, close, closed };
}
