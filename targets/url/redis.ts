/** The client for `redis://` and `rediss://` URLs, which may name servers, sentinels, cluster members or a proxy. */
import {
  type Client,
  closeOnFailure,
  type Mode,
  type NodeInfo,
  type RespClient,
  type Target,
  type UrlSettings,
  UserError,
} from '../../src/cluster/target-api.ts';
import { isLockOperation, RedisLocks } from '../redis/locks.ts';
import { MODES as PRIMARY_MODES, OPERATIONS } from '../redis/modes.ts';
import {
  awaitReplica,
  type Commands,
  deleteMatching,
  flattenReply,
  invoke,
  read,
  readFreeMemory,
  request,
  type RunCommands,
} from '../redis/operations.ts';
import { type Address, rethrowCertificateAlert } from '../shared/dial-tls.ts';
import { parseParameters } from '../shared/url-parameters.ts';
import { findLeader, isLeaderless, type OpenWritable } from '../shared/writable-node.ts';
import { Discovery, keyName } from './redis/discovery.ts';
import { LARGE_VALUE_BYTES } from '../shared/value-limit.ts';

const MODES: readonly Mode[] = [
  ...PRIMARY_MODES,
  {
    name: 'replica',
    promises: ['linearizable-updates', 'monotonic-reads'],
    documented: { 'monotonic-reads': 'not documented' },
    about: "reads go to the client's own server, which may lag",
    caveat:
      'Redis does not guarantee monotonic reads; hermes expects them because each client reads from one server. A failover or a restart may undo writes that were acknowledged or read.',
  },
];

const REFERRAL_TIMEOUT_MS = 1_000;

export default function redis(given: UrlSettings, mode = 'primary'): Target {
  const settings = { ...given, parameters: parseParameters(given.parameters, { master: [] }) };
  if (!/^\d*$/.test(settings.path))
    throw new UserError(
      `the path of a Redis URL must be a database number, but it is "${settings.path}".`,
      'Name the primary that sentinels monitor with ?master=NAME.',
    );
  return {
    name: 'redis',
    operations: OPERATIONS,
    maxValueBytes: LARGE_VALUE_BYTES,
    freeBytes: (node, signal) => readFreeBytes(node, settings, signal),
    modes: MODES,
    inMode: (other) => redis(settings, other),
    ready: (node, signal) => ready(node, settings, mode, signal).catch(rethrowCertificateAlert),
    async setup(nodes, signal) {
      await requireOnePrimary(nodes, settings, signal);
      if (mode === 'replica') await requireServers(nodes, settings, signal);
    },
    async teardown([first], signal) {
      const node = first as NodeInfo;
      await withPrimary(node, settings, signal, async (client) => {
        await deleteMatching(client, keyName(node, '*'));
        // While the slot migrates, this is redirected, so the keys on the importing node are deleted too.
        await request(client, ['DEL', keyName(node, 'absent')]);
      });
    },
    leader: (nodes) => leader(nodes, settings),
    isLeaderless: (nodes) =>
      isLeaderless(createPrimaryOpener(new Discovery(nodes[0] as NodeInfo, settings)), nodes),
    connect: (node, signal) => connect(node, settings, mode, signal),
  };
}

/** A former primary keeps its role for seconds after a failover, so the node that a sentinel names takes precedence. */
async function leader(
  nodes: readonly NodeInfo[],
  settings: UrlSettings,
): Promise<string | undefined> {
  const first = nodes[0] as NodeInfo;
  const discovery = new Discovery(first, settings);
  const addressed = await discovery
    .open(first.endpoints?.[0] ?? first, AbortSignal.timeout(REFERRAL_TIMEOUT_MS))
    .catch(() => undefined);
  addressed?.client.close();
  const host = addressed?.role === 'referrer' && addressed.primary.host;
  const named = nodes.find(
    ({ service, listen }) => service && (service.host === host || listen.host === host),
  );
  return named?.name ?? findLeader(createPrimaryOpener(discovery), nodes);
}

function createPrimaryOpener(discovery: Discovery): OpenWritable<RespClient> {
  return async (node, signal) => {
    const { client, role } = await discovery.open(node, signal);
    if (role === 'primary') return client;
    client.close();
    throw new Error(`${node.name} is not the primary`);
  };
}

/** The run's keys are stored on one primary, also in Redis Cluster, and on its replicas, whose limits may be lower. */
function readFreeBytes(
  node: NodeInfo,
  settings: UrlSettings,
  signal: AbortSignal,
): Promise<number> {
  const readReplica = async (to?: Address): Promise<number> => {
    const timeout = AbortSignal.timeout(REFERRAL_TIMEOUT_MS);
    const { client, role } = await new Discovery(node, settings).open(node, timeout, to);
    const use = async (): Promise<number> =>
      to === undefined && role !== 'replica' ? Infinity : readFreeMemory(client);
    return closeOnFailure(client, timeout, use).finally(() => client.close());
  };
  return withPrimary(node, settings, signal, async (primary) => {
    const free = await readFreeMemory(primary);
    const [info = ''] = flattenReply(await primary.request(['INFO', 'replication']));
    const named = Array.from(
      info.matchAll(/^slave\d+:ip=([^,]+),port=(\d+)/gm),
      ([, host = '', port]) => readReplica({ host, port: Number(port) }),
    );
    // A replica may announce an address that this machine cannot reach.
    const replicas = [readReplica(), ...named].map((each) => each.catch(() => Infinity));
    return Math.min(free, ...(await Promise.all(replicas)));
  });
}

/** A node is ready when it responds and its primary accepts writes, which may require a connected replica. */
async function ready(
  node: NodeInfo,
  settings: UrlSettings,
  mode: string,
  signal: AbortSignal,
): Promise<void> {
  (await openSynchronized(node, settings, signal)).close();
  await withPrimary(node, settings, signal, async (client) => {
    await request(client, ['DEL', keyName(node, 'absent')]);
    if (mode === 'wait') await awaitReplica(client);
  });
}

/** Connects to the node itself. A restarted replica is rejected while it may serve an old or empty data set. */
async function openSynchronized(
  node: NodeInfo,
  settings: UrlSettings,
  signal: AbortSignal,
): Promise<RespClient> {
  const server = await new Discovery(node, settings).open(node, signal);
  if (server.role !== 'replica' || (server.link ?? 'connected') === 'connected')
    return server.client;
  server.client.close();
  throw new Error(`the replica's link to the primary is in state "${server.link}"`);
}

/** Independent servers would appear to lose each other's writes. */
async function requireOnePrimary(
  nodes: readonly NodeInfo[],
  settings: UrlSettings,
  signal: AbortSignal,
): Promise<void> {
  const first = nodes[0] as NodeInfo;
  const key = keyName(first, 'probe');
  await withPrimary(first, settings, signal, (client) => request(client, ['SET', key, '1']));
  for (const node of nodes.slice(1)) {
    if ((await withPrimary(node, settings, signal, (client) => read(client, key))) === 1) continue;
    throw new UserError(
      `${first.name} and ${node.name} lead to different primaries, which do not share their data.`,
      'Give the addresses of one primary and its replicas, or of their sentinels.',
    );
  }
}

async function requireServers(
  nodes: readonly NodeInfo[],
  settings: UrlSettings,
  signal: AbortSignal,
): Promise<void> {
  for (const node of nodes) {
    const { role, client } = await new Discovery(node, settings).open(node, signal);
    client.close();
    if (role === 'replica') return;
  }
  throw new UserError(
    '--mode replica needs the address of a replica.',
    'Give the addresses of the primary and its replicas. Sentinels and Redis Cluster do not work in this mode.',
  );
}

async function connect(
  node: NodeInfo,
  settings: UrlSettings,
  mode: string,
  signal: AbortSignal,
): Promise<Client> {
  const primary = await new Discovery(node, settings).primary(signal);
  const openOwn = (): Promise<RespClient> => openSynchronized(node, settings, signal);
  const replica = mode === 'replica' ? await closeOnFailure(primary, signal, openOwn) : undefined;
  /** WAIT concerns the writes of one connection, so it must follow the last operation. */
  let lastUsed: Commands;
  const run: RunCommands = (use) => primary.run((client) => use((lastUsed = client)));
  const locks = new RedisLocks(primary.closed, run);
  return {
    async invoke(op) {
      const key = keyName(node, op.key);
      if (replica !== undefined && op.f === 'read') return invoke(replica, key, op);
      const outcome = await (isLockOperation(op)
        ? locks.invoke(key, op)
        : run((client) => invoke(client, key, op)));
      if (mode === 'wait' && op.f !== 'read') await awaitReplica(lastUsed);
      return outcome;
    },
    async close() {
      primary.close();
      replica?.close();
    },
    closed: Promise.race([primary.closed, (replica ?? primary).closed]),
  };
}

async function withPrimary<T>(
  node: NodeInfo,
  settings: UrlSettings,
  signal: AbortSignal,
  use: (client: Commands) => Promise<T>,
): Promise<T> {
  const primary = await new Discovery(node, settings).primary(signal);
  return closeOnFailure(primary, signal, () => primary.run(use)).finally(() => primary.close());
}
