/**
 * The network of the process runtime. All nodes are on 127.0.0.1, so there is nothing to create and packet faults are
 * unavailable. Faults use the link proxy and signals instead.
 */
import type { Network } from './network.ts';
import { freePorts } from './ports.ts';

export const LOOPBACK = '127.0.0.1';

export const LOOPBACK_NETWORK: Network = {
  kind: 'process',
  packets: 'packets of individual nodes cannot be dropped on loopback',
  create: async () => {},
  add: async () => {},
  remove: async () => {},
  host: () => LOOPBACK,
  proxy: () => undefined,
  peerPorts: (nodes) => freePorts(LOOPBACK, nodes.length),
  command: (_node, argv) => argv,
  destroy: async () => [],
};
