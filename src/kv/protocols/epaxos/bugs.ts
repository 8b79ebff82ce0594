/** The injectable bugs of EPaxos. Each disables one rule, at the line that enforces it. */
import type { BugInfo } from '../bug-info.ts';

const NEEDS_FIVE_NODES = {
  cannot: 'requires five nodes, conflicting commands and a recovery, which have too many states',
} as const;

/** Faults that interrupt commits on contended keys, which starts recoveries. */
const RECOVERIES = { nemesis: 'fitted', nodes: 3, keys: 2, ops: 400, timeLimitS: 10 } as const;

export const EPAXOS_BUGS: readonly BugInfo[] = [
  {
    name: 'single-ballot',
    id: 'E1',
    breaks: 'one variable holds both the joined ballot and the ballot of the last accepted value',
    anomaly: 'an instance commits with two values, and an acknowledged write is lost',
    smallest: '3 nodes, 1 write, 3 recoveries: 18 steps',
    explore: '3-w1-e3',
    sim: RECOVERIES,
    run: { cannot: 'requires three recoveries of one instance, two of which are interrupted' },
  },
  {
    name: 'no-validation',
    id: 'E2',
    breaks: 'recovery commits a proposal that may have taken the fast path without validating it',
    anomaly: 'two conflicting commands do not depend on each other, and replicas diverge',
    smallest: '5 nodes, 2 writes, 1 recovery',
    explore: NEEDS_FIVE_NODES,
    run: { ...RECOVERIES, nodes: 5 },
  },
  {
    name: 'ignore-fast-votes',
    id: 'E3',
    breaks: 'recovery commits a no-op whenever no node has accepted a value',
    anomaly: 'a command that committed on the fast path is lost',
    smallest: '3 nodes, 1 write, 1 recovery: 8 steps',
    explore: '3-w1-e1',
    run: RECOVERIES,
  },
  {
    name: 'skip-accept',
    id: 'E4',
    breaks: 'the owner commits the merged attributes without an Accept phase',
    anomaly: 'recovery replaces a committed command with a no-op',
    smallest: '3 nodes, 2 writes, 1 recovery: 9 steps',
    explore: '3-w11-e1',
    run: RECOVERIES,
  },
  {
    name: 'committed-deps-only',
    id: 'E5',
    breaks: 'a node reports only committed commands as dependencies',
    anomaly: 'replicas execute concurrent updates in different orders',
    smallest: '3 nodes, 2 writes: 6 steps',
    explore: '3-w11',
  },
  {
    name: 'execute-at-commit',
    id: 'E6',
    breaks: 'a command executes as soon as it commits, without waiting for its dependencies',
    anomaly: 'a stale read, or replicas that diverge',
    smallest: '3 nodes, 2 writes: 6 steps',
    explore: '3-w11',
  },
  {
    name: 'volatile-commit',
    id: 'E7',
    breaks: 'the owner does not persist a commit on the fast path',
    anomaly: 'after a restart, recovery replaces an acknowledged write with a no-op',
    smallest: '2 nodes, 1 write, 1 restart, 1 recovery: 16 steps',
    explore: '2-w1-rst1-e1',
    run: { ...RECOVERIES, keys: 30, concurrency: '6' },
  },
  {
    name: 'order-by-id',
    id: 'E8',
    breaks: 'a strongly connected component executes in the order of ids, not of sequence numbers',
    anomaly: 'a write executes before one that was acknowledged before it began',
    smallest: '3 nodes, 3 updates, 1 read',
    explore: { cannot: 'requires a cycle of three commands, which has too many states' },
    run: { concurrency: '20', keys: 1 },
  },
  {
    name: 'ack-any-commit',
    id: 'E9',
    breaks:
      'a blind write is acknowledged at commit even if the slow path raised its sequence number',
    anomaly: 'a recovered write executes before one that was acknowledged before it began',
    smallest: '5 nodes, 3 updates, 1 read, 1 recovery',
    explore: NEEDS_FIVE_NODES,
    sim: { cannot: 'requires a recovery inside a cycle of three updates; see hermes replay E9' },
    run: { cannot: 'requires a recovery inside a cycle of three updates; see hermes replay E9' },
  },
];
