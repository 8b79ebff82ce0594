/** Planted bugs of ABD: each switches off one rule, at the line that holds it. */
import type { BugInfo } from '../bug-info.ts';

export const ABD_BUGS: readonly BugInfo[] = [
  {
    name: 'no-write-back',
    zoo: 'A1',
    breaks: 'a read answers with the newest value it hears of, though no majority holds that yet',
    anomaly: 'one client reads the new value, and the next one the old value again',
    smallest: '3 nodes, 1 write, 2 reads: 10 steps',
    explore: '3-w1-g011',
    run: {
      cannot:
        'needs two reads in a row, elsewhere each, while a write has reached one replica of five',
    },
  },
  {
    name: 'no-writer',
    zoo: 'A2',
    breaks: 'timestamps do not say who wrote',
    anomaly: 'two values under one timestamp, and replicas that hold different ones for ever',
    smallest: '3 nodes, 2 writes: 8 steps',
    explore: '3-w11',
  },
  {
    name: 'no-number',
    zoo: 'A3',
    breaks: 'timestamps do not tell two writes of one node apart',
    anomaly: 'two values under one timestamp',
    smallest: '3 nodes, 2 writes at one node: 8 steps',
    explore: '3-w2',
    run: { concurrency: '20', keys: 2 },
    sim: { concurrency: '20', keys: 2 },
  },
  {
    name: 'blind-timestamp',
    zoo: 'A4',
    breaks: 'a write takes the timestamp after the newest that its own node holds, and asks nobody',
    anomaly: 'a completed write is hidden behind an older one',
    smallest: '3 nodes, 2 writes',
    explore: '3-w11-g001',
    // Whoever was cut off makes timestamps that are old for many keys.
    run: { nemesis: 'partition:one', nemesisIntervalS: 2, keys: 50, opsPerKey: 0, ops: 5000 },
  },
  {
    name: 'one-too-few',
    zoo: 'A5',
    breaks: 'a majority less one is taken for a majority',
    anomaly: 'a stale read',
    smallest: '3 nodes, 1 write, 1 read',
    explore: '3-w1-g01',
  },
  {
    name: 'ok-before-disk',
    zoo: 'A6',
    breaks: 'a replica answers before what it tells of is on its disk',
    anomaly: 'a completed write is gone after a power failure',
    smallest: '3 nodes, 1 write, 1 restart',
    explore: '3-w1-rst1',
    run: { nemesis: 'disk:lose-unsynced', nemesisIntervalS: 1 },
  },
  {
    name: 'take-any',
    zoo: 'A7',
    breaks: 'a replica takes whatever it is told, older values too',
    anomaly: 'a completed write is undone by an older one that comes late',
    smallest: '3 nodes, 2 writes',
    explore: '3-w11-g001',
  },
];
