/** The published bugs of released versions, and the failures by which the benchmark recognizes them. */
import { hasHoleInCommittedLog } from './zookeeper-hole.ts';

export interface ReleasedBug {
  readonly name: string;
  readonly target: string;
  /** The version that has the bug. */
  readonly faulty: string;
  /** The first release with the fix in each branch, in ascending order. It is empty if there is no fix. */
  readonly fixedIn: readonly string[];
  /** Matches the signature of an anomaly, or the reason of an unknown verdict. */
  readonly signature: RegExp;
  /** Examines the log of each node, if other bugs have the same signature. */
  readonly isInLogs?: (logs: ReadonlyMap<string, string>) => boolean;
}

const ZOOKEEPER_LOSS = /^(?:divergent|nonlinearizable|lost)/;
const BROKEN_RECORD = /invalid contrecord length|there is no contrecord flag/;

export const RELEASED_BUGS: readonly ReleasedBug[] = [
  {
    // A hole in the leader's committed log spreads to the followers that it synchronizes.
    name: 'zookeeper-4925',
    target: 'zookeeper',
    faulty: '3.9.3',
    fixedIn: ['3.9.4'],
    signature: ZOOKEEPER_LOSS,
    isInLogs: hasHoleInCommittedLog,
  },
  {
    // A member does not start again after a crash during the installation of a snapshot.
    name: 'etcd-10219',
    target: 'etcd',
    faulty: '3.4.3',
    fixedIn: ['3.4.8'],
    signature: /state\.commit N is out of range/,
  },
  {
    // A member panics after a defragmentation has failed on a full disk.
    name: 'etcd-18810',
    target: 'etcd',
    faulty: '3.5.16',
    fixedIn: ['3.5.17'],
    signature: /nil pointer dereference @ go\.etcd\.io\/bbolt\b/,
  },
  {
    // The standbys never catch up after the primary has crashed inside a record that spans two segments.
    name: 'postgres-ff9f111bce24',
    target: 'postgres',
    faulty: '13.3',
    fixedIn: ['13.5'],
    signature: /^not-(?:recovered|served)$/,
    isInLogs: (logs) => logs.values().some((log) => BROKEN_RECORD.test(log)),
  },
  {
    // SERIALIZABLE misses a conflict with a row that one transaction has inserted and another has updated.
    name: 'postgres-g2-item',
    target: 'postgres',
    faulty: '12.3',
    fixedIn: ['12.4'],
    signature: /^G2-item/,
  },
  {
    name: 'nats-lost-update',
    target: 'nats',
    faulty: '2.9.10',
    fixedIn: ['2.9.21'],
    signature: /^nonlinearizable-updates: lost update$/,
  },
  {
    name: 'etcd-watch-compaction',
    target: 'etcd',
    faulty: '3.4.23',
    fixedIn: ['3.4.36', '3.5.18'],
    signature: /^lost-event: at the start of a watch/,
  },
  {
    name: 'etcd-watch-bookmark',
    target: 'etcd',
    faulty: '3.4.23',
    fixedIn: ['3.4.38', '3.5.22', '3.6.2'],
    signature: /^disordered-event: a progress notification/,
  },
  {
    name: 'etcd-watch-snapshot',
    target: 'etcd',
    faulty: '3.4.23',
    fixedIn: ['3.4.25', '3.5.8'],
    signature: /^disordered-event: a change/,
  },
  {
    name: 'etcd-revision-twice',
    target: 'etcd',
    faulty: '3.4.23',
    fixedIn: ['3.4.32', '3.5.14'],
    signature: /^different-event/,
  },
  {
    // Other bugs of this version also lose writes, and only the kept run shows whether a kill and a power loss were the cause.
    name: 'zookeeper-unsynced-log',
    target: 'zookeeper',
    faulty: '3.8.0',
    fixedIn: [],
    signature: ZOOKEEPER_LOSS,
  },
];
