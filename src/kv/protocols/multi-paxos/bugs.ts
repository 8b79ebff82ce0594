/** Planted bugs of Multi-Paxos: each switches off one rule, at the line that holds it. */
import type { BugInfo } from '../bug-info.ts';

export const PAXOS_BUGS: readonly BugInfo[] = [
  {
    name: 'own-value-first',
    zoo: 'P1',
    breaks: 'a new leader proposes what it accepted itself, whatever others report',
    anomaly: 'two values in one slot',
    smallest: '3 nodes, 2 writes, 2 changes of leader',
    explore: { cannot: 'too many states lie before it; a script shows it' },
  },
  {
    name: 'any-accepted',
    zoo: 'P2',
    breaks: 'a new leader proposes any value that was accepted, not that of the highest ballot',
    anomaly: 'two values in one slot',
    smallest: '3 nodes, 2 writes, 3 ballots',
    explore: { cannot: 'too many states lie before it; a script shows it' },
  },
  {
    name: 'accept-below-promise',
    zoo: 'P3',
    breaks: 'a node accepts in a ballot that is lower than the one that it promised',
    anomaly: 'two values in one slot',
    smallest: '3 nodes, 2 leaders at once',
    explore: '3-w11-e1',
  },
  {
    name: 'quorum-read-applied',
    zoo: 'P6',
    breaks: 'a read from a majority asks what they have carried out, not what they have accepted',
    anomaly: 'a stale read in mode quorum',
    smallest: '3 nodes, 1 write, 1 read',
    explore: { cannot: 'it looks at the first mode alone; a script shows it' },
  },
  {
    name: 'quorum-read-at-once',
    zoo: 'P7',
    breaks: 'a read from a majority does not wait until what they have accepted is carried out',
    anomaly: 'a stale read in mode quorum',
    smallest: '3 nodes, 1 write, 1 read',
    explore: { cannot: 'it looks at the first mode alone; a script shows it' },
  },
  {
    name: 'trimmed-is-empty',
    zoo: 'P8',
    breaks: 'a node does not say that slots are gone because their values are carried out',
    anomaly: 'a new leader fills slots that were chosen with nothing',
    smallest: '3 nodes, 3 writes, 1 change of leader',
    explore: { cannot: 'no slot is ever gone there; a script shows it' },
  },
];
