/**
 * Classifies a protocol's messages by observing a small cluster: first idle, then with requests, and then while each node
 * crashes in turn. Faults can then aim at a class of messages without any knowledge of the protocol.
 */
import { random } from '../../base/random.ts';
import type { MessageTypes } from '../../nemesis/fault.ts';
import { type Protocol, scaledTiming } from '../protocols/protocol.ts';
import { Driver } from './driver.ts';
import { getMessageType, type LinkModel, Network } from './network.ts';
import { World } from './world.ts';

const NODES = [0, 1, 2];
const LINK: LinkModel = { minUs: 1000, spanUs: 0, slow: [0, 1], slowFactor: 1, ordered: true };
/** The time in µs within which every protocol completes a failover. */
const FAILOVER_US = 1_500_000;
const REQUEST_US = 100_000;
/** The time in µs after which other nodes have heard of a request that has not completed yet. */
const IN_FLIGHT_US = 1_800;

const cache = new Map<Protocol, MessageTypes>();

export function classifyMessages(protocol: Protocol): MessageTypes {
  return cache.getOrInsertComputed(protocol, () => observe(protocol));
}

function observe(protocol: Protocol): MessageTypes {
  const timing = scaledTiming(protocol);
  const world = new World(
    protocol,
    { nodes: NODES.length, timing, options: {}, bugs: [], seed: 0, keys: ['register'] },
    { checkEvery: 0, history: false },
  );
  const driver = new Driver(world, new Network(NODES.length, LINK, random(0)));
  const run = (us: number): void => driver.run(world.atUs + us, () => false);
  const seen = new Set<string>();
  const listNewTypes = (phase: () => void): string[] => {
    const known = seen.size;
    driver.received = ({ message }) => seen.add(getMessageType(message));
    phase();
    return [...seen].slice(known).toSorted();
  };
  const request = (node: number): void => {
    for (const f of ['write', 'getset', 'read'].filter((each) =>
      protocol.operations.includes(each),
    ))
      world.request(node, node, { f, key: 0, value: f === 'read' ? null : node }, FAILOVER_US);
  };
  // The messages of the first election or view are not recorded, so that they count as recovery.
  run(FAILOVER_US);
  listNewTypes(() => run(FAILOVER_US));
  const requests = listNewTypes(() => {
    for (const node of NODES) request(node);
    run(REQUEST_US);
  });
  const recovery = listNewTypes(() => {
    for (const node of NODES) {
      request(node);
      run(IN_FLIGHT_US);
      world.crash(node);
      for (const other of NODES) request(other);
      run(FAILOVER_US);
      world.restart(node);
      run(FAILOVER_US);
    }
  });
  return { requests, recovery };
}
