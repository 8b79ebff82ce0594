/** The injectable bugs of Multi-Paxos. Each disables one rule, at the line that enforces it. */
import type { BugInfo } from '../bug-info.ts';

export const PAXOS_BUGS: readonly BugInfo[] = [
  {
    name: 'own-value-first',
    id: 'P1',
    breaks: 'a new leader proposes its own accepted value, regardless of what the promises report',
    anomaly: 'two values are chosen for one slot',
    smallest: '3 nodes, 2 writes, 2 leader changes',
    explore: { cannot: 'the state space is too large; a script reproduces the bug' },
  },
  {
    name: 'any-accepted',
    id: 'P2',
    breaks: 'a new leader proposes any accepted value instead of the one with the highest ballot',
    anomaly: 'two values are chosen for one slot',
    smallest: '3 nodes, 2 writes, 3 ballots',
    explore: { cannot: 'the state space is too large; a script reproduces the bug' },
  },
  {
    name: 'accept-below-promise',
    id: 'P3',
    breaks: 'an acceptor accepts a ballot lower than the one that it promised',
    anomaly: 'two values are chosen for one slot',
    smallest: '3 nodes, 2 concurrent leaders',
    explore: '3-w11-e1',
  },
  {
    name: 'quorum-read-applied',
    id: 'P6',
    breaks: 'a quorum read asks for the highest applied slot instead of the highest accepted slot',
    anomaly: 'a stale read in quorum mode',
    smallest: '3 nodes, 1 write, 1 read',
    explore: { cannot: 'the explorer checks only the default mode; a script reproduces the bug' },
  },
  {
    name: 'quorum-read-at-once',
    id: 'P7',
    breaks: 'a quorum read does not wait until the highest accepted slot is applied',
    anomaly: 'a stale read in quorum mode',
    smallest: '3 nodes, 1 write, 1 read',
    explore: { cannot: 'the explorer checks only the default mode; a script reproduces the bug' },
  },
  {
    name: 'trimmed-is-empty',
    id: 'P8',
    breaks: 'a promise omits compacted slots instead of including a snapshot',
    anomaly: 'a new leader fills already chosen slots with no-ops',
    smallest: '3 nodes, 3 writes, 1 leader change',
    explore: { cannot: 'the explorer never compacts the log; a script reproduces the bug' },
  },
];
