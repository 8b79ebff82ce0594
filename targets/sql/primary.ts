/** Logs in to the servers that a `postgres://` or `mysql://` URL names, and finds the one that accepts writes. */
import { closeOnFailure, type Endpoint, type NodeInfo } from '../../src/cluster/target-api.ts';
import { asLoginError } from '../shared/login.ts';
import { findLeader, openAnyWritable } from '../shared/writable-node.ts';
import { type SqlConnection, SqlError, type SqlSession } from './connection.ts';
import type { SqlLogin } from './operations.ts';

export interface SqlServer {
  readonly open: (node: Endpoint, signal: AbortSignal, login?: SqlLogin) => Promise<SqlConnection>;
  /** Returns the fix for an error that rejects the login, the database or a privilege. */
  readonly fix: (error: SqlError) => string | undefined;
  /** A query whose values are all `off` or 0 on a node that accepts writes. */
  readonly readOnlyQuery: string;
  /** Returns whether a server that accepts writes nevertheless replicates another one, or has stopped doing so. */
  readonly isReplica?: (session: SqlSession) => Promise<boolean | 'stopped' | undefined>;
}

export function explain(server: SqlServer, node: Endpoint, error: Error): Error {
  return asLoginError(node, error, error instanceof SqlError ? server.fix(error) : undefined);
}

export function logIn(
  server: SqlServer,
  node: Endpoint,
  signal: AbortSignal,
  login?: SqlLogin,
): Promise<SqlConnection> {
  return server.open(node, signal, login).catch((error: Error) => {
    throw explain(server, node, error);
  });
}

/** Rejects unless the node accepts writes. `acceptsStopped` decides on one whose replication channels are stopped. */
export async function openWritable(
  server: SqlServer,
  node: Endpoint,
  signal: AbortSignal,
  acceptsStopped: (node: Endpoint) => boolean = () => false,
  login?: SqlLogin,
): Promise<SqlConnection> {
  // A restricted login may not see the channels, so the user's own login checks them first.
  if (login?.user !== undefined && server.isReplica !== undefined)
    (await openWritable(server, node, signal, acceptsStopped)).close();
  const session = await logIn(server, node, signal, login);
  return closeOnFailure(session, signal, async () => {
    // A proxy that splits reads from writes would send the query to a replica if it were not in a transaction.
    await session.query('BEGIN');
    const { rows } = await session.query(server.readOnlyQuery);
    const isWritable = rows.flat().every((value) => /^(?:off|0)$/i.test(value ?? ''));
    const replicates = isWritable && (await server.isReplica?.(session));
    const isReplica = replicates === 'stopped' ? !acceptsStopped(node) : replicates === true;
    await session.query('ROLLBACK');
    if (isWritable && !isReplica) return session;
    throw new Error(`${node.name} ${isReplica ? 'has a replication channel' : 'is read-only'}`);
  });
}

/** A server with stopped channels is taken for a promoted replica only if no other one accepts writes. */
export async function openPrimary(
  server: SqlServer,
  node: NodeInfo,
  signal: AbortSignal,
  login?: SqlLogin,
): Promise<SqlConnection> {
  const stopped: Endpoint[] = [];
  const remember = (each: Endpoint): boolean => {
    stopped.push(each);
    return false;
  };
  return openAnyWritable(
    (each, s) => openWritable(server, each, s, remember, login),
    node,
    signal,
  ).catch((error: unknown) => {
    if (stopped.length !== 1) throw error;
    return openWritable(server, stopped[0] as Endpoint, signal, () => true, login);
  });
}

export async function findPrimary(
  server: SqlServer,
  nodes: readonly NodeInfo[],
): Promise<string | undefined> {
  let hasStopped = false;
  const find = (acceptsStopped: boolean): Promise<string | undefined> =>
    findLeader(
      (node, signal) =>
        openWritable(server, node, signal, () => {
          hasStopped = true;
          return acceptsStopped;
        }),
      nodes,
    );
  return (await find(false)) ?? (hasStopped ? find(true) : undefined);
}
