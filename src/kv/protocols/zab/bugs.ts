/** Planted bugs of ZAB: each switches off one rule, at the line that holds it. */
import type { BugInfo } from '../bug-info.ts';

const SHOWN = { cannot: 'an election takes too many steps; a script shows it' };

export const ZAB_BUGS: readonly BugInfo[] = [
  {
    name: 'ready-before-disk',
    zoo: 'Z1',
    breaks: 'a follower says that it has the history of a new leader before it is on its disk',
    anomaly: 'a completed write is gone after a power failure',
    smallest: '3 nodes, 1 write, 1 change of leader, power lost at 2',
    explore: '2-w1-rst1',
  },
  {
    name: 'epoch-first',
    zoo: 'Z2',
    breaks: 'a follower takes over the epoch of a new leader before its history',
    anomaly: 'a short history wins the next election, and committed entries are cut',
    smallest: '3 nodes, 1 write, 2 elections',
    explore: SHOWN,
  },
  {
    name: 'serve-before-sync',
    zoo: 'Z3',
    breaks: 'a new leader serves before a majority has its history',
    anomaly: 'a completed write is missing, or one comes back that was not',
    smallest: '3 nodes, 2 writes, 1 change of leader',
    explore: SHOWN,
  },
  {
    name: 'ack-before-ready',
    zoo: 'Z4',
    breaks: 'entries count as soon as a follower has them, though it has not taken over the epoch',
    anomaly: 'a node with an older history wins the next election, and committed entries are cut',
    smallest: '3 nodes, 1 write, 2 elections',
    explore: SHOWN,
  },
  {
    name: 'sync-without-quorum',
    zoo: 'Z5',
    breaks: 'a leader answers reads without asking whether it leads still',
    anomaly: 'a stale read',
    smallest: '3 nodes, 1 write, 1 read, a leader that was cut off',
    explore: SHOWN,
  },
  {
    name: 'worse-history-leads',
    zoo: 'Z6',
    breaks: 'the node with the highest number leads, whatever its history',
    anomaly: 'a committed entry is cut',
    smallest: '3 nodes, 1 write, 1 change of leader',
    explore: SHOWN,
  },
];
