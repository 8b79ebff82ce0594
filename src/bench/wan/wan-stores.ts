/** The stores of the wide-area comparison, and how each is started in the simulator or on real sockets. */
import { nodeName } from '../../base/node-name.ts';
import { processRuntime } from '../../cluster/local/local-runtime.ts';
import type { SimConditions } from '../../runner/plan/sim-conditions.ts';
import { regionOptions, regionTimeScale, type Regions } from '../../cluster/regions/regions.ts';
import type { System } from '../../cluster/system.ts';
import { type Protocol, selectPaperStorage } from '../../kv/protocols/protocol.ts';
import { SimSystem } from '../../kv/sim/sim-system.ts';
import { replicaTarget } from '../../kv/target/replica.ts';
import { resolveProtocolMode } from '../subject.ts';
import { tmpfsDirectory, withStateDirectory } from '../tmpfs.ts';
import { isSimulated } from '../../base/deployment-facts.ts';

export interface WanStore {
  readonly name: string;
  readonly protocol: Protocol;
  readonly mode: string;
  readonly nodes: number;
  readonly options: Readonly<Record<string, boolean | number>>;
}

export type WanRuntime = 'sim' | 'process';

/** The suffix in the name of a store that commits within one region. */
export const ZONE_LOCAL = ' fz=0';
const NODES_PER_LOCAL_ZONE = 3;
/** This timeout exceeds that of a replica, so that a slow request ends with the replica's response. */
const CLIENT_TIMEOUT_MS = 1500;

/** A fast local network and disk, with exact clocks, so that the round trips between regions determine the results. */
const CONDITIONS: SimConditions = {
  link: { us: [50, 50], slow: [0, 100], slowFactor: 1 },
  clientUs: [50, 0],
  fsyncUs: [100, 0],
  startMs: [20, 0],
  bootUs: [],
  clocks: [],
};

/**
 * Returns the stores for a name such as `raft:lease`, with one node per region. A protocol with quorums by zone is also
 * measured as in the WPaxos paper, where a commit stays within one region and so does not survive its loss.
 */
export function listStores(name: string, regions: Regions): readonly WanStore[] {
  const { protocol, mode } = resolveProtocolMode(name);
  const nodes = regions.names.length;
  const options = {
    ...regionOptions(regions, nodes, Object.keys(protocol.options)),
    ...selectPaperStorage(protocol),
  };
  const store = { name, protocol, mode: mode.name, nodes, options };
  if (!('fz' in protocol.options)) return [store];
  const zoneLocal = { nodes: NODES_PER_LOCAL_ZONE * nodes, options: { ...options, fz: 0 } };
  return [store, { ...store, name: `${name}${ZONE_LOCAL}`, ...zoneLocal }];
}

/** Starts a cluster and waits until all of its nodes serve. */
export async function openStore(
  { protocol, mode, options, nodes: count }: WanStore,
  regions: Regions,
  runtime: WanRuntime,
  signal: AbortSignal,
): Promise<System> {
  const timeScale = regionTimeScale(regions);
  const nodes = Array.from({ length: count }, (_, id) => nodeName(id));
  const cluster = { nodes, regions, clientTimeoutMs: CLIENT_TIMEOUT_MS * timeScale };
  const replica = { mode, options, timeScale };
  if (!isSimulated({ runtime })) {
    const target = replicaTarget({ ...replica, protocol: protocol.name, wideArea: true });
    const settings = { ...cluster, name: `bench-${process.pid}-wan`, links: 'proxy' } as const;
    return withStateDirectory(tmpfsDirectory(), () =>
      processRuntime.open(target, settings, () => {}, signal),
    );
  }
  const system = new SimSystem({
    ...cluster,
    ...replica,
    protocol,
    seed: 1,
    conditions: CONDITIONS,
    bugs: [],
    encoding: { elementBytes: 0, valueBytes: 0 },
    invariants: 0,
    record: false,
    yieldToEventLoop: () => new Promise((resolve) => setImmediate(resolve)),
  });
  if (!system.ready()) throw new Error('the nodes did not start serving');
  return system;
}
