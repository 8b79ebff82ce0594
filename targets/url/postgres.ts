/** The client for `postgres://` URLs. It also serves proxies and compatible systems such as CockroachDB. */
import { userInfo } from 'node:os';
import { type Target, type UrlSettings, UserError } from '../../src/cluster/target-api.ts';
import { overrideLogin, PostgresClient, POSTGRES_UPSERT } from '../postgres/client.ts';
import { CREDENTIALS_HINT } from '../shared/login.ts';
import { parseParameters } from '../shared/url-parameters.ts';
import { SqlError, type SqlSession } from '../sql/connection.ts';
import { isolationMode, replicaMode, resolveTls, sqlUrlTarget } from '../sql/url-target.ts';

const SSL_MODES = ['disable', 'prefer', 'require', 'verify-ca', 'verify-full'] as const;

/** Pgpool-II otherwise sends the reads before a transaction's first write to a standby. */
const ON_PRIMARY = '/*NO LOAD BALANCE*/ ';

const PARAMETERS = {
  sslmode: SSL_MODES,
  user: [],
  dbname: [],
  options: [],
  application_name: [],
  target_session_attrs: ['read-write', 'primary'],
};

export default function postgres({ user, password, path, parameters, tls }: UrlSettings): Target {
  const { PGSSLMODE, PGDATABASE } = process.env;
  const given = parseParameters(
    { ...(PGSSLMODE && { sslmode: PGSSLMODE }), ...parameters },
    PARAMETERS,
  );
  const name = given.user ?? user ?? userInfo().username;
  const login = {
    user: name,
    password,
    database: given.dbname || path || PGDATABASE || name,
    tls: resolveTls(SSL_MODES, given.sslmode, tls),
    options: given.options,
    application_name: given.application_name,
  };
  return sqlUrlTarget({
    name: 'postgres',
    modes: [
      isolationMode('serializable', 'serializable'),
      isolationMode('repeatable-read', 'snapshot-isolation'),
      isolationMode('read-committed', 'read-committed'),
      replicaMode('parallel-snapshot-isolation'),
    ],
    failoverMs: 30_000, // PostgreSQL has no failover of its own. This is Patroni's default `ttl`.
    open: (node, signal, overrides) =>
      PostgresClient.open(node, signal, overrideLogin(login, overrides)),
    fix,
    readOnlyQuery: `${ON_PRIMARY}SELECT current_setting('transaction_read_only')`,
    checkTable: rejectPublishedTable,
    dialect: (level, readsReplicas) => ({
      ...POSTGRES_UPSERT,
      // The level is set for each transaction, because PgBouncer does not preserve the settings of a session.
      begin: `BEGIN ISOLATION LEVEL ${level}`,
      routing: readsReplicas ? '' : ON_PRIMARY,
    }),
  });
}

/** DDL is not replicated, so the first row of a published table would stop every subscriber for good. */
async function rejectPublishedTable(session: SqlSession, table: string): Promise<void> {
  const { rows } = await session
    .query(
      `${ON_PRIMARY}SELECT pubname FROM pg_catalog.pg_publication_tables WHERE '${table}' IN (tablename, schemaname || '.' || tablename)`,
    )
    .catch((error: unknown) => {
      // Some compatible systems lack the view, and have no publications.
      if (error instanceof SqlError && error.state === '42P01') return { rows: [] };
      throw error;
    });
  if (rows.length > 0)
    throw new UserError(
      `the publication ${rows.flat().join(', ')} includes every new table, so a run would stop logical replication on its subscribers.`,
      'Name a database without such a publication in the URL. No rows were written.',
    );
}

function fix({ state, message }: SqlError): string | undefined {
  // PgBouncer reports most errors as protocol violations, so only the message tells them apart.
  const fromPooler = state === '08P01' ? message : '';
  if (state === '3D000' || fromPooler.includes('no such database'))
    return 'Name an existing database in the URL or in PGDATABASE.';
  if (state === '42501')
    return 'Grant the user CONNECT on the database and CREATE on the first schema of its search_path.';
  if (/pg_hba\.conf|SSL required/.test(message))
    return "Allow this connection in the server's pg_hba.conf, or change sslmode.";
  if (/certificate/.test(message))
    return 'Give a certificate for this user with --cert and --tls-key.';
  if (state.startsWith('28') || /authentication failed|no such user/.test(fromPooler))
    return `${CREDENTIALS_HINT} PGPASSWORD.`;
  return undefined;
}
