/** The injectable bugs of Raft. Each disables one rule, at the line that enforces it. */
import { type BugInfo, LIVENESS_ONLY } from '../bug-info.ts';

const NO_RECONFIGURATION = {
  cannot: 'the explorer does not change the configuration; a script reproduces the bug',
};
const NO_COMPACTION = {
  cannot: "the explorer's logs are too short to be compacted; a script reproduces the bug",
};
const FREQUENT_SNAPSHOTS = { compact: 5, compactRatio: 256 };

export const RAFT_BUGS: readonly BugInfo[] = [
  {
    name: 'commit-old-term',
    id: 'R1',
    breaks:
      'a leader commits an entry of an earlier term as soon as a majority has it, and appends no entry of its own term',
    anomaly: 'a committed entry is overwritten',
    smallest: '3 nodes, 2 writes, 3 leader changes',
    explore: { cannot: 'the state space is too large; a script reproduces the bug' },
  },
  {
    name: 'vote-in-memory',
    id: 'R2',
    breaks: 'votes are not persisted',
    anomaly: 'a restarted node votes again, so one term has two leaders',
    smallest: '3 nodes, 1 restart between two votes',
    explore: '3-e2-rst1',
  },
  {
    name: 'read-from-leader',
    id: 'R3',
    breaks: 'a leader serves reads without confirming its leadership',
    anomaly: 'a stale read',
    smallest: '3 nodes, 1 write, 1 read, 1 leader change',
    explore: '3-w01-g1-e1',
  },
  {
    name: 'read-before-first-commit',
    id: 'R4',
    breaks: 'a new leader serves reads before it has committed an entry of its own term',
    anomaly: 'a stale read',
    smallest: '3 nodes, 1 write, 1 read, 1 leader change',
    explore: '2-w1-g01-e1',
  },
  {
    name: 'members-without-barrier',
    id: 'R5',
    breaks: 'a leader changes the configuration before it has committed an entry of its own term',
    anomaly: 'disjoint majorities elect two leaders',
    smallest: '4 nodes, 2 configuration changes',
    explore: NO_RECONFIGURATION,
  },
  {
    name: 'short-log-wins',
    id: 'R6',
    breaks: 'the election restriction compares only log lengths, not terms',
    anomaly: 'a committed entry is lost',
    smallest: '3 nodes, 2 writes, 2 leader changes',
    explore: '3-w2-e2',
  },
  {
    name: 'append-before-disk',
    id: 'R7',
    breaks: 'a follower acknowledges entries before they are durable',
    anomaly: 'a completed write is lost in a power failure',
    smallest: '3 nodes, 1 write, 1 restart',
    explore: '3-w1-rst1',
  },
  {
    name: 'repeat-applied',
    id: 'R8',
    breaks: 'an update that appears twice in the log is applied twice',
    anomaly: 'a counter is incremented twice',
    smallest: '3 nodes, 1 addition, 1 duplicated message',
    explore: { cannot: 'the explorer does not duplicate messages; a script reproduces the bug' },
  },
  {
    name: 'lease-after-restart',
    id: 'R9',
    breaks: "a node votes immediately after a restart, although a leader's lease may depend on it",
    anomaly: 'a stale read in lease mode',
    smallest: '3 nodes, 1 restart within 400 ms',
    explore: { cannot: 'the explorer does not model time' },
  },
  {
    name: 'truncate-always',
    id: 'R10',
    breaks: 'a follower truncates its log after every AppendEntries, even a delayed one',
    anomaly: 'a completed write is lost',
    smallest: '3 nodes, 2 writes, 1 delayed message',
    explore: '3-w2',
  },
  {
    name: 'unbounded-batch',
    id: 'R11',
    breaks: 'a batch is limited by its number of entries only, and links drop messages above 8 MiB',
    anomaly: 'a lagging follower never catches up',
    smallest: '3 nodes, 1 restart during 8 MiB of writes; real replicas need --value-size 100000',
    explore: LIVENESS_ONLY,
    sim: { nemesis: 'kill:one', nodes: 3, concurrency: '20', ops: 3000, timeLimitS: 3 },
  },
  {
    name: 'overlapping-changes',
    id: 'R12',
    breaks: 'a leader starts a membership change before the previous one is committed',
    anomaly: 'a partitioned leader shrinks its quorum, and the writes that it completes are lost',
    smallest: '3 nodes, 2 removals, 1 write, 1 leader change',
    explore: NO_RECONFIGURATION,
  },
  {
    name: 'snapshot-omits-members',
    id: 'R13',
    breaks: 'a snapshot omits the configuration, so a node that loads it uses the initial one',
    anomaly: 'majorities of the initial and the current configuration elect two leaders',
    smallest: '3 nodes, 2 configuration changes, 2 restarts from a snapshot',
    explore: NO_RECONFIGURATION,
    options: FREQUENT_SNAPSHOTS,
  },
  {
    name: 'compaction-drops-suffix',
    id: 'R14',
    breaks: 'compaction omits the entries after the snapshot when it rewrites the log on disk',
    anomaly: 'a restarted node lacks entries that it acknowledged, so a completed write is lost',
    smallest: '3 nodes, 1 snapshot, 1 restart, 1 leader change',
    explore: NO_COMPACTION,
    options: FREQUENT_SNAPSHOTS,
  },
  {
    name: 'snapshot-at-log-end',
    id: 'R15',
    breaks: 'a leader sends a snapshot with its last log index instead of the last applied one',
    anomaly: 'the follower skips the updates that were in flight, and serves stale reads',
    smallest: '3 nodes, 1 write during a snapshot transfer, 1 read',
    explore: NO_COMPACTION,
    options: FREQUENT_SNAPSHOTS,
  },
];
