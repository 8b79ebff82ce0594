/**
 * The target for Redis with Sentinel. Each node runs a server and a sentinel, and the first node starts as the primary.
 * A client asks its own node's sentinel for the primary and connects to that server.
 */
import { createHash } from 'node:crypto';
import { setTimeout as pause } from 'node:timers/promises';
import {
  type Client,
  closeOnFailure,
  type Knobs,
  type NodeInfo,
  type NodePlace,
  type Program,
  RespClient,
  type Target,
  Unavailable,
} from '../src/cluster/target-api.ts';
import type { Address } from './shared/message-client.ts';
import { FIXED_LOCALE } from './shared/fixed-locale.ts';
import { keyPrefix } from './shared/key-prefix.ts';
import { isLockOperation, RedisLocks } from './redis/locks.ts';
import { FAILOVER_CAVEAT, MODES, NO_FAILOVER, OPERATIONS } from './redis/modes.ts';
import {
  awaitReplica,
  deleteMatching,
  invoke,
  read,
  readFreeMemory,
  request,
  flattenReply,
} from './redis/operations.ts';
import { LARGE_VALUE_BYTES } from './shared/value-limit.ts';

/** How long a client waits for its own node before it also asks the others. */
const OWN_NODE_MS = 300;
const LEADER_TIMEOUT_MS = 1_500;
/** Sentinel's `down-after-milliseconds`. */
const DOWN_AFTER_MS = 1_000;

const SERVER_SETTINGS: Knobs = {
  rewrites: ['1kb', '64kb'].map((size) => ({
    args: ['--auto-aof-rewrite-min-size', size, '--auto-aof-rewrite-percentage', '10'],
  })),
  backlog: [{ args: ['--repl-backlog-size', '16kb'] }],
  fullSync: [
    { args: ['--repl-diskless-load', 'swapdb'] },
    { args: ['--repl-diskless-sync', 'no'] },
  ],
  listNodes: [{ args: ['--list-max-ziplist-size', '1', '--list-compress-depth', '1'] }],
};

/** The settings of the server settings, as CONFIG REWRITE spells them. */
const SETTING_VALUES =
  'auto-aof-rewrite-[a-z-]+|repl-backlog-size|repl-diskless-(load|sync)|list-max-[a-z]+-size|list-compress-depth';

/** A server before version 6 rejects `repl-diskless-load`. */
function listServerSettings(version = ''): Knobs {
  const { fullSync: _, ...older } = SERVER_SETTINGS;
  return Number.parseInt(version) < 6 ? older : SERVER_SETTINGS;
}

/** hermes observes only the server's exit, so a sentinel that exits stops the server, which is its shell's parent. */
const RUN_SENTINEL =
  '"$1" sentinel.conf --sentinel; echo "Sentinel error: exited with status $?"; kill $PPID';

export default withSentinel('redis');

/** Returns the target for Redis or a compatible system, whose program `NAME-server` also runs as the sentinel. */
export function withSentinel(name: string, mode = 'primary'): Target {
  const server = `${name}-server`;
  return {
    name,
    needs: [{ program: server, package: server, version: ['--version'] }],
    operations: OPERATIONS,
    maxValueBytes: LARGE_VALUE_BYTES,
    freeBytes: (node, signal) => withClient(node, signal, readFreeMemory),
    modes: [...MODES, NO_FAILOVER],
    inMode: (other) => withSentinel(name, other),
    usualNodes: 3,
    ports: ['sentinel'],
    dataFiles: ['appendonlydir/*.aof', 'appendonlydir/*.rdb'],
    failoverMs: 3_000,
    fixedLeader: mode === NO_FAILOVER.name,
    failoverCaveat: { text: FAILOVER_CAVEAT, applies: mayHaveFailedOver },
    survives: { data: 'disk' },
    knobs: listServerSettings,
    maintenance: {
      'aof-rewrite': (node, signal) => sendCommand(node, ['BGREWRITEAOF'], signal),
      snapshot: (node, signal) => sendCommand(node, ['BGSAVE', 'SCHEDULE'], signal),
      'config-rewrite': (node, signal) => sendCommand(node, ['CONFIG', 'REWRITE'], signal),
    },
    program: (node) => ({
      command: server,
      args: ['server.conf'],
      files: configFiles(node, mode !== NO_FAILOVER.name),
      // CONFIG REWRITE stores the server settings, which would otherwise outlast a restart without them.
      beforeEach: [
        [
          'sh',
          '-c',
          `grep -Ev '^(${SETTING_VALUES}) ' server.conf >new.conf && mv new.conf server.conf`,
        ],
      ],
      beside: [['sh', '-c', RUN_SENTINEL, 'sh', server]],
      notAsRoot: true,
      env: FIXED_LOCALE,
    }),
    async ready(node, signal) {
      // ROLE succeeds while the server is loading its data set, whereas PING fails with LOADING.
      await sendCommand(node, ['PING'], signal);
      const [role, , , link] = await sendCommand(node, ['ROLE'], signal);
      if (role !== 'master' && link !== 'connected')
        throw new Error(`the replica's link to the primary is in state "${link}"`);
    },
    setup: async (nodes, signal) => {
      await Promise.all(nodes.map((node) => armSentinel(node, signal)));
    },
    async teardown(nodes, signal) {
      // An unreachable replica must not keep the primary from being cleaned up.
      for (const result of await Promise.allSettled(nodes.map((node) => deleteKeys(node, signal))))
        if (result.status === 'rejected') throw result.reason;
    },
    peek: async (node, key, signal) => ({
      value: await withClient(node, signal, (client) => read(client, keyName(node, key))),
    }),
    leader: async ([node]) =>
      findPrimary(node as NodeInfo, AbortSignal.timeout(LEADER_TIMEOUT_MS)).then(
        (node) => node.name,
        () => undefined,
      ),
    async settled(nodes, signal) {
      const places = nodes[0]?.places ?? [];
      const primaries = await Promise.all(
        nodes.map(({ name }) =>
          requirePrimary(places.find((each) => each.name === name) as NodePlace, places, signal),
        ),
      );
      const primary = primaries[0]?.name;
      const roles = await Promise.all(nodes.map((node) => sendCommand(node, ['ROLE'], signal)));
      for (const [i, { name }] of nodes.entries())
        if (primaries[i]?.name !== primary || (roles[i]?.[0] === 'master') !== (name === primary))
          throw new Error(
            `${name} has the role ${roles[i]?.[0]}, and its sentinel reports ${primaries[i]?.name} as the primary`,
          );
    },
    connect: (node, signal) => connect(node, mode === 'wait', signal),
  };
}

function configFiles(
  { name, places = [] }: NodeInfo,
  failover: boolean,
): NonNullable<Program['files']> {
  const self = places.find((node) => node.name === name) as NodePlace;
  const [first, ...others] = places as readonly [NodePlace, ...NodePlace[]];
  const formatAddress = ({ host, ports }: NodePlace, port = 'client'): string =>
    `${host} ${ports[port]}`;
  const common = (port: string): string[] => [
    `port ${self.ports[port]}`,
    `bind ${self.host}`,
    'protected-mode no',
  ];
  const server = [
    ...common('client'),
    'save ""',
    'appendonly yes',
    // With the default, everysec, Redis may respond before it has written to the AOF, so a kill could lose the write.
    'appendfsync always',
    'repl-diskless-sync-delay 0',
    'repl-timeout 5',
    ...(failover ? [] : ['replica-priority 0']),
    ...(self === first ? [] : [`replicaof ${formatAddress(first)}`]),
  ];
  const sentinel = [
    ...common('sentinel'),
    `sentinel monitor main ${formatAddress(first)} ${Math.floor(places.length / 2) + 1}`,
    'sentinel down-after-milliseconds main 60000', // `armSentinel` lowers this timeout after startup.
    'sentinel failover-timeout main 3000',
    `sentinel myid ${sentinelId(name)}`,
    // Listing the replicas and sentinels saves up to 10 s of discovery.
    ...others.map((node) => `sentinel known-replica main ${formatAddress(node)}`),
    ...places
      .filter((node) => node !== self)
      .map(
        (node) =>
          `sentinel known-sentinel main ${formatAddress(node, 'sentinel')} ${sentinelId(node.name)}`,
      ),
  ];
  return { 'server.conf': server.join('\n'), 'sentinel.conf': sentinel.join('\n') };
}

/**
 * Lowers the sentinel's failure detection timeout once it has heard from the primary. A sentinel that started before
 * the primary retries only after a second, and would otherwise trigger a failover immediately.
 */
async function armSentinel({ name, places = [] }: NodeInfo, signal: AbortSignal): Promise<void> {
  const { outside: host, ports } = places.find((node) => node.name === name) as NodePlace;
  const { sentinel: port } = ports;
  if (port === undefined) return;
  // The server may be ready before its sentinel listens.
  const retryUntilAborted = (error: Error): readonly string[] => {
    if (signal.aborted) throw error;
    return [];
  };
  for (let reachable = false; !reachable; await pause(20)) {
    const fields = await sendCommand({ host, port }, ['SENTINEL', 'MASTER', 'main'], signal).catch(
      retryUntilAborted,
    );
    reachable = fields[fields.indexOf('last-ping-sent') + 1] === '0'; // The value 0 means that no ping is outstanding.
  }
  const setting = ['down-after-milliseconds', String(DOWN_AFTER_MS)];
  await sendCommand({ host, port }, ['SENTINEL', 'SET', 'main', ...setting], signal);
}

/**
 * A sentinel raises and persists its configuration epoch before it refers clients to a promoted replica. An aborted
 * failover leaves the epoch at 0 but may leave a second primary, so the roles must be the initial ones too.
 */
async function mayHaveFailedOver(
  nodes: readonly NodeInfo[],
  signal: AbortSignal,
): Promise<boolean> {
  const { places = [] } = nodes[0] as NodeInfo;
  const changes = places.map(async ({ outside: host, ports: { client = 0, sentinel } }, i) => {
    if (sentinel === undefined) return true;
    const command = ['SENTINEL', 'MASTER', 'main'];
    const fields = await sendCommand({ host, port: sentinel }, command, signal);
    const [role] = await sendCommand({ host, port: client }, ['ROLE'], signal);
    return fields[fields.indexOf('config-epoch') + 1] !== '0' || (role === 'master') !== (i === 0);
  });
  return places.length === 0 || (await Promise.all(changes)).includes(true);
}

function sentinelId(name: string): string {
  return createHash('sha1').update(name).digest('hex');
}

/**
 * Finds the primary by asking the node's own sentinel or, without sentinels, its server. If that is slow or knows no
 * primary, the others are asked concurrently, so that a paused node delays nothing and a distant one has time.
 */
async function findPrimary(
  { name, places = [] }: NodeInfo,
  signal: AbortSignal,
): Promise<NodePlace> {
  const finished = new AbortController();
  const ask = (node: NodePlace): Promise<NodePlace> =>
    requirePrimary(node, places, AbortSignal.any([signal, finished.signal]));
  const own = ask(places.find((node) => node.name === name) as NodePlace);
  const headStart = Promise.race([own, pause(OWN_NODE_MS, undefined, { ref: false })]);
  const early = await headStart.catch(() => undefined);
  if (early !== undefined) return early;
  return Promise.any([own, ...places.filter((node) => node.name !== name).map(ask)])
    .catch(({ errors }: { errors: Error[] }) => {
      const reasons = errors.map(({ message }) => message).join('; ');
      throw new Unavailable(`no primary was found (${reasons})`);
    })
    .finally(() => finished.abort());
}

async function requirePrimary(
  node: NodePlace,
  places: readonly NodePlace[],
  signal: AbortSignal,
): Promise<NodePlace> {
  const primary = await queryPrimary(node, places, signal).catch(({ message }: Error) => {
    // The abort closes the connection, so the client's own error would be misleading.
    throw new Error(`${node.name}: ${signal.aborted ? 'the request timed out' : message}`);
  });
  if (primary === undefined) throw new Error(`${node.name} reports none`);
  return primary;
}

async function queryPrimary(
  node: NodePlace,
  places: readonly NodePlace[],
  signal: AbortSignal,
): Promise<NodePlace | undefined> {
  const { outside: host, ports } = node;
  const { client = 0, sentinel } = ports;
  // With --address, hermes knows only the servers and never contacts a sentinel.
  if (sentinel === undefined)
    return (await sendCommand({ host, port: client }, ['ROLE'], signal))[0] === 'master'
      ? node
      : undefined;
  const command = ['SENTINEL', 'GET-MASTER-ADDR-BY-NAME', 'main'];
  const [, port] = await sendCommand({ host, port: sentinel }, command, signal);
  return places.find((each) => String(each.ports['client']) === port);
}

async function connect(node: NodeInfo, wait: boolean, signal: AbortSignal): Promise<Client> {
  const { name, outside, ports } = await findPrimary(node, signal);
  const address = { host: outside, port: ports['client'] as number };
  if ((await sendCommand(address, ['ROLE'], signal))[0] !== 'master')
    throw new Error(`${name} is not the primary yet`);
  const client = await RespClient.open(address, signal);
  const locks = new RedisLocks(client.closed, (use) => use(client));
  return {
    async invoke(op) {
      const key = keyName(node, op.key);
      const outcome = await (isLockOperation(op) ? locks.invoke(key, op) : invoke(client, key, op));
      if (wait && op.f !== 'read') await awaitReplica(client);
      return outcome;
    },
    close: async () => client.close(),
    closed: client.closed,
  };
}

async function deleteKeys(node: NodeInfo, signal: AbortSignal): Promise<void> {
  if ((await sendCommand(node, ['ROLE'], signal))[0] !== 'master') return;
  await withClient(node, signal, (client) => deleteMatching(client, keyName(node, '*')));
}

function keyName(node: NodeInfo, key: number | '*'): string {
  return `${keyPrefix(node)}:${key}`;
}

/** Sends one command on a new connection. Rejects if the reply is an error. */
function sendCommand(
  address: Address,
  args: readonly string[],
  signal: AbortSignal,
): Promise<readonly string[]> {
  return withClient(address, signal, async (client) => flattenReply(await request(client, args)));
}

async function withClient<T>(
  { host, port }: Address,
  signal: AbortSignal,
  use: (client: RespClient) => Promise<T>,
): Promise<T> {
  const client = await RespClient.open({ host, port }, signal);
  return closeOnFailure(client, signal, () => use(client)).finally(() => client.close());
}
