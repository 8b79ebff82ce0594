/** Creates connections that use a store's wire protocol. */
import { ConfirmedLine } from './confirmed-line.ts';
import { EtcdLine } from './etcd-line.ts';
import type { Line, Listener } from './line.ts';
import type { LoadOrder } from './order.ts';
import type { Requests } from './requests.ts';
import { RespLine } from './resp-line.ts';
import { Values } from './values.ts';
import { ZooKeeperLine } from './zookeeper-line.ts';

/** Returns a connection factory. Its connections share one pool of values. */
export function lineMaker(
  { speech, mix, share, depth }: LoadOrder,
  requests: Requests,
  listener: Listener,
): () => Line {
  const largest = requests.sizes?.reduce((most, size) => Math.max(most, size), mix.valueBytes);
  const values = new Values(mix.valueBytes, `values/${share}`, largest);
  const parts = { requests, values, listener, depth };
  switch (speech.type) {
    case 'zookeeper':
      return () => new ZooKeeperLine(parts, speech.sync);
    case 'etcd':
      return () => new EtcdLine(parts, speech.serializable);
    case 'resp': {
      const { copies, primaryOnly } = speech;
      return copies === undefined
        ? () => new RespLine(parts, primaryOnly)
        : () => new ConfirmedLine(parts, copies);
    }
  }
}
