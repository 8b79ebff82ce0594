/**
 * Keeps clients from writing to MySQL replicas. A replica is writable by default, and a row that conflicts with one from
 * its source stops its applier (error 1062 or 1032).
 */
import { UserError } from '../../src/cluster/target-api.ts';
import { SqlError, type SqlSession } from '../sql/connection.ts';

/** MariaDB lists named channels only with the first statement, and MySQL before 8.0.22 knows only the last. */
const CHANNEL_STATEMENTS = ['SHOW ALL SLAVES STATUS', 'SHOW REPLICA STATUS', 'SHOW SLAVE STATUS'];
const PRIVILEGE_MISSING = 1227;

/**
 * Returns whether the server has a replication channel, or undefined if the user may not find out. A promoted replica
 * may keep its channels, which are then all `stopped`.
 */
export async function isReplica(session: SqlSession): Promise<boolean | 'stopped' | undefined> {
  for (const statement of CHANNEL_STATEMENTS) {
    try {
      const { columns = [], rows } = await session.query(statement);
      const channels = rows.filter(
        (row) => !row.some((value) => value?.startsWith('group_replication_')),
      );
      const isRunning = channels.some((row) =>
        columns.some((column, i) => /_(?:IO|SQL)_Running$/.test(column) && row[i] !== 'No'),
      );
      return channels.length > 0 && (isRunning || 'stopped');
    } catch (error) {
      if (!(error instanceof SqlError)) throw error;
      if (error.number === PRIVILEGE_MISSING) return runsApplier(session);
    }
  }
  return false;
}

/** MariaDB and MySQL 5.7 show a running applier to every user. */
async function runsApplier(session: SqlSession): Promise<true | undefined> {
  const status = await showValues(session, 'GLOBAL STATUS', ['Slave_running', 'Slaves_running']);
  return [...status.values()].some((value) => /^(?:ON|[1-9])/.test(value)) || undefined;
}

/** Throws if several servers accept writes, unless they are known not to be each other's replicas. */
export async function rejectPossibleReplicas(
  writable: ReadonlyMap<string, SqlSession>,
): Promise<void> {
  const namesByServer = new Map<string, string>();
  for (const [name, session] of writable) {
    if ((await isReplica(session)) !== undefined) continue;
    const names = ['hostname', 'port', 'server_id', 'version', 'wsrep_on'];
    const values = await showValues(session, 'VARIABLES', [
      ...names,
      'group_replication_group_name',
    ]);
    const isMultiPrimary =
      values.get('wsrep_on') === 'ON' ||
      Boolean(values.get('group_replication_group_name')) ||
      /TiDB/.test(values.get('version') ?? '');
    // Several proxies may lead to the same server.
    if (!isMultiPrimary) namesByServer.set([...values.values()].join(), name);
  }
  if (namesByServer.size > 1)
    throw new UserError(
      `${[...namesByServer.values()].join(' and ')} accept writes, and the user may not see which of them are replicas. A write to a replica can stop its replication.`,
      'Set read_only on the replicas, or grant the user REPLICATION CLIENT (SLAVE MONITOR in MariaDB).',
    );
}

async function showValues(
  session: SqlSession,
  what: 'GLOBAL STATUS' | 'VARIABLES',
  names: readonly string[],
): Promise<Map<string, string>> {
  const list = names.map((name) => `'${name}'`).join();
  const { rows } = await session.query(`SHOW ${what} WHERE Variable_name IN (${list})`);
  return new Map(rows.map(([name, value]) => [name ?? '', value ?? '']));
}
