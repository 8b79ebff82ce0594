/** The modes of MongoDB and their clients, for both a replica set that hermes starts and a URL. */
import type { Mode, NodeInfo, Target } from '../../src/cluster/target-api.ts';
import { isExternal } from '../shared/run-namespace.ts';
import { type Document, type MongoClient, ServerTimes } from './mongodb-client.ts';
import { type Concerns, invokeMongo, type MongoKeys } from './mongodb-operations.ts';

export const OPERATIONS = ['read', 'write', 'cas', 'getset', 'add', 'append', 'txn'] as const;

/** The guarantees of a single server, which the modes `local` and `w1` keep only until a failover. */
const SINGLE_SERVER = ['linearizable', 'snapshot-isolation'];
const MANUAL = 'https://www.mongodb.com/docs/manual';
const SNAPSHOTS =
  '[read concern `snapshot`](https://mongodb.com/docs/v4.4/reference/read-concern-snapshot)';
export const MODES: readonly Mode[] = [
  {
    name: 'linearizable',
    promises: ['linearizable', 'snapshot-isolation'],
    documented: {
      linearizable: `[linearizability of single documents](${MANUAL}/reference/read-concern-linearizable/)`,
      'snapshot-isolation': SNAPSHOTS,
    },
    about: 'linearizable reads, majority writes, snapshot transactions',
  },
  {
    name: 'majority',
    promises: ['linearizable-updates', 'session-guarantees', 'snapshot-isolation'],
    documented: {
      'linearizable-updates': 'majority writes are ordered by the primary and never rolled back',
      'session-guarantees': `[all four session guarantees](${MANUAL}/core/causal-consistency-read-write-concerns/)`,
      'snapshot-isolation': SNAPSHOTS,
    },
    about: "majority reads from the client's own node, in causally consistent sessions",
  },
  {
    name: 'local',
    promises: SINGLE_SERVER,
    about: "local reads from the primary and majority writes (MongoDB's defaults)",
    caveat:
      'MongoDB guarantees neither linearizability nor snapshot isolation for read concern "local": ' +
      'around a failover, a read may be stale or return a write that is later rolled back.',
  },
  {
    name: 'w1',
    promises: SINGLE_SERVER,
    about: 'like local, but a write is acknowledged once the primary has it',
    caveat:
      'MongoDB guarantees neither linearizability nor snapshot isolation for write concern w: 1: ' +
      'a crash or failover may roll back acknowledged writes, and reads may be stale.',
  },
];

/** The logical sessions that each run opened on an external primary. */
const externalSessions = new Map<string, Document[]>();

export interface Connections {
  /** The connection that serves the reads of the mode `majority`. */
  readonly local: MongoClient;
  readonly primary: MongoClient;
  readonly keys: MongoKeys;
}

export function connectInMode(
  mode: string,
  open: (node: NodeInfo, signal: AbortSignal, times: ServerTimes) => Promise<Connections>,
): Target['connect'] {
  /** A client that reconnects continues the causally consistent session of its node. */
  const timesByNode = new Map<string, ServerTimes>();
  return async (node, signal) => {
    const id = `${node.run}/${node.name}`;
    const times = timesByNode.get(id) ?? new ServerTimes();
    timesByNode.set(id, times);
    const { local, primary, keys } = await open(node, signal, times);
    if (isExternal(node))
      externalSessions.set(node.run, [...(externalSessions.get(node.run) ?? []), primary.lsid]);
    // A standalone server supports only local reads, which are linearizable there.
    const isStandalone =
      primary.hello['setName'] === undefined && primary.hello['msg'] === undefined;
    const read = mode === 'w1' || isStandalone ? 'local' : (mode as Concerns['read']);
    const concerns = { ...keys, read, write: mode === 'w1' ? 1 : 'majority' } as const;
    return {
      invoke: (op) =>
        invokeMongo(op.f === 'read' && read === 'majority' ? local : primary, concerns, op),
      close: async () => [local, primary].forEach((each) => each.close()),
      closed: Promise.race([local.closed, primary.closed]),
    };
  };
}

export function hasSessions(run: string): boolean {
  return externalSessions.has(run);
}

/**
 * Kills the sessions of a run before its data is dropped. Transactions and writes outlive their connection, so they
 * would block the drop or create the collection again.
 */
export async function killSessions(primary: MongoClient, run: string): Promise<void> {
  // An empty list would kill the sessions of other applications.
  if (hasSessions(run))
    await primary.runCommand({ killSessions: externalSessions.get(run) }, 'admin');
}
