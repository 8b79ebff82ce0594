/** Creates connections that use a store's wire protocol. */
import { WaitConnection } from './wait-connection.ts';
import { EtcdConnection } from './etcd-connection.ts';
import type { Connection, Listener } from './connection.ts';
import type { LoadOrder } from './order.ts';
import type { Requests } from './requests.ts';
import { RespConnection } from './resp-connection.ts';
import { Values } from './values.ts';
import { ZooKeeperConnection } from './zookeeper-connection.ts';

/** Returns a connection factory. Its connections share one pool of values. */
export function connectionFactory(
  { wireProtocol, mix, share, depth }: LoadOrder,
  requests: Requests,
  listener: Listener,
): () => Connection {
  const largest = requests.sizes?.reduce((most, size) => Math.max(most, size), mix.valueBytes);
  const values = new Values(mix.valueBytes, `values/${share}`, largest);
  const parts = { requests, values, listener, depth };
  switch (wireProtocol.type) {
    case 'zookeeper':
      return () => new ZooKeeperConnection(parts, wireProtocol.sync);
    case 'etcd':
      return () => new EtcdConnection(parts, wireProtocol.serializable);
    case 'resp': {
      const { copies } = wireProtocol;
      return copies === undefined
        ? () => new RespConnection(parts, wireProtocol)
        : () => new WaitConnection(parts, copies);
    }
  }
}
