/** The injectable bugs of ZAB. Each disables one rule, at the line that enforces it. */
import type { BugInfo } from '../bug-info.ts';

const SCRIPT_ONLY = { cannot: 'an election takes too many steps; a script reproduces the bug' };

export const ZAB_BUGS: readonly BugInfo[] = [
  {
    name: 'ready-before-disk',
    id: 'Z1',
    breaks: "a follower acknowledges NEWLEADER before the leader's history is durable",
    anomaly: 'a completed write is lost in a power failure',
    smallest: '3 nodes, 1 write, 1 leader change, power failure at 2 nodes',
    explore: '2-w1-rst1',
  },
  {
    name: 'epoch-first',
    id: 'Z2',
    breaks: "a follower persists a new leader's epoch before its history",
    anomaly:
      'a node with an incomplete history wins the next election and truncates committed entries',
    smallest: '3 nodes, 1 write, 2 elections',
    explore: SCRIPT_ONLY,
  },
  {
    name: 'serve-before-sync',
    id: 'Z3',
    breaks: 'a new leader serves requests before a majority has synchronized with it',
    anomaly: 'a completed write is lost, or an uncommitted one reappears',
    smallest: '3 nodes, 2 writes, 1 leader change',
    explore: SCRIPT_ONLY,
  },
  {
    name: 'ack-before-ready',
    id: 'Z4',
    breaks: "a follower's acknowledgements count before it has adopted the new epoch",
    anomaly: 'a node with an older history wins the next election and truncates committed entries',
    smallest: '3 nodes, 1 write, 2 elections',
    explore: SCRIPT_ONLY,
  },
  {
    name: 'sync-without-quorum',
    id: 'Z5',
    breaks: 'a leader serves reads without confirming its leadership',
    anomaly: 'a stale read',
    smallest: '3 nodes, 1 write, 1 read, a partitioned leader',
    explore: SCRIPT_ONLY,
  },
  {
    name: 'worse-history-leads',
    id: 'Z6',
    breaks: 'the node with the highest id is elected, regardless of its history',
    anomaly: 'a committed entry is truncated',
    smallest: '3 nodes, 1 write, 1 leader change',
    explore: SCRIPT_ONLY,
  },
];
