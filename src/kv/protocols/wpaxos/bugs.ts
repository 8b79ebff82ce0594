/** The injectable bugs of WPaxos. Each disables one rule, at the line that enforces it. */
import type { BugInfo } from '../bug-info.ts';

/** Partitions make nodes steal keys from owners that are still running. */
const PARTITIONS = { nemesis: 'partition' } as const;

export const WPAXOS_BUGS: readonly BugInfo[] = [
  {
    name: 'one-zone-too-few',
    id: 'W1',
    breaks: 'a phase-1 quorum spans one zone too few, so it may miss a phase-2 quorum',
    anomaly: 'a completed write is lost when its key is stolen',
    smallest: '3 nodes, 1 write, 1 read: 4 steps',
    explore: '3-w1-g01',
    run: PARTITIONS,
  },
  {
    name: 'partial-zone',
    id: 'W2',
    breaks: 'phase 2 counts a zone after fn + 1 of its nodes have voted, as phase 1 does',
    anomaly: 'a completed write is lost when its key is stolen',
    smallest: '3 nodes in 1 zone, 1 write: 1 step',
    explore: '3-w1',
    options: { zones: 1, fn: 0 },
    run: PARTITIONS,
  },
  {
    name: 'steal-without-recovery',
    id: 'W3',
    breaks: 'a new owner continues from its own snapshot and ignores those in the promises',
    anomaly: 'a completed write is lost when its key is stolen',
    smallest: '3 nodes, 1 write, 1 read: 8 steps',
    explore: '3-w1-g01',
    run: PARTITIONS,
  },
  {
    name: 'slot-before-ballot',
    id: 'W4',
    breaks: 'a new owner recovers the snapshot with the highest slot, even from a lower ballot',
    anomaly: 'the uncommitted writes of a former owner replace a completed write',
    smallest: '3 nodes, 3 writes, 1 read',
    explore: {
      cannot: 'requires three writes and three steals, which is beyond breadth-first search',
    },
    // A former owner must hold uncommitted appends when the key is stolen a second time.
    run: { nemesis: 'fitted', workload: 'append', nodes: 3, keys: 3, concurrency: '12', ops: 500 },
  },
  {
    name: 'accept-stolen',
    id: 'W5',
    breaks: 'an acceptor votes for a proposal although it has promised a higher ballot',
    anomaly: 'a former owner completes a write that the new owner never sees',
    smallest: '3 nodes, 1 write, 1 read: 8 steps',
    explore: '3-w1-g01',
    run: PARTITIONS,
  },
  {
    name: 'owner-reads-locally',
    id: 'W6',
    breaks: 'an owner serves reads without confirming its ballot with a phase-2 quorum',
    anomaly: 'a former owner returns a stale value',
    smallest: '3 nodes, 2 writes, 1 read: 9 steps',
    explore: '3-w11-g1',
    run: PARTITIONS,
  },
  {
    name: 'forward-applied-twice',
    id: 'W7',
    breaks: 'an owner does not check whether a command has already been applied',
    anomaly: 'an update takes effect twice when its key is stolen or its result is lost',
    smallest: '3 nodes, 1 read-modify-write, 1 read: 10 steps',
    explore: '3-r1-g01',
    run: PARTITIONS,
  },
  {
    name: 'vote-before-sync',
    id: 'W8',
    breaks: 'an acceptor votes before its promise or snapshot is durable',
    anomaly: 'a completed write is lost in a power failure',
    smallest: '3 nodes, 1 write, 1 restart: 6 steps',
    explore: '3-w1-rst1',
    run: { nemesis: 'disk:lose-unsynced' },
  },
];
