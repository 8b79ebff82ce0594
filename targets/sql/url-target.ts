/** The target that a `postgres://` or `mysql://` URL selects. */
import {
  closeOnFailure,
  type Mode,
  type NodeInfo,
  type Target,
  type TlsSettings,
  Unavailable,
  UserError,
} from '../../src/cluster/target-api.ts';
import { awaitReplication } from '../shared/await-replication.ts';
import { OUTAGES, underFaults } from '../shared/fault-caveats.ts';
import type { Tls } from '../shared/login.ts';
import { withConnection } from '../shared/message-client.ts';
import { runNamespace } from '../shared/run-namespace.ts';
import { isLeaderless, whileUnavailable } from '../shared/writable-node.ts';
import type { SqlConnection, SqlSession } from './connection.ts';
import {
  type Dialect,
  isUnavailable,
  LONG_FORK_CAVEAT,
  SQL_COLUMNS,
  sqlAccess,
  sqlClient,
  type SqlLogin,
} from './operations.ts';
import {
  explain,
  findPrimary,
  logIn,
  openPrimary,
  openWritable,
  type SqlServer,
} from './primary.ts';
import { LARGE_VALUE_BYTES } from '../shared/value-limit.ts';

export interface SqlSystem extends SqlServer, Pick<Target, 'failoverMs'> {
  readonly name: 'postgres' | 'mysql';
  readonly modes: readonly [Mode, ...Mode[]];
  /** Throws if a run would harm the deployment. It receives a session on each writable node, by name. */
  readonly checkNodes?: (writable: ReadonlyMap<string, SqlSession>) => Promise<void>;
  /** Throws if writing to the run's new table would harm the deployment. */
  readonly checkTable?: (session: SqlSession, table: string) => Promise<void>;
  /**
   * Tells whether the quorum follows the membership, and if so, throws until the node and all others have rejoined.
   * `run` names the run that started the cluster.
   */
  readonly membership?: {
    isDynamic(session: SqlSession, run: string): Promise<boolean>;
    assertComplete(session: SqlSession, run: string): Promise<void>;
  };
  /** Returns the time of a failover, if the server's settings show it. */
  readonly readFailoverMs?: (session: SqlSession) => Promise<number | undefined>;
  readonly tableOptions?: string;
  readonly dialect: (level: string, readsReplicas: boolean) => Omit<Dialect, 'table' | 'run'>;
  /** Configures the session of a client, and returns the session to use. */
  readonly prepare?: (
    session: SqlConnection,
    level: string,
    readsReplicas: boolean,
  ) => Promise<SqlConnection>;
}

const FAILOVER_CAVEAT =
  'The check treats the cluster as a single server. With asynchronous replication, which is the default, a failover ' +
  'may lose commits, and a former primary may serve stale reads.';

/** Returns the mode that runs every transaction on a writable node, at the isolation level of that name. */
export function isolationMode(name: string, model: string, caveat = FAILOVER_CAVEAT): Mode {
  return {
    name,
    promises: ['linearizable', model],
    about: `${name.replace('-', ' ').toUpperCase()} transactions on a writable node`,
    faultCaveats: underFaults(OUTAGES, caveat),
    ...(name === 'read-committed' && { workloadCaveats: { 'long-fork': LONG_FORK_CAVEAT } }),
  };
}

export function replicaMode(model: string): Mode {
  return {
    name: 'replica',
    promises: ['linearizable-updates', 'monotonic-reads', model],
    about: "REPEATABLE READ; read-only transactions go to the client's own node, which may lag",
    caveat:
      'Replicas are only eventually consistent: a client may read an older state than before if a replica restarts ' +
      'or a proxy selects another one, and a failover may lose commits.',
  };
}

/** The TLS modes, which PostgreSQL and MySQL define alike under different names, from the weakest to the strictest. */
export type TlsModes = readonly [
  disable: string,
  prefer: string,
  require: string,
  verifyCa: string,
  verifyFull: string,
];

/** As in both vendors' clients, TLS is preferred by default, and `require` verifies the authority if one is given. */
export function resolveTls(
  [disable, prefer, require, verifyCa, verifyFull]: TlsModes,
  requested: string | undefined,
  certificates: TlsSettings | undefined,
): Tls | undefined {
  const mode = requested ?? (certificates === undefined ? prefer : verifyFull);
  if (mode === disable && certificates !== undefined)
    throw new UserError(`the TLS mode ${disable} cannot be used with --ca, --cert or --tls-key.`);
  if (mode === disable) return undefined;
  if (mode === verifyFull) return { ...certificates, verify: 'full' };
  const verify = mode === verifyCa || certificates?.ca !== undefined ? 'ca' : 'none';
  return { ...certificates, verify, optional: mode !== require && verify === 'none' };
}

export function sqlUrlTarget(system: SqlSystem, mode = system.modes[0].name): Target {
  const connect: Target['connect'] = (node, signal) => connectInMode(system, mode, node, signal);
  /** The runs that may have a table. Teardown need not wait for a writable node on behalf of the others. */
  const runsWithTable = new Set<string>();
  const checkTable = async (session: SqlSession, table: string, node: NodeInfo): Promise<void> => {
    // A Compose project is a copy, which the run cannot harm.
    if (node.service === undefined || node.service.existing)
      await system.checkTable?.(session, table);
  };
  const sql: Target['sql'] = {
    ...sqlAccess(system.name, isolationLevel(mode), (node, signal, login) =>
      openWriter(system, mode, node, signal, login),
    ),
    checkTable,
    async setup(nodes, signal) {
      await checkWritableNodes(system, nodes, signal);
      await administer(system, nodes[0] as NodeInfo, signal, async () => {});
    },
  };
  return {
    name: system.name,
    operations: ['read', 'write', 'cas', 'append', 'txn', 'predicate'],
    maxValueBytes: LARGE_VALUE_BYTES,
    modes: system.modes,
    inMode: (name) => sqlUrlTarget(system, name),
    ...(system.failoverMs !== undefined && { failoverMs: system.failoverMs }),
    survives: { data: 'disk' },
    ready: async (node, signal) => (await logIn(system, node, signal)).close(),
    async setup(nodes, signal) {
      const node = nodes[0] as NodeInfo;
      const table = runNamespace(node);
      await checkWritableNodes(system, nodes, signal);
      await administer(system, node, signal, async (session) => {
        // The first and last statements check the privileges that the teardown and the workload need.
        await session.query(`DROP TABLE IF EXISTS ${table}`);
        runsWithTable.add(node.run);
        await session.query(
          `CREATE TABLE ${table} ${SQL_COLUMNS[system.name]} ${system.tableOptions ?? ''}`,
        );
        await checkTable(session, table, node);
        const { onConflictIgnore } = system.dialect('', false);
        await session.query(`INSERT INTO ${table} VALUES ('setup', '') ${onConflictIgnore}`);
      });
      if (mode === 'replica') await awaitReplication(connect, nodes, signal);
    },
    async teardown(nodes, signal) {
      const node = nodes[0] as NodeInfo;
      if (!runsWithTable.has(node.run)) return;
      await administer(system, node, signal, (session) =>
        session.query(`DROP TABLE IF EXISTS ${runNamespace(node)}`),
      );
    },
    async settled(nodes, signal) {
      if (mode === 'replica') await awaitReplication(connect, nodes, signal);
      else await (await connect(nodes[0] as NodeInfo, signal)).close();
      if (!(await detectDynamicQuorum(system, nodes, signal))) return;
      for (const node of nodes)
        await withConnection(logIn(system, node, signal), signal, async (session) =>
          system.membership?.assertComplete(session, node.sharedWith ?? node.run),
        );
    },
    detectDynamicQuorum: (nodes, signal) => detectDynamicQuorum(system, nodes, signal),
    async detectFailoverMs([node], signal) {
      if (system.readFailoverMs === undefined || node === undefined) return undefined;
      return withConnection(openPrimary(system, node, signal), signal, system.readFailoverMs);
    },
    leader: (nodes) => findPrimary(system, nodes),
    isLeaderless: (nodes) =>
      isLeaderless((node, signal) => openWritable(system, node, signal), nodes),
    connect,
    sql: mode === 'replica' ? undefined : sql,
  };
}

async function detectDynamicQuorum(
  system: SqlSystem,
  [node]: readonly NodeInfo[],
  signal: AbortSignal,
): Promise<boolean> {
  const { membership } = system;
  if (membership === undefined || node === undefined) return false;
  return withConnection(openPrimary(system, node, signal), signal, (session) =>
    membership.isDynamic(session, node.sharedWith ?? node.run),
  );
}

async function checkWritableNodes(
  system: SqlSystem,
  nodes: readonly NodeInfo[],
  signal: AbortSignal,
): Promise<void> {
  if (system.checkNodes === undefined || nodes.length === 1) return;
  const writable = new Map<string, SqlSession>();
  try {
    for (const node of nodes) {
      const session = await openWritable(system, node, signal).catch(() => undefined);
      if (session !== undefined) writable.set(node.name, session);
    }
    await system.checkNodes(writable);
  } finally {
    for (const session of writable.values()) session.close();
  }
}

/** Runs idempotent statements on a writable node, and waits for one if necessary. */
function administer(
  system: SqlSystem,
  node: NodeInfo,
  signal: AbortSignal,
  use: (session: SqlSession) => Promise<unknown>,
): Promise<void> {
  return whileUnavailable(signal, async () => {
    await withConnection(openPrimary(system, node, signal), signal, (session) =>
      use(session).catch((error: Error) => {
        const explained = explain(system, node, error);
        if (explained instanceof UserError || !isUnavailable(error)) throw explained;
        throw new Unavailable(error.message);
      }),
    );
  });
}

function isolationLevel(mode: string): string {
  return mode === 'replica' ? 'repeatable read' : mode.replace('-', ' ');
}

async function prepare(
  system: SqlSystem,
  mode: string,
  session: SqlConnection,
  signal: AbortSignal,
): Promise<SqlConnection> {
  const prepared = await closeOnFailure(session, signal, async () =>
    system.prepare?.(session, isolationLevel(mode), mode === 'replica'),
  );
  return prepared ?? session;
}

async function openWriter(
  system: SqlSystem,
  mode: string,
  node: NodeInfo,
  signal: AbortSignal,
  login?: SqlLogin,
): Promise<SqlConnection> {
  return prepare(system, mode, await openPrimary(system, node, signal, login), signal);
}

async function connectInMode(
  system: SqlSystem,
  mode: string,
  node: NodeInfo,
  signal: AbortSignal,
): ReturnType<Target['connect']> {
  const readsReplicas = mode === 'replica';
  const writer = await openWriter(system, mode, node, signal);
  const reader = readsReplicas
    ? await closeOnFailure(writer, signal, async () =>
        prepare(system, mode, await logIn(system, node, signal), signal),
      )
    : writer;
  const dialect = {
    ...system.dialect(isolationLevel(mode), readsReplicas),
    table: runNamespace(node),
    run: node.run,
  };
  return sqlClient(dialect, writer, reader);
}
