/** The target for PostgreSQL. The first node is the primary, and the others are streaming standbys. */
import {
  type Client,
  closeOnFailure,
  type Endpoint,
  type Knobs,
  type NodeInfo,
  type NodePlace,
  type Program,
  type Target,
} from '../src/cluster/target-api.ts';
import { awaitReplication } from './shared/await-replication.ts';
import { FIXED_LOCALE } from './shared/fixed-locale.ts';
import { CRASHES, underFaults } from './shared/fault-caveats.ts';
import { withConnection } from './shared/message-client.ts';
import { overrideLogin, PostgresClient, POSTGRES_UPSERT } from './postgres/client.ts';
import { needsNamespace, runNamespace } from './shared/run-namespace.ts';
import {
  listTable,
  LONG_FORK_CAVEAT,
  selectKey,
  SQL_COLUMNS,
  SQL_TABLE,
  sqlAccess,
  sqlClient,
  type SqlKeys,
} from './sql/operations.ts';
import { LARGE_VALUE_BYTES } from './shared/value-limit.ts';
import { reuseConnections } from './shared/recent-connections.ts';

/** Debian, PostgreSQL's own RPMs and Homebrew keep each major version in a directory outside the PATH. */
const BIN_DIRECTORIES = [
  '/usr/lib/postgresql/*/bin',
  '/usr/pgsql-*/bin',
  '/opt/homebrew/opt/postgresql@*/bin',
  '/usr/local/opt/postgresql@*/bin',
  '/home/linuxbrew/.linuxbrew/opt/postgresql@*/bin',
];

const MANUAL = 'https://www.postgresql.org/docs/15';

const STANDBY_CAVEATS = {
  // The primary is never replaced, and a standby receives only what the primary has synced.
  unconditional: ['linearizable-updates'],
  workloadCaveats: {
    'long-fork':
      'PostgreSQL documents standbys only as eventually consistent: a standby may show concurrent commits in a different order than the primary.',
  },
  faultCaveats: underFaults(
    CRASHES,
    'PostgreSQL documents standbys only as eventually consistent: after a crash, a standby may serve an older state than before.',
  ),
};

const MODES = [
  {
    name: 'serializable',
    promises: ['linearizable', 'serializable'],
    documented: { serializable: `[serializability](${MANUAL}/transaction-iso.html)` },
    about: 'SERIALIZABLE transactions on the primary',
  },
  {
    name: 'repeatable-read',
    promises: ['linearizable', 'snapshot-isolation'],
    about: 'REPEATABLE READ on the primary, which is snapshot isolation',
  },
  {
    name: 'read-committed',
    promises: ['linearizable', 'read-committed'],
    about: "READ COMMITTED on the primary, PostgreSQL's default",
    workloadCaveats: { 'long-fork': LONG_FORK_CAVEAT },
  },
  {
    name: 'standby',
    promises: ['linearizable-updates', 'monotonic-reads', 'parallel-snapshot-isolation'],
    documented: {
      'monotonic-reads': `[eventual consistency](${MANUAL}/hot-standby.html#HOT-STANDBY-USERS)`,
    },
    about: "REPEATABLE READ; read-only transactions go to the client's own node, which may lag",
    ...STANDBY_CAVEATS,
  },
  {
    name: 'synchronous',
    promises: [
      'linearizable-updates',
      'read-your-writes',
      'monotonic-reads',
      'parallel-snapshot-isolation',
    ],
    documented: {
      'read-your-writes': `[causal consistency "in simple cases"](${MANUAL}/warm-standby.html#SYNCHRONOUS-REPLICATION)`,
    },
    about: 'like standby, but a commit waits until all standbys have applied it (remote_apply)',
    ...STANDBY_CAVEATS,
  },
] as const;

const SERVER_SETTINGS: Knobs = {
  // Each forced switch to a new WAL segment triggers a checkpoint. A lagging standby still needs the old segments.
  checkpoints: [2, 5].map((seconds) => ({
    args: [
      `--archive_timeout=${seconds}`,
      '--max_wal_size=2MB',
      '--min_wal_size=2MB',
      '--wal_keep_size=1GB',
    ],
  })),
  buffers: [{ args: ['--shared_buffers=1MB', '--wal_buffers=32kB', '--bgwriter_delay=10'] }],
  vacuum: [{ args: ['--autovacuum_naptime=1', '--autovacuum_vacuum_threshold=1'] }],
  groupCommit: [{ args: ['--commit_delay=2000', '--commit_siblings=0'] }],
};

/** A server before version 13 rejects `wal_keep_size`. */
function listServerSettings(version = ''): Knobs {
  const { checkpoints: _, ...older } = SERVER_SETTINGS;
  return Number.parseInt(version) < 13 ? older : SERVER_SETTINGS;
}

/** A server that hermes did not configure reports a deadlock after 1 s, by when the clients behind it have timed out. */
const SQL_LOGIN = { user: 'postgres', database: 'postgres', options: '-c deadlock_timeout=100ms' };
/** Only a superuser may pass that option, so a temporary role inherits it as a setting. */
const ROLE_LOGIN = { ...SQL_LOGIN, options: ' ' };

const MAINTENANCE: NonNullable<Target['maintenance']> = {
  async checkpoint(node, signal) {
    await execute(primaryAddress(node), 'SELECT pg_switch_wal()', signal);
    await execute(node, 'CHECKPOINT', signal);
  },
  vacuum: (node, signal) => execute(primaryAddress(node), `VACUUM ${sqlKeys(node).table}`, signal),
  async 'vacuum-full'(node, signal) {
    await execute(primaryAddress(node), `VACUUM FULL ${sqlKeys(node).table}`, signal);
  },
};

const withRecentConnection = reuseConnections((node, signal) => PostgresClient.open(node, signal));

export default postgres('serializable');

function postgres(mode: string): Target {
  const connectInMode: Target['connect'] = (node, signal) => connect(node, mode, signal);
  // A restart may repair a standby that is stuck, so the next fault waits for the standbys even if no client reads them.
  const settled: NonNullable<Target['settled']> = (nodes, signal) =>
    awaitReplication((node) => connect(node, 'standby', signal), nodes, signal);
  return {
    name: 'postgres',
    needs: [
      {
        program: 'postgres',
        package: 'postgresql',
        folders: BIN_DIRECTORIES,
        version: ['--version'],
      },
      { program: 'initdb', package: 'postgresql', folders: BIN_DIRECTORIES },
      { program: 'pg_basebackup', package: 'postgresql', folders: BIN_DIRECTORIES },
    ],
    operations: ['read', 'write', 'cas', 'append', 'txn', 'predicate'],
    maxValueBytes: LARGE_VALUE_BYTES,
    modes: MODES,
    inMode: postgres,
    usualNodes: 3,
    ports: [],
    // The files of user tables are numbered from 16384.
    dataFiles: ['data/base/*/16[3-9][0-9][0-9]', 'data/pg_wal/0*'],
    failoverMs: 1_000, // There is no failover: the primary is restarted.
    fixedLeader: true,
    survives: { data: 'disk' },
    knobs: listServerSettings,
    maintenance: MAINTENANCE,
    passwordVariable: 'PGPASSWORD',
    program: (node) => program(node, mode === 'synchronous'),
    ready: async (node, signal) => (await PostgresClient.open(node, signal)).close(),
    async setup(nodes, signal) {
      const primary = nodes[0] as NodeInfo;
      const create = `CREATE TABLE IF NOT EXISTS ${sqlKeys(primary).table} ${SQL_COLUMNS.postgres}`;
      await execute(primary, create, signal);
      await settled(nodes, signal);
    },
    listObjects: (node, signal) =>
      withConnection(PostgresClient.open(node, signal), signal, (client) =>
        listTable(client, sqlKeys(node)),
      ),
    async teardown(nodes, signal) {
      const primary = nodes[0] as NodeInfo;
      await execute(primary, `DROP TABLE IF EXISTS ${runNamespace(primary)}`, signal);
    },
    settled,
    peek: (node, key, signal) =>
      withRecentConnection(node, signal, async (client) => ({
        value: await selectKey(client, sqlKeys(node), key),
      })),
    leader: async (nodes) => nodes[0]?.name,
    connect: connectInMode,
    sql: readsStandbys(mode)
      ? undefined
      : sqlAccess('postgres', mode.replace('-', ' '), (node, signal, login) =>
          PostgresClient.open(
            primaryAddress(node),
            signal,
            overrideLogin(login?.user === undefined ? SQL_LOGIN : ROLE_LOGIN, login),
          ),
        ),
  };
}

function readsStandbys(mode: string): boolean {
  return mode === 'standby' || mode === 'synchronous';
}

function sqlKeys(node: NodeInfo): SqlKeys {
  return { table: needsNamespace(node) ? runNamespace(node) : SQL_TABLE, run: node.run };
}

/**
 * Returns the command that retains this many WAL segments of 1 MB. The setting's name comes from the sample configuration,
 * because PostgreSQL 13 replaced `wal_keep_segments` with `wal_keep_size`.
 */
function retainWal(segments: number): string {
  return `sed -n 's/^#\\(wal_keep_s[a-z]*\\) .*/\\1 = ${segments}/p' data/postgresql.conf >> data/postgresql.auto.conf`;
}

async function execute(node: Endpoint, statement: string, signal: AbortSignal): Promise<void> {
  await withConnection(PostgresClient.open(node, signal), signal, (client) =>
    client.query(statement),
  );
}

function program({ name, places = [], password = '' }: NodeInfo, synchronous: boolean): Program {
  const self = places.find((node) => node.name === name) as NodePlace;
  const source = places[0] as NodePlace;
  const conninfo = `host=${source.host} port=${source.ports['client']} user=postgres`;
  const isPrimary = self === source;
  // Small WAL segments are quicker to create and to copy, especially on the file system that injects disk faults.
  // MD5 suffices for a random password. SCRAM would slow each reconnection, and halved the operations of an exact run.
  const initdbScript =
    '(umask 077 && echo "$PGPASSWORD" > password) && ' +
    'initdb -D data -E UTF8 -A md5 -U postgres --pwfile=password --no-sync --wal-segsize=1 && ' +
    "rm password && echo 'host all,replication all all md5' >> data/pg_hba.conf";
  const baseBackup = `pg_basebackup -D data -R -c fast --no-sync -d '${conninfo}'`;
  const baseBackupScript = `until ${baseBackup}; do rm -rf data; sleep 0.2; done`;
  const settings = {
    listen_addresses: self.host,
    port: self.ports['client'],
    unix_socket_directories: '',
    // The runs of a hunt share a cluster, and a partition leaves the backends of their closed connections behind.
    max_connections: 200,
    shared_buffers: '32MB',
    wal_retrieve_retry_interval: '200ms',
    // With the default of 1 s, each deadlock would stall all transactions on its keys for that long.
    deadlock_timeout: '10ms',
    // Each conflict would otherwise log its statement, which with large values adds a gigabyte per minute.
    log_min_error_statement: 'panic',
    ...(synchronous &&
      isPrimary &&
      places.length > 1 && {
        synchronous_commit: 'remote_apply',
        synchronous_standby_names: `${places.length - 1} (*)`,
      }),
  };
  return {
    command: 'postgres',
    args: [
      '-D',
      'data',
      ...Object.entries(settings).flatMap(([key, value]) => ['-c', `${key}=${value}`]),
    ],
    before: [
      ['sh', '-c', isPrimary ? initdbScript : baseBackupScript],
      // A checkpoint would otherwise remove the WAL that a lagging standby needs, and it would never catch up.
      ['sh', '-c', retainWal(isPrimary && places.length > 1 ? 2048 : 0)],
    ],
    // A crash during start-up can leave the lock file empty. PostgreSQL then refuses to start by design, and expects an
    // operator or a service script such as Debian's `pg_ctlcluster` to remove the file.
    beforeEach: [['sh', '-c', '[ -s data/postmaster.pid ] || rm -f data/postmaster.pid']],
    notAsRoot: true,
    env: { ...FIXED_LOCALE, PGPASSWORD: password },
  };
}

/** Returns the client address of the primary. */
function primaryAddress({ places = [], password }: NodeInfo): Endpoint {
  const { name, outside, ports } = places[0] as NodePlace;
  return { name, host: outside, port: ports['client'] as number, password };
}

async function connect(node: NodeInfo, mode: string, signal: AbortSignal): Promise<Client> {
  const standby = readsStandbys(mode);
  const primary = await PostgresClient.open(primaryAddress(node), signal);
  const self = standby
    ? await closeOnFailure(primary, signal, () => PostgresClient.open(node, signal))
    : primary;
  const level = standby ? 'repeatable read' : mode.replace('-', ' ');
  const dialect = { ...POSTGRES_UPSERT, ...sqlKeys(node), begin: `BEGIN ISOLATION LEVEL ${level}` };
  return sqlClient(dialect, primary, self);
}
