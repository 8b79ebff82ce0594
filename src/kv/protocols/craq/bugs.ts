/** Planted bugs of CRAQ: each switches off one rule, at the line that holds it. */
import { BUSY, type BugInfo, WAITS_FOR_EVER } from '../bug-info.ts';

export const CRAQ_BUGS: readonly BugInfo[] = [
  {
    name: 'read-dirty',
    zoo: 'C1',
    breaks: 'a read answers with the newest version, though not all of the chain have it',
    anomaly: 'one client reads the new value, and the next one the old value again',
    smallest: '2 nodes, 1 write, 2 reads',
    explore: '2-w1-g11',
    run: BUSY,
  },
  {
    name: 'read-clean-while-dirty',
    zoo: 'C2',
    breaks:
      'a node that knows of a newer version answers with the clean one, and does not ask the tail',
    anomaly: 'a stale read: the newer version was finished',
    smallest: '3 nodes, 1 write, 1 read',
    explore: '3-w1-g11',
    run: { ...BUSY, nemesis: 'messages:delay', ops: 5000 },
  },
  {
    name: 'query-without-lease',
    zoo: 'C3',
    breaks: 'a tail that was removed goes on saying which version counts',
    anomaly: 'a stale read at a node that has not heard of the new view',
    smallest: '3 nodes, 1 write, 1 removal',
    explore: '3-w1-g11-rem1',
  },
  {
    name: 'dirty-tail-answers',
    zoo: 'C4',
    breaks: 'the tail names its clean version while a joining node has not got the newer one',
    anomaly: 'a stale read: the tail before it had finished the newer version',
    smallest: '3 nodes, 1 write, 1 restart, 1 removal',
    explore: '3-w1-g11-rst1',
  },
  {
    name: 'shadow-not-counted',
    zoo: 'C5',
    breaks: 'the tail takes versions for clean that a joining node has not got',
    anomaly: 'a finished write is missing at the new tail',
    smallest: '3 nodes, 1 write, 1 restart',
    explore: '2-w2-rst1',
  },
  {
    name: 'not-sent-again',
    zoo: 'C6',
    breaks: 'versions that were on their way are not sent again, also not in a new view',
    anomaly: 'no wrong value: the key is stuck and its requests time out',
    smallest: '3 nodes, 1 write, 1 removal',
    explore: WAITS_FOR_EVER,
  },
  {
    name: 'forward-again',
    zoo: 'C7',
    breaks: 'the head carries out an update as often as it is asked for it',
    anomaly: 'an addition counts twice; an old value comes back over a newer one',
    smallest: '2 nodes, 2 writes',
    explore: '2-w11-g01',
  },
  {
    name: 'compare-at-once',
    zoo: 'C8',
    breaks: 'a comparison that fails is answered although what it saw is not clean yet',
    anomaly: 'a client is told of a value that then vanishes with its head',
    smallest: '2 nodes, 1 write, 1 removal',
    explore: { cannot: 'its clients make no comparisons: the script C8 goes straight to it' },
  },
];
