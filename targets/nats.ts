/** The target for NATS JetStream. Every stream is stored in files and replicated on up to five nodes. */
import {
  type Knobs,
  type Mode,
  type NodeInfo,
  type NodePlace,
  type Program,
  type Target,
  UserError,
} from '../src/cluster/target-api.ts';
import { GUARANTEES, MODES, natsClient } from './nats/client.ts';
import { peek, ROUTE_PERMISSIONS } from './nats/peek.ts';
import { onlyAcknowledgedWrites } from './shared/fault-caveats.ts';

const SYNC_MODE: Mode = {
  name: 'sync',
  minVersion: '2.10',
  ...GUARANTEES,
  faultCaveats: onlyAcknowledgedWrites('NATS'),
  about:
    'like leader, but every write is synced to disk (sync_interval: always; NATS 2.10 or later)',
};

const BUCKET_OPERATIONS: readonly string[] = ['read', 'write', 'cas'];

export default nats('leader');

function nats(mode: string): Target {
  const client = natsClient(mode, {});
  return {
    ...client,
    peek,
    forOperations(operations) {
      const target = client.forOperations?.call(this, operations) as Target;
      // `peek` reads only the bucket, so it would never show a final write to the log or the queue.
      const { peek: _, ...withoutPeek } = target;
      return operations.every((each) => BUCKET_OPERATIONS.includes(each)) ? target : withoutPeek;
    },
    needs: [{ program: 'nats-server', package: 'nats-server', version: ['--version'] }],
    modes: [...MODES, SYNC_MODE],
    inMode: nats,
    usualNodes: 3,
    restartMs: 2_000,
    ports: ['route'],
    dataFiles: ['jetstream/*/streams/*/msgs/*.blk'],
    monotonicJumps: true,
    knobs,
    program(node, { version }) {
      if (mode === 'sync') requireSyncInterval(version);
      return program(node, mode === 'sync');
    },
  };
}

/**
 * JetStream's settings have no flags, so the only server setting selects another of the files that `program` writes. The last
 * `--config` takes precedence.
 */
function knobs(version: string | undefined): Knobs {
  // A server before version 2.9 rejects `max_outstanding_catchup`, which both files set.
  if (!hasMinorVersion(9, version)) return {};
  const files = [...(hasSyncInterval(version) ? ['compaction.conf'] : []), 'catch-up.conf'];
  return { config: files.map((file) => ({ args: [`--config=${file}`] })) };
}

function hasSyncInterval(version: string | undefined): boolean {
  return hasMinorVersion(10, version);
}

function hasMinorVersion(least: number, version = ''): boolean {
  const [, minor] = /\b2\.(\d+)\.\d+/.exec(version) ?? [];
  return minor === undefined || Number(minor) >= least;
}

function requireSyncInterval(version: string | undefined): void {
  if (hasSyncInterval(version)) return;
  throw new UserError(
    `--mode sync needs NATS 2.10 or later for sync_interval, but the server's version is ${version}.`,
    'Give a newer nats-server with --bin.',
  );
}

function program({ name, dataDir, places = [] }: NodeInfo, sync: boolean): Program {
  const self = places.find((node) => node.name === name) as NodePlace;
  const address = ({ host, ports }: NodePlace, port: string): string => `${host}:${ports[port]}`;
  const cluster = {
    name: 'hermes',
    listen: address(self, 'route'),
    routes: places.map((node) => `nats://${address(node, 'route')}`),
    no_advertise: true,
    permissions: ROUTE_PERMISSIONS,
  };
  const format = (jetstream: object, server: object = {}): string => {
    const config = {
      server_name: name,
      listen: address(self, 'client'),
      ...server,
      jetstream: { store_dir: dataDir, ...jetstream, ...(sync && { sync_interval: 'always' }) },
      // A clustered server never elects a leader on its own.
      ...(places.length > 1 && { cluster }),
    };
    return JSON.stringify(config, null, 2);
  };
  // Routes close within seconds of a partition, and a lagging replica catches up in small batches.
  const pings = { ping_interval: '2s' };
  const catchUp = { max_outstanding_catchup: 1024 };
  const files = {
    'nats.conf': format({}),
    'catch-up.conf': format(catchUp, pings),
    // The periodic sync also compacts message blocks.
    'compaction.conf': format({ ...catchUp, sync_interval: '1s' }, pings),
  };
  return { command: 'nats-server', args: ['--config', 'nats.conf'], files, notAsRoot: true };
}
