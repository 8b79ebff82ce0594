/** The target for MariaDB with Galera, in which every node accepts writes and certifies every commit. */
import { awaitReplication } from './shared/await-replication.ts';
import { CRASHES, underFaults } from './shared/fault-caveats.ts';
import { withConnection } from './shared/message-client.ts';
import { MysqlClient } from './mysql/client.ts';
import {
  connectMysql,
  createTable,
  dropDatabase,
  flushLogs,
  listObjects,
  openSession,
  createMysqlPeek,
  resizeRedoLog,
} from './mysql/database.ts';
import { assertSynced } from './mysql/galera-membership.ts';
import { verifyDeadlocks } from './mysql/galera-session.ts';
import type { SqlConnection } from './sql/connection.ts';
import { sqlAccess, type SqlLogin } from './sql/operations.ts';
import {
  closeOnFailure,
  type NodeInfo,
  type NodePlace,
  type Program,
  type StartOptions,
  type Target,
} from '../src/cluster/target-api.ts';
import { INNODB_SETTINGS, mariadbProgram } from './mariadb.ts';
import { LARGE_VALUE_BYTES } from './shared/value-limit.ts';

const LIBRARY = 'libgalera_smm.so';
/** Debian's package, RHEL's, and those of MariaDB's own repositories install the library in these directories. */
const LIBRARY_DIRECTORIES = ['/usr/lib/galera', '/usr/lib64/galera*'];

/**
 * A shell script that links the Galera library into the node's directory. The search runs on the node, because a
 * container or another host may run a different distribution than this machine. It tries PATH first, which starts with
 * the directory of `--bin`. If it finds no library, `--arg=--wsrep-provider=PATH` can still name one.
 */
const LINK_LIBRARY = `IFS=:
for dir in $PATH ${LIBRARY_DIRECTORIES.join(' ')}; do
  if [ -r "$dir/${LIBRARY}" ]; then exec ln -s "$dir/${LIBRARY}" ${LIBRARY}; fi
done`;

const QUORUM_CAVEATS = underFaults(
  [
    'kill:majority',
    'kill:all',
    'power:majority',
    'power:all',
    'power:entries',
    'partition:restart',
  ],
  'After most of its nodes crash, a Galera cluster may stay unavailable until an operator bootstraps it; this is documented behaviour.',
);

const MANUAL =
  'https://github.com/mariadb-corporation/mariadb-docs/blob/97b0d93e244bf89115e2b642578c1690c2395ee8/galera-cluster';

const MODES = [
  {
    name: 'sync',
    promises: ['linearizable', 'read-committed'],
    documented: {
      linearizable: `[reads see all earlier commits](${MANUAL}/reference/mariadb-galera-cluster-known-limitations.md#consistency-and-isolation-anomalies)`,
      'long-fork': 'the reads of a transaction use one snapshot',
    },
    about: 'each statement waits until the node has applied all earlier commits (wsrep_sync_wait)',
    faultCaveats: QUORUM_CAVEATS,
  },
  {
    name: 'local',
    promises: ['linearizable-updates', 'read-your-writes', 'monotonic-reads', 'read-committed'],
    documented: {
      'linearizable-updates': 'writes are replicated synchronously',
      'read-your-writes': `[session-level causality](${MANUAL}/galera-management/installation-and-deployment/tips-on-converting-to-galera.md)`,
      'monotonic-reads': 'session-level causality',
    },
    unconditional: ['linearizable-updates'],
    about: "reads are served from the node's own copy and may be stale (Galera's default)",
    faultCaveats: underFaults(
      CRASHES,
      'MariaDB documents causality only within a session, whereas hermes also expects it after a client reconnects to a restarted node.',
    ),
  },
] as const;

/**
 * The restart script. After a crash, the replication position must be recovered from the database. Like a service
 * manager, the script restarts a server that aborts while it joins, which happens when its state transfer donor is
 * partitioned away. It passes any other exit on to hermes.
 */
const RESTART_SCRIPT = `while :; do
rm -f synced
at=$(mariadbd "$@" --wsrep-recover --disable-log-error 2>&1 | sed -n 's/.*Recovered position: *//p' | tail -1)
mariadbd "$@" --wsrep-notify-cmd="sh $PWD/notify.sh" \${at:+--wsrep-start-position=$at}
status=$?
[ ! -e synced ] && { [ $status = 1 ] || [ $status = 134 ]; } || exit $status
sleep 1
done`;

/** The server runs this script with `--status NAME` at each change of its state. */
const NOTIFY_SCRIPT =
  'case $2 in synced) touch "${0%/*}/synced";; joiner) rm -f "${0%/*}/synced";; esac\n';

export default galera('sync');

function galera(mode: string): Target {
  const connect: Target['connect'] = (node, signal) =>
    connectMysql(node, 'REPEATABLE READ', signal, (_, settings) =>
      openGalera(node, settings, mode === 'sync', signal),
    );
  return {
    name: 'galera',
    needs: [
      { program: 'mariadbd', package: 'mariadb-server', version: ['--version'] },
      { program: LIBRARY, package: 'galera-4', folders: LIBRARY_DIRECTORIES },
      { program: 'rsync', package: 'rsync' },
    ],
    operations: ['read', 'write', 'cas', 'append', 'txn', 'predicate'],
    maxValueBytes: LARGE_VALUE_BYTES,
    modes: MODES,
    inMode: galera,
    usualNodes: 3,
    ports: ['group', 'changes', 'copy'],
    dataFiles: ['db/test/*.ibd', 'db/ib_logfile0'],
    failoverMs: 6_000, // A node is suspected after 5 s, and the others then form a new view.
    dynamicQuorum: true,
    // `survives` is omitted, because overlapping crashes can lose the quorum, which only an operator restores.
    // A small gcache is not a server setting, because a running node exits if it needs a full state transfer by rsync.
    knobs: () => ({
      ...INNODB_SETTINGS,
      appliers: [8, 2].map((count) => ({ args: [`--wsrep-slave-threads=${count}`] })),
    }),
    // Galera replicates OPTIMIZE TABLE as a schema change, during which it does not promise to tolerate a crash.
    maintenance: { 'flush-logs': flushLogs, 'resize-redo-log': resizeRedoLog },
    passwordVariable: 'MYSQL_PWD',
    program,
    ready: checkNode,
    async setup(nodes, signal) {
      await createTable(nodes, signal);
      await awaitReplication(connect, nodes, signal);
    },
    listObjects,
    teardown: dropDatabase,
    async settled(nodes, signal) {
      await Promise.all(nodes.map((node) => checkNode(node, signal, nodes.length)));
      if (mode !== 'sync') await awaitReplication(connect, nodes, signal);
    },
    // `peek` must read only the local copy, so it disables the causality check (`wsrep_sync_wait`), which the server
    // may enable by default.
    peek: createMysqlPeek(['wsrep_sync_wait = 0']),
    connect,
    sql: sqlAccess('mysql', 'repeatable read', (node, signal, login) =>
      openGalera(node, [], true, signal, login),
    ),
  };
}

async function openGalera(
  node: NodeInfo,
  settings: readonly string[],
  waitsBeforeReads: boolean,
  signal: AbortSignal,
  login?: SqlLogin,
): Promise<SqlConnection> {
  const wait = `wsrep_sync_wait = ${waitsBeforeReads ? 15 : 8}`;
  const session = await openSession(node, [...settings, wait], signal, login);
  return closeOnFailure(session, signal, () => verifyDeadlocks(session));
}

function program(node: NodeInfo, { bootstrap }: StartOptions): Program {
  const { name, run, dataDir, places = [] } = node;
  const self = places.find((node) => node.name === name) as NodePlace;
  const address = ({ host, ports }: NodePlace, port: string): string => `${host}:${ports[port]}`;
  const base = mariadbProgram(node, {
    'wsrep-on': 'ON',
    'wsrep-provider': `${dataDir}/${LIBRARY}`,
    'wsrep-provider-options': `gmcast.listen_addr=tcp://${address(self, 'group')};ist.recv_addr=${address(self, 'changes')}`,
    'wsrep-cluster-name': run,
    'wsrep-cluster-address': `gcomm://${places.map((node) => address(node, 'group')).join(',')}`,
    'wsrep-node-name': name,
    'wsrep-node-address': address(self, 'group'),
    'wsrep-sst-method': 'rsync',
    'wsrep-sst-receive-address': address(self, 'copy'),
    'binlog-format': 'ROW',
    'innodb-autoinc-lock-mode': 2,
  });
  const server = { ...base, files: { 'notify.sh': NOTIFY_SCRIPT } };
  const link = ['sh', '-c', LINK_LIBRARY];
  const before = [link, ...server.before];
  if (!bootstrap)
    return { ...server, before, command: 'sh', args: ['-c', RESTART_SCRIPT, 'sh', ...server.args] };
  // The other nodes receive their data from the first one by a state transfer.
  return self === places[0]
    ? { ...server, before, args: [...server.args, '--wsrep-new-cluster'] }
    : { ...server, before: [link, ['mkdir', 'db']] };
}

async function checkNode(node: NodeInfo, signal: AbortSignal, minSize?: number): Promise<void> {
  await withConnection(MysqlClient.open(node, signal), signal, (client) =>
    assertSynced(client, minSize),
  );
}
