/** Runs one replica of a state machine in the caller's process. */
import { randomInt } from 'node:crypto';
import { readdir } from 'node:fs/promises';
import { nodeName } from '../../base/node-name.ts';
import { UserError } from '../../base/user-error.ts';
import { lockDirectory } from '../server/directory-lock.ts';
import {
  FIRST_INCARNATION,
  undoFirstBoot,
  createDataDirectory,
  nextIncarnation,
} from '../server/identity.ts';
import { ClientAccess } from '../server/client-access.ts';
import { isLoopback } from '../server/listen.ts';
import { openLog } from '../server/log.ts';
import { memoryLog, type ReplicaLog } from '../server/replica-log.ts';
import { ReplicaHost } from '../server/replica-host.ts';
import { loadProtocol } from '../protocols/protocols.ts';
import { LOG_PROTOCOLS } from '../protocols/rsm/log-protocols.ts';
import { parseAddress } from './parse-address.ts';
import { type StateMachine, toByteMachine } from './state-machine.ts';

export interface ServeOptions {
  /** The one-based id of this replica. */
  readonly id: number;
  /** The peer address (`host:port`) of every replica by id, including this one. It must be the same on all replicas. */
  readonly replicas: Readonly<Record<number, string>>;
  /** The address (`host:port`) on which this replica accepts clients. */
  readonly listen: string;
  /** The password that clients must give. */
  readonly password?: string | undefined;
  /** Whether a replica without a password accepts clients only over loopback. The default is true. */
  readonly protectedMode?: boolean;
  /** The data directory, which holds this replica's identity and its log. */
  readonly data: string;
  /**
   * Where the log is stored: in a file in the data directory (the default), in memory, or in a custom log. With
   * `memory`, updates never wait for a disk, but a replica loses its votes and log entries when its process exits.
   * After a restart it detects this from its data directory and stays out of the protocol (`lost`), which preserves
   * safety.
   */
  readonly storage?: 'file' | 'memory' | ReplicaLog;
  readonly machine: StateMachine<never, unknown, never, unknown>;
  /**
   * Whether this is the very first start of the cluster. Never set it afterwards: a replica that has lost its data
   * directory has also lost its votes, and must not take part as if it were new. The default is false.
   */
  readonly begin?: boolean;
  /** The replication protocol. The default is `raft`. */
  readonly protocol?: (typeof LOG_PROTOCOLS)[number];
  /** A secret shared by all replicas. Without it, all peer addresses must be loopback addresses. */
  readonly secret?: string;
  /** Receives log output, which is discarded by default. */
  readonly log?: (lines: string) => void;
}

/** A running replica. */
export interface Served {
  /** Returns the replica's state (such as `serving`), its role and the current leader. */
  status(): { readonly state: string; readonly role: string; readonly leader?: string };
  /** Stops the replica. Its log is durable when the returned promise resolves. */
  stop(): Promise<void>;
}

/** Starts a replica. Throws a descriptive error if an option, the data directory or a port is unusable. */
export async function serve(options: ServeOptions): Promise<Served> {
  const { id, replicas, data, protocol: name = 'raft', begin = false, secret } = options;
  const { storage = 'file', password, protectedMode } = options;
  const protocol = LOG_PROTOCOLS.includes(name) ? loadProtocol(name) : undefined;
  if (protocol === undefined)
    throw new UserError(
      `Unsupported protocol "${name}": it has no replicated log.`,
      `Supported protocols: ${LOG_PROTOCOLS.join(', ')}.`,
    );
  const addresses = new Map(
    Object.entries(replicas).map(([replicaId, at]) => [Number(replicaId) - 1, parseAddress(at)]),
  );
  const peerAddress = addresses.get(id - 1);
  if (peerAddress === undefined)
    throw new UserError(`The replicas option has no address for replica ${id}.`);
  if (secret === undefined && ![...addresses.values()].every(({ host }) => isLoopback(host)))
    throw new UserError('Replicas on different hosts require a shared secret.');
  await createDataDirectory(data);
  const unlock = await lockDirectory(data);
  const self = id - 1;
  const owner = { id: self, cluster: 'replicated', protocol: name };
  let incarnation = 0;
  try {
    if (!begin && (await readdir(data)).every((file) => file === 'lock' || file.startsWith('.')))
      throw new UserError(
        `${data} is empty.`,
        'Set begin: true for the very first start. A replica that has lost its data directory cannot rejoin.',
      );
    incarnation = await nextIncarnation(data, owner, begin, Date.now());
    const host = await ReplicaHost.start({
      protocol,
      self: { id: self, inc: incarnation },
      cluster: owner.cluster,
      secret: Buffer.from(secret ?? owner.cluster, 'utf8'),
      listen: {
        ...parseAddress(options.listen),
        access: new ClientAccess({ password, protectedMode }),
      },
      socket: undefined,
      peerListen: peerAddress,
      peers: new Map([...addresses].filter(([replicaId]) => replicaId !== self)),
      dataDir: data,
      ...(storage !== 'file' && { records: storage === 'memory' ? memoryLog() : storage }),
      timeScale: 1,
      opTimeoutMs: 10_000,
      bugs: new Set(),
      options: {},
      machine: toByteMachine(options.machine as StateMachine),
      seed: randomInt(2 ** 47),
      log: openLog(nodeName(self), 0, options.log ?? (() => {})),
      onFatal: (error) => {
        // After a fatal disk error the log's contents are unknown, so the replica must not continue to vote or
        // acknowledge entries.
        throw error;
      },
    });
    return {
      status: () => {
        const { state, role, leader } = host.status();
        const leaderField =
          leader === null || leader === undefined ? {} : { leader: nodeName(leader) };
        return { state, role, ...leaderField };
      },
      stop: async () => {
        await host.stop();
        await unlock();
      },
    };
  } catch (error) {
    if (incarnation === FIRST_INCARNATION) await undoFirstBoot(data);
    await unlock();
    throw error;
  }
}
