/** The target for a single MariaDB server. See `galera.ts` for a replicated cluster. */
import {
  type Knobs,
  type NodeInfo,
  type Program,
  type Target,
  UserError,
} from '../src/cluster/target-api.ts';
import { MysqlClient } from './mysql/client.ts';
import {
  connectMysql,
  createTable,
  dropDatabase,
  flushLogs,
  listObjects,
  optimizeTable,
  createMysqlPeek,
  resizeRedoLog,
} from './mysql/database.ts';
import { CRASHES, underFaults } from './shared/fault-caveats.ts';
import { FIXED_LOCALE } from './shared/fixed-locale.ts';
import { LONG_FORK_CAVEAT, sqlAccess } from './sql/operations.ts';
import { LARGE_VALUE_BYTES } from './shared/value-limit.ts';

const faultCaveats = underFaults(
  CRASHES,
  'InnoDB makes a commit visible before it is durable, so a crash may undo an unacknowledged write that clients have read. This is by design; --mode binlog avoids it.',
);

const MANUAL =
  'https://github.com/mariadb-corporation/mariadb-docs/blob/97b0d93e244bf89115e2b642578c1690c2395ee8/server';

const MODES = [
  {
    name: 'serializable',
    promises: ['linearizable', 'serializable'],
    documented: {
      serializable: `[serializability](${MANUAL}/reference/sql-statements/transactions/set-transaction.md)`,
    },
    about: 'SERIALIZABLE transactions',
    faultCaveats,
  },
  {
    name: 'repeatable-read',
    promises: ['linearizable', 'read-committed'],
    documented: { 'long-fork': 'the reads of a transaction use one snapshot' },
    about: "REPEATABLE READ, MariaDB's default",
    faultCaveats,
  },
  {
    name: 'read-committed',
    promises: ['linearizable', 'read-committed'],
    about: 'READ COMMITTED',
    workloadCaveats: { 'long-fork': LONG_FORK_CAVEAT },
    faultCaveats,
  },
  {
    name: 'binlog',
    promises: ['linearizable', 'serializable'],
    about: 'like serializable, but a commit is synced to the binary log before it becomes visible',
  },
] as const;

const BINLOG_OPTIONS = { 'log-bin': 'binlog', 'sync-binlog': 1 };

/** The accounts of a new installation accept only the Unix socket. The first statement loads the grant tables. */
const CREATE_ROOT = `echo "FLUSH PRIVILEGES;
GRANT ALL ON *.* TO root@'%' IDENTIFIED BY '$MYSQL_PWD' WITH GRANT OPTION;" |
mariadbd --no-defaults --bootstrap --debug-no-sync --silent-startup "$1"`;

export const INNODB_SETTINGS: Knobs = {
  redoLog: [{ args: ['--innodb-log-file-size=4M'] }],
  flushing: [
    { args: ['--innodb-max-dirty-pages-pct=0.001', '--innodb-max-dirty-pages-pct-lwm=0.001'] },
  ],
  // The minimum depends on the version, and is at most 6 MB.
  bufferPool: [{ args: ['--innodb-buffer-pool-size=8M'] }],
  purge: [{ args: ['--innodb-purge-batch-size=1'] }],
};

export default mariadb('serializable');

function mariadb(mode: string): Target {
  const hasBinlog = mode === 'binlog';
  const level = hasBinlog ? 'serializable' : mode.replace('-', ' ');
  return {
    name: 'mariadb',
    needs: [
      { program: 'mariadbd', package: 'mariadb-server', version: ['--version'] },
      { program: 'mariadb-install-db', package: 'mariadb-server' },
    ],
    operations: ['read', 'write', 'cas', 'append', 'txn', 'predicate'],
    maxValueBytes: LARGE_VALUE_BYTES,
    modes: MODES,
    inMode: mariadb,
    usualNodes: 1,
    ports: [],
    failoverMs: 2_000, // There is no failover: the server is restarted.
    survives: { data: 'disk' },
    // Only the `binlog` mode enables the binary log, so `binlogRotation` has no effect in the others.
    knobs: () => ({ ...INNODB_SETTINGS, binlogRotation: [{ args: ['--max-binlog-size=16K'] }] }),
    maintenance: {
      'flush-logs': flushLogs,
      'resize-redo-log': resizeRedoLog,
      optimize: optimizeTable,
    },
    passwordVariable: 'MYSQL_PWD',
    program(node) {
      if ((node.places?.length ?? 1) > 1)
        throw new UserError(
          'The target mariadb is a single server, so it needs --nodes 1.',
          'For a replicated cluster, use --target galera.',
        );
      return mariadbProgram(node, hasBinlog ? BINLOG_OPTIONS : {});
    },
    ready: async (node, signal) => (await MysqlClient.open(node, signal)).close(),
    setup: createTable,
    listObjects,
    teardown: dropDatabase,
    peek: createMysqlPeek(),
    connect: (node, signal) => connectMysql(node, level, signal),
    sql: sqlAccess('mysql', level, MysqlClient.open),
  };
}

/** Returns the program of a MariaDB server with these additional options. */
export function mariadbProgram(
  { listen, dataDir, password = '' }: NodeInfo,
  options: Readonly<Record<string, string | number>> = {},
): Program & { readonly before: readonly (readonly string[])[] } {
  const all = {
    datadir: `${dataDir}/db`,
    'bind-address': listen.host,
    port: listen.port,
    socket: `${dataDir}/s`,
    'pid-file': `${dataDir}/pid`,
    // A reverse DNS lookup for each connection would fail inside a namespace and fill the log.
    'skip-name-resolve': 'ON',
    'innodb-buffer-pool-size': '64M',
    ...options,
  };
  const flags = Object.entries(all).map(([flag, value]) => `--${flag}=${value}`);
  // Without `--debug-no-sync`, installation would spend seconds on about a thousand fsync calls. Skipping them is safe
  // because hermes syncs the disks after the set-up.
  const install = ['mariadb-install-db', '--no-defaults', '--skip-test-db', '--debug-no-sync'];
  const datadir = `--datadir=${dataDir}/db`;
  return {
    command: 'mariadbd',
    args: ['--no-defaults', ...flags],
    before: [
      [...install, datadir],
      ['sh', '-c', CREATE_ROOT, 'sh', datadir],
    ],
    notAsRoot: true,
    // Each node has its own TMPDIR, because temporary files are named after the pid, which two nodes may share.
    env: { ...FIXED_LOCALE, TMPDIR: dataDir, MYSQL_PWD: password },
  };
}
