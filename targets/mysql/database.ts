/** The database of a run in MariaDB or Galera: its setup and teardown, and the clients that use it. */
import {
  type Client,
  closeOnFailure,
  type NodeInfo,
  type Target,
} from '../../src/cluster/target-api.ts';
import { withConnection } from '../shared/message-client.ts';
import { MYSQL_DIALECT, MysqlClient } from './client.ts';
import { needsNamespace, onAnyNode, runNamespace } from '../shared/run-namespace.ts';
import type { SqlConnection } from '../sql/connection.ts';
import {
  listTable,
  selectKey,
  SQL_COLUMNS,
  SQL_TABLE,
  sqlClient,
  type SqlKeys,
  type SqlLogin,
} from '../sql/operations.ts';
import { reuseConnections } from '../shared/recent-connections.ts';

/** The database name in a cluster that hermes started. */
const DATABASE = 'test';

/** The redo log must not be smaller than its buffer, which has 16 MiB. */
const REDO_LOG_BYTES = [20 * 2 ** 20, 24 * 2 ** 20];

function databaseName(node: NodeInfo): string {
  return needsNamespace(node) ? runNamespace(node) : DATABASE;
}

function sqlKeys(node: NodeInfo): SqlKeys {
  return { table: `${databaseName(node)}.${SQL_TABLE}`, run: node.run };
}

export async function createTable(nodes: readonly NodeInfo[], signal: AbortSignal): Promise<void> {
  const node = nodes[0] as NodeInfo;
  await withConnection(MysqlClient.open(node, signal), signal, async (client) => {
    await client.query(`CREATE DATABASE IF NOT EXISTS ${databaseName(node)}`);
    // The default engine of an external server might not support transactions.
    await client.query(
      `CREATE TABLE IF NOT EXISTS ${sqlKeys(node).table} ${SQL_COLUMNS.mysql} ENGINE = InnoDB`,
    );
  });
}

export function listObjects(node: NodeInfo, signal: AbortSignal): Promise<string[]> {
  return withConnection(MysqlClient.open(node, signal), signal, (client) =>
    listTable(client, sqlKeys(node)),
  );
}

export function dropDatabase(nodes: readonly NodeInfo[], signal: AbortSignal): Promise<void> {
  return onAnyNode(nodes, (node) =>
    withConnection(MysqlClient.open(node, signal), signal, (client) =>
      client.query(`DROP DATABASE IF EXISTS ${runNamespace(node)}`),
    ),
  );
}

/** Runs a statement in a new session, and returns its first value. */
async function execute(node: NodeInfo, statement: string, signal: AbortSignal): Promise<unknown> {
  const { rows } = await withConnection(MysqlClient.open(node, signal), signal, (client) =>
    client.query(statement),
  );
  return rows[0]?.[0];
}

/** Grows or shrinks the redo log, which MariaDB 10.9 and later replace while they run. */
export async function resizeRedoLog(node: NodeInfo, signal: AbortSignal): Promise<void> {
  const bytes = Number(await execute(node, 'SELECT @@innodb_log_file_size', signal));
  const size = REDO_LOG_BYTES.find((each) => each !== bytes);
  await execute(node, `SET GLOBAL innodb_log_file_size = ${size}`, signal);
}

/** Rebuilds the table and its index. */
export async function optimizeTable(node: NodeInfo, signal: AbortSignal): Promise<void> {
  await execute(node, `OPTIMIZE TABLE ${sqlKeys(node).table}`, signal);
}

/** Flushes the redo log, and starts a new binary log if there is one. Galera does not replicate the statement. */
export async function flushLogs(node: NodeInfo, signal: AbortSignal): Promise<void> {
  await execute(node, 'FLUSH LOCAL LOGS', signal);
}

export async function connectMysql(
  node: NodeInfo,
  level: string,
  signal: AbortSignal,
  open: typeof openSession = openSession,
): Promise<Client> {
  const client = await open(node, [`TRANSACTION ISOLATION LEVEL ${level}`], signal);
  return sqlClient({ ...MYSQL_DIALECT, ...sqlKeys(node) }, client);
}

export function createMysqlPeek(settings: readonly string[] = []): NonNullable<Target['peek']> {
  const withRecentSession = reuseConnections((node, signal) => openSession(node, settings, signal));
  return (node, key, signal) =>
    withRecentSession(node, signal, async (client) => ({
      value: await selectKey(client, sqlKeys(node), key),
    }));
}

/** `settings` are assignments to session variables. */
export async function openSession(
  node: NodeInfo,
  settings: readonly string[],
  signal: AbortSignal,
  login?: SqlLogin,
): Promise<SqlConnection> {
  const client = await MysqlClient.open(node, signal, login);
  return closeOnFailure(client, signal, async () => {
    for (const setting of settings) await client.query(`SET SESSION ${setting}`);
    // A Galera node outside the primary component rejects USE, so the client never sends it an operation.
    await client.query(
      `USE ${login?.user === undefined ? databaseName(node) : 'information_schema'}`,
    );
    return client;
  });
}
