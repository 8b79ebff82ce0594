/**
 * The network of the process runtime. All nodes are on 127.0.0.1, so nothing has to be made, and no packets can be
 * struck. Faults work by the link proxy and by signals.
 */
import type { Network } from './network.ts';
import { freePorts } from './ports.ts';

export const LOOPBACK = '127.0.0.1';

export const LOOPBACK_NETWORK: Network = {
  kind: 'process',
  packets: 'over loopback TCP loses no packets of one node alone',
  create: async () => {},
  add: async () => {},
  remove: async () => {},
  host: () => LOOPBACK,
  proxy: () => undefined,
  peerPorts: (nodes) => freePorts(LOOPBACK, nodes.length),
  command: (_node, argv) => argv,
  destroy: async () => [],
};
