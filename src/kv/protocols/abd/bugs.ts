/** The injectable bugs of ABD. Each disables one rule, at the line that enforces it. */
import type { BugInfo } from '../bug-info.ts';

export const ABD_BUGS: readonly BugInfo[] = [
  {
    name: 'no-write-back',
    id: 'A1',
    breaks: 'a read returns the newest value without writing it back to a majority',
    anomaly: 'one client reads the new value, and a later client reads the old one',
    smallest: '3 nodes, 1 write, 2 reads: 10 steps',
    explore: '3-w1-g011',
    run: {
      cannot:
        'requires two consecutive reads at different replicas while a write has reached only one of five',
    },
  },
  {
    name: 'no-writer',
    id: 'A2',
    breaks: 'timestamps do not include the id of the writer',
    anomaly: 'two values share a timestamp, and replicas diverge permanently',
    smallest: '3 nodes, 2 writes: 8 steps',
    explore: '3-w11',
  },
  {
    name: 'no-number',
    id: 'A3',
    breaks: 'timestamps do not distinguish concurrent writes from the same node',
    anomaly: 'two values share a timestamp',
    smallest: '3 nodes, 2 writes at one node: 8 steps',
    explore: '3-w2',
    run: { concurrency: '20', keys: 2 },
    sim: { concurrency: '20', keys: 2 },
  },
  {
    name: 'blind-timestamp',
    id: 'A4',
    breaks: 'a write skips the query phase and increments the timestamp of the local replica',
    anomaly: 'a completed write is superseded by an older one',
    smallest: '3 nodes, 2 writes',
    explore: '3-w11-g001',
    // A node that was partitioned generates stale timestamps for many keys.
    run: { nemesis: 'partition:one', keys: 50, opsPerKey: 0, ops: 5000 },
  },
  {
    name: 'one-too-few',
    id: 'A5',
    breaks: 'the quorum size is one less than a majority',
    anomaly: 'a stale read',
    smallest: '3 nodes, 1 write, 1 read',
    explore: '3-w1-g01',
  },
  {
    name: 'ok-before-disk',
    id: 'A6',
    breaks: 'a replica responds before the version that it reports is durable',
    anomaly: 'a completed write is lost in a power failure',
    smallest: '3 nodes, 1 write, 1 restart',
    explore: '3-w1-rst1',
    run: { nemesis: 'disk:lose-unsynced' },
  },
  {
    name: 'take-any',
    id: 'A7',
    breaks: 'a replica stores every value that it receives, even one with an older timestamp',
    anomaly: 'a completed write is overwritten by an older, delayed write',
    smallest: '3 nodes, 2 writes',
    explore: '3-w11-g001',
  },
  {
    name: 'unsynced-log',
    id: 'A8',
    breaks: 'a restarted replica does not sync the log that it has read',
    anomaly: 'a value that was acknowledged or read is lost in a power failure',
    smallest: '1 node, 1 write, 1 kill before its sync, 1 read, 1 power failure',
    explore: { cannot: 'the explorer does not model the page cache' },
    // Any write syncs the whole log, so the second crash must come before the first write after a restart.
    sim: { nemesis: 'combined,kill,pause', nodes: 1, keys: 2, mix: 'read=90,write=10' },
    run: {
      cannot:
        'requires a kill before a sync and a power failure before the next, which timed faults rarely have; use --nemesis steps --nodes 1',
      unless: 'steps',
    },
  },
];
