/** Creates, inspects and deletes the streams of a run: a key-value bucket, a log and a work queue. */
import type { NatsConnection } from '@nats-io/transport-node';
import type { NodeInfo } from '../../src/cluster/target-api.ts';
import { isExternal, runNamespace } from '../shared/run-namespace.ts';
import { capacities } from './capacity.ts';
import { hasCode, lacksStorage, requestJson } from './connection.ts';

export interface Stream {
  readonly name: string;
  /** The subject of a key is this prefix, a dot and the key. */
  readonly prefix: string;
}

export interface Streams extends Readonly<Record<'bucket' | 'log' | 'queue', Stream>> {
  /** The durable consumer that all clients of the queue share. */
  readonly consumer: string;
}

/** The Raft group of a stream or a consumer. A server without clustering reports none. */
interface GroupInfo {
  readonly cluster?: {
    readonly leader?: string;
    readonly replicas?: readonly { name: string; current: boolean; lag?: number }[];
  };
}

interface StreamInfo extends GroupInfo {
  readonly config: { readonly name: string };
  readonly state: { readonly last_seq: number };
}

interface ConsumerInfo extends GroupInfo {
  readonly delivered: { readonly stream_seq: number };
  readonly num_ack_pending: number;
}

/** The consumer of the run that created the streams. */
export const CONSUMER = 'workers';
/** The only key that has a consumer, and the one that the queue workload uses. */
export const QUEUE_KEY = 0;
/** The time after which an unacknowledged element is redelivered. */
const ACK_WAIT_NS = 1e9;
/** Creating a Raft group includes an election. */
const ADMIN = { timeout: 5_000 };
/** A stream that does not fit shrinks by this much, so that it leaves space for the others. */
const SHRINK_FACTOR = 16;
const MIN_STREAM_BYTES = 65_536;

/** The runs that share a cluster have their own subjects in the same streams, because a new stream needs an election. */
export function getStreams(node: NodeInfo): Streams {
  const { run, sharedWith } = node;
  const name = isExternal(node) ? runNamespace({ run: sharedWith ?? run }) : 'hermes';
  const scope = sharedWith === undefined ? '' : `.${run}`;
  return {
    bucket: { name: `KV_${name}`, prefix: `$KV.${name}${scope}` },
    log: { name: `${name}_log`, prefix: `${name}.log${scope}` },
    queue: { name: `${name}_queue`, prefix: `${name}.queue${scope}` },
    consumer: sharedWith === undefined ? CONSUMER : run,
  };
}

/** Creates the streams, with at most `maxBytes` each. It is idempotent. */
export async function createStreams(
  connection: NatsConnection,
  { bucket, log, queue }: Streams,
  replicas: number,
  maxBytes?: number,
): Promise<void> {
  const create = async ({ name, prefix }: Stream, settings: object): Promise<void> => {
    // NATS 2.9 would count the size of a stream that an earlier attempt has created twice.
    if (capacities.has(name) && (await exists(connection, name))) return;
    const bytes = capacities.get(name)?.maxBytes ?? maxBytes;
    const sizes = name === bucket.name ? new Map<string, number>() : undefined;
    if (bytes !== undefined) capacities.set(name, { maxBytes: bytes, usedBytes: 0, sizes });
    const limit = bytes === undefined ? {} : { max_bytes: bytes, discard: 'new' };
    const config = { name, subjects: [`${prefix}.>`], storage: 'file', num_replicas: replicas };
    const subject = `$JS.API.STREAM.CREATE.${name}`;
    try {
      await requestJson(connection, subject, { ...config, ...settings, ...limit }, ADMIN);
    } catch (error) {
      // A client cannot read the server's own limit, nor always what other streams have reserved.
      if (bytes !== undefined && bytes > MIN_STREAM_BYTES && lacksStorage(error))
        capacities.set(name, { maxBytes: Math.floor(bytes / SHRINK_FACTOR), usedBytes: 0, sizes });
      throw error;
    }
  };
  await create(bucket, { max_msgs_per_subject: 1, discard: 'new', allow_direct: true });
  await create(log, { allow_direct: true });
  await create(queue, { retention: 'workqueue' });
}

function exists(connection: NatsConnection, name: string): Promise<boolean> {
  return requestJson(connection, `$JS.API.STREAM.INFO.${name}`, undefined).then(
    () => true,
    (error: Error) => (hasCode(error, 'noStream') ? false : Promise.reject(error)),
  );
}

/** Returns those of the streams and the consumer that exist. Only a leader reports one as not found. */
export async function listExisting(
  connection: NatsConnection,
  streams: Streams,
): Promise<string[]> {
  const listStream = async ({ name }: Stream): Promise<string[]> =>
    (await exists(connection, name)) ? [`stream ${name}`] : [];
  const consumer = describeConsumer(connection, streams).then(
    () => [`consumer ${streams.consumer}`],
    (error: Error) =>
      hasCode(error, 'noConsumer') || hasCode(error, 'noStream') ? [] : Promise.reject(error),
  );
  const { bucket, log, queue } = streams;
  return (await Promise.all([...[bucket, log, queue].map(listStream), consumer])).flat();
}

/** Creates the consumer. It is idempotent. */
export async function createConsumer(
  connection: NatsConnection,
  { queue, consumer }: Streams,
): Promise<void> {
  const config = {
    durable_name: consumer,
    filter_subject: `${queue.prefix}.${QUEUE_KEY}`,
    ack_policy: 'explicit',
    ack_wait: ACK_WAIT_NS,
  };
  const subject = `$JS.API.CONSUMER.DURABLE.CREATE.${queue.name}.${consumer}`;
  await requestJson(connection, subject, { stream_name: queue.name, config }, ADMIN);
}

/** Changes the description of each stream, which makes every replica rewrite the stream's metadata. */
export async function updateStreams(connection: NatsConnection, streams: Streams): Promise<void> {
  for (const { config } of await describeStreams(connection, streams)) {
    const changed = { ...config, description: new Date().toISOString() };
    await requestJson(connection, `$JS.API.STREAM.UPDATE.${config.name}`, changed, ADMIN);
  }
}

export async function deleteConsumer(
  connection: NatsConnection,
  { queue, consumer }: Streams,
): Promise<void> {
  await requestJson(
    connection,
    `$JS.API.CONSUMER.DELETE.${queue.name}.${consumer}`,
    undefined,
    ADMIN,
  );
}

/** Removes the messages of one run from the streams that it shares with others. */
export async function purgeSubjects(connection: NatsConnection, streams: Streams): Promise<void> {
  for (const { name, prefix } of [streams.bucket, streams.log, streams.queue])
    await requestJson(connection, `$JS.API.STREAM.PURGE.${name}`, { filter: `${prefix}.>` }, ADMIN);
}

export async function deleteStreams(connection: NatsConnection, streams: Streams): Promise<void> {
  for (const { name } of [streams.bucket, streams.log, streams.queue])
    await requestJson(connection, `$JS.API.STREAM.DELETE.${name}`, undefined, ADMIN).catch(
      (error: unknown) => {
        if (!hasCode(error, 'noStream')) throw error;
      },
    );
}

/** Returns the leader of the stream with the most writes, which is the one that the workload uses. */
export async function findLeader(
  connection: NatsConnection,
  streams: Streams,
): Promise<string | undefined> {
  const infos = await describeStreams(connection, streams);
  return infos.toSorted((a, b) => b.state.last_seq - a.state.last_seq)[0]?.cluster?.leader;
}

/** Returns the servers that store a stream. */
export async function listReplicas(
  connection: NatsConnection,
  { name }: Stream,
): Promise<string[]> {
  const { cluster } = await requestJson<StreamInfo>(
    connection,
    `$JS.API.STREAM.INFO.${name}`,
    undefined,
  );
  if (!cluster?.leader) throw new Error('the stream has no leader');
  return [cluster.leader, ...(cluster.replicas ?? []).map((replica) => replica.name)];
}

/**
 * Rejects unless every stream and the consumer have a leader, and the replicas of those in use are up to date. The
 * leader of an unused group may report a lag indefinitely, because only a write updates it.
 */
export async function requireCurrent(connection: NatsConnection, streams: Streams): Promise<void> {
  const consumer = await describeConsumer(connection, streams);
  requireGroup(consumer, consumer.delivered.stream_seq > 0);
  for (const info of await describeStreams(connection, streams))
    requireGroup(info, info.state.last_seq > 0);
}

function requireGroup({ cluster }: GroupInfo, isInUse: boolean): void {
  if (cluster === undefined) return;
  if (!cluster.leader) throw new Error('a stream has no leader');
  const lagging = cluster.replicas?.find(({ current, lag = 0 }) => !current || lag > 0);
  if (isInUse && lagging) throw new Error(`the replica on ${lagging.name} is not current`);
}

export function describeConsumer(
  connection: NatsConnection,
  { queue, consumer }: Streams,
): Promise<ConsumerInfo> {
  return requestJson(connection, `$JS.API.CONSUMER.INFO.${queue.name}.${consumer}`, undefined);
}

function describeStreams(connection: NatsConnection, streams: Streams): Promise<StreamInfo[]> {
  return Promise.all(
    [streams.bucket, streams.log, streams.queue].map(({ name }) =>
      requestJson<StreamInfo>(connection, `$JS.API.STREAM.INFO.${name}`, undefined),
    ),
  );
}
