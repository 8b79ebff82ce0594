/**
 * The injectable bugs of views, leases and rejoining. Each disables one rule, and they require `reliableMembership`.
 * `id` is the number in the table of docs/store/bugs.md. `cached-clock` is implemented in the host, which
 * reads the clock for each step (`kv/server/machine-loop.ts`).
 */
import { READ_HEAVY, type BugInfo, LIVENESS_ONLY } from '../bug-info.ts';

const LONG_READ_HEAVY = { ...READ_HEAVY, ops: 20_000 } as const;

const MEMBERSHIP_NOT_EXPLORED = {
  cannot: 'the bug is in the membership service, which the explorer replaces with a model',
} as const;

const AVAILABILITY_ONLY = {
  cannot: 'the result is an unavailable store, which any history allows; liveness.test.ts finds it',
} as const;

const FREQUENT_SWEEPS = {
  options: { sweepBytes: 1 },
  sim: { nemesis: 'messages:lose', workload: 'crud', nodes: 3 },
  run: { cannot: 'requires a lost message of a deletion in the few milliseconds before a purge' },
} as const;

const CRASHES_OF_ALL = {
  options: { durable: true },
  sim: { nemesis: 'disk:lose-unsynced,kill:all,messages:lose', nodes: 3 },
  run: { cannot: 'requires a crash within one particular sync' },
} as const;

export const MEMBERSHIP_BUGS = [
  {
    name: 'no-lease-check',
    id: 'M3a',
    breaks: 'a full member serves requests without a lease',
    anomaly: 'a stale read at a member that is unaware of its removal',
    smallest: '3 nodes, 1 write, 1 removal: 7 steps',
    explore: '3-w1-rem1',
    run: { ...LONG_READ_HEAVY, nemesis: 'partition:one' },
  },
  {
    name: 'no-lease-wait',
    id: 'M3b',
    breaks: 'a view that removes a member is accepted before its lease has expired',
    anomaly: 'a stale read at the member that was removed',
    smallest: '3 nodes, 1 write, a partially partitioned member: 7 steps',
    explore: MEMBERSHIP_NOT_EXPLORED,
    run: {
      cannot: 'suspicion takes longer than a lease, so the member must be partially partitioned',
    },
  },
  {
    name: 'waits-for-the-removed',
    id: 'M5',
    breaks: 'after a view change, updates still wait for acknowledgements from removed members',
    anomaly: 'no incorrect value, but the key is blocked and its requests time out',
    smallest: '2 nodes, 1 write, 1 crash: no further progress',
    explore: LIVENESS_ONLY,
    run: { cannot: 'the result is indeterminate operations, which any history allows' },
  },
  {
    name: 'no-incarnation',
    id: 'M18',
    breaks: 'a restarted node keeps its identity and therefore stays in the view',
    anomaly: 'an empty replica acknowledges updates and reports keys as absent',
    smallest: '2 nodes, 1 write, 1 restart: 5 steps',
    explore: '2-w1-rst1',
    // Slower timers let the killed node restart before the failure detector suspects it.
    run: { ...LONG_READ_HEAVY, nemesis: 'kill:one', timeScale: 4 },
  },
  {
    name: 'promote-early',
    id: 'M19',
    breaks: 'a joining node becomes a full member before it has copied the data',
    anomaly: 'a completed write is missing at a full member',
    smallest: '3 nodes, 1 write, 1 restart: 9 steps',
    explore: '3-w1-rst1',
    // Small chunks make the state transfer outlast the heartbeat that promotes the node.
    options: { chunkKeys: 1 },
    run: {
      nemesis: 'kill:one',
      nodes: 3,
      concurrency: '12',
      ops: 6000,
      timeLimitS: 30,
      timeScale: 0.3,
    },
  },
  {
    name: 'chunk-from-old-epoch',
    id: 'M20',
    breaks: 'a joining node copies from a member that has not installed the view that includes it',
    anomaly: 'a write that completed in the meantime is missing at the joining node',
    smallest: '3 nodes, 1 write, 1 join: 11 steps',
    explore: '3-w1-rst1',
    run: {
      cannot:
        'requires a write that completes in the old epoch between the copy and the view change',
    },
  },
  {
    name: 'shadows-not-counted',
    id: 'M21',
    breaks: 'updates do not wait for the acknowledgements of members that are still copying',
    anomaly: 'a write that completed during the state transfer is missing at the joining node',
    smallest: '3 nodes, 1 write, 1 join: 11 steps',
    explore: '3-w1-rst1',
    // Copying many keys one at a time makes the transfer overlap with writes whose INV is lost.
    options: { chunkKeys: 1 },
    run: { ...LONG_READ_HEAVY, nemesis: 'kill:one,messages:lose', keys: 300, opsPerKey: 0 },
  },
  {
    name: 'no-generation',
    id: 'M22',
    breaks: 'timestamps do not include the generation of their coordinator',
    anomaly: 'after a restart, two values share a timestamp',
    smallest: '3 nodes, 2 writes by one node, before and after its restart: 18 steps',
    explore: '3-w2-rst1',
    run: { cannot: 'requires an update from an earlier incarnation that only some members hold' },
  },
  {
    name: 'keep-entries',
    id: 'M28',
    breaks: 'a removed node that rejoins as a new incarnation keeps its keys in state Invalid',
    anomaly: 'a read-modify-write that lost to another with the same base version reappears',
    smallest: '3 nodes, 2 read-modify-writes, 1 removal, 1 rejoin: 22 steps',
    explore: {
      cannot:
        'the shortest counterexample has 22 steps and needs about 40 million states; trace F7 reproduces the bug',
    },
    run: {
      cannot:
        'requires a removed coordinator that alone holds an update, and an interrupted replay',
    },
  },
  {
    name: 'lease-from-receipt',
    id: 'M31',
    breaks: 'a lease starts when the grant is received instead of when it was requested',
    anomaly: 'a stale read after a delayed grant',
    smallest: '3 acceptors, 1 leaseholder, a grant delayed by the lease duration',
    explore: MEMBERSHIP_NOT_EXPLORED,
    // A node that is paused between the request and the grant receives the grant when it resumes.
    run: {
      nemesis: 'pause:[one,minority]',
      nodes: 3,
      concurrency: '15',
      ops: 20_000,
      timeLimitS: 40,
    },
  },
  {
    name: 'no-cold-wait',
    id: 'M32a',
    breaks:
      'a restarted acceptor accepts a view although grants that it has forgotten may still be in use',
    anomaly: 'a stale read at the member that was removed',
    smallest: '3 acceptors, 1 restart',
    explore: MEMBERSHIP_NOT_EXPLORED,
    run: { cannot: 'requires two acceptors to fail within one lease duration' },
  },
  {
    name: 'forget-promises',
    id: 'M32b',
    breaks: 'a restarted acceptor forgets what it promised and accepted',
    anomaly: 'two different views for one epoch',
    smallest: '3 acceptors, 1 restart',
    explore: MEMBERSHIP_NOT_EXPLORED,
    run: { cannot: 'requires two proposers and a restart between their messages' },
  },
  {
    name: 'grant-after-exclusion',
    id: 'M33',
    breaks: 'an acceptor renews the lease of a member whose removal it has accepted',
    anomaly: 'a stale read at the member that was removed',
    smallest: '3 acceptors, 1 removal',
    explore: MEMBERSHIP_NOT_EXPLORED,
    run: { cannot: 'requires a member to request a lease immediately after its removal' },
  },
  {
    name: 'serve-after-relinquish',
    id: 'M38',
    breaks: 'a member keeps serving after it has relinquished its leases',
    anomaly: 'a stale read at the member that left',
    smallest: '3 acceptors, a grant in flight while a member leaves',
    explore: MEMBERSHIP_NOT_EXPLORED,
    run: { cannot: 'requires a member that leaves and misses the view change' },
  },
  {
    name: 'cached-clock',
    id: 'M34',
    breaks: 'the lease is checked against a clock reading taken before the request arrived',
    anomaly: 'a stale read right after a pause that was longer than the lease',
    smallest: '1 replica that is paused while a request arrives',
    explore: {
      cannot: 'the explorer does not model clocks',
    },
    run: {
      cannot:
        'requires a request to be sent while its replica is paused; leases.cluster.test.ts does this',
    },
  },
  {
    name: 'ballot-reuse',
    id: 'M39',
    breaks: 'a restarted proposer reuses its ballots for different views',
    anomaly: 'two different views for one epoch',
    smallest: '3 acceptors, 1 restart of a proposer',
    explore: MEMBERSHIP_NOT_EXPLORED,
    run: { cannot: 'requires a proposer that restarts between its messages' },
  },
  {
    name: 'help-by-full-members',
    id: 'M40',
    breaks:
      'a member that is still copying does not send its newer update in response to a stale INV',
    anomaly: 'no incorrect value, but a read blocks forever',
    smallest: '3 nodes, 2 writes, 1 restart, 1 removal: no further progress',
    explore: LIVENESS_ONLY,
    run: { cannot: 'the result is an indeterminate operation, which any history allows' },
  },
  {
    name: 'evict-last-copies',
    id: 'M42',
    breaks: 'a running member is evicted even if fewer copies than a majority remain',
    anomaly: 'a node with bad links evicts all others, and its crash then loses the data',
    smallest: '3 nodes, 2 links of one node that fail in turn, 1 restart',
    explore: MEMBERSHIP_NOT_EXPLORED,
    run: AVAILABILITY_ONLY,
  },
  {
    name: 'ignore-slow-member',
    id: 'M43',
    breaks: 'a member whose heartbeats arrive stays in the view, however late it responds',
    anomaly: 'no incorrect value, but all writes time out',
    smallest: '3 nodes, 1 with a round trip of over a second',
    explore: MEMBERSHIP_NOT_EXPLORED,
    run: AVAILABILITY_ONLY,
  },
  {
    name: 'trust-unsteady-member',
    id: 'M44',
    breaks: 'a member is evicted in favour of one that has just failed or recovered',
    anomaly: 'no incorrect value, but the failure of one node evicts a healthy one',
    smallest: '3 nodes, 1 crash',
    explore: MEMBERSHIP_NOT_EXPLORED,
    run: AVAILABILITY_ONLY,
  },
  {
    name: 'sweep-without-draining',
    id: 'M45',
    breaks: 'a node agrees to a purge while its updates are incomplete',
    anomaly: 'a deletion is dropped before every member has it, so the key reappears',
    smallest: '2 nodes, 1 write, 1 deletion, 1 purge: 8 steps',
    explore: '2-w10-d10-swp1',
    ...FREQUENT_SWEEPS,
  },
  {
    name: 'sweep-only-valid',
    id: 'M46',
    breaks: 'a purge keeps the record of a deleted key that is not Valid',
    anomaly: 'a later write is ordered before the deletion, and is lost',
    smallest: '2 nodes, 1 write, 1 deletion, 1 purge: 10 steps',
    explore: '2-w10-d10-swp1',
    ...FREQUENT_SWEEPS,
  },
  {
    name: 'majority-of-acceptors',
    id: 'M47',
    breaks: 'evictions count the acceptors instead of the replicas',
    anomaly:
      'a minority of a cluster that has grown evicts all others, and its crash then loses the data',
    smallest: '3 nodes, 2 joins, 1 partition, 2 restarts',
    explore: MEMBERSHIP_NOT_EXPLORED,
    run: AVAILABILITY_ONLY,
  },
  {
    name: 'second-ack-before-sync',
    id: 'M48',
    breaks: 'an ACK that follows no new record does not wait for the earlier ones',
    anomaly: 'a completed write is missing at an heir',
    smallest: '2 nodes, 1 write, 1 restart',
    explore: '2-w10-rst1-durable',
    ...CRASHES_OF_ALL,
  },
  {
    name: 'inv-before-sync',
    id: 'M49',
    breaks: 'a coordinator sends an INV before its own record is durable',
    anomaly: 'an heir reuses a timestamp for another value',
    smallest: '2 nodes, 2 writes, 1 removal, 1 restart',
    explore: '2-w20-rem1-rst1-durable',
    ...CRASHES_OF_ALL,
  },
  {
    name: 'promote-before-sync',
    id: 'M50',
    breaks: 'a shadow is promoted before its copy is durable',
    anomaly: 'an heir lacks the keys of its last chunk',
    smallest: '2 nodes, 1 write, 1 removal, 1 rejoin',
    explore: '2-w10-rem1-rst1-durable',
    ...CRASHES_OF_ALL,
  },
  {
    name: 'heir-skips-sweep',
    id: 'M51',
    breaks: 'an heir keeps the deleted keys of a purge that it has missed',
    anomaly: 'a later write is ordered before the deletion, and is lost',
    smallest: '2 nodes, 1 write, 1 deletion, 1 purge, 1 restart',
    explore: '2-w10-d10-swp1-rst1-durable',
    ...CRASHES_OF_ALL,
    options: { durable: true, sweepBytes: 1 },
  },
  {
    name: 'heirs-trust-logs',
    id: 'M52',
    breaks: 'heirs serve without comparing their logs',
    anomaly: 'a replica whose log was shortened serves old values, and others copy them',
    smallest: '3 nodes, 1 write, 1 damaged log, 2 restarts',
    explore: { cannot: 'the explorer does not damage logs' },
    options: { durable: true },
    needsMoves: true,
  },
  {
    name: 'discard-log',
    id: 'M53',
    breaks: 'a shadow discards its log before it has copied the data',
    anomaly: 'the loss of one disk during the copy leaves no directory with the data',
    smallest: '2 nodes, 1 write, 1 restart',
    explore: {
      cannot: 'the invariant remembers what each log has held, which the explorer does not',
    },
    options: { durable: true },
    run: { cannot: 'the data is lost only if the other members lose their disks during the copy' },
  },
] as const satisfies readonly BugInfo[];
