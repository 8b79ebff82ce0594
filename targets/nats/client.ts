/** The part of the NATS target that does not depend on who started the cluster. */
import type { NatsConnection } from '@nats-io/transport-node';
import { LoginError, type Mode, type NodeInfo, type Target } from '../../src/cluster/target-api.ts';
import { POWER_LOSSES, underFaults } from '../shared/fault-caveats.ts';
import type { Login } from '../shared/login.ts';
import { retry } from '../shared/retry.ts';
import { onAnyNode } from '../shared/run-namespace.ts';
import { type AccountInfo, capacities, chooseMaxBytes } from './capacity.ts';
import { isRejection, openConnection, requestJson, withConnection } from './connection.ts';
import { invoke } from './operations.ts';
import {
  CONSUMER,
  createConsumer,
  createStreams,
  deleteConsumer,
  deleteStreams,
  purgeSubjects,
  findLeader,
  getStreams,
  listExisting,
  requireCurrent,
  type Streams,
  updateStreams,
} from './streams.ts';

/** NATS promises linearizable writes and monotonic reads, but not that a client reads its own writes. */
export const GUARANTEES: Pick<Mode, 'promises' | 'documented'> = {
  promises: ['linearizable-updates', 'monotonic-reads'],
  documented: {
    'linearizable-updates':
      '[writes are linearizable](https://docs.nats.io/nats-concepts/jetstream)',
    'monotonic-reads':
      '[monotonic reads](https://docs.nats.io/nats-concepts/jetstream/key-value-store)',
    kafka: 'a stream keeps acknowledged messages in one order',
    'total-queue': 'at-least-once delivery',
  },
};

/** The caveats of the modes that keep NATS's default `sync_interval`. */
const LAZY_SYNC = underFaults(
  POWER_LOSSES,
  'By default, NATS syncs its files only every two minutes, so a power loss may lose acknowledged messages; this is documented behaviour.',
);

export const MODES: readonly Mode[] = [
  {
    name: 'leader',
    ...GUARANTEES,
    about: "reads go to the stream's leader, and may be stale during a failover",
    faultCaveats: LAZY_SYNC,
  },
  {
    name: 'direct',
    ...GUARANTEES,
    about: 'reads are direct gets, which any replica may serve',
    faultCaveats: LAZY_SYNC,
  },
];

/** The largest replication factor that JetStream supports. */
export const MAX_REPLICAS = 5;
const LEADER_TIMEOUT_MS = 1_500;

/** `replicas` is the replication factor of the streams. The default is one replica per node. */
export function natsClient(
  mode: string,
  login: Login,
  replicas?: number,
  usesQueue = true,
): Target {
  const withStreams = <T>(
    node: NodeInfo,
    signal: AbortSignal,
    use: (connection: NatsConnection, streams: Streams) => Promise<T>,
  ): Promise<T> =>
    withConnection(node, login, signal, (connection) =>
      use(connection, { ...getStreams(node), ...(!usesQueue && { consumer: CONSUMER }) }),
    );
  return {
    name: 'nats',
    operations: ['read', 'write', 'cas', 'enqueue', 'dequeue', 'send', 'poll'],
    // `max_payload` is 1 MiB by default, and includes the headers.
    maxValueBytes: 1_000_000,
    async freeBytes(node, signal) {
      const { storage, limits } = await withStreams(node, signal, (connection) =>
        requestJson<AccountInfo>(connection, '$JS.API.INFO', undefined),
      );
      // Every replica of a message counts against the limit of the account.
      const factor = replicas ?? Math.min(node.endpoints?.length ?? MAX_REPLICAS, MAX_REPLICAS);
      const { bucket, log, queue } = getStreams(node);
      const sized = [bucket, log, queue].flatMap(({ name }) => capacities.get(name) ?? []);
      if (sized.length > 0) return Math.min(...sized.map((each) => each.maxBytes - each.usedBytes));
      return limits.max_storage > 0 ? (limits.max_storage - storage) / factor : undefined;
    },
    modes: MODES,
    forOperations(operations) {
      const needsConsumer = operations.includes('dequeue') || operations.includes('enqueue');
      const { setup, listObjects, teardown, settled } = natsClient(
        mode,
        login,
        replicas,
        needsConsumer,
      );
      return { ...this, setup, listObjects, teardown, settled } as Target;
    },
    // An election starts 4 to 9 s after the last heartbeat.
    failoverMs: 9_000,
    survives: { data: 'disk' },
    ready: (node, signal) => withStreams(node, signal, requireJetStream),
    async setup(nodes, signal) {
      const isShared = nodes[0]?.sharedWith !== undefined;
      if (isShared && !usesQueue) return;
      const factor = replicas ?? Math.min(nodes.length, MAX_REPLICAS);
      // Streams can be created only after the servers have elected a leader for their metadata.
      await retry(signal, isRejection, () =>
        withStreams(nodes[0] as NodeInfo, signal, async (connection, streams) => {
          // A request that arrives before the election is dropped, and this one has the shorter timeout.
          const account = await requestJson<AccountInfo>(connection, '$JS.API.INFO', undefined);
          const maxBytes = chooseMaxBytes(account, factor);
          if (!isShared) await createStreams(connection, streams, factor, maxBytes);
          await createConsumer(connection, streams);
          await requireCurrent(connection, streams);
        }),
      );
    },
    listObjects: (node, signal) => withStreams(node, signal, listExisting),
    teardown: (nodes, signal) =>
      onAnyNode(nodes, async (node) => {
        if (node.sharedWith === undefined) return withStreams(node, signal, deleteStreams);
        if (usesQueue) await withStreams(node, signal, deleteConsumer);
        await withStreams(node, signal, purgeSubjects);
      }),
    maintenance: { 'stream-update': (node, signal) => withStreams(node, signal, updateStreams) },
    leader(nodes) {
      const signal = AbortSignal.timeout(LEADER_TIMEOUT_MS);
      // A server's name may differ from that of its node, so each server is asked whether it is the leader.
      const claims = nodes.map((node) =>
        withStreams(node, signal, async (connection, streams) => {
          const leader = await findLeader(connection, streams);
          if (leader !== undefined && leader === connection.info?.server_name) return node.name;
          throw new Error(`${node.name} is not the leader`);
        }),
      );
      return Promise.any(claims).catch(() => undefined);
    },
    settled: async (nodes, signal) => {
      await Promise.all(nodes.map((node) => withStreams(node, signal, requireCurrent)));
    },
    async connect(node, signal) {
      const connection = await openConnection(node, login, signal);
      const context = { connection, streams: getStreams(node), direct: mode === 'direct' };
      return {
        invoke: (op, opSignal) => invoke(context, op, opSignal),
        close: () => connection.close(),
        closed: connection.closed().then(() => {}),
      };
    },
  };
}

async function requireJetStream({ info }: NatsConnection): Promise<void> {
  if (info?.jetstream !== true)
    throw new LoginError('the NATS server has JetStream disabled.', 'Start it with --jetstream.');
}
