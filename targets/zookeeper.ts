/** The target for ZooKeeper 3.6 and later. Each run has one parent znode, and each register is a child of it. */
import { connect } from 'node:net';
import { text } from 'node:stream/consumers';
import {
  closeOnFailure,
  Definite,
  type Knobs,
  type Mode,
  type NodeInfo,
  type NodePlace,
  type Op,
  type Program,
  type Target,
  type Value,
} from '../src/cluster/target-api.ts';
import { decodeValue } from './shared/decode-value.ts';
import { keyPrefix } from './shared/key-prefix.ts';
import { onAnyNode } from './shared/run-namespace.ts';
import { onServerError, type Znode, ZooKeeper } from './zookeeper/client.ts';
import { reuseConnections } from './shared/recent-connections.ts';

const GUARANTEES =
  'https://github.com/apache/zookeeper/blob/release-3.9.4/zookeeper-docs/src/main/resources/markdown/zookeeperInternals.md#consistency-guarantees';

/** Elle calls sequential consistency strong session serializability. */
const SEQUENTIAL = {
  promises: ['linearizable-updates', 'session-guarantees', 'strong-session-serializable'],
  documented: {
    'linearizable-updates': `[writes are linearizable](${GUARANTEES})`,
    'session-guarantees': 'reads are sequentially consistent',
    'strong-session-serializable': 'reads are sequentially consistent',
  },
};

const MODES: readonly Mode[] = [
  {
    name: 'linearizable',
    promises: ['linearizable'],
    documented: { linearizable: `[a read after a write is linearizable](${GUARANTEES})` },
    about: 'a write precedes each read',
  },
  {
    name: 'sync',
    ...SEQUENTIAL,
    about: 'sync precedes each read, which may still be stale after a leader change',
  },
  {
    name: 'local',
    ...SEQUENTIAL,
    about: "reads are served from the server's own copy and may be stale (ZooKeeper's default)",
  },
];

const QUERY_TIMEOUT_MS = 1_000;
const SESSION_OPEN_TIMEOUT_MS = 2_000;
/** A server keeps its last 500 transactions in memory, each of which may have a value of 1 MB. */
const HEAP_FLAGS = ['-Xms192m', '-Xmx1536m'];
/**
 * The JVM flags that enable logging. Debian's package has no logging backend on its class path, so the node's log would
 * otherwise be empty.
 */
const LOGGING_FLAGS = [
  '-Xbootclasspath/a:/usr/share/java/slf4j-api.jar:/usr/share/java/slf4j-simple.jar',
  '-Dorg.slf4j.simpleLogger.showDateTime=true',
  '-Dorg.slf4j.simpleLogger.dateTimeFormat=HH:mm:ss.SSS',
];

/**
 * zkServer.sh ignores arguments after the configuration file. Bash sources this line first (`BASH_ENV`), which passes
 * them to the JVM, so that `--arg=-Dzookeeper.NAME=VALUE` takes effect.
 */
const FORWARD_ARGS = 'JVMFLAGS="$JVMFLAGS ${*:3}"\n';

/** Every snapshot starts a new transaction log, for which ZooKeeper would otherwise preallocate 64 MB. */
const SMALL_LOGS = '-Dzookeeper.preAllocSize=16';

const SERVER_SETTINGS: Knobs = {
  snapshots: [10, 200].map((count) => ({ args: [`-Dzookeeper.snapCount=${count}`, SMALL_LOGS] })),
  // The limit must be at least twice the preallocation, or every commit starts a new log.
  logRotation: [{ args: ['-Dzookeeper.txnLogSizeLimitInKb=32', SMALL_LOGS] }],
  // A large factor makes a follower catch up from the transaction log, and a negative one from a snapshot.
  catchUp: [1000, -1].map((factor) => ({ args: [`-Dzookeeper.snapshotSizeFactor=${factor}`] })),
  groupCommit: [{ args: ['-Dzookeeper.flushDelay=5'] }],
  responseCache: [{ args: ['-Dzookeeper.maxResponseCacheSize=2'] }],
};

const withRecentSession = reuseConnections((node, signal) => ZooKeeper.open(node, signal));

export default zookeeper('linearizable');

function zookeeper(mode: string): Target {
  return {
    name: 'zookeeper',
    needs: [
      {
        program: 'zkServer.sh',
        package: 'zookeeper',
        folders: ['/usr/share/zookeeper/bin'],
        version: ['version'],
      },
      { program: 'java', package: 'default-jre-headless' },
    ],
    operations: ['read', 'write', 'cas'],
    // `jute.maxbuffer` limits a whole request to just under 1 MiB.
    maxValueBytes: 1_000_000,
    modes: MODES,
    inMode: zookeeper,
    usualNodes: 3,
    ports: ['peer', 'election'],
    dataFiles: ['version-2/log.*', 'version-2/snapshot.*'],
    failoverMs: 3_000,
    survives: { data: 'disk' },
    // There are no maintenance operations: `reconfig` needs a setting that changes what every run
    // writes, and `snapshot` needs the admin server of 3.9.
    knobs: () => SERVER_SETTINGS,
    program,
    async ready(node, signal) {
      // A standalone server may neither serve nor close a connection that it accepted while it was starting.
      const attempt = AbortSignal.any([signal, AbortSignal.timeout(SESSION_OPEN_TIMEOUT_MS)]);
      (await ZooKeeper.open(node, attempt)).close();
    },
    teardown: (nodes, signal) =>
      onAnyNode(nodes, (node) => withSession(node, signal, (run) => run.deleteAll())),
    // Opening the session takes a quorum, but the server reads the value from its own data tree.
    peek: (node, key, signal) =>
      withRecentSession(node, signal, async (zk) => {
        const { value, mzxid, version } = await new Registers(zk, node).get(key);
        // The digest by which the servers compare their data trees covers both fields.
        const ts = mzxid === undefined ? null : `mzxid 0x${mzxid.toString(16)}, version ${version}`;
        return { value, ts };
      }),
    leader,
    async settled(nodes) {
      if ((await leader(nodes)) === undefined) throw new Error('there is no leader');
    },
    async connect(node, signal) {
      const zk = await ZooKeeper.open(node, signal);
      const registers = new Registers(zk, node);
      // ZooKeeper's guarantees hold within a session. Writing the parent znode extends them across a client's
      // reconnections.
      await closeOnFailure(zk, signal, () => registers.writeParent());
      return {
        invoke: (op) => registers.invoke(op, mode),
        close: async () => zk.close(),
        closed: zk.closed,
      };
    },
  };
}

function program({ name, dataDir, places = [] }: NodeInfo): Program {
  const id = places.findIndex((node) => node.name === name);
  const self = places[id] as NodePlace;
  const config = {
    dataDir,
    clientPort: self.ports['client'],
    clientPortAddress: self.host,
    tickTime: 500,
    initLimit: 20,
    syncLimit: 4,
    maxClientCnxns: 0,
    'admin.enableServer': false,
    '4lw.commands.whitelist': 'srvr',
    ...Object.fromEntries(
      places.map(({ host, ports }, i) => [
        `server.${i + 1}`,
        `${host}:${ports['peer']}:${ports['election']}`,
      ]),
    ),
  };
  const lines = Object.entries(config).map((each) => each.join('='));
  return {
    command: 'zkServer.sh',
    args: ['start-foreground', `${dataDir}/zoo.cfg`],
    files: { myid: String(id + 1), 'zoo.cfg': `${lines.join('\n')}\n`, 'args.sh': FORWARD_ARGS },
    notAsRoot: true,
    env: {
      BASH_ENV: `${dataDir}/args.sh`,
      // hermes recognizes disk errors by their English messages. Under plain `C`, the JVM could open only ASCII paths.
      LC_ALL: 'C.UTF-8',
      LANGUAGE: '',
      JMXDISABLE: 'true',
      ZOO_LOG_DIR: dataDir,
      JVMFLAGS: [
        ...HEAP_FLAGS,
        '-XX:+UseSerialGC',
        '-XX:TieredStopAtLevel=1',
        ...LOGGING_FLAGS,
      ].join(' '),
    },
  };
}

/** Returns the first server that claims to be the leader, so that a paused server does not delay the result. */
function leader(nodes: readonly NodeInfo[]): Promise<string | undefined> {
  const claims = nodes.map(async (node) => {
    if (/Mode: (leader|standalone)/.test(await srvr(node))) return node.name;
    throw new Error(`${node.name} is not the leader`);
  });
  return Promise.any(claims).catch(() => undefined);
}

async function srvr({ host, port }: NodeInfo): Promise<string> {
  const socket = connect({ host, port, signal: AbortSignal.timeout(QUERY_TIMEOUT_MS) });
  socket.write('srvr');
  return text(socket);
}

async function withSession<T>(
  node: NodeInfo,
  signal: AbortSignal,
  use: (registers: Registers) => Promise<T>,
): Promise<T> {
  const zk = await ZooKeeper.open(node, signal);
  return closeOnFailure(zk, signal, () => use(new Registers(zk, node))).finally(() => zk.close());
}

/** The registers of one run, accessed through one session. */
class Registers {
  readonly #zk: ZooKeeper;
  readonly #parent: string;

  constructor(zk: ZooKeeper, node: NodeInfo) {
    this.#zk = zk;
    this.#parent = `/${keyPrefix(node)}`;
  }

  async invoke({ f, key, value }: Op, mode: string): Promise<Value> {
    const path = this.#path(key);
    if (f === 'write') return this.#write(path, JSON.stringify(value)).then(() => value);
    if (mode === 'linearizable') await this.writeParent();
    if (mode === 'sync') await this.#zk.sync(path);
    const { value: current, version } = await this.get(key);
    if (f === 'read') return current;
    const [expected, next] = value as readonly [Value, Value];
    // The checkers treat an observed value as a read, so it is reported only if it cannot be stale.
    if (current !== expected)
      throw new Definite('mismatch', mode === 'linearizable' ? current : undefined);
    const mismatch = (): never => {
      throw new Definite('mismatch');
    };
    const data = JSON.stringify(next);
    if (version === undefined)
      await this.#zk.create(path, data).catch(onServerError('NodeExists', mismatch));
    else await this.#zk.set(path, data, version).catch(onServerError('BadVersion', mismatch));
    return value;
  }

  /** Reads the server's own copy. An absent register has the value null and no version. */
  get(key: number): Promise<{ readonly value: Value } & Partial<Omit<Znode, 'data'>>> {
    return this.#zk.get(this.#path(key)).then(
      ({ data, ...stat }) => ({ value: decodeValue(data), ...stat }),
      onServerError('NoNode', () => ({ value: null })),
    );
  }

  /**
   * Writes the parent znode as a read barrier. The server responds to a write only after it has applied all earlier
   * writes, so the next read is not stale.
   */
  writeParent(): Promise<void> {
    return this.#write(this.#parent, '');
  }

  async deleteAll(): Promise<void> {
    await this.#zk.sync(this.#parent);
    const keys = await this.#zk
      .children(this.#parent)
      .catch(onServerError('NoNode', () => undefined));
    if (keys === undefined) return;
    for (const key of keys) await this.#zk.delete(this.#path(key));
    await this.#zk.delete(this.#parent);
  }

  #write(path: string, data: string): Promise<void> {
    const set = (): Promise<void> => this.#zk.set(path, data);
    return set().catch(
      onServerError('NoNode', () =>
        this.#zk.create(path, data).catch(onServerError('NodeExists', set)),
      ),
    );
  }

  #path(key: number | string): string {
    return `${this.#parent}/${key}`;
  }
}
