/** The injectable bugs of CRAQ. Each disables one rule, at the line that enforces it. */
import { READ_HEAVY, type BugInfo, LIVENESS_ONLY } from '../bug-info.ts';

export const CRAQ_BUGS: readonly BugInfo[] = [
  {
    name: 'read-dirty',
    id: 'C1',
    breaks: 'a read returns the newest version even if it is dirty',
    anomaly: 'one client reads the new value, and a later client reads the old one',
    smallest: '2 nodes, 1 write, 2 reads',
    explore: '2-w1-g11',
    run: READ_HEAVY,
  },
  {
    name: 'read-clean-while-dirty',
    id: 'C2',
    breaks: 'a node with a dirty version returns the clean one instead of querying the tail',
    anomaly: 'a stale read after the newer version was committed',
    smallest: '3 nodes, 1 write, 1 read',
    explore: '3-w1-g11',
    run: { ...READ_HEAVY, nemesis: 'messages:delay', ops: 5000 },
  },
  {
    name: 'query-without-lease',
    id: 'C3',
    breaks: 'a removed tail keeps responding to version queries',
    anomaly: 'a stale read at a node that has not installed the new view',
    smallest: '3 nodes, 1 write, 1 removal',
    explore: '3-w1-g11-rem1',
  },
  {
    name: 'dirty-tail-answers',
    id: 'C4',
    breaks: 'the tail reports its clean version while a joining node still lacks the newer one',
    anomaly: 'a stale read after the previous tail committed the newer version',
    smallest: '3 nodes, 1 write, 1 restart, 1 removal',
    explore: '3-w1-g11-rst1',
  },
  {
    name: 'shadow-not-counted',
    id: 'C5',
    breaks: 'the tail marks versions clean before a joining node has received them',
    anomaly: 'a committed write is missing at the new tail',
    smallest: '3 nodes, 1 write, 1 restart',
    explore: '2-w2-rst1',
  },
  {
    name: 'not-sent-again',
    id: 'C6',
    breaks: 'in-flight versions are never retransmitted, even after a view change',
    anomaly: 'no incorrect value, but the key is blocked and its requests time out',
    smallest: '3 nodes, 1 write, 1 removal',
    explore: LIVENESS_ONLY,
  },
  {
    name: 'forward-again',
    id: 'C7',
    breaks: 'the head does not deduplicate forwarded updates',
    anomaly: 'an addition is applied twice, or an old value overwrites a newer one',
    smallest: '2 nodes, 2 writes',
    explore: '2-w11-g01',
  },
  {
    name: 'compare-at-once',
    id: 'C8',
    breaks: 'a failed comparison is reported before the version that it read is clean',
    anomaly: 'a client observes a value that is then lost with the head',
    smallest: '2 nodes, 1 write, 1 removal',
    explore: {
      cannot: "the explorer's clients do not use compare-and-set; script C8 reproduces the bug",
    },
  },
];
