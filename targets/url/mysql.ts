/** The client for `mysql://` URLs. It also serves MariaDB, Galera, proxies and compatible systems such as TiDB. */
import { userInfo } from 'node:os';
import { type Target, type UrlSettings, UserError } from '../../src/cluster/target-api.ts';
import { MYSQL_DIALECT, MysqlClient } from '../mysql/client.ts';
import { createMembershipCheck, isGalera } from '../mysql/galera-membership.ts';
import { verifyDeadlocks } from '../mysql/galera-session.ts';
import { GroupMembership } from '../mysql/group-membership.ts';
import { awaitEarlierCommits, readExpulsionMs } from '../mysql/group-settings.ts';
import { isReplica, rejectPossibleReplicas } from '../mysql/replication.ts';
import { CREDENTIALS_HINT } from '../shared/login.ts';
import { parseParameters } from '../shared/url-parameters.ts';
import type { SqlConnection, SqlError } from '../sql/connection.ts';
import {
  isolationMode,
  replicaMode,
  resolveTls,
  type SqlSystem,
  sqlUrlTarget,
} from '../sql/url-target.ts';

const SSL_MODES = ['DISABLED', 'PREFERRED', 'REQUIRED', 'VERIFY_CA', 'VERIFY_IDENTITY'] as const;
const DATABASE_HINT = 'Name an existing database in the URL, as in mysql://app@db1/shop.';
const GRANT_HINT = 'Grant the user CREATE, DROP, SELECT, INSERT and UPDATE on the database.';

/** The fixes by error number. */
const FIXES: Readonly<Record<number, string>> = {
  1044: `${DATABASE_HINT} ${GRANT_HINT}`,
  1049: DATABASE_HINT,
  1130: 'Create an account that may connect from this host.',
  1142: GRANT_HINT,
  1143: GRANT_HINT,
  3159: 'Connect with TLS: remove ssl-mode from the URL, or give --ca.',
};

const MULTI_PRIMARY_CAVEAT =
  'Neither Galera nor Group Replication provides serializability across writable nodes.';

const FAILOVER_CAVEAT =
  'The check treats the cluster as a single server. A primary that is cut off or newly elected may serve stale reads, ' +
  'also in Group Replication. Only with asynchronous replication, which is the default, may a failover also lose commits.';

export default function mysql({ user, password, path, parameters, tls }: UrlSettings): Target {
  const given = parseParameters(parameters, { 'ssl-mode': SSL_MODES, sslMode: SSL_MODES });
  if (path === '') throw new UserError('the URL names no database.', DATABASE_HINT);
  const login = {
    user: user ?? userInfo().username,
    password,
    database: path,
    tls: resolveTls(SSL_MODES, given['ssl-mode'] ?? given.sslMode, tls),
  };
  return sqlUrlTarget({
    name: 'mysql',
    // SERIALIZABLE is not the default, because neither Galera nor Group Replication provides it across writable nodes.
    modes: [
      isolationMode('repeatable-read', 'read-committed', FAILOVER_CAVEAT),
      {
        ...isolationMode('serializable', 'serializable', FAILOVER_CAVEAT),
        workloadCaveats: {
          'list-append': MULTI_PRIMARY_CAVEAT,
          'rw-register': MULTI_PRIMARY_CAVEAT,
        },
      },
      isolationMode('read-committed', 'read-committed', FAILOVER_CAVEAT),
      replicaMode('read-committed'),
    ],
    failoverMs: 10_000, // Galera suspects a node after 5 s.
    readFailoverMs: readExpulsionMs,
    open: (node, signal, overrides) => MysqlClient.open(node, signal, { ...login, ...overrides }),
    fix: ({ state, number }: SqlError) =>
      state === '28000' ? `${CREDENTIALS_HINT} MYSQL_PWD.` : FIXES[number],
    readOnlyQuery: 'SELECT @@read_only, @@innodb_read_only',
    isReplica,
    checkNodes: rejectPossibleReplicas,
    membership: createMembership(),
    tableOptions: 'ENGINE = InnoDB', // The default engine might not support transactions.
    dialect: () => MYSQL_DIALECT,
    prepare,
  });
}

function createMembership(): NonNullable<SqlSystem['membership']> {
  const assertSynced = createMembershipCheck();
  // Each run may have a new cluster, whose servers have other IDs.
  const groups = new Map<string, GroupMembership>();
  const getGroup = (run: string): GroupMembership => {
    if (!groups.has(run)) groups.set(run, new GroupMembership());
    return groups.get(run) as GroupMembership;
  };
  return {
    isDynamic: async (session, run) => (await isGalera(session)) || getGroup(run).detect(session),
    async assertComplete(session, run) {
      await assertSynced(session);
      await getGroup(run).assertComplete(session);
    },
  };
}

async function prepare(
  session: SqlConnection,
  level: string,
  readsReplicas: boolean,
): Promise<SqlConnection> {
  await session.query(`SET SESSION TRANSACTION ISOLATION LEVEL ${level}`);
  if (!readsReplicas) await awaitEarlierCommits(session);
  // Every Galera node is writable, but its reads are stale unless they wait for earlier commits.
  if (!(await isGalera(session))) return session;
  await session.query(
    `SET SESSION wsrep_sync_wait = ${readsReplicas ? '@@wsrep_sync_wait | 8' : 15}`,
  );
  return verifyDeadlocks(session);
}
