/** One replica of a state machine, in the process of whoever calls. */
import { randomInt } from 'node:crypto';
import { readdir } from 'node:fs/promises';
import { nodeName } from '../../base/node-name.ts';
import { UserError } from '../../base/user-error.ts';
import {
  FIRST_INCARNATION,
  forgetFirstBoot,
  lockFolder,
  makeDataFolder,
  nextIncarnation,
} from '../server/identity.ts';
import { type HostPort, isLoopback } from '../server/listen.ts';
import { openLog } from '../server/log.ts';
import { memoryLog, type ReplicaLog } from '../server/replica-log.ts';
import { ReplicaHost } from '../server/replica-host.ts';
import { loadProtocol } from '../protocols/protocols.ts';
import { type StateMachine, overBytes } from './state-machine.ts';

/** Protocols that order commands in a log on disk. */
const LOGS = ['raft', 'paxos', 'zab'] as const;

export interface ServeOptions {
  /** Number of this replica, from 1. */
  readonly id: number;
  /** Where the replicas reach each other, `host:port` by number, this one too. The same for all. */
  readonly replicas: Readonly<Record<number, string>>;
  /** Where clients reach this one, `host:port`. */
  readonly listen: string;
  /** Folder of this replica: who it is, and its log. */
  readonly data: string;
  /**
   * Where the log is kept: in a file of the folder, in memory, or in what you bring. With `memory` no update waits for a
   * disk, and a replica whose process ends has forgotten what it promised: started again, it knows that by its folder,
   * and stays silent (`lost`), so that nothing wrong comes of it. Default: `file`.
   */
  readonly storage?: 'file' | 'memory' | ReplicaLog;
  readonly machine: StateMachine<never, unknown, never, unknown>;
  /**
   * True at the very first start of the replicas, and only then. A replica that lost its folder has forgotten what it
   * promised to others, and must not take part as if it were new. Default: false.
   */
  readonly begin?: boolean;
  /** Default: `raft`. */
  readonly protocol?: (typeof LOGS)[number];
  /** A word that all replicas know, and nobody else. Without it they listen on this machine alone. */
  readonly secret?: string;
  /** Gets lines of log. Default: nobody does. */
  readonly log?: (lines: string) => void;
}

/** A replica that runs. */
export interface Served {
  /** What it says of itself: `serving` and who leads, among other things. */
  status(): { readonly state: string; readonly role: string; readonly leader?: string };
  /** Everything that was promised is on disk when this resolves. */
  stop(): Promise<void>;
}

/** Starts a replica. Throws an error with a sentence on what is wrong with the options, the folder or a port. */
export async function serve(options: ServeOptions): Promise<Served> {
  const { id, replicas, data, protocol: name = 'raft', begin = false, secret } = options;
  const { storage = 'file' } = options;
  const protocol = LOGS.includes(name) ? loadProtocol(name) : undefined;
  if (protocol === undefined)
    throw new UserError(`"${name}" keeps no log.`, `There are ${LOGS.join(', ')}.`);
  const addresses = new Map(
    Object.entries(replicas).map(([each, at]) => [Number(each) - 1, addressOf(at)]),
  );
  const own = addresses.get(id - 1);
  if (own === undefined) throw new UserError(`replicas has no address of replica ${id}.`);
  if (secret === undefined && ![...addresses.values()].every(({ host }) => isLoopback(host)))
    throw new UserError('Replicas on several machines need a secret, the same for all.');
  await makeDataFolder(data);
  const unlock = await lockFolder(data);
  const self = id - 1;
  const owner = { id: self, cluster: 'replicated', protocol: name };
  let incarnation = 0;
  try {
    if (!begin && (await readdir(data)).every((file) => file === 'lock' || file.startsWith('.')))
      throw new UserError(
        `${data} is empty.`,
        'At the very first start say begin: true. A replica that lost its folder cannot come back.',
      );
    incarnation = await nextIncarnation(data, owner, begin, Date.now());
    const host = await ReplicaHost.start({
      protocol,
      self: { id: self, inc: incarnation },
      cluster: owner.cluster,
      secret: Buffer.from(secret ?? owner.cluster, 'utf8'),
      listen: addressOf(options.listen),
      socket: undefined,
      peerListen: own,
      peers: new Map([...addresses].filter(([each]) => each !== self)),
      dataDir: data,
      ...(storage !== 'file' && { records: storage === 'memory' ? memoryLog() : storage }),
      timeScale: 1,
      opTimeoutMs: 10_000,
      bugs: new Set(),
      options: {},
      machine: overBytes(options.machine as StateMachine),
      seed: randomInt(2 ** 47),
      log: openLog(nodeName(self), 0, options.log ?? (() => {})),
      onFatal: (error) => {
        // What the disk holds is unknown: nothing may be promised any more.
        throw error;
      },
    });
    return {
      status: () => {
        const { state, role, leader } = host.status();
        const named = leader === null || leader === undefined ? {} : { leader: nodeName(leader) };
        return { state, role, ...named };
      },
      stop: async () => {
        await host.stop();
        await unlock();
      },
    };
  } catch (error) {
    if (incarnation === FIRST_INCARNATION) await forgetFirstBoot(data);
    await unlock();
    throw error;
  }
}

/** `host:port`. Throws a `UserError` on anything else. */
export function addressOf(text: string): HostPort {
  const [, host = '', port = ''] = /^\[?([^\]]+?)\]?:(\d{1,5})$/.exec(text) ?? [];
  if (host === '' || Number(port) > 65_535)
    throw new UserError(`"${text}" is no address.`, 'Expected host:port, as 127.0.0.1:7001.');
  return { host, port: Number(port) };
}
