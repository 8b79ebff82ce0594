/** The injectable bugs of Gryff. Each disables one rule, at the line that enforces it. */
import type { BugInfo } from '../bug-info.ts';

export const GRYFF_BUGS: readonly BugInfo[] = [
  {
    name: 'rmw-as-write',
    id: 'Y1',
    breaks:
      'a read-modify-write increments the version number, as a write does, instead of its own counter',
    anomaly:
      'a concurrent write is ordered between a read-modify-write and the value that it read, and is lost',
    smallest: '3 nodes, 1 write, 1 read-modify-write, 1 read',
    explore: '3-w1-r01-g001',
  },
  {
    name: 'ignore-base',
    id: 'Y2',
    breaks:
      'a read-modify-write executes on the result of the previous one, even if its base is newer',
    anomaly: 'a read-modify-write misses a completed write',
    smallest: '3 nodes, 1 write, 1 read-modify-write',
    explore: '3-w1-r01',
  },
  {
    name: 'ignore-previous',
    id: 'Y3',
    breaks:
      'a read-modify-write executes on its base, even if the result of the previous one is newer',
    anomaly: 'two concurrent read-modify-writes read the same value',
    smallest: '3 nodes, 2 read-modify-writes',
    explore: '3-r11',
  },
  {
    name: 'respond-at-execution',
    id: 'Y4',
    breaks: 'a read-modify-write completes before a majority stores its result',
    anomaly: 'a later read misses the result',
    smallest: '3 nodes, 1 read-modify-write, 1 read',
    explore: '3-r1-g01',
  },
  {
    name: 'reader-stores-nothing',
    id: 'Y5',
    breaks:
      'the coordinator of a read counts itself towards the quorum without storing the newest version',
    anomaly: 'one client reads the new value, and a later client reads the old one',
    smallest: '3 nodes, 1 write, 1 read',
    explore: '3-w1-g01',
  },
  {
    name: 'result-before-commit',
    id: 'Y6',
    breaks: 'a node sends the result of a read-modify-write before its fast commit is durable',
    anomaly:
      'a value remains whose command is later replaced by a no-op, so two values share a carstamp',
    smallest: '3 nodes, 2 read-modify-writes, 1 restart, 1 recovery',
    explore: {
      cannot: 'requires a restart, a recovery and two commands, which are too many states',
    },
    run: {
      cannot:
        'requires a crash before the fsync of a commit whose result reaches only a node outside the next quorum',
    },
  },
];
