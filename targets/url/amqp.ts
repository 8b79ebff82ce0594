/** The client for `amqp://` and `amqps://` URLs. It speaks AMQP 0-9-1 with RabbitMQ's extensions. */
import type { Mode, NodeInfo, Target, UrlSettings } from '../../src/cluster/target-api.ts';
import { CRASHES, underFaults } from '../shared/fault-caveats.ts';
import { keyPrefix } from '../shared/key-prefix.ts';
import type { Login } from '../shared/login.ts';
import { retry } from '../shared/retry.ts';
import { onAnyNode } from '../shared/run-namespace.ts';
import { parseParameters } from '../shared/url-parameters.ts';
import { openConnection, withChannel } from './amqp/connection.ts';
import { type Queue, QueueClient } from './amqp/queue-client.ts';
import { LARGE_VALUE_BYTES } from '../shared/value-limit.ts';

const MODES: readonly Mode[] = [
  {
    name: 'quorum',
    promises: ['total-queue'],
    about: 'a quorum queue with publisher confirms',
    documented: {
      'total-queue':
        '[A confirmed message is not lost while a majority of the members survive](https://www.rabbitmq.com/docs/quorum-queues#data-safety)',
    },
  },
  {
    name: 'transient',
    promises: ['total-queue'],
    about: 'transient messages in a classic queue, which has no replicas',
    faultCaveats: underFaults(
      CRASHES,
      'RabbitMQ discards transient messages when their node restarts; this is documented behaviour.',
    ),
  },
];

/** RabbitMQ 4 drops a message after 20 redeliveries by default. Its value for "no limit", -1, is an error in version 3. */
const DELIVERY_LIMIT = 2 ** 31 - 1;

export default function amqp({ user, password, path, parameters, tls }: UrlSettings): Target {
  const { replicas } = parseParameters(parameters, {
    replicas: ['1', '2', '3', '4', '5', '6', '7'],
  });
  const login: Login = {
    user,
    password,
    database: path || '/',
    tls: tls && { ...tls, verify: 'full' },
  };
  const quorumArguments = {
    'x-queue-type': 'quorum',
    'x-delivery-limit': DELIVERY_LIMIT,
    ...(replicas && { 'x-quorum-initial-group-size': Number(replicas) }),
  };
  const inMode = (mode: string): Target => ({
    ...amqpClient(login, mode === 'quorum' ? quorumArguments : undefined),
    inMode,
  });
  return inMode('quorum');
}

/** Without `quorumArguments`, the queue is a classic one and its messages are transient. */
function amqpClient(login: Login, quorumArguments: object | undefined): Target {
  const queues = new Map<string, Queue>();
  const options = { durable: true, arguments: quorumArguments ?? { 'x-queue-type': 'classic' } };
  const requireQueue = async (nodes: readonly NodeInfo[], signal: AbortSignal): Promise<void> => {
    await Promise.all(
      nodes.map((node) =>
        withChannel(node, login, signal, (channel) => channel.checkQueue(keyPrefix(node))),
      ),
    );
  };
  const declareQueue = (
    nodes: readonly NodeInfo[],
    signal: AbortSignal,
    replaces: boolean,
  ): Promise<void> =>
    retry(signal, isRejection, async () => {
      const [node] = nodes as [NodeInfo];
      await withChannel(node, login, signal, async (channel) => {
        if (replaces) await channel.deleteQueue(keyPrefix(node));
        await channel.assertQueue(keyPrefix(node), options);
      });
      // A node that lacks the queue is not part of the same cluster.
      await requireQueue(nodes, signal);
    });
  return {
    name: 'amqp',
    operations: ['enqueue', 'dequeue'],
    maxValueBytes: LARGE_VALUE_BYTES,
    usualWorkload: 'queue',
    modes: MODES,
    // The failure detector of quorum queues needs one or two of its 5 s polling intervals.
    failoverMs: 10_000,
    survives: { data: 'disk' },
    ready: (node, signal) => withChannel(node, login, signal, async () => {}),
    async setup(nodes, signal) {
      await declareQueue(nodes, signal, false);
      // The first declaration returns once every node has joined the cluster. A quorum queue has no replica on a node
      // that joined after its creation, so it is deleted and declared again.
      if (quorumArguments !== undefined && nodes.length > 1)
        await declareQueue(nodes, signal, true);
    },
    settled: requireQueue,
    teardown: (nodes, signal) =>
      onAnyNode(nodes, (node) =>
        withChannel(node, login, signal, (channel) => channel.deleteQueue(keyPrefix(node))),
      ),
    async connect(node, signal) {
      const name = keyPrefix(node);
      const queue = queues.get(name) ?? {
        persistent: quorumArguments !== undefined,
        outstanding: new Set(),
      };
      queues.set(name, queue);
      return new QueueClient(await openConnection(node, login, signal), name, queue);
    },
  };
}

/** A cluster that is forming reports a missing queue, an internal error or a closed connection instead. */
function isRejection(error: unknown): boolean {
  return /RESOURCE.LOCKED|NOT.ALLOWED|NOT.IMPLEMENTED|COMMAND.INVALID/.test(String(error));
}
